package io.walrus.node.storage.producer;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.ProducerEpoch;
import io.walrus.node.storage.format.VarBytes;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongPredicate;

/**
 * The committed transactions that cross the start or the end of a merged or compacted segment. Such
 * a segment has no markers, so only this shows whether a history that ends with it has the whole of
 * a transaction.
 *
 * @param unfinished the transactions that have records here but end later, by their numbers
 * @param ended the transactions that end here and may have begun earlier. A producer has one
 *     transaction at a time, so that can only be its first. The key is the producer's id or, for a
 *     marker without records, the negated number of the transaction
 * @param listsAllEnded false if {@code ended} may lack a transaction
 * @param unknownUntilMillis nothing is known about the transactions of the entries that were
 *     appended up to this time; 0 if there are none
 */
public record CrossingTransactions(
        Map<Long, Start> unfinished,
        Map<Long, Long> ended,
        boolean listsAllEnded,
        long unknownUntilMillis) {

    /** More than the number of transactions that a cluster can have open at the same time. */
    static final int ENDED_MAX = 10_000;

    /** Describes a segment of a partition that has never had a transaction. */
    public static final CrossingTransactions NONE =
            new CrossingTransactions(Map.of(), Map.of(), true, 0);

    /** The producer of a transaction, and an offset that none of its records here precedes. */
    public record Start(long producerId, long offset) {}

    public CrossingTransactions {
        unfinished = Collections.unmodifiableMap(new LinkedHashMap<>(unfinished));
        ended = Collections.unmodifiableMap(new LinkedHashMap<>(ended));
    }

    /** Describes a segment that was restored, or was rewritten by a release before 0.7.0. */
    public static CrossingTransactions unknownUntil(long millis) {
        return new CrossingTransactions(Map.of(), Map.of(), false, Math.max(1, millis));
    }

    /** Returns the producer of a transactional record, without its epoch. */
    public static long producerIdOf(long offset, ByteBuffer stored) {
        return ProducerEpoch.unpack(EntryHeader.markOf(offset, stored).producer()).id();
    }

    /**
     * Encodes it as {@link VarBytes}: 1 if it lists all ended transactions, the time, the number of
     * unfinished transactions, the number, producer and offset of each, and then the key and the
     * number of each ended one.
     */
    public byte[] encode() {
        Buffer out = Buffer.buffer();
        VarBytes.append(out, listsAllEnded ? 1 : 0);
        VarBytes.append(out, unknownUntilMillis);
        VarBytes.append(out, unfinished.size());
        unfinished.forEach(
                (transaction, start) -> {
                    VarBytes.append(out, transaction);
                    VarBytes.append(out, start.producerId());
                    VarBytes.append(out, start.offset());
                });
        ended.forEach(
                (key, transaction) -> {
                    VarBytes.appendDifference(out, key);
                    VarBytes.append(out, transaction);
                });
        return out.getBytes();
    }

    /** Throws an {@link IndexOutOfBoundsException} if the bytes end too early. */
    public static CrossingTransactions decode(VarBytes.Reader in) {
        boolean listsAllEnded = in.number() == 1;
        long unknownUntilMillis = in.number();
        var unfinished = new LinkedHashMap<Long, Start>();
        for (long left = in.number(); left > 0; left--) {
            unfinished.put(in.number(), new Start(in.number(), in.number()));
        }
        var ended = new LinkedHashMap<Long, Long>();
        while (!in.isAtEnd()) {
            ended.put(in.difference(), in.number());
        }
        return new CrossingTransactions(unfinished, ended, listsAllEnded, unknownUntilMillis);
    }

    /** Follows the inputs of a rewrite in order. Offsets are the output's. Not thread-safe. */
    public static final class Builder {
        private final Map<Long, Start> unfinished = new LinkedHashMap<>();
        private final Map<Long, Long> ended = new LinkedHashMap<>();
        private boolean listsAllEnded = true;
        private long unknownUntilMillis;

        public void addRecord(long transaction, long producerId, long offset) {
            unfinished.putIfAbsent(transaction, new Start(producerId, offset));
        }

        public void addMarker(long transaction, boolean commits) {
            if (commits) {
                addEnded(-transaction, transaction);
            } else {
                unfinished.remove(transaction);
            }
        }

        /** Forgets the aborted transactions that began at or after an offset and have no marker. */
        public void removeAborted(long fromOffset, LongPredicate isAborted) {
            unfinished
                    .entrySet()
                    .removeIf(
                            one ->
                                    one.getValue().offset() >= fromOffset
                                            && isAborted.test(one.getKey()));
        }

        /** Adds an input that was itself rewritten, given its first offset and last append time. */
        public void add(CrossingTransactions input, long offset, long newestMillis) {
            input.ended.forEach(this::addEnded);
            unknownUntilMillis = Math.max(unknownUntilMillis, input.unknownUntilMillis);
            if (!input.listsAllEnded) {
                listsAllEnded = false;
                if (unfinished.keySet().retainAll(input.unfinished.keySet())) {
                    unknownUntilMillis = Math.max(unknownUntilMillis, Math.max(1, newestMillis));
                }
            }
            input.unfinished.forEach(
                    (transaction, start) ->
                            addRecord(transaction, start.producerId(), offset + start.offset()));
        }

        /** A producer's markers can arrive out of order, but its numbers ascend. */
        private void addEnded(long keyWithoutRecords, long transaction) {
            Start start = unfinished.remove(transaction);
            long key = start == null ? keyWithoutRecords : start.producerId();
            if (ended.size() < ENDED_MAX || ended.containsKey(key)) {
                ended.merge(key, transaction, Math::min);
            } else {
                listsAllEnded = false;
            }
        }

        /**
         * Describes the output.
         *
         * @param isOldest whether the output is its partition's first segment, before which no
         *     transaction has records
         */
        public CrossingTransactions build(boolean isOldest) {
            return new CrossingTransactions(
                    unfinished,
                    isOldest ? Map.of() : ended,
                    isOldest || listsAllEnded,
                    unknownUntilMillis);
        }
    }
}
