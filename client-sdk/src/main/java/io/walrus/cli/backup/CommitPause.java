package io.walrus.cli.backup;

import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.output.CliFailure;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Captures a cluster between two commits, so that each transaction has taken effect everywhere or
 * nowhere.
 *
 * <p>The pause only makes that likely, because it expires and does not survive a failover. The
 * proof is that the coordinators return the same mark before and after the capture.
 */
final class CommitPause {
    /** The first pause ends after this long, even if the run hangs or is killed. */
    private static final int PAUSE_MILLIS_MIN = 2_000;

    private static final int PAUSE_MILLIS_MAX = 20_000;
    private static final int ATTEMPTS_MAX = 8;
    private static final String TOPIC = Partition.of(TopicStates.TRANSACTIONS_TOPIC).name();

    /** Takes the snapshots of all partitions. It may be called again. */
    @FunctionalInterface
    interface Capture {
        void run() throws IOException;
    }

    private final BackupCalls calls;
    private int pauseMillis = PAUSE_MILLIS_MIN;

    CommitPause(BackupCalls calls) {
        this.calls = calls;
    }

    /** Repeats the capture until no transaction was committed during it. */
    void during(Capture capture) throws IOException {
        for (int attempts = 1; ; attempts++) {
            // Retrying at once would hold back all commits for as long as one of them is stuck.
            Reply before = calls.pause(TOPIC, pauseMillis, calls::askOnce);
            if (before instanceof Reply.Json) {
                runTimed(capture);
            }
            Reply after =
                    calls.pause(TOPIC, 0, end -> calls.ask(end, Set.of(ErrorCode.NO_COMMAND)));
            if (after instanceof Reply.Json && after.equals(before)) {
                return;
            }
            if (attempts == ATTEMPTS_MAX) {
                throw gaveUp(before);
            }
            calls.sleep(pauseMillis);
        }
    }

    /** A capture that needs more time gets it in the next attempt. */
    private void runTimed(Capture capture) throws IOException {
        long startNanos = calls.nanoTime();
        try {
            capture.run();
        } catch (IOException | RuntimeException failure) {
            calls.pause(TOPIC, 0, calls::askOnce);
            throw failure;
        }
        long tookMillis = TimeUnit.NANOSECONDS.toMillis(calls.nanoTime() - startNanos);
        pauseMillis = (int) Math.max(PAUSE_MILLIS_MIN, Math.min(PAUSE_MILLIS_MAX, 2 * tookMillis));
    }

    private static CliFailure gaveUp(Reply paused) {
        String cause =
                paused instanceof Reply.Err err
                        ? err.message()
                        : "the pause ended before all partitions had answered";
        return CliFailure.refused(
                "commits could not be paused in %d attempts (%s), so no snapshot was made; check 'walrus cluster health' and 'walrus transaction list'"
                        .formatted(ATTEMPTS_MAX, cause));
    }
}
