package io.walrus.it.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.it.disk.LoopDisk;
import io.walrus.it.kafka.KafkaClients;
import io.walrus.it.process.NodeUnderTest;
import io.walrus.it.process.WalrusJar;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three nodes with both protocols, workers, transactions, compaction, retention, and stalling
 * and short-lived clients, and fails if a {@link Resource} keeps growing, an acknowledged entry is
 * wrong or missing, or an activity stops.
 *
 * <p>Its name does not end in {@code Test}, so it runs only with {@code -Dtest=MemorySoak}. It
 * lasts for {@code -Dwalrus.soak.minutes}, 60 by default, and {@code -Dwalrus.soak.rate} sets the
 * load as a percentage, 50 by default. It runs a copy of the jar, so the project may be built
 * meanwhile.
 *
 * <p>The nodes have heaps of 256 MB, disks of 384 MB, and ports from 3400. The rate is at least 25,
 * and 100 writes about 0.5 MB and one transaction per second. A run of less than 24 minutes, or 12
 * at a rate of 100, does not check growth. A failed run keeps the nodes' logs and heap histograms.
 */
class MemorySoak {

    private static final int NODES = 3;

    /**
     * The journal and the unmerged segments take minutes to reach their full size, which must fall
     * into the warm-up. This is the time at the full rate. A shorter run checks everything but
     * growth.
     */
    private static final int GROWTH_MINUTES_MIN = 12;

    /** At a lower rate, the rarest activity would seem to have stopped. */
    private static final int RATE_PERCENT_MIN = 25;

    private static final int SAMPLES_MIN = 12;
    private static final int SAMPLES_MAX = 60;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** One step of a client. */
    @FunctionalInterface
    private interface Step {
        void run() throws IOException, ExecutionException, InterruptedException;
    }

    private record Progress(int count, long sinceNanos) {}

    private final int ratePercent = Integer.getInteger("walrus.soak.rate", 50);
    private final Vertx vertx = Vertx.vertx();
    private final ScheduledExecutorService timers = Executors.newScheduledThreadPool(16);
    private final List<SoakNode> nodes = new CopyOnWriteArrayList<>();
    private final Map<String, Progress> progress = new TreeMap<>();
    private final List<Supplier<Map<String, Integer>>> activities = new ArrayList<>();
    private final AtomicInteger failedRequests = new AtomicInteger();
    private final CompletableFuture<Void> failure = new CompletableFuture<>();

    /** An interrupted run leaves no process or mount behind. */
    private final Thread cleanUp = new Thread(this::closeNodes);

    @Test
    void resourcesStayFlat(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path dir) throws Exception {
        long minutes = Long.getLong("walrus.soak.minutes", 60);
        assertThat(minutes).as("walrus.soak.minutes").isPositive();
        assertThat(ratePercent).as("walrus.soak.rate").isGreaterThanOrEqualTo(RATE_PERCENT_MIN);
        Runtime.getRuntime().addShutdownHook(cleanUp);
        List<Integer> ports = startNodes(dir);
        var options = new WalrusClientOptions().setAddresses(addresses(NodeUnderTest::clientPort));
        var kafka = new KafkaClients(String.join(",", addresses(NodeUnderTest::kafkaPort)));
        WalrusClient client = WalrusClient.create(vertx, options);
        List<TopicLoad> topics =
                List.of(
                        new TopicLoad(client, "small", 200, number -> 4 + number % 2_000),
                        new TopicLoad(
                                client,
                                "large",
                                1,
                                number -> number % 10 == 0 ? 900_000 : 200_000));
        var shortLived = new ShortLivedClients(vertx, options, kafka);
        var stopLoads = new ArrayList<Runnable>();
        for (TopicLoad topic : topics) {
            stopLoads.add(repeat(1_000, topic::write));
            repeat(1_000, topic::read);
            repeat(1_000, topic::work);
            activities.add(topic::progress);
        }
        stopLoads.add(repeat(6_000, shortLived::useOwnTopic));
        stopLoads.add(repeat(6_000, shortLived::produce));
        stopLoads.add(repeat(10_000, shortLived::consume));
        activities.add(shortLived::progress);
        try (var transactions = new TransactionLoad(client, kafka)) {
            stopLoads.add(repeat(1_000, transactions::transact));
            stopLoads.add(repeat(2_000, transactions::roll));
            activities.add(transactions::progress);
            try (var slow = new SlowClients(ports, "large")) {
                stopLoads.add(repeat(3_000, slow::readSlowly));
                stopLoads.add(repeat(23_000, slow::stallOrLeave));
                activities.add(() -> Map.of("reading slowly", slow.slowReplies()));
                watch(minutes, slow);
                stopLoads.forEach(Runnable::run);
            }
            await().atMost(PATIENCE)
                    .ignoreException(WalrusClientException.class)
                    .untilAsserted(transactions::assertAllStored);
        }
        await().atMost(PATIENCE).untilAsserted(() -> topics.forEach(TopicLoad::assertAllDelivered));
        // Growth is measured over the second half of the run, which had half of the clients.
        conclude(minutes, shortLived.rememberedBytesMax() / 2);
    }

