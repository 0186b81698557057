package io.walrus.client.connection;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.walrus.client.WalrusClientException;
import io.walrus.client.common.AdmissionGate;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Function;

/**
 * Gives answers to callers on their own contexts: at once to those on this event loop, and to each
 * other context all that one read brought in one hop. Used on the connection's context only.
 */
final class ReplyDelivery {

    private final Context eventLoop;
    private final AdmissionGate gate;
    private Map<Context, List<Runnable>> elsewhere = new IdentityHashMap<>();

    ReplyDelivery(Context eventLoop, AdmissionGate gate) {
        this.eventLoop = eventLoop;
        this.gate = gate;
    }

    void reply(PendingRequest request, Reply reply) {
        answer(request, () -> request.promise.complete(reply));
    }

    void fail(PendingRequest request, WalrusClientException failure) {
        answer(request, () -> request.promise.fail(failure));
    }

    /** Empties a queue by failing its requests, and flushes. */
    void failAll(Queue<PendingRequest> queue, Function<PendingRequest, WalrusClientException> why) {
        for (PendingRequest request = queue.poll(); request != null; request = queue.poll()) {
            fail(request, why.apply(request));
        }
        flush();
    }

    /** Passes on the outcome that a request had on another connection. */
    void complete(PendingRequest request, AsyncResult<Reply> outcome) {
        answer(request, () -> request.promise.handle(outcome));
    }

    /** Sends the collected answers on their way. */
    void flush() {
        if (elsewhere.isEmpty()) {
            return;
        }
        Map<Context, List<Runnable>> batches = elsewhere;
        elsewhere = new IdentityHashMap<>();
        batches.forEach(
                (context, answers) -> Contexts.post(context, () -> answers.forEach(Runnable::run)));
    }

    private void answer(PendingRequest request, Runnable answer) {
        gate.leave(request.bytes);
        request.whenAnswered.run();
        if (request.caller == eventLoop) {
            answer.run();
        } else {
            elsewhere.computeIfAbsent(request.caller, context -> new ArrayList<>()).add(answer);
        }
    }
}
