package io.walrus.node.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.ContextInitializer;
import ch.qos.logback.core.joran.spi.JoranException;
import io.vertx.core.Vertx;
import io.walrus.node.LocalCluster;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import io.walrus.node.security.access.NewToken;
import io.walrus.node.task.logging.LoggingBackend;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The warm-up works on a scratch node and leaves nothing behind. */
@Tag("slow")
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
    void roundReachesTheKafkaPortAndTheOtherReplica() throws IOException {
        NewToken token = ScratchNodes.newToken();
        Vertx vertx = Vertx.vertx();
        LocalCluster cluster =
                ScratchNodes.cluster(vertx, dir, 2, token, draft -> draft.kafkaPort = 0);
        try {
            List<WalrusNode> nodes = cluster.start().await().nodes();
            var onBoth = new ArrayList<Long>();
            BooleanSupplier counts =
                    () ->
                            onBoth.add(
                                    Math.min(
                                            nodes.get(0).logStats().entriesAppended(),
                                            nodes.get(1).logStats().entriesAppended()));

            new WarmUpRequests(nodes.get(0), token.token(), counts).round(51);

            assertThat(onBoth.get(1)).as("after 50 native turns").isGreaterThanOrEqualTo(299);
            assertThat(onBoth.get(3)).as("after 50 Kafka batches").isGreaterThanOrEqualTo(800);
        } finally {
            cluster.stop().eventually(vertx::close).await();
        }
    }

    @Test
    void scratchNodesLeaveNoWarningsInTheLog() throws IOException, JoranException {
        assumeTrue(
                Files.getFileStore(dir).getUsableSpace() > 2L << 30,
                "the disk is too full for a warm-up");
        Path log = dir.resolve("node.log");
        var looks = new AtomicLong();
        LongSupplier entries =
                () -> {
                    LoggerFactory.getLogger("com.alipay.sofa.jraft")
                            .warn(
                                    "real warning {} about warm-up on 127.0.0.1:6001",
                                    looks.incrementAndGet());
                    return looks.get() < 8 ? 0 : WarmUp.BUSY_ENTRIES;
                };

        LoggingBackend.toFile(log);
        try {
            assertThat(warmUp(Duration.ofHours(1), entries).run()).isOne();
        } finally {
            var logging = (LoggerContext) LoggerFactory.getILoggerFactory();
            logging.reset();
            new ContextInitializer(logging).autoConfig();
        }

        assertThat(Files.readAllLines(log))
                .noneMatch(
                        line -> line.contains(WarmUp.DIRECTORY) || line.contains("term_unmatched"))
                .noneMatch(line -> line.contains("will be deleted"))
                .filteredOn(line -> line.contains("real warning"))
                .hasSize(looks.intValue());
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
        return new WarmUp(options, timeMax, entries, () -> true, Vertx::vertx);
    }
}