    private void conclude(long minutes, long heapAllowanceBytes) {

        progress.forEach(
                (activity, made) -> System.out.printf("%-20s %,d%n", activity, made.count()));
        System.out.printf("%-20s %,d%n", "failed requests", failedRequests.get());
        assertThat(failure).isNotDone();
        assertThat(progress)
                .allSatisfy((activity, made) -> assertThat(made.count()).as(activity).isPositive());
        long minutesMin = GROWTH_MINUTES_MIN * 100L / Math.min(100, ratePercent);
        if (minutes >= minutesMin) {
            long allowanceMib = Math.round(heapAllowanceBytes / (double) (1 << 20));
            assertThat(nodes).flatMap(node -> node.growth(allowanceMib)).isEmpty();
        } else {
            System.out.println(
                    "[WARN] growth was not checked; that takes at least "
                            + minutesMin
                            + " minutes");
        }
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

    private List<String> addresses(ToIntFunction<NodeUnderTest> port) {
        return nodes.stream().map(node -> "127.0.0.1:" + port.applyAsInt(node.process())).toList();
    }

    /**
     * Repeats a step until the result is run. A request may fail on a busy machine, which matters
     * only if the activity stops.
     */
    private Runnable repeat(long fullRatePauseMillis, Step step) {
        long pauseMillis = Math.max(1, fullRatePauseMillis * 100 / ratePercent);
        ScheduledFuture<?> repeating =
                timers.scheduleWithFixedDelay(
                        () -> attempt(step), pauseMillis, pauseMillis, TimeUnit.MILLISECONDS);
        return () -> repeating.cancel(false);
    }

    private void attempt(Step step) {
        try {
            step.run();
        } catch (WalrusClientException | KafkaException | ExecutionException | IOException failed) {
            failedRequests.incrementAndGet();
            System.out.println("a request failed: " + failed);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException | AssertionError wrong) {
            failure.completeExceptionally(wrong);
        }
    }

    private void watch(long minutes, SlowClients slow) throws Exception {
        long perQuarter = Math.max(SAMPLES_MIN, Math.min(SAMPLES_MAX, minutes)) / 4;
        long count = 4 * perQuarter;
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
            if (sample % perQuarter == 0) {
                slow.whileDisconnected(() -> sampleAll(seconds, true));
            } else {
                sampleAll(seconds, false);
            }
            activities.forEach(counts -> patiently(counts::get).forEach(this::checkProgress));
        }
    }

    private void sampleAll(long seconds, boolean collects) {
        for (int i = 0; i < NODES; i++) {
            printRow(seconds, i + 1, sample(nodes.get(i), collects));
        }
    }

    private static List<String> sample(SoakNode node, boolean collects) {
        Map<Resource, Long> values = patiently(() -> node.sample(collects));
        return Arrays.stream(Resource.values())
                .map(resource -> Objects.toString(values.get(resource), ""))
                .toList();
    }

    /** Repeats a measurement whose request has failed. */
    private static <T> T patiently(Callable<T> measurement) {
        return await().atMost(PATIENCE)
                .pollInSameThread()
                .ignoreExceptionsMatching(
                        failed ->
                                failed instanceof IOException
                                        || failed instanceof WalrusClientException)
                .until(measurement, Objects::nonNull);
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
        cells.forEach(cell -> row.append("%13s".formatted(cell)));
        System.out.println(row);
    }

    @AfterEach
    void stop() {
        timers.shutdownNow();
        try {
            vertx.close().await();
        } finally {
            Runtime.getRuntime().removeShutdownHook(cleanUp);
            closeNodes();
        }
    }

    private void closeNodes() {
        for (SoakNode node : nodes) {
            try {
                node.close();
            } catch (IOException failed) {
                System.out.println("[WARN] could not clean up after a node: " + failed);
            }
        }
    }
}
