package io.walrus.node.task;

import io.walrus.wal.time.SteadyClock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * The time of day, checked against the other nodes' clocks. Thread-safe; all times are milliseconds
 * since 1970.
 *
 * <p>Entries are dated with the later of this node's time and the median of all nodes, and expire
 * by the earlier one. A minority of wrong clocks can therefore delay retention, but cannot make it
 * delete young entries.
 *
 * <p>Each node dates entries by the latest plausible time, and expires them by the earliest. The
 * plausible times are its own clock, the median of the cluster's clocks and, for ten minutes after
 * its clock has jumped, the time without the jump. Entries that were dated in the future keep that
 * date. Their age counts from the next correctly dated segment, or from when the topic's leader
 * first saw them.
 */
public final class ClusterClock {

    /** Measuring over the network is not more exact than this. */
    public static final long TOLERANCE_MILLIS = 2_000;

    /** Well beyond the two minutes for which a Kafka producer resends a batch by default. */
    private static final long SETTLING_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /** Smaller steps do not matter to what is kept for a day. */
    private static final long LEAP_MILLIS_MIN = TimeUnit.HOURS.toMillis(1);

    /** The comparison of this node's clock with the others. */
    public interface Check {

        /** See {@link ClusterClock#isConfirmed}. */
        boolean knowsTheTime();

        /** See {@link ClusterClock#awaitCheck}. By default, there is no node to wait for. */
        default CompletionStage<Void> awaitClockCheck(Scheduler scheduler) {
            return CompletableFuture.completedStage(null);
        }
    }

    /** Another node's wall clock and steady time, each minus this node's monotonic time. */
    private record Offsets(long wallMillis, long steadyMillis) {}

    private final Scheduler scheduler;
    private final SteadyClock own;
    private final long originNanos;

    /** Guarded by this. */
    private final Map<Integer, Offsets> others = new HashMap<>();

    /** Their steady offsets in ascending order. */
    private volatile List<Long> steadyOffsets = List.of();

    /** The earlier of each node's two offsets, in ascending order. A jump may be a correction. */
    private volatile List<Long> earliestOffsets = List.of();

    /** The later of each node's two offsets, in ascending order. */
    private volatile List<Long> latestOffsets = List.of();

    private volatile Check check = () -> true;

    /** The earliest time minus the monotonic one, when it was last compared. Guarded by this. */
    private long comparedOffsetMillis;

    /** The monotonic time of the last leap, or of the start. Guarded by this. */
    private long leapMillis;

    public ClusterClock(Scheduler scheduler) {
        this.scheduler = scheduler;
        this.own = new SteadyClock(scheduler::currentTimeMillis, scheduler::nanoTime);
        this.originNanos = scheduler.nanoTime();
        this.comparedOffsetMillis = scheduler.currentTimeMillis();
    }

    public void confirmBy(Check comparison) {
        check = comparison;
    }

    /** Whether enough other clocks are known to notice that this node's is wrong. */
    public boolean isConfirmed() {
        return check.knowsTheTime();
    }

    /**
     * Completes once this clock has been compared with the others, and fails if none answers in
     * time. Whatever dates data must wait for that, because an early date makes the data expire.
     */
    public CompletionStage<Void> awaitCheck() {
        return check.awaitClockCheck(scheduler);
    }

    /** Returns the time with which to date an entry. */
    public long latestMillis() {
        List<Long> offsets = steadyOffsets;
        // With this node below it, this is the upper median of all nodes.
        return offsets.isEmpty()
                ? own.latestMillis()
                : atLeast(offsets.get((offsets.size() - 1) / 2));
    }

    /** Returns this node's time, or another node's if that is clearly later. */
    private long atLeast(long offsetMillis) {
        long latest = own.latestMillis();
        long other = monotonicMillis() + offsetMillis;
        return other - latest > TOLERANCE_MILLIS ? other : latest;
    }

    /** Returns the time with which to decide that an entry has expired. */
    public long earliestMillis() {
        long earliest = own.earliestMillis();
        List<Long> offsets = earliestOffsets;
        if (offsets.isEmpty()) {
            return earliest;
        }
        long median = monotonicMillis() + offsets.get(offsets.size() / 2);
        return earliest - median > TOLERANCE_MILLIS ? median : earliest;
    }

    /**
     * Whether {@link #earliestMillis} has advanced without a leap for ten minutes. Whatever then
     * seems a day old has existed for those minutes, even if most clocks are wrong.
     */
    public synchronized boolean isSettled() {
        noteLeap();
        return monotonicMillis() - leapMillis >= SETTLING_MILLIS;
    }

    private void noteLeap() {
        long offset = earliestMillis() - monotonicMillis();
        if (Math.abs(offset - comparedOffsetMillis) >= LEAP_MILLIS_MIN) {
            leapMillis = monotonicMillis();
        }
        comparedOffsetMillis = offset;
    }

    /**
     * Returns the time with which to decide that a date has come. It follows this node's clock at
     * once, unless most clocks contradict it, so one wrong clock makes nothing early or late. If
     * the known clocks are evenly divided, it follows the earlier half.
     */
    public long agreedMillis() {
        List<Long> steady = steadyOffsets;
        // With this node below it, this is the lower median of all nodes.
        long latest =
                steady.size() < 2 ? own.latestMillis() : atLeast(steady.get(steady.size() / 2 - 1));
        List<Long> offsets = latestOffsets;
        if (offsets.isEmpty()) {
            return latest;
        }
        long median = monotonicMillis() + offsets.get(offsets.size() / 2);
        return latest - median > TOLERANCE_MILLIS ? median : latest;
    }

    /** Returns this node's wall clock as it is. */
    public long wallMillis() {
        return scheduler.currentTimeMillis();
    }

    /** Returns this node's wall clock without its recent jumps. */
    public long steadyMillis() {
        return own.steadyMillis();
    }

    /** Returns the milliseconds since this clock was created, whatever the wall clock does. */
    public long monotonicMillis() {
        return TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime() - originNanos);
    }

    /**
     * Returns how far this node's wall clock is ahead of the median of the other nodes; negative if
     * it is behind, and 0 if it lies between the two middle ones or none is known.
     */
    public synchronized long skewMillis() {
        long offset = wallMillis() - monotonicMillis();
        List<Long> walls = sorted(Offsets::wallMillis);
        if (walls.isEmpty()) {
            return 0;
        }
        long low = walls.get((walls.size() - 1) / 2);
        long high = walls.get(walls.size() / 2);
        return offset - Math.max(low, Math.min(high, offset));
    }

    /** Records what another node's clocks showed at a moment of {@link #monotonicMillis}. */
    public synchronized void record(int node, long wallMillis, long steadyMillis, long atMillis) {
        others.put(node, new Offsets(wallMillis - atMillis, steadyMillis - atMillis));
        publish();
    }

    /** Forgets the clocks of nodes that are no longer members. */
    public synchronized void keepOnly(Set<Integer> members) {
        others.keySet().retainAll(members);
        publish();
    }

    private void publish() {
        steadyOffsets = sorted(Offsets::steadyMillis);
        earliestOffsets = sorted(one -> Math.min(one.wallMillis(), one.steadyMillis()));
        latestOffsets = sorted(one -> Math.max(one.wallMillis(), one.steadyMillis()));
        noteLeap();
    }

    private List<Long> sorted(Function<Offsets, Long> offset) {
        return others.values().stream().map(offset).sorted().toList();
    }
}
