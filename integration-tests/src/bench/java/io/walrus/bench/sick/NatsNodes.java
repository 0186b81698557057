package io.walrus.bench.sick;

import static io.walrus.bench.sick.FaultyHosts.NODES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.nats.client.Connection;
import io.nats.client.ErrorListener;
import io.nats.client.JetStream;
import io.nats.client.Nats;
import io.nats.client.Options;
import io.nats.client.api.ConsumerConfiguration;
import io.nats.client.api.StreamConfiguration;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.bench.wire.NatsCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** NATS servers with a JetStream stream and a durable pull consumer for each partition. */
final class NatsNodes implements Cluster {
    private static final int CLIENT_PORT = 4222;
    private static final int ROUTE_PORT = 6222;
    private static final int HTTP_PORT = 8222;

    private final FaultyHosts hosts;

    NatsNodes(FaultyHosts hosts) {
        this.hosts = hosts;
    }

    @Override
    public ProcessBuilder server(int node) throws Exception {
        Path dir = hosts.dataDir(node);
        String routes =
                NODES.stream()
                        .map(id -> "nats://" + hosts.address(id, ROUTE_PORT))
                        .collect(joining(", "));
        String config =
                """
                server_name: "%s"
                listen: %s
                http: %s
                jetstream { store_dir: "%s", sync_interval: always }
                cluster { name: bench, listen: %s, routes: [%s] }
                """
                        .formatted(
                                node,
                                hosts.address(node, CLIENT_PORT),
                                hosts.address(node, HTTP_PORT),
                                dir,
                                hosts.address(node, ROUTE_PORT),
                                routes);
        Path file = Files.writeString(dir.resolve("server.conf"), config);
        return new ProcessBuilder(NatsCluster.binary().toString(), "-c", file.toString());
    }

    @Override
    public void prepare(Trial trial) throws Exception {
        for (int node : NODES) {
            hosts.await("NATS to elect a leader", () -> metadataLeaderAt(node) > 0);
        }
        Load load = trial.addLoad("NATS");
        List<JetStream> clients = new ArrayList<>();
        for (int client : NODES) {
            Connection connection =
                    Nats.connect(
                            Options.builder()
                                    .server(hosts.addresses(client, CLIENT_PORT))
                                    .noRandomize()
                                    .errorListener(new ErrorListener() {})
                                    .build());
            trial.onClose(connection);
            clients.add(connection.jetStream());
            for (int leader : NODES) {
                String stream = stream(client, leader - 1);
                hosts.await("the leader of " + stream, () -> createAt(leader, stream, connection));
                trial.onClose(
                        NatsCluster.whenStarted(
                                () -> consume(connection, stream, load.stage("consumer"))));
            }
        }
        load.setProducer(
                (client, partition, payload) ->
                        clients.get(client - 1)
                                .publishAsync(stream(client, partition), payload.getBytes(UTF_8)));
    }

    /** Returns true if the node leads the stream, and otherwise asks the leader to hand it over. */
    private static boolean createAt(int node, String stream, Connection connection)
            throws Exception {
        var config =
                StreamConfiguration.builder()
                        .name(stream)
                        .subjects(stream)
                        .replicas(NODES.size())
                        .build();
        var replicas =
                requireNonNull(connection.jetStreamManagement().addStream(config).getClusterInfo());
        String name = Integer.toString(node);
        if (name.equals(replicas.getLeader())) {
            return true;
        }
        byte[] request =
                JsonObject.of("placement", JsonObject.of("preferred", name)).toBuffer().getBytes();
        connection.request(
                "$JS.API.STREAM.LEADER.STEPDOWN." + stream, request, Duration.ofSeconds(2));
        return false;
    }

    private static AutoCloseable consume(
            Connection connection, String stream, Consumer<String> delivered) throws Exception {
        return connection
                .getStreamContext(stream)
                .createOrUpdateConsumer(ConsumerConfiguration.builder().durable("consumer").build())
                .consume(
                        message -> {
                            delivered.accept(new String(message.getData(), UTF_8));
                            message.ack();
                        });
    }

    @Override
    public int metadataLeader() throws IOException {
        return metadataLeaderAt(1);
    }

    private int metadataLeaderAt(int node) throws IOException {
        var request =
                URI.create("http://" + hosts.address(node, HTTP_PORT) + "/jsz")
                        .toURL()
                        .openConnection();
        request.setReadTimeout((int) PATIENCE.toMillis());
        try (InputStream in = request.getInputStream()) {
            var report = new JsonObject(Buffer.buffer(in.readAllBytes()));
            return Integer.parseInt(report.getJsonObject("meta_cluster").getString("leader", "0"));
        }
    }

    private static String stream(int client, int partition) {
        return "stream-" + client + "-" + partition;
    }
}
