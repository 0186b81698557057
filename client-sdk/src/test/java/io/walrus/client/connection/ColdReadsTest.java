package io.walrus.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.common.AdmissionGate;
import io.walrus.internal.wire.ErrorToken;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * The races between a download and pipelined requests, which a real node cannot be made to show.
 */
final class ColdReadsTest implements ColdReads.Owner {

    private static final Reply GAVE_WAY =
            new Reply.Err(ErrorCode.NO_LEADER, ErrorToken.GAVE_WAY.mark("cold"));
    private static final Reply FIRST = new Reply.OkPayload(Buffer.buffer("first"));
    private static final Reply SECOND = new Reply.OkPayload(Buffer.buffer("second"));
    private static final Command GET = new Command.Get("orders");

    private final Vertx vertx = Vertx.vertx();
    private final Context context = vertx.getOrCreateContext();
    private final ColdReads cold =
            new ColdReads(this, new ReplyDelivery(context, new AdmissionGate(100, 100)));
    private final Deque<PendingRequest> inFlight = new ArrayDeque<>();
    private final Deque<PendingRequest> waiting = new ArrayDeque<>();
    private final Deque<Handler<AsyncResult<Reply>>> repeated = new ArrayDeque<>();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void earlierGetReceivesTheEntryThatALaterOneTook() {
        var replies = List.of(add(inFlight, GET), add(inFlight, GET));
        receive(GAVE_WAY);
        assertThat(repeated).isEmpty();
        receive(FIRST);
        repeated.remove().handle(Future.succeededFuture(SECOND));

        assertThat(replies).extracting(Future::result).containsExactly(FIRST, SECOND);
    }

    @Test
    void requestKeepsItsErrorIfADifferentOneTookItsEntry() {
        var replies =
                List.of(
                        add(inFlight, new Command.GetBatch("orders@0", 5, 100)),
                        add(inFlight, GET));
        receive(GAVE_WAY);
        receive(FIRST);

        assertThat(replies).extracting(Future::result).containsExactly(GAVE_WAY, FIRST);
        assertThat(repeated).isEmpty();
    }

    @Test
    void unsentGetWaitsForTheRepeatedOneEvenIfTheConnectionIsLost() {
        Future<Reply> first = add(inFlight, GET);
        add(inFlight, GET);
        add(waiting, GET);
        receive(GAVE_WAY);
        cold.onLost();
        assertThat(waiting).isEmpty();
        repeated.remove().handle(Future.succeededFuture(FIRST));

        assertThat(first.result()).isEqualTo(FIRST);
        assertThat(waiting).hasSize(1);
    }

    @Override
    public void repeat(PendingRequest request, Handler<AsyncResult<Reply>> whenAnswered) {
        repeated.add(whenAnswered);
    }

    @Override
    public void requeue(PendingRequest request) {
        waiting.add(request);
    }

    private Future<Reply> add(Deque<PendingRequest> queue, Command command) {
        queue.add(new PendingRequest(command, 0, 0, 1_000, context));
        return queue.getLast().promise.future();
    }

    private void receive(Reply reply) {
        assertThat(cold.takesReply(inFlight.remove(), reply, inFlight, waiting)).isTrue();
    }
}
