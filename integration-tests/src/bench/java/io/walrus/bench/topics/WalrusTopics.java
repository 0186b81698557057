package io.walrus.bench.topics;

import io.vertx.core.json.JsonObject;
import io.walrus.bench.Build;
import io.walrus.bench.wire.Driver;
import io.walrus.bench.wire.LocalNodes;
import io.walrus.bench.wire.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Three Walrus nodes, started by the {@code walrus} script with the default options. It uses only
 * requests that every release with replicas understands.
 */
final class WalrusTopics implements TopicCluster {
    private static final Duration ARCHIVE_LIMIT = Duration.ofSeconds(90);
    private static final Set<String> RETRIED = Set.of("NO_LEADER", "BUSY", "TIMED_OUT", "UNKNOWN");

    private final TopicsOptions options;
    private final Path cache;
    private final LocalNodes nodes;

    WalrusTopics(Build build, String name, TopicsOptions options) throws IOException {
        this.options = options;
        this.nodes = new LocalNodes(build, NODES, options.dir, options.results.resolve(name));
        // Each build gets its own cache, so that any archive in it belongs to this jar.
        Path jar = build.jar();
        this.cache =
                options.dir
                        .resolve(
                                "cache-"
                                        + Integer.toHexString(
                                                Objects.hash(jar, Files.getLastModifiedTime(jar))))
                        .toAbsolutePath();
    }

    @Override
    public void start() throws Exception {
        for (int node = 0; node < NODES; node++) {
            launch(node);
        }
        for (int node = 0; node < NODES; node++) {
            nodes.server(node).awaitReady();
        }
        while (ask(0, "METRICS").getJsonObject("replication", new JsonObject()).size() < NODES) {
            Thread.sleep(100);
        }
        if (options.warmsUp) {
            awaitWarmUp();
        }
        long began = System.nanoTime();
        while (options.usesClassArchive
                && !hasClassArchive()
                && System.nanoTime() - began < ARCHIVE_LIMIT.toNanos()) {
            Thread.sleep(200);
        }
    }

    /**
     * The warm-up's directory appears a second after a node is ready, and is briefly absent between
     * its two phases.
     */
    private void awaitWarmUp() throws InterruptedException {
        long seen = System.nanoTime();
        while (System.nanoTime() - seen < Duration.ofSeconds(3).toNanos()) {
            Thread.sleep(200);
            if (IntStream.range(0, NODES)
                    .anyMatch(node -> Files.exists(nodes.dataDir(node).resolve("warm-up.tmp")))) {
                seen = System.nanoTime();
            }
        }
    }

    private Server launch(int node) throws IOException {
        return nodes.launch(
                node,
                options.warmsUp ? List.of() : List.of("--warm-up", "0"),
                Map.of(
                        "XDG_CACHE_HOME",
                        options.usesClassArchive ? cache.toString() : "/dev/null"));
    }

    /** The script creates the archive in the background, which would disturb a measurement. */
    private boolean hasClassArchive() throws IOException {
        try (Stream<Path> files = Files.list(cache.resolve("walrus"))) {
            return files.anyMatch(file -> file.toString().endsWith("-node.jsa"));
        }
    }

    @Override
    public ProcessHandle process(int node) {
        return nodes.server(node).process();
    }

    @Override
    public int leaderOf(String topic) throws IOException {
        return ask(0, "STATE " + topic).getInteger("leader_node") - 1;
    }

    @Override
    public Duration failureTimeout() {
        return Duration.ofSeconds(3);
    }

    @Override
    public void restart(int node) throws IOException {
        launch(node).awaitReady();
    }

    /** Only a segment's leader knows that a follower lags, so every node must report none. */
    @Override
    public long missingReplicas(List<String> topics) throws IOException {
        long missing = 0;
        for (int node = 0; node < NODES && missing == 0; node++) {
            missing = ask(node, "METRICS").getJsonObject("replicas").getLong("missing");
        }
        return missing;
    }

    private JsonObject ask(int node, String request) throws IOException {
        try (Driver driver = new Driver(nodes.clientPort(node))) {
            String reply = driver.ask(request);
            if (!reply.startsWith("{")) {
                throw new IOException(request + " failed: " + reply);
            }
            return new JsonObject(reply);
        }
    }

