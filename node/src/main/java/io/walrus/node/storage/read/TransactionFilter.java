package io.walrus.node.storage.read;

import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.metadata.TransactionCheckpoint.Status;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.SegmentTransactions;
import io.walrus.node.storage.read.RecordSink.Isolation;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Decides which transactional entries of a segment one read returns. Not thread-safe. */
final class TransactionFilter {

    /** What the read does with an entry. */
    enum Action {
        OFFER,
        SKIP,
        /** The transaction is open, so the read ends. */
        STOP,
        /** The segment's markers have to be read first. */
        SCAN
    }

    private final StoredSegment segment;
    private final Isolation isolation;
    private final Set<Long> skipped;
    private final @Nullable SegmentTransactions inSegment;
    private final Optional<TransactionCheckpoint> checkpoint;
    private long lastTransaction;
    private Action lastAction = Action.STOP;

    /**
     * @param inSegment covers all entries that the read may reach; null if they need a scan
     */
    TransactionFilter(
            StoredSegment segment,
            RecordSink sink,
            @Nullable SegmentTransactions inSegment,
            Optional<TransactionCheckpoint> checkpoint) {
        this.segment = segment;
        this.isolation = sink.isolation();
        this.skipped = sink.skippedTransactions();
        this.inSegment = inSegment;
        this.checkpoint = checkpoint;
    }

    Action actionFor(long offset, ByteBuffer stored) {
        if (isolation != Isolation.STORED && EntryHeader.isMarker(stored)) {
            return Action.SKIP;
        }
        return actionFor(EntryHeader.transactionOf(offset, stored));
    }

    /** The action for the records of a transaction. */
    Action actionFor(long transaction) {
        // Compaction keeps only committed records.
        if (isolation != Isolation.COMMITTED || segment.generation() > 0) {
            return Action.OFFER;
        }
        if (inSegment == null) {
            return Action.SCAN;
        }
        if (transaction != lastTransaction) {
            lastTransaction = transaction;
            lastAction = actionFor(transaction, inSegment.statusOf(transaction));
        }
        return lastAction;
    }

    private Action actionFor(long transaction, Status byMarker) {
        if (skipped.contains(transaction)) {
            return Action.SKIP;
        }
        Status status =
                byMarker == Status.OPEN && checkpoint.isPresent()
                        ? checkpoint.get().statusOf(transaction, segment.number())
                        : byMarker;
        return switch (status) {
            case COMMITTED -> Action.OFFER;
            case ABORTED -> Action.SKIP;
            case OPEN -> Action.STOP;
        };
    }
}
