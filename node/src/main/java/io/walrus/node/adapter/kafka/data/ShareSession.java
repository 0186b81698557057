package io.walrus.node.adapter.kafka.data;

import io.walrus.node.operation.plane.WorkQueue;
import io.walrus.node.segment.LeaderPins;
import io.walrus.protocol.Command;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.errors.InvalidShareSessionEpochException;
import org.apache.kafka.common.errors.ShareSessionLimitReachedException;
import org.apache.kafka.common.requests.ShareRequestMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The partitions from which a share consumer fetches through this node, and the receipt of each
 * record that it holds. The queue's coordinator decides who holds a record; a session only
 * translates Kafka's offsets.
 *
 * <p>Any thread may call. The lock guards all mutable fields, and is taken before those of {@link
 * ShareMemory} and {@link LeaderPins}.
 */
final class ShareSession {
    private static final int SESSION_BYTES = 1_024;
    private static final int PARTITION_BYTES = 256;

    /** An acknowledgement can leave each record in a run of its own. */
    private static final int RECORD_BYTES = 128;

    /** A partition, as requests name it. */
    record PartitionId(Uuid topicId, int index) {}

    /** Some records of one queue. */
    record Holding(WorkQueue queue, List<Held> records) {
        int count() {
            return Held.countOf(records);
        }
    }

    private final class Source implements LeaderPins.Pin {
        final HeldRecords held = new HeldRecords();
        @Nullable WorkQueue queue;
        boolean isFetched = true;

        /** The records that are reserved for a take, or whose acknowledgement is being stored. */
        int inFlight;

        @Override
        public boolean isBusy(long nowNanos) {
            synchronized (ShareSession.this) {
                return inFlight > 0 || held.hasUnexpired(nowNanos);
            }
        }
    }

    private final String group;
    private final String user;
    private final ShareMemory memory;
    private final LeaderPins pins;
    private final Map<PartitionId, Source> sources = new LinkedHashMap<>();
    private long chargedBytes;
    private int epoch;
    private int turn;
    private int expectedTakeRecords = Command.BATCH_ENTRIES_MAX;
    private boolean isClosed;

    /** Throws Kafka's exception if there is no memory for another session. */
    ShareSession(String group, String user, ShareMemory memory, LeaderPins pins) {
        this.group = group;
        this.user = user;
        this.memory = memory;
        this.pins = pins;
        chargeOrRefuse(SESSION_BYTES);
    }

    String group() {
        return group;
    }

    /** Accepts the epoch of a request, or throws Kafka's exception unless it is the next one. */
    synchronized void begin(int requested) {
        if (requested != epoch) {
            throw new InvalidShareSessionEpochException(
                    "expected session epoch %d, got %d".formatted(epoch, requested));
        }
        epoch = ShareRequestMetadata.nextEpoch(epoch);
    }

    /**
     * Adds a partition to those that are fetched, or throws Kafka's exception if there is no
     * memory.
     */
    synchronized void add(PartitionId key) {
        Source known = sources.get(key);
        if (known == null) {
            chargeOrRefuse(PARTITION_BYTES);
            sources.put(key, new Source());
        } else {
            known.isFetched = true;
        }
    }

    /** Stops fetching a partition. Its records can still be acknowledged. */
    synchronized void forget(PartitionId key) {
        Source source = sources.get(key);
        if (source != null) {
            source.isFetched = false;
        }
    }

    /** Returns the fetched partitions, beginning with another one each time. */
    synchronized List<PartitionId> nextTurn(long nowNanos) {
        var fetched = new ArrayList<PartitionId>();
        for (Iterator<Map.Entry<PartitionId, Source>> all = sources.entrySet().iterator();
                all.hasNext(); ) {
            Map.Entry<PartitionId, Source> next = all.next();
            Source source = next.getValue();
            if (source.isFetched) {
                fetched.add(next.getKey());
                continue;
            }
            dropExpired(source, nowNanos);
            if (source.held.count() == 0 && source.inFlight == 0) {
                useQueue(source, null);
                discharge(PARTITION_BYTES);
                all.remove();
            }
        }
        Collections.rotate(fetched, --turn);
        return fetched;
    }

    /** Returns how many records the next take may find in one partition; at least 1. */
    synchronized int expectedTakeRecords() {
        return expectedTakeRecords;
    }

    /** Notes the largest take of a fetch. The expectation rises at once, and falls gradually. */
    synchronized void onTaken(int records) {
        if (records > 0) {
            expectedTakeRecords =
                    Math.min(Command.BATCH_ENTRIES_MAX, Math.max(records, expectedTakeRecords / 2));
        }
    }

    /** Sets the queue behind a partition. The receipts of a deleted queue are dropped. */
    synchronized void use(PartitionId key, WorkQueue queue) {
        Source source = sources.get(key);
        if (source != null && !queue.equals(source.queue)) {
            useQueue(source, queue);
        }
    }

    private void useQueue(Source source, @Nullable WorkQueue queue) {
        if (source.queue != null) {
            pins.release(source.queue.partition(), source);
        }
        if (queue != null) {
            pins.pin(queue.partition(), source);
        }
        source.queue = queue;
        discharge((long) RECORD_BYTES * Held.countOf(source.held.removeAll()));
    }

