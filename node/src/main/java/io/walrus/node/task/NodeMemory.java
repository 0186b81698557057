package io.walrus.node.task;

import static io.walrus.node.task.MemoryPlan.HEADROOM_PERCENT;

import io.walrus.protocol.FrameParser;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Counts what a node uses of its {@link MemoryPlan}, across all its connections.
 *
 * <p>Each {@link Use} has a fixed share. Work that holds memory of one use only ever waits for
 * memory of a later use, so there is no deadlock, and readers that stall cannot take the memory
 * that appends or other nodes need. Thread-safe.
 */
public final class NodeMemory {

    /** An entry is in memory as it was received, as it is stored, and as it is sent on. */
    public static final int COPIES = 3;

    /** The approximate size of the objects that represent one request or entry. */
    public static final int OBJECT_BYTES = 128;

    /** The memory up to which the unanswered requests of a connection count as small. */
    public static final int SMALL_BYTES_MAX = 64 << 10;

    /** A throttled connection may always keep this much, which is enough for a read request. */
    private static final int THROTTLED_BYTES_MIN = 2 << 10;

    /** For this long after it has read an unusually large entry, the node expects another. */
    static final long LARGE_ENTRY_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** What memory is spent on. */
    public enum Use {
        /** Bytes that were read from a socket and wait for memory to be parsed in. */
        UNPARSED,
        /** Requests of connections that have little in flight; large ones cannot block these. */
        SMALL_REQUESTS,
        /** All other requests of clients, from their first bytes until they are answered. */
        REQUESTS,
        /** Kafka batches in their decompressed form, if the shares for requests have no room. */
        BATCHES,
        /**
         * Replies to clients, from before their entries are read until they are sent. Also the
         * fields of a Kafka Produce, if the shares for requests have no room for them.
         */
        REPLIES,
        /** Entries that were read before anybody asked for them, and uncompressed blocks. */
        READ_AHEAD,
        /** Requests of other nodes, and the replies to them. */
        PEERS,
        /** Entries that were sent to other replicas and are not confirmed yet. */
        REPLICATION,
        /** The buffers of compaction, compression and uploads, which cannot be dropped. */
        BACKGROUND
    }

    private final Map<Use, MemoryBudget> budgets = new EnumMap<>(Use.class);
    private final RootOwner owner = new RootOwner();
    private final MemoryPlan plan;
    private final StateMemory producers;
    private final StateMemory groups;
    private final List<StateMemory> kafkaCoordinators;
    private final AtomicLong threadBufferRoom;
    private final LongSupplier clockNanos;
    private final long usualEntryBytes;

    /** Null until an entry above the usual size is read. */
    private final AtomicReference<@Nullable LargeEntry> largest = new AtomicReference<>();

    private record LargeEntry(long bytes, long readNanos) {}

    /**
     * @param frameBytesMax the longest request, which limits the size of an entry
     */
    public NodeMemory(MemoryPlan plan, int frameBytesMax, LongSupplier clockNanos) {
        this.plan = plan;
        this.clockNanos = clockNanos;
        this.threadBufferRoom = new AtomicLong(plan.threadBufferBytes());
        var shared = new AtomicLong(plan.stateBytes());
        producers = new StateMemory(plan.producerBytes(), HEADROOM_PERCENT, shared);
        groups = new StateMemory(plan.groupBytes(), 0, shared);
        kafkaCoordinators =
                Stream.generate(
                                () ->
                                        new StateMemory(
                                                plan.kafkaCoordinatorBytes(),
                                                HEADROOM_PERCENT,
                                                shared))
                        .limit(MemoryPlan.KAFKA_COORDINATORS)
                        .toList();
        for (Use use : Use.values()) {
            budgets.put(use, new MemoryBudget(plan.shareBytes(use), owner));
        }
        // A high frame limit alone must not make the node serve one read at a time.
        usualEntryBytes = Math.min(frameBytesMax, budget(Use.REPLIES).limitBytes() / 16);
    }

    public MemoryPlan plan() {
        return plan;
    }

