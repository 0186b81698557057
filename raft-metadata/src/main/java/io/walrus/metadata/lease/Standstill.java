package io.walrus.metadata.lease;

/**
 * Notices that a member's copy of the metadata stays where it is while the cluster moves on, as it
 * does on a disk that is full or hangs. It counts ticks instead of time, so that a pause of the
 * whole process does not count. Not thread-safe.
 */
public final class Standstill {

    /** In heartbeat periods, which are 100 ms by default. */
    public static final int TICKS = 30;

    private final int ticksMax;
    private long position = -1;
    private int ticks;

    public Standstill() {
        this(TICKS);
    }

    public Standstill(int ticksMax) {
        this.ticksMax = ticksMax;
    }

    /**
     * Call this once per heartbeat period.
     *
     * @param own how far this member is
     * @param committed how far the cluster is known to be
     * @return whether the member has been behind, without any progress, for too many calls
     */
    public boolean tick(long own, long committed) {
        ticks = own < committed && own == position ? Math.min(ticksMax, ticks + 1) : 0;
        position = own;
        return ticks == ticksMax;
    }
}
