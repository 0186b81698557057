package io.walrus.node.peer.probe;

import io.walrus.node.storage.engine.SyncTimes;

/**
 * Notices when this node, and not the network, is why probes are late. Moving its leaders would
 * then only move the load.
 *
 * <p>Not thread-safe. It does no I/O, and times come in as arguments.
 */
final class LocalDelays {

    /** Longer than a request on a dead connection takes to time out. */
    private static final long RECONNECT_MILLIS = 6_000;

    /** Shorter than it takes for a link to count as broken. */
    private static final long CUT_OFF_MILLIS = 3_000;

    /** Longer than an episode of late replies outlasts its cause. */
    private static final long BUSY_MILLIS = 3_000;

    private static final long PAUSE_MILLIS_MIN = 30;
    private static final long PAUSED_MILLIS_MAX = 250;

    /** Running for this long makes up for a millisecond of pauses, such as garbage collections. */
    private static final long RUNNING_MILLIS_PER_PAUSED = 10;

    private long heardMillis;
    private long reconnectedMillis;
    private long busyUntilMillis;
    private long dueMillis;
    private long lastPauseMillis;
    private long pausedMillis;
    private long loadSinceMillis;
    private long loadSinceBytes;

    LocalDelays(long nowMillis) {
        heardMillis = nowMillis;
        dueMillis = nowMillis;
        lastPauseMillis = nowMillis;
        loadSinceMillis = nowMillis;
        busyUntilMillis = nowMillis;
        reconnectedMillis = nowMillis + RECONNECT_MILLIS;
    }

    /** Records a message from any other node. */
    void heard(long nowMillis) {
        if (isCutOff(nowMillis)) {
            reconnectedMillis = nowMillis + RECONNECT_MILLIS;
        }
        heardMillis = nowMillis;
    }

    /** Records that a timer has fired, and when the next one will at the latest. */
    void ticked(long nowMillis, long nextMillis) {
        paused(dueMillis, nowMillis);
        dueMillis = nextMillis;
    }

    /** Records that a thread was late. Pauses of several threads at the same time count once. */
    void paused(long sinceMillis, long nowMillis) {
        if (nowMillis - sinceMillis < PAUSE_MILLIS_MIN) {
            return;
        }
        long startMillis = Math.max(sinceMillis, lastPauseMillis);
        long madeUpMillis = (startMillis - lastPauseMillis) / RUNNING_MILLIS_PER_PAUSED;
        pausedMillis = Math.max(0, pausedMillis - madeUpMillis) + nowMillis - startMillis;
        lastPauseMillis = nowMillis;
        if (pausedMillis > PAUSED_MILLIS_MAX) {
            pausedMillis = PAUSED_MILLIS_MAX;
            busyUntilMillis = nowMillis + BUSY_MILLIS;
        }
    }

    /** Records the total that this node has appended so far. */
    void appended(long bytes, long nowMillis) {
        if (bytes - loadSinceBytes
                > SyncTimes.BUSY_BYTES_PER_MILLI * (nowMillis - loadSinceMillis)) {
            busyUntilMillis = nowMillis + BUSY_MILLIS;
        }
        loadSinceBytes = bytes;
        loadSinceMillis = nowMillis;
    }

    boolean isBusy(long nowMillis) {
        return nowMillis < busyUntilMillis;
    }

    boolean isCutOff(long nowMillis) {
        return nowMillis - heardMillis >= CUT_OFF_MILLIS;
    }

    boolean isReconnecting(long nowMillis) {
        return isCutOff(nowMillis) || nowMillis < reconnectedMillis;
    }
}
