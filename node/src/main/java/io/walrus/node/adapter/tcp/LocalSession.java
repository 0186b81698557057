package io.walrus.node.adapter.tcp;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.internal.ContextTimers;
import io.walrus.node.routing.ReplyMemory;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Reservation;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.Verb;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * A session of a client in the node's own process: the same rules as for a connection, without a
 * socket.
 *
 * <p>Any thread may call {@link #ask}. Requests of one thread start in the order of its calls, and
 * requests of different groups never overlap, except for {@link ColdBatches}. Replies come on the
 * session's event loop.
 *
 * <p>A request is refused as {@code BUSY} beyond the limits that a connection has for unanswered
 * requests. Within them, requests wait until the node has memory for them. Nothing blocks.
 */
final class LocalSession {

    private record Call(Request request, long bytes, boolean isApart, Consumer<Reply> answer) {}

    /** A batch and the calls that wait for its replies, by index. */
    private record Asked(RequestBatch batch, List<Call> calls) {}

    private final Context context;
    private final ProtocolOptions options;
    private final long finishMillisMax;
    private final Queue<Call> arrived = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean awake = new AtomicBoolean();
    private final AtomicInteger openRequests = new AtomicInteger();
    private final AtomicLong openBytes = new AtomicLong();
    private final Promise<Void> finished = Promise.promise();
    private volatile boolean closing;

    /** Touched on the event loop only, like all that follows. */
    private final Deque<Asked> waiting = new ArrayDeque<>();

    private final ColdBatches cold = new ColdBatches();

    /** The calls that wait for a cold request at the same shared cursor, in order. */
    private final List<Call> heldBack = new ArrayList<>();

    private RequestDispatcher dispatcher;
    private NodeMemory memory;
    private long inFlightBytes;
    private boolean isWaitingForMemory;
    private boolean refusing;
    private final RunningBatches running = new RunningBatches();

    /**
     * @param context an event loop of the session's own
     * @param services completes when the node is ready; what is asked before waits until then
     */
    LocalSession(
            Context context,
            Future<ProtocolVerticle.Services> services,
            ProtocolOptions options,
            long finishMillisMax) {
        this.finishMillisMax = finishMillisMax;
        this.context = context;
        this.options = options;
        services.onComplete(opened -> context.runOnContext(turn -> attach(opened)));
    }

    private void attach(AsyncResult<ProtocolVerticle.Services> opened) {
        refusing = opened.failed();
        if (opened.succeeded()) {
            memory = opened.result().memory();
            var gate = AccessGate.trusted();
            dispatcher = new RequestDispatcher(context, opened.result(), gate, false);
            dispatcher.awaitStoreWith(this::awaitStore);
        }
        finished.future().onComplete(done -> closeMemory());
        takeArrived();
    }

    private void closeMemory() {
        if (dispatcher != null) {
            dispatcher.memory().closeExpectingEmpty();
        }
    }

    static boolean isLongPoll(Command command) {
        return command.verb() == Verb.WAIT || command.waitMillis() > 0;
    }

    /**
     * Carries out one command; the answer is called once, also for a refusal.
     *
     * @param isApart whether the command runs beside the others, instead of in their order
     */
    void ask(Command command, boolean isApart, Consumer<Reply> answer) {
        long bytes = command.entryBytes();
        Optional<Reply.Err> tooLarge = refusalOfSize(options, bytes);
        if (tooLarge.isPresent()) {
            answer.accept(tooLarge.get());
            return;
        }
        boolean hasRoom = reserve(bytes);
        // Looked at after the reservation: finish() waits for all that has one.
        if (closing) {
            release(bytes);
            answer.accept(stopping());
        } else if (!hasRoom) {
            release(bytes);
            answer.accept(busy());
        } else {
            arrived.add(new Call(command, bytes, isApart, answer));
            wake();
        }
    }

    private boolean reserve(long bytes) {
        int requests = openRequests.incrementAndGet();
        long sum = openBytes.addAndGet(bytes);
        return requests <= options.inFlightRequestsMax() && sum <= options.inFlightBytesMax();
    }

    private void wake() {
        if (awake.compareAndSet(false, true)) {
            context.runOnContext(
                    turn -> {
                        awake.set(false);
                        takeArrived();
                    });
        }
    }

    private void takeArrived() {
        if (dispatcher == null && !refusing) {
            return;
        }
        var calls = new ArrayList<Call>();
        Call next;
        while ((next = arrived.poll()) != null) {
            if (next.isApart()) {
                startApart(next);
            } else {
                calls.add(next);
            }
        }
        split(calls, waiting::add);
        startWaiting();
    }

    private static void split(List<Call> calls, Consumer<Asked> batches) {
        int from = 0;
        for (RequestBatch batch : RequestBatch.split(calls.stream().map(Call::request).toList())) {
            batches.accept(new Asked(batch, calls.subList(from, from + batch.size())));
            from += batch.size();
        }
    }

    private void putFirst(List<Call> calls) {
        var reversed = new ArrayDeque<Asked>();
        split(calls, reversed::addFirst);
        reversed.forEach(waiting::addFirst);
    }

    /** No request has to give way here, because replies have no order. */
    private CompletionStage<Boolean> awaitStore(
            RequestBatch batch, Command command, CompletionStage<Void> download) {
        context.runOnContext(
                turn -> {
                    // A batch holds no memory once it is settled, or if it runs apart.
                    if (batch.heldBytes() > 0) {
                        cold.add(batch, command);
                        startWaiting();
                    }
                });
        return download.thenApply(ended -> true);
    }

    /**
     * A WAIT blocks later replies on a connection, because they keep their order; here it does not.
     */
    private void startApart(Call call) {
        if (refusing) {
            answer(call, stopping());
            return;
        }
        dispatcher.start(
                RequestBatch.split(List.of(call.request())).get(0),
                (index, reply) -> deliver(call, reply),
                () -> {});
    }

    private void startWaiting() {
        while (!waiting.isEmpty()
                && mayStart(waiting.peek().batch())
                && (refusing || hasMemory(waiting.peek().batch()))) {
            Asked asked = waiting.poll();
            if (refusing) {
                asked.calls().forEach(call -> answer(call, stopping()));
                continue;
            }
            if (!cold.isEmpty() && holdBackPartOf(asked)) {
                continue;
            }
            running.add(asked.batch());
            inFlightBytes += asked.batch().heldBytes();
            dispatcher.start(
                    asked.batch(),
                    (index, reply) -> settle(asked, index, reply),
                    this::startWaiting);
        }
    }

    /** Returns whether any call is held back, in which case the others are queued again. */
    private boolean holdBackPartOf(Asked asked) {
        var free = new ArrayList<Call>();
        asked.calls().forEach(call -> (cold.holdsBack(call.request()) ? heldBack : free).add(call));
        if (free.size() == asked.calls().size()) {
            return false;
        }
        asked.batch().release();
        putFirst(free);
        return true;
    }

    private boolean mayStart(RequestBatch batch) {
        return running.count() == (cold.isEmpty() ? 0 : cold.countSetAside())
                || running.admits(batch, running::count);
    }

    /** Reserves the memory of the next batch, or arranges for it to start once there is some. */
    private boolean hasMemory(RequestBatch batch) {
        if (isWaitingForMemory || batch.heldBytes() > 0) {
            return !isWaitingForMemory;
        }
        long bytes = batch.memoryFor(batch.bytes);
        Reservation granted = memory.tryReserveRequest(dispatcher.memory(), bytes, inFlightBytes);
        if (granted != null) {
            batch.hold(granted);
            return true;
        }
        isWaitingForMemory = true;
        Reservation awaited =
                dispatcher.memory().newReservation(memory.budget(NodeMemory.Use.REQUESTS));
        awaited.addLater(
                bytes,
                true,
                () ->
                        context.runOnContext(
                                turn -> {
                                    isWaitingForMemory = false;
                                    batch.hold(awaited);
                                    startWaiting();
                                }));
        return false;
    }

    private void settle(Asked asked, int index, Reply reply) {
        asked.batch().settle(index, reply);
        if (asked.batch().isSettled()) {
            running.removeOne();
            inFlightBytes -= asked.batch().release();
            if (cold.remove(asked.batch())) {
                putFirst(List.copyOf(heldBack));
                heldBack.clear();
            }
        }
        deliver(asked.calls().get(index), reply);
    }

    /** From here on the reply is in the caller's memory, not in the node's. */
    private void deliver(Call call, Reply reply) {
        dispatcher.replies().remove(ReplyMemory.bytesOf(reply));
        answer(call, reply);
    }

    private void answer(Call call, Reply reply) {
        release(call.bytes());
        call.answer().accept(reply);
    }

    private void release(long bytes) {
        openBytes.addAndGet(-bytes);
        if (openRequests.decrementAndGet() == 0 && closing) {
            finished.tryComplete();
        }
    }

    /**
     * Refuses what comes from now on, and completes when everything before it is answered or the
     * time is up. A write that lacks its quorum is answered only when the storage closes.
     */
    Future<Void> finish() {
        closing = true;
        if (openRequests.get() == 0) {
            finished.tryComplete();
        }
        return ContextTimers.within(context, finishMillisMax, finished.future()).mapEmpty();
    }

    static Optional<Reply.Err> refusalOfSize(ProtocolOptions options, long bytes) {
        if (bytes <= options.frameBytesMax()) {
            return Optional.empty();
        }
        return Optional.of(
                new Reply.Err(
                        ErrorCode.TOO_LARGE,
                        "a request must be at most %d bytes, got %d; raise the node's frameBytesMax"
                                .formatted(options.frameBytesMax(), bytes)));
    }

    private Reply busy() {
        return new Reply.Err(
                ErrorCode.BUSY,
                "more than %d requests or %d bytes are in flight; wait for some replies before sending more"
                        .formatted(options.inFlightRequestsMax(), options.inFlightBytesMax()));
    }

    static Reply stopping() {
        return new Reply.Err(ErrorCode.STOPPING, "the node or this client has been closed");
    }
}
