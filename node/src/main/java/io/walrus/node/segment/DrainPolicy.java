package io.walrus.node.segment;

import io.walrus.node.storage.engine.SyncTimes;
import io.walrus.node.storage.engine.WriteFault;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides when a node that cannot write, or is sick, is drained, and when it takes segments again.
 *
 * <p>It is drained only while enough other nodes can take over. Otherwise a handover would gain
 * nothing, and the cluster needs every node that still serves reads and cursors. Each change waits
 * until its reason has lasted for a while, so that leadership does not circle.
 *
 * <p>Not thread-safe. It does no I/O, and times come in as arguments.
 *
 * <p>The handover starts about a second later. The node accepts new segments again 3 seconds after
 * the fault has ended. That wait doubles, up to a minute, each time the fault returns within 5
 * minutes.
 *
 * <p>A slow disk is compared with the others. Its node is drained only if a majority of the members
 * would do much better, so only a minority is ever drained for that reason.
 */
final class DrainPolicy {

    /** Long enough to learn whether the other disks have filled up at the same time. */
    static final Duration BEFORE_DRAIN = Duration.ofMillis(900);

    /** Longer than an election, during which no node counts as live. */
    static final Duration BEFORE_UNDRAIN = Duration.ofSeconds(3);

    /** The wait before an undrain doubles with every relapse, up to this. */
    static final Duration BEFORE_UNDRAIN_MAX = Duration.ofMinutes(1);

    /** A fault within this time after an undrain is a relapse. */
    static final Duration RELAPSE = Duration.ofMinutes(5);

    /** Longer than a stall of three seconds can affect the typical duration of a sync. */
    static final Duration BEFORE_SLOW_DRAIN = Duration.ofSeconds(5);

    /** Longer than an election in which a slow disk takes part. */
    static final Duration BEFORE_SLOW_IS_NEEDED = Duration.ofSeconds(10);

    /** A drain begins at this multiple of the other nodes' sync times, and ends at half of it. */
    private static final int SLOW_FACTOR = 4;

    /** Lower than the threshold for a drain, so that a disk near that threshold does not flap. */
    private static final long RECOVERED_MILLIS = SyncTimes.SLOW_MILLIS * 3 / 4;

    /**
     * The typical durations of syncs.
     *
     * @param ownMillis 0 if it is unknown
     * @param slowFor see {@link SyncTimes#slowFor}
     * @param successorsMillis one for each successor; empty if that node reports none
     */
    record Syncs(
            long ownMillis, Duration slowFor, List<Optional<Long>> successorsMillis, int members) {

        /** Idle nodes count as faster, since a large cluster may have only a few busy ones. */
        boolean isMajorityFaster(int factor) {
            return successorsMillis.stream()
                            .filter(its -> its.orElse(0L) * factor <= ownMillis)
                            .count()
                    > members / 2;
        }

        /** Without one such measurement, all disks may be equally slow. */
        boolean isAnyMeasuredFaster() {
            return successorsMillis.stream()
                    .flatMap(Optional::stream)
                    .anyMatch(its -> its * SLOW_FACTOR <= ownMillis);
        }
    }

    /**
     * @param hasRoom whether the disk is well clear of full
     * @param successors the number of {@link #successors}
     * @param quorum how many nodes acknowledge an entry, with the default number of replicas
     * @param hasBadLinks whether the node is to blame for bad links, and a majority can replace it
     */
    record Facts(
            Optional<WriteFault> fault,
            boolean hasRoom,
            int successors,
            int quorum,
            Syncs syncs,
            boolean hasBadLinks) {

        /** A log that has stopped is of no use as a leader, unless there is no other. */
        boolean isNeeded() {
            return successors < (fault.filter(WriteFault::stopsLog).isPresent() ? 1 : quorum);
        }
    }

    private final Lasting fault = new Lasting();
    private final Lasting replaceable = new Lasting();
    private final Lasting recovered = new Lasting();
    private final Lasting needed = new Lasting();
    private final Lasting slow = new Lasting();
    private final Lasting slowerThanMost = new Lasting();
    private final Lasting goodLinks = new Lasting();
    private final Lasting badLinks = new Lasting();
    private boolean isDrained;
    private boolean isForLinks;
    private boolean isForSlowDisk;
    private boolean hadFault;
    private Duration beforeUndrain = BEFORE_UNDRAIN;
    private Optional<Long> recoveredNanos = Optional.empty();

