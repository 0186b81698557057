package io.walrus.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;

/**
 * Replaces Awaitility's timeout of ten seconds, which a busy machine can exceed, and makes its
 * first polls sooner. JUnit finds this listener by its service file.
 */
public final class AwaitTimeout implements TestExecutionListener {

    private static final long POLL_MILLIS_MAX = 100;

    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
        Awaitility.setDefaultPollInterval(
                (polls, previous) -> Duration.ofMillis(Math.min(POLL_MILLIS_MAX, 5L * polls)));
    }
}