    /**
     * Reserves room for some records, and returns for how many. The caller passes that number to
     * {@link #hold}. Records whose hold has expired make room if necessary. A partition that is
     * moving to another leader gets no room.
     */
    synchronized int reserve(PartitionId key, int wanted, int heldMax, long nowNanos) {
        Source source = sources.get(key);
        if (source == null
                || (source.queue != null && pins.isPaused(source.queue.partition(), nowNanos))) {
            return 0;
        }
        int reserved = chargeRecords(source, wanted, heldMax, nowNanos);
        source.inFlight += reserved;
        return reserved;
    }

    private int chargeRecords(Source source, int wanted, int heldMax, long nowNanos) {
        if (source.held.count() + wanted <= heldMax && tryCharge((long) RECORD_BYTES * wanted)) {
            return wanted;
        }
        dropExpired(source, nowNanos);
        int count = Math.max(0, Math.min(wanted, heldMax - source.held.count()));
        while (count > 0 && !tryCharge((long) RECORD_BYTES * count)) {
            count /= 2;
        }
        return count;
    }

    private void dropExpired(Source source, long nowNanos) {
        int before = source.held.count();
        source.held.removeExpired(nowNanos);
        discharge((long) RECORD_BYTES * (before - source.held.count()));
    }

    /** Uses a reservation for delivered records. Returns false if the session has ended. */
    synchronized boolean hold(PartitionId key, Holding delivered, int reserved) {
        return keep(key, delivered, reserved, HeldRecords::put);
    }

    /**
     * Adds records unless their queue is gone, and frees the reservation that they leave unused.
     */
    private boolean keep(
            PartitionId key, Holding some, int reserved, BiConsumer<HeldRecords, Held> add) {
        endInFlight(key, reserved);
        Source source = sources.get(key);
        if (source == null || !some.queue().equals(source.queue)) {
            discharge((long) RECORD_BYTES * reserved);
            return false;
        }
        int countMax = source.held.count() + reserved;
        some.records().forEach(run -> add.accept(source.held, run));
        discharge((long) RECORD_BYTES * (countMax - source.held.count()));
        return true;
    }

    /**
     * Removes the records in some ranges of offsets. Throws Kafka's exception, and removes none,
     * unless it has all of them. They keep their memory until {@link #restore} or {@link #release}.
     */
    synchronized Holding remove(PartitionId key, List<ShareAcknowledgements.Range> ranges) {
        Source source = sources.get(key);
        if (source == null || source.queue == null) {
            throw new InvalidRecordStateException(
                    "this session has not fetched any records from the partition");
        }
        var records = new ArrayList<Held>();
        for (ShareAcknowledgements.Range range : ranges) {
            List<Held> removed = source.held.remove(range.first(), range.last());
            records.addAll(removed);
            int count = Held.countOf(removed);
            if (count - 1 != range.last() - range.first()) {
                records.forEach(source.held::put);
                throw new InvalidRecordStateException(
                        "this consumer holds only %d of the records from offset %d to %d"
                                .formatted(count, range.first(), range.last()));
            }
        }
        source.inFlight += Held.countOf(records);
        return new Holding(source.queue, records);
    }

    /**
     * Takes back removed records that the consumer still holds, unless they have been redelivered
     * to it.
     */
    synchronized void restore(PartitionId key, Holding removed) {
        keep(key, removed, removed.count(), HeldRecords::putAbsent);
    }

    /** Frees the memory of removed records that the consumer no longer holds. */
    synchronized void release(PartitionId key, Holding removed) {
        endInFlight(key, removed.count());
        discharge((long) RECORD_BYTES * removed.count());
    }

    private void endInFlight(PartitionId key, int count) {
        Source source = sources.get(key);
        if (source != null) {
            source.inFlight -= count;
        }
    }

    synchronized boolean holdsAny(PartitionId key, long nowNanos) {
        Source source = sources.get(key);
        return source != null && source.held.hasUnexpired(nowNanos);
    }

    synchronized boolean isClosed() {
        return isClosed;
    }

    /** Ends the session, and returns the records that it still held. */
    synchronized List<Holding> close() {
        var left = new ArrayList<Holding>();
        for (Source source : sources.values()) {
            if (source.queue != null && source.held.count() > 0) {
                left.add(new Holding(source.queue, source.held.removeAll()));
            }
            useQueue(source, null);
        }
        sources.clear();
        discharge(chargedBytes);
        isClosed = true;
        return left;
    }

    private void chargeOrRefuse(long bytes) {
        if (!tryCharge(bytes)) {
            throw new ShareSessionLimitReachedException(
                    "this node has no memory for more share sessions; stop idle consumers, or give it a larger heap");
        }
    }

    private boolean tryCharge(long bytes) {
        boolean isCharged = !isClosed && memory.tryAdd(user, bytes);
        chargedBytes += isCharged ? bytes : 0;
        return isCharged;
    }

    /** Closing has already returned the reservations of the takes in flight. */
    private void discharge(long bytes) {
        if (!isClosed && bytes > 0) {
            chargedBytes -= bytes;
            memory.remove(user, bytes);
        }
    }
}
