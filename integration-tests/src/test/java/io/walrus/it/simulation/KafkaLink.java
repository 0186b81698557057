package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.node.adapter.kafka.SocketlessListener;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka client's connection to one run of a node. It is like a {@link Socket}, but carries the
 * encoded requests and replies. The requests in it still arrive after the client has closed it.
 */
final class KafkaLink {

    private record Call(
            RequestHeader header, ApiMessage request, Promise<Optional<ApiMessage>> answer) {}

    /** The node's end, which is created when the first bytes arrive. */
    private record Server(NodeProcess process, Supplier<SocketlessListener.Connection> accept) {}

    static final String JAVA = "apache-kafka-java";
    static final String FRANZ_GO = "kgo";
    static final String SARAMA = "sarama";
    static final String LIBRDKAFKA = "librdkafka";

    final int nodeId;

    private final Timeline time;
    private final BatchTraffic batches;
    private final Network.Pipe requests;
    private final Network.Pipe replies;
    private final Deque<Call> unanswered = new ArrayDeque<>();

    /** The calls whose replies the node has yet to send. */
    private final Deque<Call> unsent = new ArrayDeque<>();

    /** Some clients wait long enough to see the node's own timeouts. */
    private int timeoutMillis;

    /** Null unless the connection is open. */
    private @Nullable Server server;

    private SocketlessListener.@Nullable Connection accepted;
    private int correlationId;
    private String library = "";
    private boolean expectsNoErrors;

    KafkaLink(Cluster cluster, int nodeId) {
        this.nodeId = nodeId;
        this.time = cluster.time;
        this.batches = cluster.batches;
        this.requests = cluster.network.new Pipe(Network.CLIENTS, nodeId);
        this.replies = requests.reverse();
        this.timeoutMillis = time.chance(0.8) ? 2_000 : Node.RPC_MILLIS + 1_000;
    }

    void open(Node node, SocketlessListener listener) {
        Runnable reset = () -> replies.send(this::close);
        server =
                new Server(
                        node.process(),
                        () ->
                                listener.accept(
                                        node.process().newThread(),
                                        bytes -> answer(node, bytes),
                                        reset));
        node.whenReset(reset);
    }

    boolean isOpen() {
        return server != null;
    }

    /** Names the client's library, which decides how the node announces a new leader. */
    KafkaLink as(String softwareName) {
        library = softwareName;
        var request =
                new ApiVersionsRequestData()
                        .setClientSoftwareName(softwareName)
                        .setClientSoftwareVersion("1");
        var _ = send(request, 3, ApiVersionsResponseData.class);
        return this;
    }

    /** Waits long enough to see the node's own timeouts. */
    KafkaLink withLongTimeout() {
        timeoutMillis = Node.RPC_MILLIS + 1_000;
        return this;
    }

    /** Fails the run if a request times out, or gets an error that its library would report. */
    KafkaLink expectingNoErrors() {
        expectsNoErrors = true;
        return this;
    }

    /** The result is empty if no reply arrived, in which case the request may have happened. */
    <T extends ApiMessage> Future<Optional<T>> send(
            ApiMessage request, int version, Class<T> reply) {
        var header =
                new RequestHeader(
                        ApiKeys.forId(request.apiKey()),
                        (short) version,
                        "simulation",
                        ++correlationId);
        var call = new Call(header, request, Promise.promise());
        unanswered.add(call);
        unsent.add(call);
        ByteBuffer body =
                RequestUtils.serialize(
                        header.data(), header.headerVersion(), request, header.apiVersion());
        ByteBuffer frame =
                ByteBuffer.allocate(4 + body.remaining()).putInt(body.remaining()).put(body);
        int cut = time.chance(0.3) ? time.between(1, frame.capacity()) : frame.capacity();
        transmit(connection -> connection.receive(frame.slice(0, cut)));
        if (cut < frame.capacity()) {
            transmit(connection -> connection.receive(frame.slice(cut, frame.capacity() - cut)));
        }
        time.afterMillis(
                isOpen() ? timeoutMillis : 1,
                () -> {
                    if (!call.answer().future().isComplete()) {
                        if (expectsNoErrors && isOpen()) {
                            time.fail(
                                    "healthy node %d did not answer %s".formatted(nodeId, request));
                        }
                        close();
                    }
                });
        return call.answer().future().map(answer -> answer.map(reply::cast));
    }

