package io.walrus.bench.servers;

import io.nats.client.Connection;
import io.nats.client.JetStream;
import io.nats.client.JetStreamApiException;
import io.nats.client.JetStreamManagement;
import io.nats.client.JetStreamOptions;
import io.nats.client.Message;
import io.nats.client.Nats;
import io.nats.client.PublishOptions;
import io.nats.client.PurgeOptions;
import io.nats.client.Subscription;
import io.nats.client.api.StreamConfiguration;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.OffsetConflictException;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAdder;

/**
 * Runs in which writers share one Java client, and each appends only if its own key is unchanged.
 */
final class CommandRuns {

    static final List<String> METRICS = List.of("commands/s", "conflicts per million commands");

    private static final int WRITERS = 32;
    static final long CONFLICT = -1;
    private static final byte[] EVENT = new byte[AppendRuns.ENTRY_BYTES];

    /** A client of one log, for any thread. A version is what the server's condition compares. */
    interface Client {

        /** Returns the current version of a key, given the last known one. */
        long read(String key, long version) throws Exception;

        /** Returns the new version, or {@link #CONFLICT}. */
        long append(String key, long version) throws Exception;

        void close() throws InterruptedException;
    }

    private final Client client;
    private final boolean readsFirst;
    private final Span.Clock clock;
    private final LongAdder stored = new LongAdder();
    private final LongAdder measured = new LongAdder();
    private final LongAdder conflicts = new LongAdder();

    private CommandRuns(Client client, boolean readsFirst, Span.Clock clock) {
        this.client = client;
        this.readsFirst = readsFirst;
        this.clock = clock;
    }

    /**
     * @param readsFirst whether each command reads its key, instead of only those after a conflict
     */
    static double[] run(LogServer server, String log, Span span, boolean readsFirst)
            throws Exception {
        try (LogConnection connection = server.connect()) {
            Client client =
                    connection instanceof NatsConnection
                            ? new OfNats(Nats.connect("nats://127.0.0.1:" + server.port()), log)
                            : new OfWalrus(server.port(), log);
            var run = new CommandRuns(client, readsFirst, span.start());
            try {
                run.writeAll();
            } finally {
                client.close();
            }
            AppendRuns.check(connection, log, run.stored.sum());
            return new double[] {
                run.measured.doubleValue() / span.seconds(),
                1e6 * run.conflicts.doubleValue() / run.stored.doubleValue()
            };
        }
    }

    private void writeAll() throws IOException, InterruptedException {
        var writers = new ArrayList<Callable<Long>>();
        for (int i = 0; i < WRITERS; i++) {
            String key = "account-" + i;
            writers.add(() -> write(key));
        }
        sumInParallel(writers);
    }