    public StateMemory producers() {
        return producers;
    }

    public StateMemory groups() {
        return groups;
    }

    public StateMemory kafkaCoordinator(int index) {
        return kafkaCoordinators.get(index);
    }

    /** Returns an array for one thread that lives as long as the node. */
    public ReusedArray newThreadBuffer() {
        return new ReusedArray(threadBufferRoom);
    }

    public MemoryBudget budget(Use use) {
        return Objects.requireNonNull(budgets.get(use));
    }

    /**
     * Owns the node's background work, and the requests that are still running when their
     * connection ends. Such work must close its own reservations.
     */
    public MemoryOwner owner() {
        return owner;
    }

    /**
     * Whether a connection may keep these bytes of {@link Use#UNPARSED} while it waits for its
     * quota. A quarter of that share is left to other connections.
     */
    public boolean mayKeepWhileThrottled(long bytes) {
        MemoryBudget unparsed = budget(Use.UNPARSED);
        return bytes <= THROTTLED_BYTES_MIN
                || unparsed.usedBytes() <= MemoryPlan.Fraction.THROTTLED_REQUESTS.of(unparsed);
    }

    RootOwner root() {
        return owner;
    }

    /**
     * Reserves memory for a client's request if there is room now.
     *
     * @param inFlightBytes what the connection's other requests hold
     */
    public @Nullable Reservation tryReserveRequest(
            MemoryOwner client, long bytes, long inFlightBytes) {
        boolean isSmall = inFlightBytes + bytes <= SMALL_BYTES_MAX;
        Reservation reservation =
                client.newReservation(budget(isSmall ? Use.SMALL_REQUESTS : Use.REQUESTS));
        if (reservation.tryAdd(bytes)) {
            return reservation;
        }
        if (isSmall) {
            reservation.chargeTo(budget(Use.REQUESTS));
            if (reservation.tryAdd(bytes)) {
                return reservation;
            }
        }
        reservation.close();
        return null;
    }

    /** The reserved bytes of each use that is not at zero. */
    public Map<Use, Long> usedBytes() {
        return nonZero(MemoryBudget::usedBytes);
    }

    /** The bytes of each use that only the end of their connection has released. */
    Map<Use, Long> leakedBytes() {
        return nonZero(MemoryBudget::leakedBytes);
    }

    private Map<Use, Long> nonZero(ToLongFunction<MemoryBudget> bytesOf) {
        var found = new EnumMap<Use, Long>(Use.class);
        budgets.forEach((use, budget) -> found.put(use, bytesOf.applyAsLong(budget)));
        found.values().removeIf(bytes -> bytes == 0);
        return found;
    }

    /**
     * The size of the largest record, or batch of records, that this node takes beyond its frame
     * limit. It must fit into the share for requests.
     */
    public int recordBytesMax() {
        return (int) Math.min(FrameParser.RECORD_BYTES_MAX, budget(Use.REQUESTS).limitBytes());
    }

    /** The size to expect of an entry that has not been read yet. */
    public long entryBytesMax() {
        LargeEntry entry = largest.get();
        return entry != null && isRecent(entry) ? entry.bytes() : usualEntryBytes;
    }

    /** Raises {@link #entryBytesMax} for a while if the node has read a larger entry. */
    public void noteEntry(long bytes) {
        if (bytes > usualEntryBytes) {
            largest.updateAndGet(known -> largestAfter(known, bytes));
        }
    }

    /** Entries of nearly the same size keep the figure up, but much smaller ones let it fall. */
    private LargeEntry largestAfter(@Nullable LargeEntry known, long bytes) {
        if (known == null || !isRecent(known)) {
            return new LargeEntry(bytes, clockNanos.getAsLong());
        }
        return bytes > known.bytes() / 2
                ? new LargeEntry(Math.max(bytes, known.bytes()), clockNanos.getAsLong())
                : known;
    }

    private boolean isRecent(LargeEntry entry) {
        return clockNanos.getAsLong() - entry.readNanos() < LARGE_ENTRY_NANOS;
    }
}
