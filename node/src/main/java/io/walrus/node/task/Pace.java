package io.walrus.node.task;

import java.util.concurrent.CompletionStage;

/**
 * Limits background work to a rate that follows the node's appends. The work competes with them for
 * the processors and the disk, so it runs no faster than it needs to in order to stay well ahead.
 * While they saturate the disk, it runs as slowly as it may, unless it frees space. Thread-safe.
 */
public final class Pace {

    /** The work aims to be this many times as fast as the appends. */
    private static final int LEAD = 8;

    private static final double UNLIMITED = Double.POSITIVE_INFINITY;

    /** How far the rate of each kind of work may differ from its nominal rate. */
    public enum Kind {
        COMPRESSION(/* idleSpeedup= */ 8, /* slowdownMax= */ 8, /* speedupMax= */ 1),
        COMPACTION(/* idleSpeedup= */ UNLIMITED, /* slowdownMax= */ 8, /* speedupMax= */ 1),
        SCRUB(/* idleSpeedup= */ 8, /* slowdownMax= */ 1, /* speedupMax= */ 1),
        TRANSFER(/* idleSpeedup= */ 16, /* slowdownMax= */ 8, /* speedupMax= */ UNLIMITED),
        DELETION(/* idleSpeedup= */ UNLIMITED, /* slowdownMax= */ 1, /* speedupMax= */ UNLIMITED);

        private final double idleSpeedup;

        /** A backlog must also shrink while the appends only trickle in. */
        private final double slowdownMax;

        /** Work that frees the disk must keep up with any rate of appends. */
        private final double speedupMax;

        Kind(double idleSpeedup, double slowdownMax, double speedupMax) {
            this.idleSpeedup = idleSpeedup;
            this.slowdownMax = slowdownMax;
            this.speedupMax = speedupMax;
        }

        /** The lowest rate at which the work runs. */
        public double slowest(long nominalBytesPerSecond) {
            return nominalBytesPerSecond / slowdownMax;
        }

        /** Uploads and deletions free space, so they continue on a saturated disk. */
        private boolean givesWay() {
            return this != TRANSFER && this != DELETION;
        }
    }

    private final Kind kind;
    private final AppendLoad load;
    private final Throttle throttle;

    public Pace(Kind kind, long nominalBytesPerSecond, AppendLoad load) {
        this.kind = kind;
        this.load = load;
        this.throttle = new Throttle(load.scheduler(), nominalBytesPerSecond);
    }

    /** Completes when the work may continue after these bytes. */
    public CompletionStage<Void> after(long bytes) {
        return throttle.after((long) (bytes / (load.isIdle() ? kind.idleSpeedup : busyFactor())));
    }

    /** Returns the multiple of the nominal rate that applies unless the node is idle. */
    public double busyFactor() {
        boolean givesWay = kind.givesWay() && load.saturatesDisk();
        double wanted = givesWay ? 0 : LEAD * load.bytesPerSecond() / throttle.bytesPerSecond();
        return Math.max(1 / kind.slowdownMax, Math.min(kind.speedupMax, wanted));
    }
}
