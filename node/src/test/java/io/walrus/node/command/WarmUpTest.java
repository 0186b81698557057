package io.walrus.node.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.vertx.core.Vertx;
import io.walrus.node.NodeOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The warm-up works on a scratch node and leaves nothing behind. */
class WarmUpTest {
    @TempDir private Path dir;

    @Test
    void itsRequestsSucceedAndItEndsWhenClientsAreBusy() throws IOException {
        assumeTrue(
                Files.getFileStore(dir).getUsableSpace() > 2L << 30,
                "the disk is too full for a warm-up");
        var looks = new AtomicLong();

        int rounds =
                warmUp(
                                Duration.ofHours(1),
                                () -> looks.incrementAndGet() < 8 ? 0 : WarmUp.BUSY_ENTRIES)
                        .run();

        assertThat(rounds).isOne();
        assertThat(dir).isEmptyDirectory();
    }

    @Test
    void filesOfAKilledWarmUpAreRemovedEvenIfItIsOff() throws IOException {
        Files.createFile(Files.createDirectory(dir.resolve(WarmUp.DIRECTORY)).resolve("left"));
        Path log = Files.createDirectory(dir.resolve("log"));

        assertThat(warmUp(Duration.ZERO, () -> 0).run()).isZero();

        assertThat(dir.resolve(WarmUp.DIRECTORY)).doesNotExist();
        assertThat(log).exists();
    }

    private WarmUp warmUp(Duration timeMax, LongSupplier entries) {
        NodeOptions options = NodeOptions.DEFAULTS.with(draft -> draft.dataDir = dir.toString());
        return new WarmUp(options, timeMax, entries, Vertx::vertx);
    }
}
