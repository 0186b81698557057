package io.walrus.bench.wire;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.bench.engine.KafkaCluster;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.HdrHistogram.Histogram;

/**
 * Three nodes with three replicas of each segment, beside the clusters of others, and beside one
 * replica.
 */
final class ClusterRows {
    private static final int CONNECTIONS = 10;
    private static final int IN_FLIGHT = 100;
    private static final int ENTRIES_AHEAD = 1_000;
    private static final double MICROS = 1_000;
    private static final long READY_NANOS_MAX = 60_000_000_000L;
    private static final Pattern LEADER = Pattern.compile("\"leader_node\":(\\d+)");
    private static final Pattern MEMBERS =
            Pattern.compile("\"replication\":\\{\"1\".*\"2\".*\"3\"");

    private ClusterRows() {}

    static List<WireRow> all() {
        List<WireRow> rows = new ArrayList<>(onLoopback());
        rows.addAll(CloudRows.all());
        return rows;
    }

    private static List<WireRow> onLoopback() {
        return List.of(
                pipelined("replicated", "in a majority's memory", "none", false),
                pipelined("replicated-durable", "on a majority's disks", "each", true),
                oneInFlight("none", "no sync"),
                oneInFlight("each", "durable"),
                besidePut("GET", place -> "GET " + place.topic()),
                besidePut(
                        "COMMIT",
                        place ->
                                "COMMIT "
                                        + place.topic()
                                        + " reader "
                                        + place.segment()
                                        + " "
                                        + (place.offset() + 1)));
    }

    private static WireRow pipelined(String name, String promise, String fsync, boolean isDurable) {
        WireRow.Opener who =
                stage ->
                        new SharedServers()
                                .with(
                                        "walrus",
                                        () -> new Three(stage, fsync, 3),
                                        ClusterRows::walrus)
                                .with(
                                        "nats",
                                        () -> new NatsCluster(stage.dir(), isDurable),
                                        ClusterRows::nats)
                                .with(
                                        "kafka",
                                        () -> Kafka.start(stage.dir(), isDurable),
                                        ClusterRows::kafka);
        return new WireRow(
                name,
                "Appends of 1 KiB, 10 Java clients × 100 in flight, own topic each, three replicas, acknowledged "
                        + promise,
                "entries/s",
                who,
                List.of(isDurable ? 3.0 : 2.0, 3.0),
                false);
    }

    private static double walrus(Three nodes, WireBench.Setting setting) throws Exception {
        Vertx vertx = Vertx.vertx();
        try {
            return Peers.perSecond(setting, CONNECTIONS, IN_FLIGHT, thread -> nodes.client(vertx));
        } finally {
            vertx.close().await();
        }
    }

    private static double nats(NatsCluster nats, WireBench.Setting setting) throws Exception {
        return Peers.perSecond(setting, CONNECTIONS, IN_FLIGHT, nats::client);
    }

    private record Kafka(KafkaCluster cluster, Path dir) implements Closeable {
        static Kafka start(Path parent, boolean isDurable) throws IOException {
            Path dir = Files.createTempDirectory(parent, "kafka");
            return new Kafka(
                    new KafkaCluster(dir, Peers.freePortPairs(3), CONNECTIONS, isDurable), dir);
        }

        @Override
        public void close() throws IOException {
            cluster.close();
            NodeRows.remove(dir);
        }
    }

    private static double kafka(Kafka kafka, WireBench.Setting setting) throws Exception {
        return Peers.perSecond(
                setting,
                CONNECTIONS,
                IN_FLIGHT,
                thread -> {
                    KafkaCluster.Client client = kafka.cluster().client(thread);
                    return new Peers.Publisher() {
                        @Override
                        public CompletableFuture<?> publish(byte[] payload) {
                            return client.send(payload);
                        }

                        @Override
                        public void close() {
                            client.close();
                        }
                    };
                });
    }

