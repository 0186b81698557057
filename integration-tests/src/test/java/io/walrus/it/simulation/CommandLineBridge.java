package io.walrus.it.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.transfer.SetAsideCommand;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.node.observe.report.NodeReports;
import io.walrus.node.observe.status.NodeFacts;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.Command;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.Request;
import io.walrus.protocol.RequestParser;
import io.walrus.protocol.Verb;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import picocli.CommandLine;

/**
 * Runs the real command line, with the Java client under it, against a simulated cluster. The
 * command connects to a TCP port, and the test's thread carries its requests to one node, one at a
 * time. Simulated time passes only during a request, so a run stays reproducible as long as the
 * command sends its requests in a fixed order.
 */
final class CommandLineBridge implements AutoCloseable {

    private static final String HOST = "127.0.0.1";

    /** The exit code of a command, its standard output and its messages. */
    record Result(int exitCode, String out, String err) {}

    private final Vertx vertx = ServerConnection.plainVertx(1);
    private final BlockingQueue<Consumer<Node>> steps = new LinkedBlockingQueue<>();
    private final Clients clients;
    private final String address;
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    /** Built once, as at the prompt, because that takes longer than most commands. */
    private final CommandLine commands;

    CommandLineBridge(Clients clients) {
        this.clients = clients;
        clients.cluster.servesWholeTopics = true;
        var server = vertx.createNetServer().connectHandler(this::accept).listen(0, HOST).await();
        this.address = HOST + ":" + server.actualPort();
        this.commands =
                WalrusCommandLine.create(
                        new CliStreams(
                                InputStream.nullInputStream(),
                                out,
                                new PrintStream(err, true, UTF_8),
                                false,
                                false,
                                false,
                                false,
                                UTF_8,
                                Path.of("unused"),
                                address),
                        new SetAsideCommand());
    }

    /** Runs a command through a random node. */
    Result run(List<String> arguments) {
        out.reset();
        err.reset();
        // The client's timeouts run in real time, and must not depend on the machine's load.
        String[] all =
                Stream.concat(arguments.stream(), Stream.of("--timeout=5m")).toArray(String[]::new);
        int exitCode = serve(() -> commands.execute(all));
        return new Result(exitCode, out.toString(UTF_8), err.toString(UTF_8));
    }

    @Override
    public void close() {
        vertx.close().await();
    }

    private int serve(Callable<Integer> command) {
        Node node = clients.time.oneOf(clients.cluster.serving());
        var task = new FutureTask<>(command);
        var thread =
                new Thread(
                        () -> {
                            task.run();
                            steps.add(any -> {});
                        },
                        "simulated-operator");
        thread.setDaemon(true);
        thread.start();
        try {
            for (int served = 0; !task.isDone(); served++) {
                assertThat(served).as("the requests of one command").isLessThan(10_000);
                Objects.requireNonNull(steps.poll(1, TimeUnit.MINUTES), "the command hangs")
                        .accept(node);
            }
            return task.get();
        } catch (InterruptedException | ExecutionException failed) {
            throw new AssertionError(failed);
        } finally {
            thread.interrupt();
        }
    }

    private void accept(NetSocket socket) {
        var parser = new RequestParser(FrameParser.FRAME_BYTES_MAX);
        socket.handler(
                read -> {
                    for (Request request : parser.parse(read)) {
                        steps.add(node -> relay(node, socket, (Command) request));
                    }
                });
    }

    private void relay(Node node, NetSocket socket, Command request) {
        Buffer frame = Buffer.buffer();
        ReplyWriter.append(frame, answer(node, request));
        var _ = socket.write(frame);
    }

    /** A real node answers the first four in its session, which the simulation does not have. */
    private Reply answer(Node node, Command request) {
        return switch (request.verb()) {
            case HELLO -> new Reply.Json(reportsOf(node).hello(false, List.of("anonymous"), false));
            case TOPICS -> new Reply.Json(reportsOf(node).topics(name -> true));
            case METRICS -> new Reply.Json(withOwnAddress(reportsOf(node).metrics()));
            case STATE -> state(node, ((Command.State) request).topic());
            default ->
                    clients.await(
                            clients.connect(clients.cluster.machine(node.id())).send(request));
        };
    }

    /** The client must never dial the made-up address of a simulated node. */
    private String withOwnAddress(String metrics) {
        return metrics.replaceAll(
                "\"client_addr\":\"[^\"]*\"", "\"client_addr\":\"" + address + "\"");
    }

    private static Reply state(Node node, String topic) {
        return reportsOf(node)
                .state(topic)
                .<Reply>map(Reply.Json::new)
                .orElseGet(() -> Reply.Err.unknownTopic(topic));
    }

    private static NodeReports reportsOf(Node node) {
        NodeStatus status = statusOf(node);
        List<String> verbs = Stream.of(Verb.values()).map(Verb::name).toList();
        var server =
                new NodeReports.Server("simulated", "", FrameParser.FRAME_BYTES_MAX, 0, 0, verbs);
        return new NodeReports(server, status);
    }

    /** Implements only the few methods that those reports call. */
    private static NodeStatus statusOf(Node node) {
        var live = new TreeSet<>(node.member().live());
        var raft =
                new RaftStatus(
                        node.id(), "Follower", 1, 0, 0, 0, live, new TreeSet<>(), new TreeMap<>());
        InvocationHandler methods =
                (status, method, arguments) ->
                        switch (method.getName()) {
                            case "view" -> node.member().view();
                            case "raft" -> raft;
                            case "openCounts" -> node.store().writers().openCounts();
                            case "readableCount" ->
                                    readableCount(
                                            node,
                                            (TopicMetadata) arguments[0],
                                            (SegmentMetadata) arguments[1]);
                            case "leaseNanosLeft" -> 1L;
                            case "facts" -> new NodeFacts(node.id(), "0", "", "", "each", 0);
                            case "liveNodes" -> live;
                            case "replicaCounts" -> node.health().replicaCounts();
                            case "lagging", "copying", "stalls" -> List.of();
                            default -> InvocationHandler.invokeDefault(status, method, arguments);
                        };
        return (NodeStatus)
                Proxy.newProxyInstance(
                        NodeStatus.class.getClassLoader(),
                        new Class<?>[] {NodeStatus.class},
                        methods);
    }

    private static OptionalLong readableCount(
            Node node, TopicMetadata topic, SegmentMetadata segment) {
        StoredSegment stored = StoredSegment.of(topic, segment.number());
        return segment.leaderNode() == node.id()
                ? OptionalLong.of(node.store().reads().readableCount(stored))
                : OptionalLong.empty();
    }
}
