package io.walrus.it.data;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.it.process.NodeUnderTest;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import io.walrus.node.options.NodeOption;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A node of a {@link FixedCluster} that has been launched. */
interface Member {

    void awaitReady();

    int clientPort();

    int kafkaPort();

    /** Stops the node cleanly, and waits for that. */
    void stop();

    /** Ends the node as abruptly as possible. */
    void kill();

    /** A process of the runnable jar, which may be that of a release. */
    record OfProcess(NodeUnderTest process) implements Member {

        @Override
        public void awaitReady() {
            process.awaitReady();
        }

        @Override
        public int clientPort() {
            return process.clientPort();
        }

        @Override
        public int kafkaPort() {
            return process.kafkaPort();
        }

        @Override
        public void stop() {
            process.terminate();
        }

        @Override
        public void kill() {
            process.kill();
        }
    }

    /** A node in this JVM, which starts several times faster than a process. It cannot crash. */
    record Embedded(Vertx vertx, WalrusNode node, Future<WalrusNode> started) implements Member {

        /** Takes the same flags and variables as a process, each followed by its value. */
        static Embedded launch(List<String> settings) {
            var json = new JsonObject();
            for (int i = 0; i < settings.size(); i += 2) {
                String value = settings.get(i + 1);
                json.put(
                        option(settings.get(i)).key(),
                        value.matches("\\d+") ? Long.valueOf(value) : value);
            }
            Vertx vertx = Vertx.vertx();
            WalrusNode node = WalrusNode.create(vertx, NodeOptions.fromJson(json.encode()));
            return new Embedded(vertx, node, node.start());
        }

        private static NodeOption option(String name) {
            return Arrays.stream(NodeOption.values())
                    .filter(one -> one.flags().contains(name) || one.variables().contains(name))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("unknown option " + name));
        }

        @Override
        public void awaitReady() {
            join(started);
        }

        @Override
        public int clientPort() {
            return node.clientPort();
        }

        @Override
        public int kafkaPort() {
            return node.kafkaPort();
        }

        @Override
        public void stop() {
            join(node.stop());
            join(vertx.close());
        }

        @Override
        public void kill() {
            stop();
        }

        private static void join(Future<?> future) {
            future.toCompletionStage().toCompletableFuture().orTimeout(2, TimeUnit.MINUTES).join();
        }
    }
}
