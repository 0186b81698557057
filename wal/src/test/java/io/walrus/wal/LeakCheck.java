package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;

/**
 * After every test of this module the open files and the engines' threads are those from before it,
 * and after every class the mapped files are. JUnit finds this by its service file.
 */
public final class LeakCheck
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {

    private static final System.Logger LOG = System.getLogger(LeakCheck.class.getName());
    private static final Namespace ROOM = Namespace.create(LeakCheck.class);
    private static final Duration WAIT = Duration.ofSeconds(60);

    @Override
    public void beforeAll(ExtensionContext tests) {
        if (!OpenResources.isTold()) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "NOT CHECKED in {0}: that open and mapped files are closed again; expected"
                            + " /proc/self, found none",
                    tests.getDisplayName());
        }
        tests.getStore(ROOM).put(OpenResources.class, OpenResources.mapped());
    }

    @Override
    public void beforeEach(ExtensionContext test) {
        test.getStore(ROOM).put(OpenResources.class, OpenResources.closable());
    }

    @Override
    public void afterEach(ExtensionContext test) {
        requireNoMore(test, OpenResources::closable);
    }

    @Override
    public void afterAll(ExtensionContext tests) {
        requireNoMore(tests, OpenResources::mapped);
    }

    private static OpenResources before(ExtensionContext context) {
        return context.getStore(ROOM).get(OpenResources.class, OpenResources.class);
    }

    private static void requireNoMore(ExtensionContext context, Supplier<OpenResources> held) {
        OpenResources before = before(context);
        // A failed test has usually skipped its cleanup, so waiting would only delay its report.
        if (context.getExecutionException().isPresent() || held.get().moreThan(before).isEmpty()) {
            return;
        }
        Awaitility.await(context.getDisplayName())
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(50))
                .atMost(WAIT)
                .untilAsserted(
                        () ->
                                assertThat(held.get().moreThan(before))
                                        .as("left behind by " + context.getDisplayName())
                                        .isEmpty());
    }
}
