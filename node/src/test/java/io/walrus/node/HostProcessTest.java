package io.walrus.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** An embedded node works until its process ends, and leaves nothing in that process. */
@Tag("slow")
class HostProcessTest {

    @TempDir private Path dir;

    @Test
    void nodesLeaveNoThreadsSignalHandlersOrFilesBehind() throws Exception {
        Path outside = Files.createDirectory(dir.resolve("outside"));

        run(Application.class, outside);

        assertThat(outside).isEmptyDirectory();
    }

    @Test
    void firstKafkaGroupIsServedWhileTheJvmShutsDown() throws Exception {
        run(GroupAtShutdown.class, dir);
    }

    private void run(Class<?> main, Path outside) throws Exception {
        Path output = dir.resolve("output");
        String classPath =
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                        .map(entry -> Path.of(entry).toAbsolutePath().toString())
                        .collect(Collectors.joining(File.pathSeparator));
        Process child =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-Duser.home=" + outside,
                                "-Djava.io.tmpdir=" + outside,
                                "-cp",
                                classPath,
                                main.getName(),
                                dir.toString())
                        .directory(outside.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            assertThat(child.waitFor(2, TimeUnit.MINUTES)).as("the process has ended").isTrue();
        } finally {
            child.destroyForcibly();
        }

        assertThat(child.exitValue()).as(Files.readString(output)).isZero();
    }

    /** Exits with code 0 only if its shutdown hook can commit an offset. */
    static final class GroupAtShutdown {
        private GroupAtShutdown() {}

        public static void main(String[] arguments) {
            JsonObject config = config(Path.of(arguments[0], "data")).put("kafkaPort", 0);
            var node = WalrusNode.create(Vertx.vertx(), NodeOptions.fromJson(config.encode()));
            NodeFixture.await(node.start());
            NodeFixture.await(node.client().register("orders"));
            Runtime.getRuntime().addShutdownHook(new Thread(() -> commitAndHalt(node)));
            System.exit(1);
        }

        private static void commitAndHalt(WalrusNode node) {
            var offsets = Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0));
            try (var admin =
                    Admin.create(Map.of("bootstrap.servers", node.kafkaBootstrapServers()))) {
                admin.alterConsumerGroupOffsets("billing", offsets)
                        .all()
                        .toCompletionStage()
                        .toCompletableFuture()
                        .join();
            }
            Runtime.getRuntime().halt(0);
        }
    }

    private static JsonObject config(Path dataDir) {
        return new JsonObject()
                .put("dataDir", dataDir.toString())
                .put("clientPort", 0)
                .put("raftPort", 0)
                .put("httpPort", 0);
    }

    /** Ends nodes in every possible way, and lists the threads after each. */
    static final class Application {
        private static final Pattern THREAD_OF_VERTX =
                Pattern.compile(
                        "vert\\.x-(eventloop|acceptor|worker|internal-blocking)-.*|vertx-blocked-thread-checker|globalEventExecutor.*");

        private final Vertx vertx = Vertx.vertx();

        private final Set<Thread> threadsBefore;

        private final Path dir;

        private Application(Path dir) {
            this.dir = dir;
            // With the first client, Vert.x starts a cleaner thread that it never stops.
            NodeFixture.await(vertx.createNetClient().close());
            threadsBefore = Thread.getAllStackTraces().keySet();
        }

        public static void main(String[] arguments) {
            Thread.currentThread()
                    .setUncaughtExceptionHandler(
                            (thread, failure) -> {
                                failure.printStackTrace();
                                System.exit(1);
                            });
            var application = new Application(Path.of(arguments[0]));
            application.stopTwoNodes();
            application.undeploy();
            application.failToStart();
            application.closeVertx();
        }

        private void stopTwoNodes() {
            WalrusNode first = startWhileSignalsArrive(config("first"));
            var join = List.of("127.0.0.1:" + first.raftPort());
            WalrusNode second =
                    NodeFixture.await(start(config("second").put("nodeId", 2).put("join", join)));
            // A lookup of an unknown topic makes a node catch up with the metadata leader.
            assertThatThrownBy(() -> NodeFixture.await(second.client().state("unknown")))
                    .hasMessageContaining("unknown topic");
            write(second);
            NodeFixture.await(second.stop());
            NodeFixture.await(first.stop());
            assertOnlyVertxHasThreads("stop()");
        }

        private void undeploy() {
            String deployment = deploy("alone");
            NodeFixture.await(vertx.undeploy(deployment));
            assertOnlyVertxHasThreads("undeploy()");
        }

        /** The damage is found when half of JRaft has started. */
        private void failToStart() {
            try {
                Files.writeString(dir.resolve("alone/metadata/vote"), "damaged");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            assertThatThrownBy(() -> NodeFixture.await(start(config("alone"))))
                    .hasMessageContaining("vote");
            assertOnlyVertxHasThreads("a failed start");
        }

        private void closeVertx() {
            deploy("last");
            NodeFixture.await(vertx.close());
            assertNoThreads("vertx.close()", name -> true);
        }

        /** Every SIGUSR2 must reach the application's handler, even while JRaft is loading. */
        private WalrusNode startWhileSignalsArrive(JsonObject config) {
            if (OS.WINDOWS.isCurrentOs()) {
                return NodeFixture.await(start(config));
            }
            try {
                Class<?> signal = Class.forName("sun.misc.Signal");
                Class<?> handler = Class.forName("sun.misc.SignalHandler");
                Object usr2 = signal.getConstructor(String.class).newInstance("USR2");
                var handled = new Semaphore(0);
                InvocationHandler count =
                        (proxy, method, arguments) -> {
                            handled.release();
                            return null;
                        };
                signal.getMethod("handle", signal, handler)
                        .invoke(
                                null,
                                usr2,
                                Proxy.newProxyInstance(null, new Class<?>[] {handler}, count));
                Future<WalrusNode> started = start(config);
                do {
                    signal.getMethod("raise", signal).invoke(null, usr2);
                    assertThat(handled.tryAcquire(20, TimeUnit.SECONDS))
                            .as("the application's handler received SIGUSR2")
                            .isTrue();
                } while (!started.isComplete());
                return NodeFixture.await(started);
            } catch (ReflectiveOperationException | InterruptedException e) {
                throw new AssertionError(e);
            }
        }

        private Future<WalrusNode> start(JsonObject config) {
            return WalrusNode.create(vertx, NodeOptions.fromJson(config.encode())).start();
        }

        private String deploy(String name) {
            var options = new DeploymentOptions().setConfig(config(name));
            String deployment =
                    NodeFixture.await(vertx.deployVerticle(new NodeVerticle(), options));
            write(WalrusNode.deployed(vertx, 1).orElseThrow());
            return deployment;
        }

        private JsonObject config(String name) {
            return HostProcessTest.config(dir.resolve(name));
        }

        private static void write(WalrusNode node) {
            NodeFixture.await(node.client().register("events"));
            NodeFixture.await(node.client().put("events", Buffer.buffer("a")));
        }

        private void assertOnlyVertxHasThreads(String after) {
            assertNoThreads(after, THREAD_OF_VERTX.asMatchPredicate().negate());
        }

        private void assertNoThreads(String after, Predicate<String> counts) {
            await("no threads after " + after)
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(10))
                    .atMost(Duration.ofSeconds(20))
                    .untilAsserted(() -> assertThat(newThreads().filter(counts)).isEmpty());
        }

        private Stream<String> newThreads() {
            return Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> !threadsBefore.contains(thread))
                    .map(Thread::getName);
        }
    }
}
