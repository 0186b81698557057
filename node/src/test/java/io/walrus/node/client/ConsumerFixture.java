package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;

import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.CommandTransport;
import io.walrus.client.TakeOptions;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An application with its own Vert.x and its own topic, on a node that several tests share. */
public final class ConsumerFixture implements AutoCloseable {

    private static final AtomicInteger TOPICS = new AtomicInteger();

    public final Vertx vertx = Vertx.vertx();
    public final String topic = "jobs-" + TOPICS.incrementAndGet();
    public final WalrusClient client;
    public final TopicGroup group;
    private final int port;

    public ConsumerFixture(NodeFixture node) {
        port = node.node().clientPort();
        client = connect();
        group = client.group(topic, "workers");
    }

    WalrusClient connect() {
        return WalrusClient.create(
                vertx, new WalrusClientOptions().setAddresses("127.0.0.1:" + port));
    }

    /** A client that gets the given reply instead of the node's, unless that reply is null. */
    WalrusClient intercepted(Function<Command, @Nullable Reply> interceptor) {
        return WalrusClient.over(
                vertx,
                new CommandTransport() {
                    @Override
                    public Future<Reply> send(Command command) {
                        Reply reply = interceptor.apply(command.unpinned());
                        return reply == null ? client.send(command) : Future.succeededFuture(reply);
                    }

                    @Override
                    public Future<Reply> sendApart(Command.Wait wait) {
                        // A taker's WAIT on the shared connection would hold up the test's other
                        // requests.
                        return client.waitForShared(topic, wait.timeoutMillis())
                                .map(ready -> ready ? Reply.ok() : Reply.empty());
                    }

                    @Override
                    public Future<Void> close() {
                        return Future.succeededFuture();
                    }
                });
    }

    /** Returns a client whose first requests with each of these verbs have an unknown outcome. */
    WalrusClient losingFirst(int count, Verb... verbs) {
        var sent = new ConcurrentHashMap<Verb, Integer>();
        return intercepted(
                command ->
                        List.of(verbs).contains(command.verb())
                                        && sent.merge(command.verb(), 1, Integer::sum) <= count
                                ? new Reply.Err(ErrorCode.UNKNOWN, "no reply")
                                : null);
    }

    /** Creates the topic and the group, and appends the entries. */
    public void fill(String... payloads) {
        await(client.register(topic));
        await(group.create(new TopicGroupOptions()));
        put(payloads);
    }

    void put(String... payloads) {
        if (payloads.length > 0) {
            await(client.appendBatch(topic, Stream.of(payloads).map(Buffer::buffer).toList()));
        }
    }

    /** Deploys a verticle that runs the code when it starts, and returns its id. */
    String deploy(ThreadingModel model, Runnable start) {
        return deploy(new DeploymentOptions().setThreadingModel(model), start);
    }

    String deploy(DeploymentOptions options, Runnable start) {
        Deployable verticle =
                context -> {
                    start.run();
                    return Future.succeededFuture();
                };
        return await(vertx.deployVerticle(verticle, options));
    }

    public long state(String key) {
        return await(group.state()).getLong(key);
    }

    /** Takes what another worker would get now. */
    public List<String> takeAvailable() {
        return await(group.take(new TakeOptions().setWaitMillis(0))).stream()
                .map(entry -> entry.payload().toString())
                .toList();
    }

    @Override
    public void close() {
        await(vertx.close());
    }
}
