package io.walrus.client.connection;

import io.vertx.core.AsyncResult;
import io.vertx.core.Handler;
import io.walrus.client.common.NodeConnection;
import io.walrus.internal.CursorOrder;
import io.walrus.internal.wire.ErrorToken;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Repeats the requests that {@linkplain ErrorToken#GAVE_WAY gave way}, each on a connection that it
 * has to itself, where it can wait for the object store. The requests at one shared cursor keep
 * their order.
 *
 * <p>A request counts as pending until it is answered, which limits the queues. Used on the
 * connection's context only.
 */
final class ColdReads {

    /** The others lose little by waiting, since their downloads have already begun. */
    private static final int IN_FLIGHT_MAX = NodeConnection.IDLE_MAX;

    /** The connection on which the requests gave way. */
    interface Owner {
        /** Sends a request on another connection, and calls back on the context in a later turn. */
        void repeat(PendingRequest request, Handler<AsyncResult<Reply>> whenAnswered);

        /** Queues a request for this connection again. */
        void requeue(PendingRequest request);
    }

    /** The requests at one shared cursor, from the first that gave way until that has its reply. */
    private static final class Line {
        final Reply refusal;
        final Deque<PendingRequest> refused = new ArrayDeque<>();
        final Set<PendingRequest> inFlight = new HashSet<>();
        final List<PendingRequest> unsent = new ArrayList<>();

        Line(Reply refusal) {
            this.refusal = refusal;
        }
    }

    private final Owner owner;
    private final ReplyDelivery delivery;
    private final Deque<PendingRequest> queued = new ArrayDeque<>();
    private final Map<Partition, Line> lines = new HashMap<>();
    private int repeating;

    ColdReads(Owner owner, ReplyDelivery delivery) {
        this.owner = owner;
        this.delivery = delivery;
    }

    /** Keeps a request that must not be sent yet, and returns whether it has. */
    boolean holdBack(PendingRequest request) {
        Line line = lineOf(request);
        return line != null && line.unsent.add(request);
    }

    /** Returns whether a request that is repeated from elsewhere could overtake one of these. */
    boolean isHoldingBack() {
        return !lines.isEmpty();
    }

    /**
     * Takes over a request that may have to be repeated, and returns whether it has.
     *
     * @param inFlight the later requests that were sent
     * @param waiting the unsent requests, from which it removes those that it holds back
     */
    boolean takesReply(
            PendingRequest request,
            Reply reply,
            Collection<PendingRequest> inFlight,
            Collection<PendingRequest> waiting) {
        Line line = lineOf(request);
        if (line == null && !gaveWay(reply)) {
            return false;
        }
        Partition cursor = CursorOrder.cursorOf(request.command).orElse(null);
        if (cursor == null) {
            repeat(request);
            return true;
        }
        if (line == null) {
            line = open(cursor, reply, inFlight, waiting);
        }
        line.inFlight.remove(request);
        settle(line, request, reply);
        if (line.inFlight.isEmpty()) {
            repeatFirst(cursor, line);
        }
        return true;
    }

    /** Stops waiting for the requests in flight, which have failed with their connection. */
    void onLost() {
        Map.copyOf(lines)
                .forEach(
                        (cursor, line) -> {
                            if (!line.inFlight.isEmpty()) {
                                line.inFlight.clear();
                                repeatFirst(cursor, line);
                            }
                        });
    }

    /** Gives up all requests that are not in flight, because the client is closed. */
    void drainTo(Collection<PendingRequest> unanswered) {
        unanswered.addAll(queued);
        queued.clear();
        for (Line line : lines.values()) {
            unanswered.addAll(line.refused);
            unanswered.addAll(line.unsent);
        }
        lines.clear();
    }

    private Line open(
            Partition cursor,
            Reply refusal,
            Collection<PendingRequest> inFlight,
            Collection<PendingRequest> waiting) {
        var line = new Line(refusal);
        lines.put(cursor, line);
        inFlight.stream().filter(later -> line.equals(lineOf(later))).forEach(line.inFlight::add);
        waiting.removeIf(this::holdBack);
        return line;
    }

    /**
     * A request that was already in flight may have taken the entries of a refused one. If the two
     * are equal, they swap roles. Otherwise, the earlier one keeps its retriable error, since it
     * would get later entries.
     */
    private void settle(Line line, PendingRequest request, Reply reply) {
        if (gaveWay(reply) || request.command.verb() == Verb.PEEK) {
            line.refused.add(request);
        } else if (reply instanceof Reply.Err) {
            delivery.reply(request, reply);
        } else {
            line.refused.add(request);
            while (!line.refused.element().command.equals(request.command)) {
                delivery.reply(line.refused.remove(), line.refusal);
            }
            delivery.reply(line.refused.remove(), reply);
        }
    }

    private void repeatFirst(Partition cursor, Line line) {
        if (line.refused.isEmpty()) {
            release(cursor);
        } else {
            repeat(line.refused.remove());
        }
    }

    private void repeat(PendingRequest request) {
        if (repeating == IN_FLIGHT_MAX) {
            queued.add(request);
            return;
        }
        repeating++;
        owner.repeat(request, answer -> onRepeated(request, answer));
    }

    private void onRepeated(PendingRequest request, AsyncResult<Reply> answer) {
        repeating--;
        delivery.complete(request, answer);
        CursorOrder.cursorOf(request.command).ifPresent(this::release);
        if (!queued.isEmpty()) {
            repeat(queued.remove());
        }
    }

    /** The rest of a line is pipelined again, behind any append that was called before it. */
    private void release(Partition cursor) {
        Line line = lines.remove(cursor);
        if (line != null) {
            line.refused.forEach(owner::requeue);
            line.unsent.forEach(owner::requeue);
        }
    }

    private @Nullable Line lineOf(PendingRequest request) {
        return lines.isEmpty()
                ? null
                : CursorOrder.cursorOf(request.command).map(lines::get).orElse(null);
    }

    private static boolean gaveWay(Reply reply) {
        return reply instanceof Reply.Err err
                && err.code() == ErrorCode.NO_LEADER
                && ErrorToken.GAVE_WAY.isIn(err.message());
    }
}
