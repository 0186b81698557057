package io.walrus.bench.wire;

import io.nats.client.Connection;
import io.nats.client.ErrorListener;
import io.nats.client.JetStream;
import io.nats.client.JetStreamOptions;
import io.nats.client.Nats;
import io.nats.client.Options;
import io.nats.client.api.ClusterInfo;
import io.nats.client.api.StorageType;
import io.nats.client.api.StreamConfiguration;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Three NATS servers with JetStream; if there is no {@code nats-server} on the PATH, {@code go
 * install} builds one.
 */
public final class NatsCluster implements Closeable {
    private static final String SERVER = "github.com/nats-io/nats-server/v2@v2.15.3";

    /** Where the server is, or will be. */
    private static final Path BINARY = Path.of("target", "peers", "nats-server").toAbsolutePath();

    private static final int BUILD_MINUTES_MAX = 15;
    private static final long START_NANOS_MAX = 60_000_000_000L;

    private final Path dir;
    private final List<Process> processes = new ArrayList<>();
    private final String addresses;
    private final Path binary;
    private final int[] ports;
    private final Hosts hosts;

    /**
     * @param isDurable an ack means that a majority has synced the entry
     */
    public NatsCluster(Path parent, boolean isDurable) throws Exception {
        this(parent, isDurable, Hosts.LOCAL);
    }

    NatsCluster(Path parent, boolean isDurable, Hosts hosts) throws Exception {
        this.hosts = hosts;
        binary = binary();
        dir = Files.createTempDirectory(parent, "nats");
        ports = Peers.freePortPairs(3);
        addresses =
                "nats://127.0.0.1:"
                        + ports[0]
                        + ",nats://127.0.0.1:"
                        + ports[1]
                        + ",nats://127.0.0.1:"
                        + ports[2];
        startAll(isDurable);
    }

    /** Stops all servers cleanly, and starts them again with a sync for each entry. */
    public void restartDurable() throws IOException, InterruptedException {
        processes.forEach(Process::destroy);
        for (Process process : processes) {
            process.waitFor();
        }
        processes.clear();
        startAll(true);
    }

    private void startAll(boolean isDurable) throws IOException {
        for (int i = 0; i < 3; i++) {
            Path config = dir.resolve("server" + i + ".conf");
            Files.writeString(
                    config,
                    """
                    server_name: n%d
                    listen: 127.0.0.1:%d
                    jetstream { store_dir: "%s", sync_interval: %s }
                    cluster { name: bench, listen: 127.0.0.1:%d, advertise: "127.0.0.1:%d", routes: [nats://127.0.0.1:%d, nats://127.0.0.1:%d, nats://127.0.0.1:%d] }
                    """
                            .formatted(
                                    i,
                                    ports[i],
                                    dir.resolve("store" + i),
                                    isDurable ? "always" : "2m",
                                    ports[i] + 1,
                                    hosts.advertised(ports[i] + 1),
                                    hosts.advertised(ports[0] + 1),
                                    hosts.advertised(ports[1] + 1),
                                    hosts.advertised(ports[2] + 1)));
            processes.add(start(i));
        }
    }

    private Process start(int node) throws IOException {
        Path config = dir.resolve("server" + node + ".conf");
        return new ProcessBuilder(
                        hosts.command(List.of(binary.toString(), "-c", config.toString())))
                .redirectErrorStream(true)
                .redirectOutput(
                        ProcessBuilder.Redirect.appendTo(
                                dir.resolve("server" + node + ".log").toFile()))
                .start();
    }

    /** Starts a server again after its process has ended, without waiting for it. */
    public void restart(int node) throws IOException {
        processes.set(node, start(node));
    }

    public ProcessHandle process(int node) {
        return processes.get(node).toHandle();
    }

    public String address(int node) {
        return "nats://127.0.0.1:" + ports[node];
    }

    /** Returns true if the server is installed or can be built. */
    public static boolean isAvailable() {
        return Peers.onPath("nats-server").isPresent()
                || Files.exists(BINARY)
                || Peers.onPath("go").isPresent();
    }

    /** The server, which is built if it is not there. */
    public static Path binary() throws Exception {
        Optional<Path> installed = Peers.onPath("nats-server");
        if (installed.isPresent()) {
            return installed.get();
        }
        if (Files.notExists(BINARY)) {
            ProcessBuilder build = new ProcessBuilder("go", "install", SERVER).inheritIO();
            build.environment().put("GOBIN", BINARY.getParent().toString());
            Process go = build.start();
            if (!go.waitFor(BUILD_MINUTES_MAX, TimeUnit.MINUTES) || go.exitValue() != 0) {
                go.destroyForcibly();
                throw new IOException(
                        "the NATS server cannot be built: 'go install "
                                + SERVER
                                + "' failed; Go has to be installed");
            }
        }
        return BINARY;
    }

    /** Tries again while the servers start and elect a leader. */
    public static <T> T whenStarted(Callable<T> call) throws Exception {
        long began = System.nanoTime();
        while (true) {
            try {
                return call.call();
            } catch (Exception notYet) {
                if (System.nanoTime() - began > START_NANOS_MAX) {
                    throw notYet;
                }
                TimeUnit.MILLISECONDS.sleep(200);
            }
        }
    }

    /** Creates a stream with three replicas, and connects to its leader. */
    public Connection atLeaderOf(String subject) throws Exception {
        StreamConfiguration stream =
                StreamConfiguration.builder()
                        .name(subject)
                        .subjects(subject)
                        .replicas(3)
                        .storageType(StorageType.File)
                        .build();
        return whenStarted(() -> atLeader(create(stream)));
    }

    private ClusterInfo create(StreamConfiguration stream) throws Exception {
        Connection any = connect(addresses);
        try {
            return any.jetStreamManagement().addStream(stream).getClusterInfo();
        } finally {
            any.close();
        }
    }

    /** Connects to the leader of a stream or a consumer. */
    public Connection atLeader(ClusterInfo replicas) throws IOException, InterruptedException {
        String leader = replicas.getLeader();
        if (leader == null) {
            throw new IOException("NATS has not elected a leader yet");
        }
        int port = ports[Integer.parseInt(leader.substring(1))];
        return connect("nats://127.0.0.1:" + hosts.advertised(port));
    }

    /** Connects to the leader of a new stream with three replicas. Closing deletes the stream. */
    Peers.Publisher client(int thread) throws Exception {
        String subject = "t" + thread + "-" + System.nanoTime();
        Connection connection = atLeaderOf(subject);
        JetStream jetStream = connection.jetStream();
        return new Peers.Publisher() {
            @Override
            public CompletableFuture<?> publish(byte[] payload) {
                return jetStream.publishAsync(subject, payload);
            }

            @Override
            public void close() throws IOException {
                try {
                    connection
                            .jetStreamManagement(
                                    JetStreamOptions.builder()
                                            .requestTimeout(Duration.ofSeconds(30))
                                            .build())
                            .deleteStream(subject);
                    connection.close();
                } catch (Exception late) {
                    throw new IOException(late);
                }
            }
        };
    }

    @Override
    public void close() throws IOException {
        Peers.end(processes, dir);
    }

    /** The default listener would print every failed attempt while a server starts or stops. */
    public static Connection connect(String addresses) throws IOException, InterruptedException {
        return Nats.connect(
                Options.builder().server(addresses).errorListener(new ErrorListener() {}).build());
    }
}
