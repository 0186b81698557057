package io.walrus.node.command.demo;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Place;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TopicWriter;
import io.walrus.client.TopicWriterOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.protocol.Command;
import io.walrus.report.TopicState;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * The story of the demonstration, in the order in which it happens. Runs once, on one thread, and
 * blocks.
 *
 * <p>It uses the client as an application would. A {@link TopicWriter} batches the entries and
 * keeps several batches in flight, and the client resends whatever a rollover or the kill
 * interrupts.
 */
final class DemoRun implements AutoCloseable {

    static final String TOPIC = "demo";
    private static final int HOME = 1;
    private static final int SEGMENTS = 12;
    private static final int BATCH_BYTES_MAX = 128 << 10;
    private static final int LINGER_MILLIS = 50;
    private static final int ANSWER_SECONDS_MAX = 60;
    private static final int LOOK_MILLIS = 20;

    private final DemoSource source;
    private final int batchEntriesMax;
    private final DemoProgress progress;
    private final DemoNodes nodes;
    private final Vertx vertx = Vertx.vertx();
    private WalrusClient client;
    private int written;

    DemoRun(DemoSource source, DemoNodes nodes, DemoProgress progress) {
        this.source = source;
        this.batchEntriesMax =
                Math.min(
                        Command.BATCH_ENTRIES_MAX,
                        Math.max(1, source.entries().size() / DemoSource.ENTRIES_MIN));
        this.progress = progress;
        this.nodes = nodes;
    }

    DemoReport play() throws IOException {
        int entries = source.entries().size();
        Duration firstStart = startNodes();
        await(client.register(TOPIC));
        progress.says(
                "writing %s entries, one per line; the nodes take turns as leader"
                        .formatted(entries));
        progress.begins("writing", entries);
        Duration firstHalf = writeUpTo(entries / 2);

        int victim = victim();
        int acked = written;
        long pid = nodes.node(victim).pid();
        Duration failover = killWhileWriting(victim);
        long deletedBytes = nodes.wipe(victim);
        progress.says(
                "deleted the directory of node %d, %.1f MB".formatted(victim, deletedBytes / 1e6));
        requireAllStored();
        progress.says("the other two nodes hold all %d entries written so far".formatted(written));
        progress.says("restarting node %d with an empty directory".formatted(victim));
        Duration recovery = nodes.restart(victim);

        progress.says("node %d has rejoined; writing the remaining entries".formatted(victim));
        Duration writing = firstHalf.plus(writeUpTo(entries));
        progress.ends();
        String leaders = leaders();
        long readStarted = System.nanoTime();
        List<String> digests = readBack();
        return new DemoReport(
                source,
                digests,
                acked,
                pid,
                deletedBytes,
                firstStart,
                recovery,
                failover,
                leaders,
                writing.plus(failover),
                since(readStarted));
    }

    private Duration startNodes() throws IOException {
        long startedNanos = System.nanoTime();
        progress.says("starting three nodes, each in its own process");
        nodes.start(Math.max(1, source.entries().size() / SEGMENTS));
        client =
                WalrusClient.create(
                        vertx,
                        new WalrusClientOptions()
                                .setAddresses(List.of("127.0.0.1:" + nodes.node(HOME).clientPort()))
                                .setRequestTimeoutMillis(ANSWER_SECONDS_MAX * 1_000));
        for (int id = 1; id <= DemoNodes.COUNT; id++) {
            progress.says(
                    "node %s is ready (pid %s, port %s)"
                            .formatted(id, nodes.node(id).pid(), nodes.node(id).clientPort()));
        }
        return since(startedNanos);
    }

    /** Writes the entries before {@code end}, and returns the time until all were acknowledged. */
    private Duration writeUpTo(int end) throws IOException {
        long startedNanos = System.nanoTime();
        TopicWriter writer =
                client.writer(
                        TOPIC,
                        new TopicWriterOptions()
                                .setBatchEntriesMax(batchEntriesMax)
                                .setBatchBytesMax(BATCH_BYTES_MAX)
                                .setLingerMillis(LINGER_MILLIS));
        while (written < end) {
            writer.write(nextEntry());
            if (writer.writeQueueFull()) {
                Promise<Void> drained = Promise.promise();
                writer.drainHandler(drained::tryComplete);
                await(drained.future());
            }
        }
        await(writer.end());
        return since(startedNanos);
    }

