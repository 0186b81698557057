package io.walrus.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs the nested classes with JUnit, and checks the verdict on what was recorded. */
final class TestSummaryTest {

    @TempDir Path dir;

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();

    @ParameterizedTest
    @ValueSource(classes = {SkipsClass.class, SkipsMethod.class, IsDisabled.class, Fails.class})
    void unlistedSkipOrFailureFailsTheCheck(Class<?> type) throws IOException {
        assertThat(run(Passes.class, type).check(allowing())).isFalse();
        assertThat(output.toString(UTF_8)).contains(type.getName(), ": no server");
    }

    @Test
    void skipIsAllowedOnlyForItsListedReason() throws IOException {
        TestSummary summary = run(Passes.class, SkipsClass.class);

        assertThat(summary.check(allowing(SkipsClass.class.getName() + ": no server"))).isTrue();
        assertThat(summary.check(allowing(SkipsClass.class.getName() + ": no root"))).isFalse();
    }

    @Test
    void runWithoutTestsFailsTheCheck() throws IOException {
        assertThat(run().check(allowing())).isFalse();
        assertThat(output.toString(UTF_8)).contains("found none");
    }

    @Test
    void summaryNamesTheClassesAndWhatDidNotRun() throws IOException {
        run(Passes.class, SkipsClass.class).print("slow,faults");

        assertThat(output.toString(UTF_8))
                .contains(
                        " s  " + Passes.class.getName(),
                        SkipsClass.class.getName() + ": no server",
                        "tagged slow, faults",
                        "1 passed, 0 failed, 1 skipped");
    }

    private TestSummary run(Class<?>... types) throws IOException {
        Path results = dir.resolve("results");
        var config =
                LauncherConfig.builder()
                        .enableTestExecutionListenerAutoRegistration(false)
                        .addTestExecutionListeners(new ResultRecorder(Optional.of(results)))
                        .build();
        for (Class<?> type : types) {
            LauncherFactory.create(config).execute(request().selectors(selectClass(type)).build());
        }
        return new TestSummary(results, new PrintStream(output, true, UTF_8));
    }

    private Path allowing(String... lines) throws IOException {
        return Files.write(dir.resolve("allowed"), List.of(lines));
    }

    static class Passes {
        @Test
        void sample() {}
    }

    static final class SkipsClass extends Passes {
        @BeforeAll
        static void findServer() {
            assumeTrue(false, "no server");
        }
    }

    static final class SkipsMethod {
        @Test
        void sample() {
            assumeTrue(false, "no\n\tserver");
        }
    }

    @Disabled("no server")
    static final class IsDisabled extends Passes {}

    static final class Fails {
        @Test
        void sample() {
            fail("no server");
        }
    }
}