    private static WireRow oneInFlight(String fsync, String promise) {
        WireRow.Opener who =
                stage ->
                        new SharedServers()
                                .with(
                                        "three replicas",
                                        () -> new Three(stage, fsync, 3),
                                        ClusterRows::median)
                                .with(
                                        "one replica",
                                        () -> new Three(stage, fsync, 1),
                                        ClusterRows::median);
        return new WireRow(
                "replicated-latency-" + fsync,
                "PUT of 1 KiB at the leader, one in flight, " + promise + ": median time",
                "µs",
                who,
                List.of(fsync.equals("none") ? 3.5 : 2.5),
                true);
    }

    private static double median(Three nodes, WireBench.Setting setting) throws Exception {
        return times(nodes, puts(setting)).getValueAtPercentile(50) / MICROS;
    }

    private static OnTopic<Histogram> puts(WireBench.Setting setting) {
        return (driver, topic) -> NodeRows.latencies(setting, driver, Driver.frame("PUT", topic));
    }

    private static Histogram times(Three nodes, OnTopic<Histogram> run) throws Exception {
        Histogram times = nodes.onNewTopic(run);
        if (times.getTotalCount() == 0) {
            throw new IOException("no request started in the measured time; raise --seconds");
        }
        return times;
    }

    private interface OnTopic<T> {
        T run(Driver driver, String topic) throws Exception;
    }

    private record Place(String topic, int segment, long offset) {}

    /**
     * Compares a request that consumes one entry with a PUT on the same nodes. It uses the mean,
     * because that determines a client's rate.
     */
    private static WireRow besidePut(String verb, Function<Place, String> request) {
        return new WireRow(
                "replicated-" + verb.toLowerCase(Locale.ROOT),
                verb
                        + " beside a PUT of 1 KiB, at the leader, one in flight, three replicas, durable: mean time",
                "µs",
                stage -> new ConsumerStage(new Three(stage, "each", 3), verb, request),
                List.of(1.5),
                true);
    }

    private record ConsumerStage(Three nodes, String verb, Function<Place, String> request)
            implements WireRow.Stage {
        @Override
        public Map<String, WireRow.Script> participants() {
            Map<String, WireRow.Script> who = new LinkedHashMap<>();
            who.put(verb, setting -> mean((driver, topic) -> consume(setting, driver, topic)));
            who.put("PUT", setting -> mean(puts(setting)));
            return who;
        }

        private double mean(OnTopic<Histogram> run) throws Exception {
            return times(nodes, run).getMean() / MICROS;
        }

        /**
         * Alternates between appending entries, which is not timed, and consuming them one at a
         * time.
         */
        private Histogram consume(WireBench.Setting setting, Driver driver, String topic)
                throws IOException {
            Histogram times = new Histogram(3);
            long begin = System.nanoTime() + Load.nanos(setting.warmupSeconds());
            long end = begin + Load.nanos(setting.seconds());
            Queue<Place> unread = new ArrayDeque<>();
            while (System.nanoTime() - end < 0) {
                if (unread.isEmpty()) {
                    appendAhead(driver, topic, unread);
                }
                String text = request.apply(unread.remove());
                byte[] frame = Driver.frame(text);
                long sent = System.nanoTime();
                String reply = driver.send(frame);
                long answered = System.nanoTime();
                expectOk(text, reply);
                if (sent - begin >= 0) {
                    times.recordValue(answered - sent);
                }
            }
            return times;
        }

        private static void appendAhead(Driver driver, String topic, Queue<Place> unread)
                throws IOException {
            List<String> appends =
                    Collections.nCopies(IN_FLIGHT, "APPEND " + topic + " " + "x".repeat(1024));
            while (unread.size() < ENTRIES_AHEAD) {
                for (String reply : driver.ask(appends)) {
                    expectOk("APPEND", reply);
                    String[] words = reply.split(" ");
                    unread.add(
                            new Place(topic, Integer.parseInt(words[1]), Long.parseLong(words[2])));
                }
            }
        }

        @Override
        public boolean sharesServers() {
            return true;
        }

        @Override
        public void close() throws IOException {
            nodes.close();
        }
    }

    static void expectOk(String request, String reply) throws IOException {
        if (!reply.startsWith("OK")) {
            throw new IOException("expected OK for " + request + ", got " + reply);
        }
    }