    /** Runs each task on a thread of its own. */
    static long sumInParallel(List<Callable<Long>> tasks) throws IOException, InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(tasks.size());
        try {
            long sum = 0;
            for (Future<Long> task : threads.invokeAll(tasks)) {
                sum += task.get();
            }
            return sum;
        } catch (ExecutionException failed) {
            throw new IOException(failed.getCause());
        } finally {
            threads.shutdownNow();
        }
    }

    private long write(String key) throws Exception {
        long version = 0;
        while (version == 0 || System.nanoTime() - clock.endNanos() < 0) {
            long next =
                    client.append(
                            key, readsFirst && version > 0 ? client.read(key, version) : version);
            if (next == CONFLICT) {
                conflicts.increment();
                version = client.read(key, version);
            } else {
                version = next;
                stored.increment();
                measured.add(clock.counts(System.nanoTime()) ? 1 : 0);
            }
        }
        if (client.append(key, 0) != CONFLICT) {
            throw new IOException("the server stored a stale append to " + key);
        }
        return version;
    }

    private static final class OfWalrus implements Client {

        private final Vertx vertx = Vertx.vertx();
        private final WalrusClient client;
        private final String topic;

        OfWalrus(int port, String topic) {
            this.client =
                    WalrusClient.create(
                            vertx, new WalrusClientOptions().setAddresses("127.0.0.1:" + port));
            this.topic = topic;
        }

        @Override
        public long read(String key, long version) {
            return client.readKey(topic, Buffer.buffer(key), version).await().nextOffset();
        }

        @Override
        public long append(String key, long version) {
            try {
                return client.appendIfUnchanged(
                                topic,
                                Buffer.buffer(key),
                                version,
                                List.of(TopicRecord.of(Buffer.buffer(EVENT))))
                        .await();
            } catch (OffsetConflictException conflict) {
                return CONFLICT;
            }
        }

        @Override
        public void close() {
            client.close().await();
            vertx.close().await();
        }
    }

    /** Each key is a subject of the stream. Reads use the direct API, which is the faster one. */
    static final class OfNats implements Client {

        /** A cluster sends the second code while another append to the subject is in flight. */
        private static final Set<Integer> WRONG_LAST_SEQUENCE = Set.of(10_071, 10_164);

        private static final Duration PATIENCE = Duration.ofMinutes(1);

        private final Connection connection;
        private final JetStream publisher;
        private final JetStreamManagement streams;
        private final String stream;
        private final Map<Thread, Subscription> inboxes = new ConcurrentHashMap<>();

        OfNats(Connection connection, String stream) throws Exception {
            this.connection = connection;
            this.publisher =
                    connection.jetStream(
                            JetStreamOptions.builder().requestTimeout(PATIENCE).build());
            this.streams = connection.jetStreamManagement();
            this.stream = stream;
            streams.updateStream(
                    StreamConfiguration.builder(streams.getStreamInfo(stream).getConfiguration())
                            .subjects(stream + ".*")
                            .allowDirect(true)
                            .build());
        }

        @Override
        public long read(String key, long version) throws Exception {
            return streams.getLastMessage(stream, stream + "." + key).getSeq();
        }

        /** Reads all messages of a key with one request, and returns their sequence numbers. */
        List<Long> readAll(String key) throws InterruptedException {
            Subscription replies =
                    inboxes.computeIfAbsent(
                            Thread.currentThread(),
                            thread -> connection.subscribe(connection.createInbox()));
            String request =
                    "{\"seq\":1,\"batch\":1000,\"next_by_subj\":\"" + stream + "." + key + "\"}";
            connection.publish(
                    "$JS.API.DIRECT.GET." + stream,
                    replies.getSubject(),
                    request.getBytes(StandardCharsets.UTF_8));
            var versions = new ArrayList<Long>();
            while (true) {
                Message next =
                        Objects.requireNonNull(
                                replies.nextMessage(PATIENCE), "JetStream did not reply");
                if (next.isStatusMessage()) {
                    return versions;
                }
                versions.add(Long.valueOf(next.getHeaders().getFirst("Nats-Sequence")));
            }
        }

        void purgeBefore(long sequence) throws Exception {
            streams.purgeStream(stream, PurgeOptions.builder().sequence(sequence).build());
        }

        /**
         * Appends without a condition. Waiting now and then keeps the server from dropping
         * messages.
         */
        void publish(String key, String event, boolean waits) throws Exception {
            byte[] bytes = event.getBytes(StandardCharsets.UTF_8);
            if (waits) {
                publisher.publish(stream + "." + key, bytes);
            } else {
                connection.publish(stream + "." + key, bytes);
            }
        }

        @Override
        public long append(String key, long version) throws Exception {
            var condition =
                    PublishOptions.builder()
                            .streamTimeout(PATIENCE)
                            .expectedLastSubjectSequence(version)
                            .build();
            try {
                return publisher.publish(stream + "." + key, EVENT, condition).getSeqno();
            } catch (JetStreamApiException refused) {
                if (!WRONG_LAST_SEQUENCE.contains(refused.getApiErrorCode())) {
                    throw refused;
                }
                return CONFLICT;
            }
        }

        @Override
        public void close() throws InterruptedException {
            connection.close();
        }
    }
}
