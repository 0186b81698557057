package io.walrus.bench.topics;

import io.nats.client.Connection;
import io.nats.client.Message;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.bench.wire.NatsCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Three NATS servers with the default options, and one JetStream stream with three replicas for
 * each topic.
 */
final class NatsTopics implements TopicCluster {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

    /** Repeating a slow creation would only lengthen the servers' queue. */
    private static final Duration CREATE_TIMEOUT = Duration.ofSeconds(30);

    private static final int NO_MESSAGE_FOUND = 10_037;

    private final NatsCluster servers;

    NatsTopics(TopicsOptions options) throws Exception {
        servers = new NatsCluster(options.dir, false);
    }

    @Override
    public void start() throws Exception {
        for (int node = 0; node < NODES; node++) {
            try (StreamClient client = awaitServer(node)) {
                while (client.send(
                                List.of("INFO"),
                                api -> "$JS.API." + api,
                                api -> "",
                                Duration.ofSeconds(1))
                        .isEmpty()) {
                    Thread.sleep(200);
                }
            }
        }
    }

    private StreamClient awaitServer(int node) throws InterruptedException, IOException {
        while (true) {
            try {
                return connect(node);
            } catch (IOException notYet) {
                if (!process(node).isAlive()) {
                    throw new IOException("NATS server " + (node + 1) + " has exited", notYet);
                }
                Thread.sleep(20);
            }
        }
    }

    @Override
    public ProcessHandle process(int node) {
        return servers.process(node);
    }

    @Override
    public int leaderOf(String topic) throws Exception {
        try (StreamClient client = connect(0)) {
            while (true) {
                JsonObject info = client.describe(List.of(topic)).get(topic);
                String leader =
                        info == null ? "" : info.getJsonObject("cluster").getString("leader", "");
                if (!leader.isEmpty()) {
                    return Integer.parseInt(leader.substring(1));
                }
                Thread.sleep(100);
            }
        }
    }

    @Override
    public Duration failureTimeout() {
        return Duration.ofSeconds(10);
    }

    @Override
    public void restart(int node) throws Exception {
        servers.restart(node);
        awaitServer(node).close();
    }

    @Override
    public long missingReplicas(List<String> topics) throws Exception {
        long missing = 0;
        try (StreamClient client = connect(0)) {
            for (int from = 0; from < topics.size(); from += 500) {
                List<String> some = topics.subList(from, Math.min(topics.size(), from + 500));
                Map<String, JsonObject> infos = client.describe(some);
                // A stream that does not answer counts as one missing replica.
                missing += some.size() - infos.size();
                for (JsonObject info : infos.values()) {
                    JsonArray followers =
                            info.getJsonObject("cluster").getJsonArray("replicas", new JsonArray());
                    missing +=
                            Math.max(
                                    0,
                                    NODES
                                            - 1
                                            - IntStream.range(0, followers.size())
                                                    .mapToObj(followers::getJsonObject)
                                                    .filter(
                                                            follower ->
                                                                    follower.getBoolean(
                                                                                    "current",
                                                                                    false)
                                                                            && follower.getLong(
                                                                                            "lag",
                                                                                            0L)
                                                                                    == 0)
                                                    .count());
                }
            }
        }
        return missing;
    }

    @Override
    public StreamClient connect(int node) throws IOException, InterruptedException {
        return new StreamClient(NatsCluster.connect(servers.address(node)));
    }

    @Override
    public void close() throws IOException {
        servers.close();
    }

    /**
     * Uses JetStream's request subjects directly, because the library's management calls allow only
     * one request in flight.
     */
    record StreamClient(Connection connection) implements Client {
        @Override
        public Collection<String> create(List<String> topics) throws InterruptedException {
            return send(
                            topics,
                            topic -> "$JS.API.STREAM.CREATE." + topic,
                            topic ->
                                    JsonObject.of(
                                                    "name",
                                                    topic,
                                                    "subjects",
                                                    JsonArray.of(topic),
                                                    "num_replicas",
                                                    NODES,
                                                    "storage",
                                                    "file")
                                            .encode(),
                            CREATE_TIMEOUT)
                    .keySet();
        }

        @Override
        public Collection<String> append(
                List<String> topics, Function<String, String> payloadOfTopic)
                throws InterruptedException {
            return send(topics, topic -> topic, payloadOfTopic, REQUEST_TIMEOUT).keySet();
        }

        @Override
        public Map<String, String> readFirst(List<String> topics) throws InterruptedException {
            Map<String, String> entries = new HashMap<>();
            read(topics, 1)
                    .forEach(
                            (topic, reply) ->
                                    payload(reply).ifPresent(entry -> entries.put(topic, entry)));
            return entries;
        }

        @Override
        public Map<String, List<String>> readAll(List<String> topics) throws InterruptedException {
            Map<String, List<String>> entries = new HashMap<>();
            Map<String, List<String>> complete = new HashMap<>();
            List<String> open = new ArrayList<>(topics);
            for (int sequence = 1; !open.isEmpty(); sequence++) {
                Map<String, JsonObject> replies = read(open, sequence);
                open.clear();
                replies.forEach(
                        (topic, reply) -> {
                            List<String> found =
                                    entries.computeIfAbsent(topic, key -> new ArrayList<>());
                            payload(reply)
                                    .ifPresentOrElse(
                                            entry -> {
                                                found.add(entry);
                                                open.add(topic);
                                            },
                                            () -> complete.put(topic, found));
                        });
            }
            return complete;
        }

        private Map<String, JsonObject> read(List<String> topics, int sequence)
                throws InterruptedException {
            return send(
                    topics,
                    topic -> "$JS.API.STREAM.MSG.GET." + topic,
                    topic -> JsonObject.of("seq", sequence).encode(),
                    REQUEST_TIMEOUT);
        }

        private static Optional<String> payload(JsonObject reply) {
            return Optional.ofNullable(reply.getJsonObject("message"))
                    .map(
                            message ->
                                    new String(
                                            Base64.getDecoder().decode(message.getString("data")),
                                            StandardCharsets.UTF_8));
        }

        Map<String, JsonObject> describe(List<String> topics) throws InterruptedException {
            return send(
                    topics, topic -> "$JS.API.STREAM.INFO." + topic, topic -> "", REQUEST_TIMEOUT);
        }

        /**
         * Returns the replies of the requests that succeeded or reached the end of their stream.
         */
        Map<String, JsonObject> send(
                List<String> topics,
                Function<String, String> subject,
                Function<String, String> body,
                Duration timeout)
                throws InterruptedException {
            List<CompletableFuture<Message>> pending =
                    topics.stream()
                            .map(
                                    topic ->
                                            connection.requestWithTimeout(
                                                    subject.apply(topic),
                                                    body.apply(topic)
                                                            .getBytes(StandardCharsets.UTF_8),
                                                    timeout))
                            .toList();
            long deadline = System.nanoTime() + timeout.toNanos();
            Map<String, JsonObject> replies = new HashMap<>();
            for (int i = 0; i < topics.size(); i++) {
                try {
                    Message message =
                            pending.get(i).get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
                    JsonObject reply =
                            new JsonObject(new String(message.getData(), StandardCharsets.UTF_8));
                    JsonObject error = reply.getJsonObject("error");
                    if (error == null || error.getInteger("err_code", 0) == NO_MESSAGE_FOUND) {
                        replies.put(topics.get(i), reply);
                    }
                } catch (ExecutionException | TimeoutException | CancellationException unanswered) {
                    // The stream has no leader yet, so the caller retries.
                }
            }
            return replies;
        }

        @Override
        public void close() {
            try {
                connection.close();
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
