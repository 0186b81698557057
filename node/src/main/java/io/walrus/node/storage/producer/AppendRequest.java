package io.walrus.node.storage.producer;

import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Entries for one topic on their way from a connection to the log; PUT and all forms of APPEND
 * become one.
 *
 * @param payloads the entries, in order; the buffers must not change before the outcome is known
 * @param isAtomic all entries are stored next to each other in one segment, or none is
 * @param isForwarded they are stored on this node or refused, never forwarded to another one
 * @param segment the only segment that may store them; 0: whichever is open
 * @param first the producer's number of the first entry, if it numbers them
 * @param topicId the only incarnation of the topic that may store them; 0: whichever has the name
 * @param isRecords the payloads are encoded records instead of plain entries
 * @param needsOffset they are sent only to a segment whose topic offsets are known
 * @param isPatient their wait for a leader starts again whenever a patient append before them is
 *     stored
 * @param transaction null outside a transaction
 * @param condition null unless the append is conditional
 * @param partitions the number of partitions by which the records were routed, or 0 if their sender
 *     chose the partition. They are refused if the topic has another number
 */
public record AppendRequest(
        List<ByteBuffer> payloads,
        boolean isAtomic,
        boolean isForwarded,
        int segment,
        ProducerSequence first,
        long topicId,
        boolean isRecords,
        boolean needsOffset,
        boolean isPatient,
        @Nullable InTransaction transaction,
        @Nullable AppendCondition condition,
        int partitions) {

    /** Entries that do not need a topic offset. */
    public AppendRequest(
            List<ByteBuffer> payloads,
            boolean isAtomic,
            boolean isForwarded,
            int segment,
            ProducerSequence first,
            long topicId,
            boolean isRecords) {
        this(
                payloads,
                isAtomic,
                isForwarded,
                segment,
                first,
                topicId,
                isRecords,
                false,
                false,
                null,
                null,
                0);
    }

    /** Plain entries that stay together, for a segment that this node leads. */
    public static AppendRequest ofLeader(StoredSegment segment, List<ByteBuffer> payloads) {
        long topicId = segment.topic().id();
        return new AppendRequest(
                payloads, true, true, segment.number(), ProducerSequence.NONE, topicId, false);
    }

    /** Encoded records that stay together, for whichever segment of that topic is open. */
    public static AppendRequest ofRecords(
            List<ByteBuffer> records, ProducerSequence first, long topicId) {
        return new AppendRequest(records, true, false, 0, first, topicId, true);
    }

    /** Entries for whichever topic has the name. */
    public AppendRequest(
            List<ByteBuffer> payloads,
            boolean isAtomic,
            boolean isForwarded,
            int segment,
            ProducerSequence first) {
        this(payloads, isAtomic, isForwarded, segment, first, 0, false);
    }

    /** Entries for whichever segment is open, which may be split where a segment is full. */
    public static AppendRequest of(List<ByteBuffer> payloads) {
        return new AppendRequest(payloads, false, false, 0, ProducerSequence.NONE);
    }

    /** The same entries, for a sender that has to report their topic offset. */
    public AppendRequest needingOffset() {
        return copy(payloads, first, true, isPatient, transaction);
    }

    /** The same entries, for a sender that would rather wait than have later ones overtake them. */
    public AppendRequest patient() {
        return copy(payloads, first, needsOffset, true, transaction);
    }

    /** The same entries and numbers from another origin. */
    public AppendRequest from(ProducerSequence.Origin origin) {
        return copy(payloads, first.from(origin), needsOffset, isPatient, transaction);
    }

    /** The same entries in a transaction. Records must be atomic, and numbered by their epoch. */
    public AppendRequest in(InTransaction other) {
        return copy(payloads, first, needsOffset, isPatient, other);
    }

    /** The same entries as an atomic batch that is stored only at this topic offset. */
    public AppendRequest onlyAt(long topicOffset) {
        return onlyIf(new AppendCondition(topicOffset, false, 0));
    }

    /** The same entries as an atomic batch that is stored only if a condition holds. */
    public AppendRequest onlyIf(AppendCondition required) {
        return new AppendRequest(
                payloads,
                true,
                isForwarded,
                segment,
                first,
                topicId,
                isRecords,
                true,
                isPatient,
                transaction,
                required,
                partitions);
    }

    /** The same records, which are stored only while the topic has this many partitions. */
    public AppendRequest routedBy(int count) {
        return count == partitions
                ? this
                : new AppendRequest(
                        payloads,
                        isAtomic,
                        isForwarded,
                        segment,
                        first,
                        topicId,
                        isRecords,
                        needsOffset,
                        isPatient,
                        transaction,
                        condition,
                        count);
    }

    public boolean isConditional() {
        return condition != null;
    }

    /** Whether it has a condition on a key. Its result then has a topic offset. */
    public boolean isConditionalOnKey() {
        return condition != null && condition.isOnKey();
    }

    /** A marker for a segment that this node leads. */
    public static AppendRequest ofMarker(StoredSegment segment, InTransaction.Marker marker) {
        return ofLeader(segment, List.of(EntryHeader.markerBody(marker.commits()))).in(marker);
    }

    /** The number of the transaction, or 0 if there is none. */
    public long transactionNumber() {
        return transaction instanceof InTransaction.Numbered numbered ? numbered.transaction() : 0;
    }

    /** Whether these are records that the marker of their transaction has overtaken. */
    public boolean isAfterMarker() {
        return transaction instanceof InTransaction.Enlisted enlisted
                && !enlisted.isOpen().getAsBoolean();
    }

    public int count() {
        return payloads.size();
    }

    /** The sum of the payloads' lengths. */
    public long bytes() {
        return QueuedAppend.bytesOf(payloads);
    }

    /** Whether its sender looks for the next leader where this one takes no more entries. */
    public boolean isRetriedBySender() {
        return isForwarded || segment > 0;
    }

    /**
     * Whether these are records that each came in a request of their own. They stay joined only
     * while they all have the same outcome, and are otherwise handled {@linkplain #only one by
     * one}.
     */
    public boolean isJoinedRecords() {
        return isRecords && !isAtomic && count() > 1;
    }

    /** The entry at this index, as an append of its own. */
    public AppendRequest only(int index) {
        return part(index, index + 1);
    }

    /** The entries behind the first {@code done} ones. */
    public AppendRequest without(int done) {
        return done == 0 ? this : part(done, count());
    }

    private AppendRequest part(int from, int to) {
        return copy(
                payloads.subList(from, to), first.plus(from), needsOffset, isPatient, transaction);
    }

    private AppendRequest copy(
            List<ByteBuffer> payloads,
            ProducerSequence first,
            boolean needsOffset,
            boolean isPatient,
            @Nullable InTransaction transaction) {
        return new AppendRequest(
                payloads,
                isAtomic,
                isForwarded,
                segment,
                first,
                topicId,
                isRecords,
                needsOffset,
                isPatient,
                transaction,
                condition,
                partitions);
    }
}
