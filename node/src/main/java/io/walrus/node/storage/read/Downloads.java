package io.walrus.node.storage.read;

import io.walrus.metadata.RemoteCopy;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.DirectBuffers;
import io.walrus.node.task.EscapingLogger;
import io.walrus.node.task.FailingWork;
import io.walrus.node.task.Failures;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.MemoryPlan.Fraction;
import io.walrus.node.task.OutOfMemory;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import io.walrus.node.task.TimeSlice;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The ranges of objects that a node's readers share, from their request until they are evicted.
 *
 * <p>They take at most half of a memory budget, or else only one is held. Requested ranges start in
 * the order of their arrival, and each is kept until a reader has had its turn, so any number of
 * readers make progress. Prefetching uses only the room that is left.
 *
 * <p>Thread-safe; nothing blocks. The lock guards all slots, and is not held while a download
 * starts or its readers are woken.
 */
final class Downloads {

    static final int RUNNING_MAX = 8;

    /** A gibibyte takes 274 such ranges. */
    private static final int RANGE_BYTES = 3_840 << 10;

    private static final System.Logger LOG = EscapingLogger.named(Downloads.class.getName());
    private static final long LOG_MILLIS = 60_000;
    private static final int SLOTS_MAX = 1_024;
    private static final long TICK_MILLIS = 50;

    /** Readers get an error if a range takes longer than this, although its download continues. */
    private static final long LATE_MILLIS = 3_000;

    private static final long RETRY_MILLIS = 250;

    /** Health reports a failed download until no reader has retried it for this long. */
    private static final long WANTED_MILLIS = 5_000;

    /** How long a range is protected from eviction, after its arrival and after its first read. */
    private static final long TURN_MILLIS = 1_500;

    /** A turn ends early if the readers pause for this long. */
    private static final long PAUSE_MILLIS = 100;

    /** A range that is not evicted is dropped after this much idle time. */
    private static final long IDLE_MILLIS = 10_000;

    /** Unwinds a read that needs a range. Whoever catches it decides whether to request that. */
    static final class Miss extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient ObjectRange<?> range;

