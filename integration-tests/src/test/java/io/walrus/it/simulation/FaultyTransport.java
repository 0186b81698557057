package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.client.CommandTransport;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.internal.InProcessLink;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * Carries a client's requests to an embedded node, and loses, delays or refuses some of them.
 *
 * <p>A seed gives each verb its own finite sequence of faults, so the nth request of a verb meets
 * the same fault however the threads interleave. The lock guards all collections.
 */
final class FaultyTransport implements CommandTransport, InProcessLink {

    private static final int SERIES_PER_VERB = 6;
    private static final int SERIES_LENGTH_MAX = 3;

    private enum Fault {
        REFUSED,
        LOST_REQUEST,
        /** The request times out, and reaches the node after some later ones. */
        LATE_REQUEST,
        LOST_REPLY,
        /** The node executes the request, but reports that it does not know the outcome. */
        UNKNOWN_REPLY,
        LATE_REPLY,
        NONE
    }

    /** The delay counts requests for a late request, and milliseconds for a late reply. */
    private record Step(Fault fault, int delay) {}

    private record LateRequest(Command command, int dueCount) {}

    private final Vertx vertx;
    private final WalrusClient node;
    private final long seed;
    private final Map<Verb, Queue<Step>> steps = new EnumMap<>(Verb.class);
    private final List<LateRequest> late = new ArrayList<>();
    private final List<Future<Reply>> lateReplies = new ArrayList<>();
    private int sentCount;

    FaultyTransport(Vertx vertx, WalrusClient node, long seed) {
        this.vertx = vertx;
        this.node = node;
        this.seed = seed;
    }

    @Override
    public synchronized Future<Reply> send(Command command) {
        deliverDueAt(++sentCount);
        Step step = steps.computeIfAbsent(command.unpinned().verb(), this::draw).poll();
        Future<Reply> reply = step == null ? node.send(command) : send(command, step);
        Seeds.trace()
                .ifPresent(
                        trace ->
                                reply.onComplete(
                                        seen -> trace.accept(step + " " + command + ": " + seen)));
        return reply;
    }

    private Future<Reply> send(Command command, Step step) {
        return switch (step.fault()) {
            case NONE -> node.send(command);
            case REFUSED -> error(ErrorCode.NO_LEADER);
            case LOST_REQUEST -> unanswered(Kind.CONNECTION_LOST, command);
            case LATE_REQUEST -> {
                late.add(new LateRequest(command, sentCount + step.delay()));
                yield unanswered(Kind.TIMED_OUT, command);
            }
            case LOST_REPLY ->
                    node.send(command).compose(lost -> unanswered(Kind.CONNECTION_LOST, command));
            case UNKNOWN_REPLY -> node.send(command).compose(lost -> error(ErrorCode.UNKNOWN));
            case LATE_REPLY ->
                    node.send(command).compose(reply -> vertx.timer(step.delay()).map(reply));
        };
    }

    /** Delivers the remaining late requests, and awaits all that are not long polls. */
    synchronized Future<?> deliverLateRequests() {
        deliverDueAt(Integer.MAX_VALUE);
        return Future.join(List.copyOf(lateReplies));
    }

    private void deliverDueAt(int count) {
        for (LateRequest request : late) {
            if (request.dueCount() <= count) {
                Future<Reply> reply = node.send(request.command());
                if (request.command().waitMillis() == 0) {
                    lateReplies.add(reply);
                }
            }
        }
        late.removeIf(request -> request.dueCount() <= count);
    }

    private Queue<Step> draw(Verb verb) {
        var random = new SplittableRandom(seed << 32 ^ verb.name().hashCode());
        var drawn = new ArrayDeque<Step>();
        Fault[] faults = Fault.values();
        for (int series = 0; series < SERIES_PER_VERB; series++) {
            for (int left = 1 + random.nextInt(SERIES_LENGTH_MAX); left > 0; left--) {
                drawn.add(new Step(faults[random.nextInt(faults.length)], random.nextInt(1, 12)));
            }
            for (int left = random.nextInt(1, 5); left > 0; left--) {
                drawn.add(new Step(Fault.NONE, 0));
            }
        }
        return drawn;
    }

    private static Future<Reply> error(ErrorCode code) {
        return Future.succeededFuture(new Reply.Err(code, "injected fault"));
    }

    private static Future<Reply> unanswered(Kind kind, Command command) {
        return Future.failedFuture(
                WalrusClientException.sent(
                        kind, command, "no reply", new IOException("injected fault")));
    }

    @Override
    public Future<Reply> sendApart(PinnedCommand command) {
        return send(command);
    }

    @Override
    public int requestsMax() {
        return Integer.MAX_VALUE;
    }

    @Override
    public long bytesMax() {
        return Long.MAX_VALUE;
    }

    @Override
    public void beforeStop(Supplier<Future<Void>> action) {
        // The node outlives this transport.
    }

    @Override
    public Future<Void> close() {
        return node.close();
    }
}
