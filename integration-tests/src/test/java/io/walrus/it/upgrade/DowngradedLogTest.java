package io.walrus.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.it.released.Release;
import io.walrus.it.upgrade.LogProgram.Change;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import io.walrus.wal.health.LossMark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A release does not update the record of what a log held when it was closed. What it changes must
 * not look like a loss after the next upgrade.
 */
@Tag("slow")
@Tag("upgrades")
final class DowngradedLogTest {

    private static final int ENTRIES = 5;

    @ParameterizedTest
    @EnumSource(Release.class)
    void changesOfAReleaseSetNoLossMark(Release release, @TempDir Path dir) throws Exception {
        for (Change change : Change.values()) {
            for (boolean syncsEach : new boolean[] {true, false}) {
                Path log = dir.resolve(change + "-" + syncsEach);
                WalOptions options = LogProgram.options(log, syncsEach);
                fill(options);

                run(release, log.toString(), Boolean.toString(syncsEach), change.name());

                checkIntact(options);
            }
        }
    }

    private static void fill(WalOptions options) {
        try (Wal wal = Wal.open(options)) {
            for (int i = 0; i < ENTRIES; i++) {
                wal.append("oldest", new byte[] {0});
                wal.append("newest", new byte[] {0});
            }
        }
    }

    private static void run(Release release, String... arguments)
            throws IOException, InterruptedException {
        Process process =
                ClientProcess.start(ReleasedJar.path(release), LogProgram.class, arguments);
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    private static void checkIntact(WalOptions options) {
        var marks = new ConcurrentLinkedQueue<LossMark>();
        LossMark.Observer observer = marks::add;
        try (Wal wal = Wal.open(options.observer(observer))) {
            assertThat(marks.remove().loss()).as("the loss in %s", options.dir()).isEmpty();
            assertThat(wal.entryCount("oldest")).isEqualTo(ENTRIES + 1);
        }
    }
}