        private Miss(ObjectRange<?> range) {
            super(null, null, false, false);
            this.range = range;
        }
    }

    private enum State {
        QUEUED,
        RUNNING,
        ARRIVED,
        FAILED
    }

    /** In the order of eviction. */
    private enum Use {
        PASSED,
        PREFETCHED,
        READ,
        REQUESTED
    }

    private final class Slot {
        final ObjectRange<?> range;
        final CompletableFuture<Void> endedOrLate = new CompletableFuture<>();
        final long createdMillis = nowMillis();
        Runnable whenMissing;
        State state = State.QUEUED;
        Use use;

        /** When the state changed, or the turn began. */
        long sinceMillis = nowMillis();

        long touchedMillis = sinceMillis;
        @Nullable Object value;
        @Nullable Reservation memory;
        @Nullable RangeBytes content;

        /** Why the latest attempt has failed. Readers get this until another one succeeds. */
        @Nullable String outage;

        boolean isMissing;

        Slot(ObjectRange<?> range, Use use, Runnable whenMissing) {
            this.range = range;
            this.use = use;
            this.whenMissing = whenMissing;
        }

        int bytes() {
            return range.id().length();
        }

        void enter(State next) {
            state = next;
            sinceMillis = nowMillis();
        }

        boolean hasBeen(State expected, long millis) {
            return state == expected && nowMillis() - sinceMillis >= millis;
        }

        boolean isIdleFor(long millis) {
            return nowMillis() - touchedMillis >= millis;
        }

        boolean isSpare() {
            return use == Use.PASSED || isIdleFor(TURN_MILLIS);
        }

        boolean hasHadTurn() {
            return use == Use.PASSED
                    || use == Use.PREFETCHED
                    || hasBeen(State.ARRIVED, TURN_MILLIS)
                    || (use == Use.READ && isIdleFor(PAUSE_MILLIS));
        }

        void release() {
            if (memory != null) {
                heldBytes -= bytes();
                memory.close();
                Objects.requireNonNull(content).release();
                memory = null;
            }
        }
    }

    private final RemoteStore remote;
    private final MemoryBudget budget;
    private final Scheduler scheduler;
    private final Ticker ticker;
    private final long limitBytes;
    private final DirectBuffers buffers;
    private final Map<ObjectRange.Id, Slot> slots = new LinkedHashMap<>();
    private final AtomicLong nextLogMillis = new AtomicLong();
    private final long originNanos;
    private long arrivedMillis;
    private long heldBytes;
    private int running;
    private volatile boolean isClosed;

    Downloads(RemoteStore remote, MemoryBudget budget, Scheduler scheduler) {
        this.remote = remote;
        this.budget = budget;
        this.originNanos = scheduler.nanoTime();
        this.scheduler = scheduler;
        this.limitBytes = Fraction.DOWNLOADS.of(budget);
        this.buffers = new DirectBuffers(Fraction.DOWNLOAD_BUFFERS.of(budget));
        this.ticker = Ticker.started(scheduler, TICK_MILLIS, this::tick);
    }

    /** The usual length of a range. The longest is three times as long. */
    int rangeBytes() {
        return (int) Math.max(1, Math.min(RANGE_BYTES, limitBytes / 3));
    }

    /** Returns a range that has arrived, or throws a {@link Miss}. */
    synchronized <T> T get(ObjectRange<T> range) {
        Slot slot = slots.get(range.id());
        if (slot == null || slot.value == null) {
            throw new Miss(range);
        }
        slot.touchedMillis = nowMillis();
        if (slot.use == Use.REQUESTED || slot.use == Use.PREFETCHED) {
            slot.sinceMillis = slot.touchedMillis;
        }
        slot.use = Use.READ;
        return range.type().cast(slot.value);
    }

    /**
     * Drops a damaged range that has had its turn, and then throws a {@link Miss}. Retrying readers
     * would otherwise keep it after the object was put back.
     */
    synchronized void requireRecent(ObjectRange<?> range) {
        Slot slot = slots.get(range.id());
        if (slot != null && slot.hasBeen(State.ARRIVED, TURN_MILLIS)) {
            remove(slot);
            throw new Miss(range);
        }
    }

    /**
     * Requests a range, and returns the error for the read that has missed it.
     *
     * @param whenMissing runs if the download finds the object missing or damaged
     */
    RuntimeException request(Miss miss, StoredSegment segment, Runnable whenMissing) {
        RuntimeException error = enqueue(miss.range, segment, whenMissing);
        startQueued();
        return error;
    }

    private synchronized RuntimeException enqueue(
            ObjectRange<?> range, StoredSegment segment, Runnable whenMissing) {
        if (isClosed) {
            return new SegmentStateException("the node is stopping");
        }
        // A failed prefetch may be long ago, so the reader gets an attempt of its own.
        slots.computeIfPresent(
                range.id(),
                (id, old) -> old.use == Use.PREFETCHED && old.state == State.FAILED ? null : old);
        if (!slots.containsKey(range.id())
                && slots.size() >= SLOTS_MAX
                && !evict(Slot::hasHadTurn)) {
            return ColdReadException.unavailable(
                    segment, "%d downloads are pending on this node".formatted(SLOTS_MAX));
        }
        Slot slot =
                slots.computeIfAbsent(
                        range.id(), id -> new Slot(range, Use.REQUESTED, whenMissing));
        slot.use = Use.REQUESTED;
        slot.whenMissing = whenMissing;
        slot.touchedMillis = nowMillis();
        if (slot.hasBeen(State.FAILED, RETRY_MILLIS)) {
            slot.enter(State.QUEUED);
        }
        ticker.request();
        return errorFor(slot, segment);
    }

    private RuntimeException errorFor(Slot slot, StoredSegment segment) {
        if (slot.state == State.ARRIVED) {
            return ColdReadException.downloading(segment, slot.endedOrLate);
        }
        if (slot.isMissing) {
            // Only a newer view shows whether the object has expired or is lost.
            return new SegmentStateException(
                    "the object %s of %s is missing or damaged; try again"
                            .formatted(RemoteCopy.withoutLocation(slot.range.id().key()), segment));
        }
        if (slot.outage != null) {
            return ColdReadException.unavailable(segment, slot.outage);
        }
        if (isStalled() || remote.isHanging()) {
            return ColdReadException.unavailable(
                    segment, "it has not answered for %d ms".formatted(LATE_MILLIS));
        }
        return slot.endedOrLate.isDone()
                ? ColdReadException.unavailable(
                        segment, "the download has taken more than %d ms".formatted(LATE_MILLIS))
                : ColdReadException.downloading(segment, slot.endedOrLate);
    }

    /** One slow request is not an outage while others arrive. */
    private boolean isStalled() {
        return nowMillis() - arrivedMillis >= LATE_MILLIS
                && slots.values().stream()
                        .anyMatch(slot -> slot.hasBeen(State.RUNNING, LATE_MILLIS));
    }

    /** The bytes that each current reader may have prefetched. */
    synchronized long prefetchBytesMax() {
        long readers = 0;
        long bytes = 0;
        for (Slot slot : slots.values()) {
            if (slot.use != Use.PREFETCHED && !slot.isSpare()) {
                readers++;
                bytes += slot.bytes();
            }
        }
        return (limitBytes - bytes) / Math.max(1, readers);
    }

    /** Starts a download if that delays no reader. Returns whether the range has arrived. */
    boolean prefetch(ObjectRange<?> range) {
        Slot slot;
        synchronized (this) {
            Slot known = slots.get(range.id());
            if (known != null) {
                known.touchedMillis = nowMillis();
                return known.state == State.ARRIVED;
            }
            slot = new Slot(range, Use.PREFETCHED, () -> {});
            if (isClosed
                    || slots.size() >= SLOTS_MAX
                    || running >= RUNNING_MAX - 1
                    || firstQueued().isPresent()
                    || !admit(slot, Slot::isSpare)) {
                return false;
            }
            slots.put(range.id(), slot);
        }
        ticker.request();
        start(slot);
        return false;
    }

    /** Notes that a reader has finished a range. A few are kept for readers that follow closely. */
    void pass(ObjectRange<?> range) {
        synchronized (this) {
            Slot passed = slots.get(range.id());
            if (passed == null || passed.use != Use.READ) {
                return;
            }
            Predicate<Slot> isPassed = slot -> slot.use == Use.PASSED;
            if (slots.size() > SLOTS_MAX / 4
                    || slots.values().stream().filter(isPassed).mapToLong(Slot::bytes).sum()
                            > limitBytes / 8) {
                evict(isPassed);
            }
            passed.use = Use.PASSED;
        }
        startQueued();
    }

    void close() {
        List<Slot> all;
        synchronized (this) {
            isClosed = true;
            all = List.copyOf(slots.values());
            all.forEach(this::remove);
        }
        ticker.stop();
        all.forEach(slot -> slot.endedOrLate.complete(null));
    }

    private void startQueued() {
        for (Slot next = admitNext(); next != null; next = admitNext()) {
            start(next);
        }
    }

    private synchronized @Nullable Slot admitNext() {
        Slot next = running < RUNNING_MAX ? firstQueued().orElse(null) : null;
        return next != null && admit(next, Slot::hasHadTurn) ? next : null;
    }

    private Optional<Slot> firstQueued() {
        return slots.values().stream()
                .filter(slot -> slot.state == State.QUEUED)
                .min(Comparator.comparingLong(slot -> slot.sinceMillis));
    }

    private boolean admit(Slot slot, Predicate<Slot> mayEvict) {
        while (slot.bytes() > Math.min(limitBytes - heldBytes, budget.freeBytes())) {
            if (heldBytes == 0 && slot.use == Use.REQUESTED) {
                break;
            }
            if (!evict(mayEvict)) {
                return false;
            }
        }
        slot.content = new RangeBytes(buffers, slot.bytes(), () -> new Miss(slot.range));
        slot.memory = budget.newReservation();
        slot.memory.add(slot.bytes());
        heldBytes += slot.bytes();
        running++;
        slot.enter(State.RUNNING);
        return true;
    }

    private boolean evict(Predicate<Slot> mayEvict) {
        Optional<Slot> victim =
                slots.values().stream()
                        .filter(slot -> slot.state == State.ARRIVED && mayEvict.test(slot))
                        .min(
                                Comparator.<Slot, Use>comparing(
                                                slot -> slot.isSpare() ? Use.PASSED : slot.use)
                                        .thenComparingLong(slot -> slot.touchedMillis));
        victim.ifPresent(this::remove);
        return victim.isPresent();
    }

    private void remove(Slot slot) {
        slots.remove(slot.range.id());
        slot.release();
    }

    private void start(Slot slot) {
        ObjectRange.Id id = slot.range.id();
        var work =
                new FailingWork.Work("downloading", id.key() + " from byte " + id.position(), "");
        Stages.onComplete(
                slot.range.download(
                        remote, Objects.requireNonNull(slot.content), new TimeSlice(scheduler)),
                found -> {
                    remote.failingWork().succeeded(work);
                    end(slot, found.orElse(null), null);
                },
                failure -> {
                    OutOfMemory.check(failure);
                    long now = nowMillis();
                    remote.failingWork().failed(work, failure, now, () -> isWanted(id, now));
                    end(slot, null, logged(failure));
                });
    }

    private synchronized boolean isWanted(ObjectRange.Id id, long failedMillis) {
        return slots.containsKey(id) || nowMillis() - failedMillis < WANTED_MILLIS;
    }

    /** Returns the text for readers, who must not learn the store's location from the cause. */
    private String logged(Throwable failure) {
        long now = nowMillis();
        long due = nextLogMillis.get();
        if (!isClosed && now >= due && nextLogMillis.compareAndSet(due, now + LOG_MILLIS)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "a download from the object store failed: {0}",
                    Failures.describe(failure));
        }
        return "a download has failed, and the node has logged the cause";
    }

    private void end(Slot slot, @Nullable Object value, @Nullable String outage) {
        Runnable report;
        synchronized (this) {
            running--;
            slot.value = value;
            slot.outage = outage;
            slot.isMissing = value == null && outage == null;
            slot.enter(value == null ? State.FAILED : State.ARRIVED);
            slot.touchedMillis = slot.sinceMillis;
            if (value == null) {
                slot.release();
            } else {
                arrivedMillis = slot.sinceMillis;
            }
            report = slot.isMissing ? slot.whenMissing : () -> {};
        }
        slot.endedOrLate.complete(null);
        startQueued();
        report.run();
    }

    private boolean tick() {
        var late = new ArrayList<Slot>();
        boolean isPending;
        synchronized (this) {
            for (Slot slot : List.copyOf(slots.values())) {
                if (!slot.endedOrLate.isDone() && nowMillis() - slot.createdMillis >= LATE_MILLIS) {
                    late.add(slot);
                }
                boolean isOver = slot.use == Use.PASSED || slot.state == State.FAILED;
                if (slot.state != State.RUNNING
                        && slot.isIdleFor(isOver ? TURN_MILLIS : IDLE_MILLIS)) {
                    remove(slot);
                }
            }
            isPending = !slots.isEmpty();
        }
        late.forEach(slot -> slot.endedOrLate.complete(null));
        startQueued();
        return isPending;
    }

    private long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime() - originNanos);
    }
}
