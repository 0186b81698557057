package io.walrus.it.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.it.disk.LoopDisk;
import io.walrus.it.process.WalrusJar;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three nodes with writers, readers, workers, stalling clients and retention, and fails if a
 * {@link Resource} grows, an acknowledged entry is wrong or missing, or an activity stops.
 *
 * <p>Its name does not end in {@code Test}, so it runs only with {@code -Dtest=MemorySoak}. It
 * lasts for {@code -Dwalrus.soak.minutes}, 60 by default. It runs a copy of the jar, so the project
 * may be built meanwhile.
 */
class MemorySoak {

    private static final int NODES = 3;

    /** The journal reaches its full size after about a minute, which must fall into the warm-up. */
    private static final int MINUTES_MIN = 4;

    private static final int SAMPLES_MIN = 12;
    private static final int SAMPLES_MAX = 60;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** One step of a client. */
    @FunctionalInterface
    private interface Step {
        void run() throws IOException;
    }

    private record Progress(int count, long sinceNanos) {}

    private final Vertx vertx = Vertx.vertx();
    private final ScheduledExecutorService timers = Executors.newScheduledThreadPool(8);
    private final List<SoakNode> nodes = new ArrayList<>();
    private final Map<String, Progress> progress = new TreeMap<>();
    private final AtomicInteger failedRequests = new AtomicInteger();
    private final CompletableFuture<Void> failure = new CompletableFuture<>();

    @Test
    void resourcesStayFlat(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path dir) throws Exception {
        long minutes = Long.getLong("walrus.soak.minutes", 60);
        assertThat(minutes).as("walrus.soak.minutes").isGreaterThanOrEqualTo(MINUTES_MIN);
        List<Integer> ports = startNodes(dir);
        WalrusClient client =
                WalrusClient.create(
                        vertx,
                        new WalrusClientOptions()
                                .setAddresses(
                                        ports.stream().map(port -> "127.0.0.1:" + port).toList()));
        List<TopicLoad> topics =
                List.of(
                        new TopicLoad(client, "small", 200, number -> 4 + number % 2_000),
                        new TopicLoad(
                                client,
                                "large",
                                1,
                                number -> number % 10 == 0 ? 900_000 : 200_000));
        var stopWriters = new ArrayList<Runnable>();
        for (TopicLoad topic : topics) {
            stopWriters.add(repeat(1_000, topic::write));
            repeat(1_000, topic::read);
            repeat(1_000, topic::work);
        }
        try (var slow = new SlowClients(ports, "large")) {
            repeat(3_000, slow::readSlowly);
            repeat(23_000, slow::stallOrLeave);
            watch(minutes, topics, slow);
        }
        stopWriters.forEach(Runnable::run);
        await().atMost(PATIENCE).untilAsserted(() -> topics.forEach(TopicLoad::assertAllDelivered));

        progress.forEach(
                (activity, made) -> System.out.printf("%-20s %,d%n", activity, made.count()));
        System.out.printf("%-20s %,d%n", "failed requests", failedRequests.get());
        assertThat(failure).isNotDone();
        assertThat(nodes).flatMap(SoakNode::growth).isEmpty();
        assertThat(nodes)
                .flatMap(node -> node.process().said())
                .noneMatch(line -> line.toString().contains("OutOfMemoryError"));
    }

    private List<Integer> startNodes(Path dir) throws IOException {
        Path jar = Files.copy(WalrusJar.path(), dir.resolve("walrus.jar"));
        List<String> missing = LoopDisk.missing("mkfs.ext4");
        if (!missing.isEmpty()) {
            System.out.println(
                    "[WARN] no small disks, so disk use is the size of the files and misses deleted ones; missing "
                            + missing);
        }
        System.out.println("The nodes are in " + dir + ", which is kept if the test fails.");
        for (int id = 1; id <= NODES; id++) {
            List<String> flags =
                    id == 1
                            ? List.of("--replicas", Integer.toString(NODES))
                            : List.of("--join", "127.0.0.1:" + nodes.get(0).process().raftPort());
            var node = new SoakNode(id, jar, dir.resolve("node" + id), missing.isEmpty(), flags);
            nodes.add(node);
            node.process().awaitReady();
        }
        return nodes.stream().map(node -> node.process().clientPort()).toList();
    }

    /**
     * Repeats a step until the result is run. A request may fail on a busy machine, which matters
     * only if the activity stops.
     */
    private Runnable repeat(long pauseMillis, Step step) {
        ScheduledFuture<?> repeating =
                timers.scheduleWithFixedDelay(
                        () -> {
                            try {
                                step.run();
                            } catch (WalrusClientException | IOException failed) {
                                failedRequests.incrementAndGet();
                                System.out.println("a request failed: " + failed.getMessage());
                            } catch (RuntimeException | AssertionError wrong) {
                                failure.completeExceptionally(wrong);
                            }
                        },
                        pauseMillis,
                        pauseMillis,
                        TimeUnit.MILLISECONDS);
        return () -> repeating.cancel(false);
    }

    private void watch(long minutes, List<TopicLoad> topics, SlowClients slow) throws Exception {
        long count = Math.max(SAMPLES_MIN, Math.min(SAMPLES_MAX, minutes));
        long intervalNanos = TimeUnit.MINUTES.toNanos(minutes) / count;
        long startNanos = System.nanoTime();
        printRow(
                "seconds",
                "node",
                Arrays.stream(Resource.values()).map(Resource::heading).toList());
        for (int sample = 1; sample <= count; sample++) {
            long nanosLeft = startNanos + sample * intervalNanos - System.nanoTime();
            failure.copy().completeOnTimeout(null, nanosLeft, TimeUnit.NANOSECONDS).get();
            long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
            for (int i = 0; i < NODES; i++) {
                printRow(seconds, i + 1, nodes.get(i).sample());
            }
            topics.forEach(topic -> topic.progress().forEach(this::checkProgress));
            checkProgress("reading slowly", slow.slowReplies());
            if (sample == count / 4 || sample == count) {
                for (int i = 0; i < NODES; i++) {
                    printRow("full GC", i + 1, List.of(nodes.get(i).measureLiveHeap()));
                }
            }
        }
    }

    private void checkProgress(String activity, int count) {
        long nowNanos = System.nanoTime();
        Progress latest =
                progress.merge(
                        activity,
                        new Progress(count, nowNanos),
                        (before, now) -> now.count() > before.count() ? now : before);
        assertThat(Duration.ofNanos(nowNanos - latest.sinceNanos()))
                .as("time without progress in %s", activity)
                .isLessThan(PATIENCE);
    }

    private static void printRow(Object time, Object node, List<?> cells) {
        var row = new StringBuilder("%8s %5s".formatted(time, node));
        cells.forEach(cell -> row.append("%12s".formatted(cell)));
        System.out.println(row);
    }

    @AfterEach
    void stop() throws IOException {
        timers.shutdownNow();
        try {
            vertx.close().await();
        } finally {
            for (SoakNode node : nodes) {
                node.close();
            }
        }
    }
}
