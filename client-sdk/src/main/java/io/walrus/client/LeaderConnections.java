package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.json.DecodeException;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.report.MetricsReport;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A connection to each node that leads a segment which this client writes, beside the one for all
 * other requests. On the client's event loop only.
 *
 * <p>The cluster tells the nodes' addresses ({@code METRICS}). If a node cannot be reached at its
 * address, perhaps because of address translation, its appends go through any node for a minute.
 */
final class LeaderConnections {

    private static final long AVOID_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * How long another node is asked first. It may be cut off and answer from a stale view, whereas
     * {@link NodeFailover} keeps the main connection at a node that serves.
     */
    private static final long DETOUR_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final NodeConnection any;
    private final @Nullable Function<String, NodeConnection> connect;
    private final LongSupplier nanoClock;
    private final Map<Integer, String> addresses = new HashMap<>();
    private final Map<String, NodeConnection> connections = new HashMap<>();
    private final Map<NodeConnection, Long> avoidedUntil = new HashMap<>();
    private final HedgedRequest.Later later;

    /** The connection that answered a lookup last. */
    private NodeConnection lastAnswered;

    private long detourEndNanos;

    /**
     * @param any the connection that the client was opened with
     * @param connect makes the connection to an address; may be {@code any}
     * @param later runs a task later, on the client's event loop
     */
    LeaderConnections(
            NodeConnection any,
            @Nullable Function<String, NodeConnection> connect,
            LongSupplier nanoClock,
            HedgedRequest.Later later) {
        this.any = any;
        this.lastAnswered = any;
        this.later = later;
        this.connect = connect;
        this.nanoClock = nanoClock;
    }

    /** Sends everything through one node, without asking for the addresses of the others. */
    static LeaderConnections only(NodeConnection any) {
        return new LeaderConnections(any, null, System::nanoTime, (millis, hedge) -> {});
    }

    /** The connection to a node; never fails. */
    Future<NodeConnection> to(int node) {
        if (connect == null) {
            return Future.succeededFuture(any);
        }
        if (addresses.containsKey(node)) {
            return Future.succeededFuture(connectionTo(node));
        }
        return ask(new Command.Metrics())
                .map(
                        reply -> {
                            learn(reply);
                            return connectionTo(node);
                        })
                .otherwise(any);
    }

    /** Asks the node that answered last, and each second one more until one answers. */
    Future<Reply> ask(Command question) {
        if (nanoClock.getAsLong() - detourEndNanos >= 0) {
            lastAnswered = any;
        }
        Iterator<NodeConnection> connections =
                Stream.concat(
                                Stream.of(lastAnswered, any),
                                List.copyOf(addresses.keySet()).stream().map(this::connectionTo))
                        .distinct()
                        .iterator();
        return new HedgedRequest(question, connections, this::onAnsweredBy, later).ask();
    }

    private void onAnsweredBy(NodeConnection connection) {
        if (connection != lastAnswered) {
            lastAnswered = connection;
            detourEndNanos = nanoClock.getAsLong() + DETOUR_NANOS;
        }
    }

    private void learn(Reply reply) {
        if (reply instanceof Reply.Json json) {
            try {
                var metrics =
                        ReportJson.read(JsonText.parseObject(json.text()), MetricsReport.class);
                for (var node : metrics.nodes().entrySet()) {
                    String address = node.getValue().clientAddr();
                    if (!address.isEmpty()) {
                        ServerAddress.parse(address);
                        addresses.put(node.getKey(), address);
                    }
                }
                closeFormerAddresses();
            } catch (DecodeException | IllegalArgumentException otherForm) {
                // a server with another form of METRICS is used through any connection
            }
        }
    }

    private void closeFormerAddresses() {
        for (String address : List.copyOf(connections.keySet())) {
            if (!addresses.containsValue(address) && connections.get(address) != any) {
                NodeConnection former = connections.remove(address);
                lastAnswered = lastAnswered == former ? any : lastAnswered;
                former.close();
            }
        }
        avoidedUntil.keySet().retainAll(connections.values());
    }

    private NodeConnection connectionTo(int node) {
        String address = addresses.get(node);
        if (address == null) {
            return any;
        }
        NodeConnection connection = connections.computeIfAbsent(address, connect);
        Long until = avoidedUntil.get(connection);
        return until == null || until - nanoClock.getAsLong() <= 0 ? connection : any;
    }

    /** The node could not be reached there; its address may have changed. */
    void avoid(NodeConnection connection) {
        if (connection != any) {
            avoidedUntil.put(connection, nanoClock.getAsLong() + AVOID_NANOS);
            addresses.clear();
        }
    }

    /** Ends the connections; what is on them has been answered. */
    Future<Void> close() {
        return Future.join(
                        connections.values().stream()
                                .filter(connection -> connection != any)
                                .map(NodeConnection::close)
                                .toList())
                .mapEmpty();
    }
}
