package io.walrus.cli.backup;

import io.walrus.cli.CliStreams;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds out whether the locks that conflict with a new one are abandoned, by watching for their
 * renewals. It compares no clocks.
 */
final class LockWatch {
    private static final int POLL_SECONDS = 2;
    private static final int WATCH_SECONDS = 6 * BucketLock.RENEWAL_SECONDS;

    private final BackupLocation location;
    private final BucketLock own;
    private final BucketTimer timer;
    private final CliStreams streams;

    /** The locks that are still held, with the renewal that each had at first. */
    private final Map<BucketLock, String> watched = new LinkedHashMap<>();

    LockWatch(BackupLocation location, BucketLock own, BucketTimer timer, CliStreams streams) {
        this.location = location;
        this.own = own;
        this.timer = timer;
        this.streams = streams;
    }

    /** Returns the conflicting locks that remain, or fails the command if one of them is in use. */
    List<BucketLock> awaitAbandoned() throws IOException {
        List<BucketLock> conflicts = own.conflicts();
        for (BucketLock other : conflicts) {
            watch(other);
        }
        for (int waited = 0; waited < WATCH_SECONDS && !watched.isEmpty(); waited += POLL_SECONDS) {
            timer.pause(POLL_SECONDS);
            // The time counts only while the bucket accepts renewals.
            own.renew();
            poll();
        }
        var abandoned = new ArrayList<BucketLock>();
        for (BucketLock other : conflicts) {
            if (other.exists()) {
                abandoned.add(other);
            }
        }
        return abandoned;
    }

    private void watch(BucketLock other) throws IOException {
        if (other.isPermanent()) {
            refuseFor(
                    other,
                    "; if that process has ended, run 'walrus snapshot unlock %s'"
                            .formatted(location));
        } else if (other.isHeld()) {
            watched.put(other, other.renewal());
            streams.err()
                    .printf(
                            "Waiting up to %d seconds to see whether the lock %s is abandoned.%n",
                            WATCH_SECONDS, other.name());
        }
    }

    private void poll() throws IOException {
        for (BucketLock other : List.copyOf(watched.keySet())) {
            if (!other.isHeld()) {
                watched.remove(other);
            } else if (!other.renewal().equals(watched.get(other))) {
                refuseFor(other, ", and that process is still running");
            }
        }
    }

    /** Does nothing if the lock has just been released. */
    private void refuseFor(BucketLock other, String advice) throws IOException {
        Optional<String> description = other.describe();
        if (description.isPresent()) {
            throw location.inUse(". The lock is " + description.get() + advice);
        }
    }
}
