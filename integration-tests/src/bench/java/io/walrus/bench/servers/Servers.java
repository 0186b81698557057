package io.walrus.bench.servers;

import io.walrus.bench.Build;
import io.walrus.bench.wire.ClassCache;
import io.walrus.bench.wire.NatsCluster;
import io.walrus.bench.wire.Peers;
import io.walrus.bench.wire.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Starts one server of each kind, on loopback. */
final class Servers {
    private static final long START_NANOS_MAX = 120_000_000_000L;

    private Servers() {}

    /** Starts a server that writes below the directory. */
    @FunctionalInterface
    interface Start {
        /**
         * @param row says whether an acknowledged entry is on the disk
         */
        LogServer start(Path dir, ServerRow row, Sizes sizes) throws Exception;
    }

    /** A node with the defaults; with a flight recording, if one is named. */
    static LogServer walrus(Build build, Path dir, ServerRow row, Sizes sizes, Path recording)
            throws IOException {
        Map<String, String> environment = new HashMap<>(new ClassCache(build, dir).environment());
        if (row.needsNewServer()) {
            environment.put("WALRUS_WARM_UP", Server.DEFAULT_WARM_UP);
        }
        if (recording != null) {
            environment.put(
                    "JAVA_TOOL_OPTIONS",
                    "-XX:StartFlightRecording=settings=profile,dumponexit=true,filename="
                            + recording);
            Files.createDirectories(recording.getParent());
        }
        Server node =
                Server.node(build, dir, environment, "--fsync", row.isDurable() ? "each" : "none");
        return new LogServer() {
            @Override
            public LogConnection connect() throws IOException {
                return new WalrusConnection(node.port());
            }

            @Override
            public int port() {
                return node.port();
            }

            @Override
            public Sizes sizes() {
                return sizes;
            }

            @Override
            public void kill() {
                node.kill();
            }

            @Override
            public void close() throws IOException {
                if (recording != null) {
                    node.stop();
                }
                node.close();
            }
        };
    }

    /**
     * Redis with its append-only file, which is never rewritten meanwhile, and without snapshots.
     */
    static LogServer redis(Path parent, ServerRow row, Sizes sizes) throws IOException {
        if (Peers.onPath("redis-server").isEmpty()) {
            throw new MissingServerException(
                    "there is no redis-server on the PATH; on Debian and Ubuntu: apt-get install redis-server");
        }
        Path dir = Files.createTempDirectory(parent, "redis").toAbsolutePath();
        int port = Peers.freePorts(1)[0];
        return new Child(
                dir,
                port,
                RedisConnection::new,
                sizes,
                "redis-server",
                "--bind",
                "127.0.0.1",
                "--port",
                "" + port,
                "--dir",
                dir.toString(),
                "--save",
                "",
                "--appendonly",
                "yes",
                "--appendfsync",
                row.isDurable() ? "always" : "no",
                "--auto-aof-rewrite-percentage",
                "0");
    }

    /** One NATS server with JetStream. */
    static LogServer nats(Path parent, ServerRow row, Sizes sizes) throws Exception {
        if (!NatsCluster.isAvailable()) {
            throw new MissingServerException(
                    "there is no nats-server on the PATH, and no go to build it; install either of them");
        }
        Path dir = Files.createTempDirectory(parent, "nats").toAbsolutePath();
        Path binary = NatsCluster.binary();
        int port = Peers.freePorts(1)[0];
        Path config = dir.resolve("server.conf");
        Files.writeString(
                config,
                "listen: 127.0.0.1:"
                        + port
                        + "\njetstream { store_dir: \""
                        + dir.resolve("store")
                        + "\""
                        + (row.isDurable() ? ", sync_interval: always" : "")
                        + " }\n");
        return new Child(
                dir, port, NatsConnection::new, sizes, binary.toString(), "-c", config.toString());
    }

    private interface Connect {
        LogConnection to(int port) throws IOException;
    }

    /** A process that is ready when it takes connections. */
    private static final class Child implements LogServer {
        private final Path dir;
        private final int port;
        private final Connect connect;
        private final Sizes sizes;
        private final Process process;

        Child(Path dir, int port, Connect connect, Sizes sizes, String... command)
                throws IOException {
            this.dir = dir;
            this.port = port;
            this.connect = connect;
            this.sizes = sizes;
            Path log = dir.resolve("server.log");
            this.process =
                    new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(log.toFile())
                            .start();
            awaitReady(log);
        }

        private void awaitReady(Path log) throws IOException {
            long began = System.nanoTime();
            while (true) {
                try (LogConnection connection = connect()) {
                    connection.create("ready");
                    connection.delete("ready");
                    return;
                } catch (IOException notYet) {
                    if (!process.isAlive() || System.nanoTime() - began > START_NANOS_MAX) {
                        String said = Files.readString(log);
                        close();
                        throw new IOException(
                                "the server did not start; it said:\n" + said, notYet);
                    }
                }
                try {
                    TimeUnit.MILLISECONDS.sleep(50);
                } catch (InterruptedException stop) {
                    close();
                    throw new IOException(stop);
                }
            }
        }

        @Override
        public LogConnection connect() throws IOException {
            return connect.to(port);
        }

        @Override
        public int port() {
            return port;
        }

        @Override
        public Sizes sizes() {
            return sizes;
        }

        @Override
        public void kill() {
            process.destroyForcibly().onExit().join();
        }

        @Override
        public void close() throws IOException {
            Peers.end(List.of(process), dir);
        }
    }
}