    /**
     * Returns the nodes that are better leaders than one with that fault, in order. A full disk is
     * better than one that has failed or hangs, because it still stores cursors.
     */
    static List<Integer> successors(
            Optional<WriteFault> own, Map<Integer, Optional<WriteFault>> others) {
        boolean isFullBetter = own.filter(WriteFault::stopsLog).isPresent();
        return others.entrySet().stream()
                .filter(
                        other ->
                                other.getValue()
                                        .map(its -> isFullBetter && !its.stopsLog())
                                        .orElse(true))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /** Returns whether the node should be drained now. Call it regularly while that may change. */
    boolean drains(Facts facts, long nowNanos) {
        boolean hasFault = facts.fault().isPresent();
        fault.update(hasFault, nowNanos);
        replaceable.update(hasFault && facts.successors() >= facts.quorum(), nowNanos);
        Syncs syncs = facts.syncs();
        boolean isSlow =
                !hasFault
                        && syncs.ownMillis()
                                >= (isDrainedAsSlow() ? RECOVERED_MILLIS : SyncTimes.SLOW_MILLIS);
        slow.update(isSlow, nowNanos);
        slowerThanMost.update(isSlow && syncs.isMajorityFaster(SLOW_FACTOR), nowNanos);
        // A few very long syncs have already taken longer than any brief stall.
        Duration beforeSlowDrain =
                syncs.slowFor().compareTo(BEFORE_SLOW_DRAIN) > 0 ? BEFORE_DRAIN : BEFORE_SLOW_DRAIN;
        boolean isOutlier =
                slowerThanMost.hasLasted(beforeSlowDrain, nowNanos)
                        && (isDrained || syncs.isAnyMeasuredFaster());
        badLinks.update(facts.hasBadLinks(), nowNanos);
        boolean isBadlyLinked = badLinks.hasLasted(BEFORE_DRAIN, nowNanos);
        goodLinks.update(!facts.hasBadLinks(), nowNanos);
        isForLinks =
                isBadlyLinked
                        || (isDrainedForLinks() && !goodLinks.hasLasted(beforeUndrain, nowNanos));
        isForSlowDisk = isOutlier || (isDrainedAsSlow() && !hasFault);
        hadFault = hasFault || (isDrained && hadFault);
        recovered.update(
                !hasFault && !isSlow && !facts.hasBadLinks() && (facts.hasRoom() || !hadFault),
                nowNanos);
        boolean isNeeded = isSlow ? !syncs.isMajorityFaster(SLOW_FACTOR / 2) : facts.isNeeded();
        needed.update(isNeeded && !facts.hasBadLinks(), nowNanos);
        if (!isDrained
                && (isOutlier || isBadlyLinked || replaceable.hasLasted(BEFORE_DRAIN, nowNanos))) {
            isDrained = true;
            boolean isRelapse =
                    recoveredNanos.filter(at -> nowNanos - at < RELAPSE.toNanos()).isPresent();
            beforeUndrain = isRelapse ? doubled(beforeUndrain) : BEFORE_UNDRAIN;
        } else if (isDrained && recovered.hasLasted(beforeUndrain, nowNanos)) {
            isDrained = false;
            recoveredNanos = Optional.of(nowNanos);
        } else if (needed.hasLasted(
                isForSlowDisk ? BEFORE_SLOW_IS_NEEDED : BEFORE_UNDRAIN, nowNanos)) {
            isDrained = false;
        }
        return isDrained;
    }

    boolean isDrainedForLinks() {
        return isDrained && isForLinks;
    }

    /** Whether the node is drained because of a disk that is slow, but can be written. */
    boolean isDrainedAsSlow() {
        return isDrained && isForSlowDisk;
    }

    /** Whether a decision depends on new syncs, which an idle node has to make for that purpose. */
    boolean needsSyncs(long nowNanos) {
        return isDrainedAsSlow()
                || (slow.isTrue && !slow.hasLasted(BEFORE_SLOW_DRAIN.multipliedBy(3), nowNanos));
    }

    /** Whether the fault has lasted long enough to act on it. */
    boolean isFaultSettled(long nowNanos) {
        return fault.hasLasted(BEFORE_DRAIN, nowNanos);
    }

    private static Duration doubled(Duration wait) {
        Duration twice = wait.multipliedBy(2);
        return twice.compareTo(BEFORE_UNDRAIN_MAX) < 0 ? twice : BEFORE_UNDRAIN_MAX;
    }

    /** A condition, and since when it has been true. */
    private static final class Lasting {
        private boolean isTrue;
        private long sinceNanos;

        void update(boolean isTrueNow, long nowNanos) {
            if (isTrueNow && !isTrue) {
                sinceNanos = nowNanos;
            }
            isTrue = isTrueNow;
        }

        boolean hasLasted(Duration time, long nowNanos) {
            return isTrue && nowNanos - sinceNanos >= time.toNanos();
        }
    }
}