    private void transmit(Consumer<SocketlessListener.Connection> arrival) {
        Server reached = server;
        if (reached != null) {
            Runnable serve = () -> arrival.accept(connectionOn(reached));
            requests.send(() -> reached.process().serve(this, Capacity.SMALL, serve));
        }
    }

    private SocketlessListener.Connection connectionOn(Server reached) {
        if (accepted == null) {
            accepted = reached.accept().get();
        }
        return accepted;
    }

    /** Runs on the node. Parsing fails unless the replies are in the order of the requests. */
    private void answer(Node node, ByteBuffer bytes) {
        int size = bytes.remaining();
        List<AbstractResponse> sent = new ArrayList<>();
        while (bytes.hasRemaining()) {
            int length = bytes.getInt();
            Call call = unsent.remove();
            AbstractResponse reply =
                    AbstractResponse.parseResponse(
                            bytes.slice(bytes.position(), length), call.header());
            bytes.position(bytes.position() + length);
            sent.add(reply);
            operationOf(call.request())
                    .ifPresent(
                            key ->
                                    node.health()
                                            .record(
                                                    key,
                                                    time.millis(),
                                                    mustRetry(reply),
                                                    call.request(),
                                                    reply));
        }
        replies.send(() -> size, () -> receive(sent));
    }

    /** Returns the key under which HealthIsHonest follows the attempts of a consumer. */
    private static Optional<String> operationOf(ApiMessage request) {
        if (request instanceof FetchRequestData fetch && !fetch.topics().isEmpty()) {
            FetchRequestData.FetchTopic topic = fetch.topics().get(0);
            return Optional.of(
                    "Fetch " + topic.topic() + " " + topic.partitions().get(0).partition());
        }
        if (request instanceof OffsetCommitRequestData commit) {
            return operationOf(request, commit.groupId());
        }
        if (request instanceof OffsetFetchRequestData fetch) {
            return operationOf(request, fetch.groups().get(0).groupId());
        }
        return request instanceof JoinGroupRequestData join
                ? operationOf(request, join.groupId())
                : Optional.empty();
    }

    private static Optional<String> operationOf(ApiMessage request, String group) {
        return Optional.of(ApiKeys.forId(request.apiKey()) + " " + CoordinatorTopic.indexOf(group));
    }

    private static boolean mustRetry(AbstractResponse reply) {
        return reply.errorCounts().keySet().stream()
                .anyMatch(error -> error.exception() instanceof RetriableException);
    }

    private void receive(List<AbstractResponse> sent) {
        for (AbstractResponse reply : sent) {
            if (!isOpen()) {
                return;
            }
            Call call = unanswered.remove();
            time.note(
                    () ->
                            "node %d answers Kafka: %s"
                                    .formatted(nodeId, KafkaMember.withoutIds(reply.toString())));
            if (reply.errorCounts().containsKey(Errors.UNKNOWN_SERVER_ERROR)
                    || (expectsNoErrors && showsFailure(reply))) {
                time.fail("node %d answered with %s".formatted(nodeId, reply));
            }
            if (reply instanceof FetchResponse fetch) {
                checkBatches(fetch);
            }
            call.answer().complete(Optional.of(reply.data()));
        }
    }

    private void checkBatches(FetchResponse reply) {
        for (var topic : reply.data().responses()) {
            for (var partition : topic.partitions()) {
                FetchResponse.recordsOrFail(partition)
                        .batches()
                        .forEach(batch -> batches.fetched(library, batch));
            }
        }
    }

    /** {@link KafkaReader} checks that a trim explains each position that is out of range. */
    private boolean showsFailure(AbstractResponse reply) {
        boolean followsRedirects =
                switch (reply.apiKey()) {
                    case FETCH -> List.of(JAVA, LIBRDKAFKA, FRANZ_GO).contains(library);
                    case PRODUCE -> library.equals(FRANZ_GO);
                    default -> false;
                };
        return reply.errorCounts().keySet().stream()
                .anyMatch(
                        error ->
                                error != Errors.NONE
                                        && error != Errors.OFFSET_OUT_OF_RANGE
                                        && error != Errors.FETCH_SESSION_ID_NOT_FOUND
                                        && !(error == Errors.NOT_LEADER_OR_FOLLOWER
                                                && followsRedirects));
    }

    void close() {
        transmit(SocketlessListener.Connection::receiveEnd);
        server = null;
        List<Call> failed = List.copyOf(unanswered);
        unanswered.clear();
        failed.forEach(call -> call.answer().complete(Optional.empty()));
    }
}
