package io.walrus.client.connection;

import io.vertx.core.Context;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.client.common.NodeConnection;
import io.walrus.client.common.ReplyContents;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a connection is slow because of a quota. Replies come in order, so it sends
 * HELLO on a second connection, and repeats that for as long as the node reports the user as
 * throttled. The timeouts pause meanwhile. Used on the connection's context only.
 *
 * <p>A connection does not start with HELLO, so the first question may reach a node without support
 * for quotas. Once any HELLO has shown that, the node is not asked until the client reconnects.
 */
final class ThrottleProbe {
    /** The time between two questions, and the delay of a reply that prompts the first. */
    static final long INTERVAL_NANOS = NodeConnection.LATE_NANOS;

    /**
     * A connection that is silent for this many questions may be broken, so its timeouts resume.
     */
    private static final int SILENT_QUESTIONS_MAX = 600;

    /**
     * A slow or full node is asked this often per silence. One question may overtake the request.
     */
    private static final int NEGATIVE_ANSWERS_MAX = 2;

    private final Context context;
    private final Supplier<TcpTransport> connect;
    private final BooleanSupplier isBusy;
    private final LongConsumer stopClocks;
    private @Nullable TcpTransport connection;
    private boolean isThrottled;
    private int silentQuestions;
    private int negativeAnswers;
    private boolean mayHaveQuotas = true;

    /**
     * Creates a probe without connecting.
     *
     * @param isBusy whether the slow connection is open and has unanswered requests
     * @param stopClocks gets the nanoseconds for which the timeouts should pause
     */
    ThrottleProbe(
            Context context,
            Supplier<TcpTransport> connect,
            BooleanSupplier isBusy,
            LongConsumer stopClocks) {
        this.context = context;
        this.connect = connect;
        this.isBusy = isBusy;
        this.stopClocks = stopClocks;
    }

    boolean isThrottled() {
        return isThrottled;
    }

    /** Starts to ask, unless it is doing so already. */
    void start() {
        if (connection == null && hasReason()) {
            connection = connect.get();
            ask(connection);
        }
    }

    private boolean hasReason() {
        return mayHaveQuotas
                && isBusy.getAsBoolean()
                && negativeAnswers < NEGATIVE_ANSWERS_MAX
                && silentQuestions < SILENT_QUESTIONS_MAX;
    }

    private void ask(TcpTransport asked) {
        silentQuestions++;
        asked.send(new Command.Hello())
                .map(reply -> asked.equals(connection) && onHello(reply))
                .otherwise(false)
                .onSuccess(answer -> onAnswer(asked, answer));
    }

    private boolean onHello(Reply reply) {
        return reply instanceof Reply.Json && onHello(ReplyContents.jsonOrEmpty(reply));
    }

    /** Notes whether the node supports quotas, and returns whether it throttles the user. */
    boolean onHello(JsonObject hello) {
        // Only another node is told the store, and no quota delays a node.
        mayHaveQuotas =
                hello.getValue("store") == null
                        && hello.getValue("verbs") instanceof JsonArray verbs
                        && verbs.contains(Verb.POLSET.name());
        return mayHaveQuotas && Boolean.TRUE.equals(hello.getValue("throttled"));
    }

    private void onAnswer(TcpTransport asked, boolean saysThrottled) {
        if (!asked.equals(connection)) {
            return;
        }
        if (saysThrottled && hasReason()) {
            isThrottled = true;
            stopClocks.accept(2 * INTERVAL_NANOS);
            ContextTimers.after(
                    context, TimeUnit.NANOSECONDS.toMillis(INTERVAL_NANOS), () -> ask(asked));
        } else {
            negativeAnswers++;
            stop();
        }
    }

    /** The slow connection has received a reply. */
    void onProgress() {
        silentQuestions = 0;
        negativeAnswers = 0;
    }

    /** The next connection may lead to another node, or to an upgraded one. */
    void onLost() {
        stop();
        onProgress();
        mayHaveQuotas = true;
    }

    void stop() {
        isThrottled = false;
        if (connection != null) {
            connection.closeNow();
            connection = null;
        }
    }
}