    /** Three nodes that know each other. */
    static final class Three implements Closeable {
        private final List<Server> nodes = new ArrayList<>();
        private final int[] ports = Peers.freePortPairs(3);
        private final Hosts hosts;

        private final AtomicInteger topics = new AtomicInteger();

        Three(WireBench.Setting setting, String fsync, int replicas) throws Exception {
            this(setting, fsync, replicas, Hosts.LOCAL);
        }

        Three(WireBench.Setting setting, String fsync, int replicas, Hosts hosts) throws Exception {
            this.hosts = hosts;
            Map<String, String> cache =
                    new ClassCache(setting.build(), setting.dir()).environment();
            for (int id = 1; id <= 3; id++) {
                List<String> flags =
                        new ArrayList<>(
                                List.of(
                                        "--fsync",
                                        fsync,
                                        "--replicas",
                                        Integer.toString(replicas),
                                        "--node-id",
                                        Integer.toString(id)));
                int port = ports[id - 1];
                flags.addAll(List.of("--client-port", Integer.toString(port)));
                flags.addAll(List.of("--client-advertise", address(port)));
                flags.addAll(List.of("--raft-port", Integer.toString(port + 1)));
                flags.addAll(List.of("--raft-advertise-host", address(port + 1)));
                if (id > 1) {
                    flags.addAll(List.of("--join", address(ports[0] + 1)));
                }
                nodes.add(Server.node(setting.build(), setting.dir(), cache, hosts, flags));
            }
            long began = System.nanoTime();
            try (Driver first = new Driver(ports[0])) {
                while (!MEMBERS.matcher(first.ask("METRICS")).find()) {
                    if (System.nanoTime() - began > READY_NANOS_MAX) {
                        throw new IOException("the three nodes did not find each other");
                    }
                    TimeUnit.MILLISECONDS.sleep(100);
                }
            }
        }

        private String address(int port) throws IOException {
            return "127.0.0.1:" + hosts.advertised(port);
        }

        /** Runs at the leader of a new topic, and then deletes the topic. */
        <T> T onNewTopic(OnTopic<T> work) throws Exception {
            String topic = "t" + topics.getAndIncrement();
            try (Driver driver = atLeaderOf(topic)) {
                // A topic's first append opens its segment, which must not use up the warm-up time.
                expectOk("PUT", driver.send(Driver.frame("PUT", topic)));
                T result = work.run(driver, topic);
                expectOk("DELETE", driver.ask("DELETE " + topic));
                return result;
            }
        }

        /** Connects a Java client to the leader of a new topic. Closing deletes the topic. */
        Peers.Publisher client(Vertx vertx) throws IOException {
            String topic = "t" + topics.getAndIncrement();
            WalrusClient client =
                    WalrusClient.create(
                            vertx,
                            new WalrusClientOptions()
                                    .setAddresses("127.0.0.1:" + portOfLeader(topic)));
            // A topic's first append opens its segment, which must not use up the warm-up time.
            client.append(topic, Buffer.buffer("first")).await();
            return new Peers.Publisher() {
                @Override
                public CompletableFuture<?> publish(byte[] payload) {
                    return client.append(topic, Buffer.buffer(payload))
                            .toCompletionStage()
                            .toCompletableFuture();
                }

                @Override
                public void close() {
                    client.delete(topic).eventually(client::close).await();
                }
            };
        }

        /** Creates the topic and connects to the node that leads it. */
        Driver atLeaderOf(String topic) throws IOException {
            return new Driver(portOfLeader(topic));
        }

        private int portOfLeader(String topic) throws IOException {
            try (Driver any = new Driver(ports[0])) {
                any.ask("REGISTER " + topic);
                String state = any.ask("STATE " + topic);
                Matcher leader = LEADER.matcher(state);
                if (!leader.find()) {
                    throw new IOException("expected the leader of " + topic + ", got " + state);
                }
                return hosts.advertised(ports[Integer.parseInt(leader.group(1)) - 1]);
            }
        }

        @Override
        public void close() throws IOException {
            for (Server node : nodes) {
                node.close();
            }
        }
    }
}
