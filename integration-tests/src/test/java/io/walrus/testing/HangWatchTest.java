package io.walrus.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherFactory;

final class HangWatchTest {

    private static final CompletableFuture<String> REPORT = new CompletableFuture<>();

    @Test
    void reportNamesTheTestAndShowsTheStacks() {
        var watch =
                new HangWatch(
                        Optional.of(Duration.ofMillis(200)),
                        report -> {
                            // On a busy machine, the limit can also pass before the test starts.
                            if (report.endsWith("[method:sample()]")) {
                                REPORT.complete(report);
                            }
                        });
        var config =
                LauncherConfig.builder()
                        .enableTestExecutionListenerAutoRegistration(false)
                        .addTestExecutionListeners(watch)
                        .build();

        LauncherFactory.create(config)
                .execute(request().selectors(selectClass(Hangs.class)).build());

        assertThat(REPORT.getNow("no report"))
                .contains("HangWatchTest.reportNamesTheTestAndShowsTheStacks(");
    }

    static final class Hangs {
        @Test
        void sample() {
            REPORT.orTimeout(1, TimeUnit.MINUTES).join();
        }
    }
}