    @Override
    public Client connect(int node) throws IOException {
        return new NodeClient(new Driver(nodes.clientPort(node)));
    }

    @Override
    public void close() throws IOException {
        nodes.close();
    }

    private record NodeClient(Driver driver) implements Client {
        @Override
        public Collection<String> create(List<String> topics) throws IOException {
            return send(topics, topic -> "REGISTER " + topic).keySet();
        }

        @Override
        public Collection<String> append(
                List<String> topics, Function<String, String> payloadOfTopic) throws IOException {
            return send(topics, topic -> "PUT " + topic + " " + payloadOfTopic.apply(topic))
                    .keySet();
        }

        /** A GET with an unknown outcome may have consumed the entry, so it is fetched instead. */
        @Override
        public Map<String, String> readFirst(List<String> topics) throws IOException {
            List<String> replies =
                    driver.ask(topics.stream().map(topic -> "GET " + topic).toList());
            Map<String, String> entries = new HashMap<>();
            for (int i = 0; i < topics.size(); i++) {
                String topic = topics.get(i);
                String reply = replies.get(i);
                if (reply.startsWith("ERR UNKNOWN")) {
                    List<String> all = List.of();
                    while (all.isEmpty()) {
                        all = readAll(List.of(topic)).getOrDefault(topic, List.of());
                    }
                    entries.put(topic, all.get(0));
                } else if (succeeded("GET " + topic, reply)) {
                    entries.put(topic, reply.replaceFirst("^OK ", ""));
                }
            }
            return entries;
        }

        @Override
        public Map<String, List<String>> readAll(List<String> topics) throws IOException {
            Map<String, List<String>> entries = new HashMap<>();
            Map<String, List<String>> complete = new HashMap<>();
            Map<String, String> places = new HashMap<>();
            topics.forEach(topic -> places.put(topic, "1 0"));
            while (!places.isEmpty()) {
                Map<String, String> replies =
                        send(
                                List.copyOf(places.keySet()),
                                topic -> "READ " + topic + " " + places.get(topic) + " 4096");
                places.keySet().retainAll(replies.keySet());
                replies.forEach(
                        (topic, reply) -> {
                            List<String> found =
                                    entries.computeIfAbsent(topic, key -> new ArrayList<>());
                            String[] words = reply.split(" ", 5);
                            String next = words.length < 4 ? "" : words[1] + " " + words[2];
                            if (next.isEmpty() || next.equals(places.put(topic, next))) {
                                places.remove(topic);
                                complete.put(topic, found);
                            } else if (words.length == 5) {
                                addEntries(words[4], found);
                            }
                        });
            }
            return complete;
        }

        /**
         * The entries are ASCII and shorter than 128 bytes, so each length is in the first of four
         * characters.
         */
        private static void addEntries(String encoded, List<String> entries) {
            for (int at = 0; at < encoded.length(); at += 4 + encoded.charAt(at)) {
                entries.add(encoded.substring(at + 4, at + 4 + encoded.charAt(at)));
            }
        }

        /** Returns the replies of the requests that succeeded. */
        private Map<String, String> send(
                List<String> topics, Function<String, String> requestOfTopic) throws IOException {
            List<String> requests = topics.stream().map(requestOfTopic).toList();
            List<String> replies = driver.ask(requests);
            Map<String, String> successes = new HashMap<>();
            for (int i = 0; i < topics.size(); i++) {
                if (succeeded(requests.get(i), replies.get(i))) {
                    successes.put(topics.get(i), replies.get(i));
                }
            }
            return successes;
        }

        /** Returns false if the request should be retried, and throws if it failed permanently. */
        private static boolean succeeded(String request, String reply) throws IOException {
            if (!reply.startsWith("ERR ")) {
                return true;
            }
            if (RETRIED.contains(reply.split(" ", 3)[1])) {
                return false;
            }
            throw new IOException(request + " failed: " + reply);
        }

        @Override
        public void close() throws IOException {
            driver.close();
        }
    }
}
