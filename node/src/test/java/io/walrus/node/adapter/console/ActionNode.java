package io.walrus.node.adapter.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.RawClient;
import io.walrus.node.WalrusNode;
import io.walrus.node.security.access.NewToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** A node with tokens, for the tests of the console's actions. */
final class ActionNode implements AutoCloseable {

    private static final List<String> ALL = List.of("*");
    static final NewToken ROOT = NewToken.of("root", ALL, ALL, ALL);
    static final NewToken WRITER = NewToken.of("writer", ALL, ALL, List.of());
    static final NewToken READER = NewToken.of("reader", List.of("shop*"), List.of(), List.of());
    static final NewToken KEEPER = NewToken.of("keeper", List.of(), List.of(), ALL);

    private final NodeFixture node;

    ActionNode(Path dir, int requestMillis) throws IOException {
        node = NodeFixture.start(dir.resolve("node"), options(dir, requestMillis));
    }

    /** Writes the tokens file, and returns the options of a node that uses it. */
    static Consumer<NodeOptions.Draft> options(Path dir, int requestMillis) throws IOException {
        Path tokens =
                Files.writeString(
                        Files.createDirectories(dir).resolve("tokens.json"),
                        "{\"tokens\": "
                                + List.of(
                                        ROOT.entry(),
                                        WRITER.entry(),
                                        READER.entry(),
                                        KEEPER.entry())
                                + "}");
        return draft -> {
            draft.httpPort = 0;
            draft.httpRequestMillis = requestMillis;
            draft.tokensFile = tokens.toString();
            draft.clusterSecret = "s";
        };
    }

    int port() {
        return node.node().httpPort();
    }

    /** Creates a topic with two entries in partition 0 and one in partition 1, and its group g. */
    void create(String topic) {
        run(
                "PARTS " + topic + " 2",
                "PUT " + topic + "@0 a",
                "PUT " + topic + "@0 b",
                "PUT " + topic + "@1 c",
                "GROUPSET " + topic + " g 1 0 1 dead");
    }

    /** The expired holds become dead letters when the group is asked for more. */
    void failPartitionZero(String topic) {
        await().until(
                        () -> {
                            run("TAKE " + topic + "@0 g 2 65536 1 0");
                            return count(topic, "dead_letters") == 2;
                        });
    }

    /** Returns a figure of group g. */
    long count(String topic, String key) {
        return new JsonObject(run("GROUP " + topic + " g")).getLong(key);
    }

    /** Returns the last reply. */
    String run(String... requests) {
        return runOn(node.node(), requests);
    }

    static String runOn(WalrusNode target, String... requests) {
        try (RawClient client = RawClient.connect(target.clientPort())) {
            String reply = client.ask("AUTH " + ROOT.token());
            for (String request : requests) {
                reply = client.ask(request);
                assertThat(reply).as(request).doesNotStartWith("ERR");
            }
            return reply;
        }
    }

    @Override
    public void close() {
        node.close();
    }
}
