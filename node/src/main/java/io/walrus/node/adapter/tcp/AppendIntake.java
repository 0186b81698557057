package io.walrus.node.adapter.tcp;

import io.vertx.core.Context;
import io.walrus.internal.WholeBatch;
import io.walrus.node.adapter.tcp.RequestDispatcher.Settle;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.OutOfMemory;
import io.walrus.node.task.Reservation;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * Starts the appends of one client in their order, although a compressed batch first waits for
 * memory and for a worker that validates it. The session limits how many appends wait here.
 *
 * <p>Like any request that has started, these continue if the connection closes, so their memory
 * belongs to the node. Event loop only.
 */
final class AppendIntake {

    /** A lone batch of up to this size is validated without switching threads. */
    private static final int CHECKED_AT_ONCE_BYTES_MAX = 32 << 10;

    /** One compressed append, or any number of others. */
    private record Step(List<Request> requests, Settle settle, Consumer<Runnable> onLoop) {}

    private final Context context;
    private final ProtocolVerticle.Services services;
    private final boolean ownsBuffers;
    private final Deque<Step> waiting = new ArrayDeque<>();

    /** Whether the later steps are waiting for a batch. */
    private boolean isChecking;

    AppendIntake(Context context, ProtocolVerticle.Services services, boolean ownsBuffers) {
        this.context = context;
        this.services = services;
        this.ownsBuffers = ownsBuffers;
    }

    void start(List<Request> requests, Settle settle, Consumer<Runnable> onLoop) {
        int to = 0;
        while (to < requests.size()) {
            int from = to++;
            boolean isAlone = isCompressed(requests.get(from));
            while (!isAlone && to < requests.size() && !isCompressed(requests.get(to))) {
                to++;
            }
            waiting.add(
                    to - from == requests.size()
                            ? new Step(requests, settle, onLoop)
                            : new Step(
                                    requests.subList(from, to),
                                    (at, reply) -> settle.settle(from + at, reply),
                                    onLoop));
        }
        startWaiting();
    }

    private static boolean isCompressed(Request request) {
        return !(request instanceof Command.Put)
                && request instanceof Command command
                && command.unpinned() instanceof BatchCommand.Append;
    }

    private void startWaiting() {
        while (!isChecking && !waiting.isEmpty()) {
            Step step = waiting.remove();
            if (isCompressed(step.requests().get(0))) {
                new Check(step).start();
            } else {
                batcherFor(step, step.onLoop()).start(step.requests());
            }
        }
    }

    private AppendBatcher batcherFor(Step step, Consumer<Runnable> onLoop) {
        return new AppendBatcher(services.plane(), false, ownsBuffers, step.settle(), onLoop);
    }

    /** The validation of one batch. */
    private final class Check {
        private final Step step;
        private final Command.OnTopic command;

        /**
         * The request already holds memory of an earlier use, so it must not wait for more of that.
         */
        private final Reservation memory =
                services.memory().budget(NodeMemory.Use.BATCHES).newReservation();

        Check(Step step) {
            this.step = step;
            this.command = (Command.OnTopic) step.requests().get(0);
        }

        void start() {
            try {
                WholeBatch batch =
                        services.batches().batchOf((BatchCommand.Append) command.unpinned());
                long bytes = RequestBatch.memoryFor(batch.plainBytes(), batch.count());
                if (waiting.isEmpty()
                        && batch.plainBytes() <= CHECKED_AT_ONCE_BYTES_MAX
                        && memory.tryAdd(bytes)) {
                    check(batch).run();
                } else {
                    isChecking = true;
                    memory.addLater(bytes, false, () -> checkOnWorker(batch));
                }
            } catch (IllegalArgumentException | RefusedException invalid) {
                refuse(invalid);
            }
        }

        private void checkOnWorker(WholeBatch batch) {
            try {
                services.workers().execute(() -> resumeWith(check(batch)));
            } catch (RuntimeException stopping) {
                resumeWith(() -> refuse(stopping));
            }
        }

        /** Returns what the event loop has to do next. Any thread may call. */
        private Runnable check(WholeBatch batch) {
            try {
                List<ByteBuffer> payloads = services.batches().payloadsOf(command.topic(), batch);
                if (payloads instanceof BatchPayloads) {
                    memory.close();
                }
                return () ->
                        batcherFor(step, this::answer)
                                .sendBatch(command, batch.form(), payloads, 0);
            } catch (RuntimeException | Error invalid) {
                OutOfMemory.check(invalid);
                return () -> refuse(invalid);
            }
        }

        private void resumeWith(Runnable next) {
            context.runOnContext(
                    turn -> {
                        isChecking = false;
                        next.run();
                        startWaiting();
                    });
        }

        private void refuse(Throwable why) {
            Reply refusal =
                    why instanceof IllegalArgumentException
                            ? new Reply.Err(
                                    ErrorCode.BAD_REQUEST,
                                    why.getMessage() + "; nothing was stored")
                            : Refusals.of(why);
            answer(() -> step.settle().settle(0, refusal));
        }

        private void answer(Runnable settle) {
            memory.close();
            step.onLoop().accept(settle);
        }
    }
}