    /** Sends a single batch, without waiting for its acknowledgement. */
    private Future<Place> sendBatch(int entriesMax) throws IOException {
        if (written == source.entries().size()) {
            throw new IOException(
                    "the input ended before a node was killed; specify a longer FILE");
        }
        int end = Math.min(source.entries().size(), written + entriesMax);
        var batch = new ArrayList<Buffer>();
        int bytes = 0;
        while (written < end && bytes < BATCH_BYTES_MAX) {
            Buffer entry = nextEntry();
            batch.add(entry);
            bytes += entry.length();
        }
        return client.appendBatch(TOPIC, batch);
    }

    private Buffer nextEntry() {
        progress.step(1);
        return source.entries().get(written++);
    }

    /** Returns the leader, after moving the topic away from the node that the client knows. */
    private int victim() throws IOException {
        while (true) {
            int segment = await(sendBatch(1)).segment();
            int leader =
                    awaitState("the leader", state -> state.currentSegment() >= segment)
                            .leaderNode();
            if (leader != HOME) {
                return leader;
            }
            await(client.send(new Command.Roll(TOPIC)));
        }
    }

    /** Kills the leader with a batch in flight, and returns the time until writing can resume. */
    private Duration killWhileWriting(int victim) throws IOException {
        long killedNanos = System.nanoTime();
        Future<Place> inFlight = sendBatch(batchEntriesMax);
        nodes.node(victim).kill();
        progress.says(
                "killed the leader, node %d (SIGKILL), with a batch in flight".formatted(victim));
        await(inFlight);
        int leader = awaitState("a new leader", state -> state.leaderNode() != victim).leaderNode();
        Duration took = since(killedNanos);
        progress.says(
                "node %d took over after %d ms, and the batch is stored"
                        .formatted(leader, took.toMillis()));
        return took;
    }

    /** A segment's exact number of entries is known once it is sealed. */
    private void requireAllStored() throws IOException {
        awaitState("the segments to be sealed", state -> state.sealingSegments().isEmpty());
        long stored = await(client.offsets(TOPIC)).end();
        if (stored != written) {
            throw new IOException(
                    "%d entries were acknowledged, but %d are stored".formatted(written, stored));
        }
    }

    private TopicState awaitState(String what, Predicate<TopicState> isReached) throws IOException {
        long startedNanos = System.nanoTime();
        while (since(startedNanos).toSeconds() < ANSWER_SECONDS_MAX) {
            TopicState state = await(client.topicState(TOPIC));
            if (isReached.test(state)) {
                return state;
            }
            await(vertx.timer(LOOK_MILLIS));
        }
        throw new IOException("gave up after waiting " + ANSWER_SECONDS_MAX + " s for " + what);
    }

    private String leaders() throws IOException {
        var count = new TreeMap<Integer, Integer>();
        await(client.topicState(TOPIC))
                .segmentLeaders()
                .values()
                .forEach(leader -> count.merge(leader, 1, Integer::sum));
        return String.join(
                ", ",
                count.entrySet().stream()
                        .map(e -> "node %d led %d".formatted(e.getKey(), e.getValue()))
                        .toList());
    }

    /** Reads the whole topic, and returns one digest for each file. */
    private List<String> readBack() throws IOException {
        progress.says("reading everything back");
        progress.begins("reading", source.entries().size());
        var digests = new DemoDigests(source);
        var ended = new CompletableFuture<Void>();
        client.reader(TOPIC, new TopicReaderOptions().setEndingAtEnd(true))
                .exceptionHandler(ended::completeExceptionally)
                .endHandler(ended::complete)
                .handler(
                        entry -> {
                            digests.add(entry.payload());
                            progress.step(1);
                        });
        try {
            // The time depends on the size of the input. The reader limits each request and its
            // retries.
            ended.join();
        } catch (CompletionException failed) {
            throw new IOException(failed.getCause().getMessage(), failed.getCause());
        }
        progress.ends();
        return digests.finish();
    }

    private static <T> T await(Future<T> answer) throws IOException {
        try {
            return answer.toCompletionStage()
                    .toCompletableFuture()
                    .get(ANSWER_SECONDS_MAX, TimeUnit.SECONDS);
        } catch (java.util.concurrent.ExecutionException failed) {
            throw new IOException(failed.getCause().getMessage(), failed.getCause());
        } catch (java.util.concurrent.TimeoutException late) {
            throw new IOException("no response within " + ANSWER_SECONDS_MAX + " s", late);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", interrupted);
        }
    }

    private static Duration since(long startedNanos) {
        return Duration.ofNanos(System.nanoTime() - startedNanos);
    }

    @Override
    public void close() {
        if (client != null) {
            client.close().otherwiseEmpty().toCompletionStage().toCompletableFuture().join();
        }
        vertx.close().otherwiseEmpty().toCompletionStage().toCompletableFuture().join();
    }
}
