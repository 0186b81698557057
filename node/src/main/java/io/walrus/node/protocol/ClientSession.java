package io.walrus.node.protocol;

import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.walrus.node.peer.PeerOptions;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.Request;
import io.walrus.protocol.RequestParser;
import io.walrus.protocol.Verb;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * A client connection, on its event loop.
 *
 * <p>Back-pressure: while too many requests or bytes are unanswered, or the peer does not read its
 * replies, the socket is not read and no further request is started.
 */
final class ClientSession {

    /**
     * Time for an error to reach a peer that is still sending: closing with unread bytes would
     * reset the connection.
     */
    private static final long LINGER_MILLIS = 100;

    private final NetSocket socket;
    private final Context context;
    private final RequestParser parser;
    private final RequestDispatcher dispatcher;
    private final ProtocolOptions options;
    private final Handler<Void> flushLater = ignored -> afterSettling();

    /** All batches whose replies are not written yet, in the order of the requests. */
    private final Deque<RequestBatch> unanswered = new ArrayDeque<>();

    /** The tail of {@link #unanswered} that is not begun yet. */
    private final Deque<RequestBatch> waiting = new ArrayDeque<>();

    private Verb.Group runningGroup = Verb.Group.READ_ONLY;
    private boolean hasShortReplies;
    private int running;
    private int inFlightRequests;
    private long inFlightBytes;
    private boolean paused;
    private boolean closing;
    private boolean isPeer;

    private long lastRequestNanos;
    private long partialSinceNanos;
    private long unreadSinceNanos;

    ClientSession(
            NetSocket socket,
            Context context,
            RequestDispatcher dispatcher,
            ProtocolOptions options,
            long nowNanos) {
        this.socket = socket;
        this.context = context;
        this.parser = new RequestParser(options.frameBytesMax());
        this.dispatcher = dispatcher;
        this.options = options;
        this.lastRequestNanos = nowNanos;
        dispatcher.whenPeer(
                () -> {
                    isPeer = true;
                    parser.raiseLimit(PeerOptions.frameBytesMax(options.frameBytesMax()));
                });
    }

    void onRead(Buffer read, long nowNanos) {
        if (closing) {
            return;
        }
        List<Request> requests = parser.parse(read);
        if (!requests.isEmpty()) {
            lastRequestNanos = nowNanos;
            partialSinceNanos = nowNanos;
            enqueue(requests);
            startWaiting();
        } else if (parser.pendingBytes() <= read.length()) {
            partialSinceNanos = nowNanos;
        }
        if (running == 0 && runningGroup == Verb.Group.APPEND) {
            // Consumers that these entries have woken are in the event loop's queue, and go first.
            context.runOnContext(flushLater);
        } else {
            flush();
        }
        applyPressure();
    }

    private void enqueue(List<Request> requests) {
        for (RequestBatch batch : RequestBatch.split(requests)) {
            unanswered.add(batch);
            waiting.add(batch);
            inFlightRequests += batch.size();
            inFlightBytes += batch.bytes;
        }
    }

    /**
     * Starts what may run beside what is running; reads wait until the peer takes what it asked for
     * before.
     */
    private void startWaiting() {
        while (!waiting.isEmpty() && mayStart(waiting.peek())) {
            RequestBatch batch = waiting.poll();
            runningGroup = batch.group;
            hasShortReplies = batch.hasShortReplies();
            running++;
            dispatcher.start(
                    batch, (index, reply) -> settle(batch, index, reply), this::afterSettling);
            if (batch.isSettled()) {
                flushIfLarge();
            }
        }
    }

    /** Short replies go out with the next ones; large ones show whether the peer takes them. */
    private void flushIfLarge() {
        if (!hasShortReplies) {
            flush();
        }
    }

    private boolean mayStart(RequestBatch batch) {
        if (running == 0) {
            return RequestBatch.isPipelined(batch.group) || !socket.writeQueueFull();
        }
        return RequestBatch.isPipelined(batch.group) && runningGroup == batch.group;
    }

    private void settle(RequestBatch batch, int index, Reply reply) {
        batch.settle(index, reply);
        if (batch.isSettled()) {
            running--;
        }
    }

    private void afterSettling() {
        if (closing) {
            return;
        }
        flushIfLarge();
        startWaiting();
        flush();
        applyPressure();
    }

    /** One socket write for every reply that is ready in order. */
    private void flush() {
        if (unanswered.isEmpty() || closing || !unanswered.element().hasReady()) {
            return;
        }
        Buffer out = Buffer.buffer(hasShortReplies ? 32 : 256);
        boolean last = false;
        RequestBatch batch;
        while (!last && (batch = unanswered.peek()) != null) {
            last = batch.writeReady(out);
            if (!batch.isWritten()) {
                break;
            }
            unanswered.poll();
            inFlightRequests -= batch.size();
            inFlightBytes -= batch.bytes;
        }
        socket.write(out);
        if (last) {
            closeAfterReply();
        }
    }

    private void applyPressure() {
        boolean tooMuch =
                inFlightRequests > options.inFlightRequestsMax()
                        || inFlightBytes > options.inFlightBytesMax();
        boolean unread = socket.writeQueueFull();
        if ((tooMuch || unread) && !paused && !closing) {
            paused = true;
            socket.pause();
        } else if (paused && !unread && isHalfEmpty()) {
            paused = false;
            socket.resume();
        }
    }

    private boolean isHalfEmpty() {
        return inFlightRequests <= options.inFlightRequestsMax() / 2
                && inFlightBytes <= options.inFlightBytesMax() / 2;
    }

    /** The peer has taken replies. */
    void onDrain() {
        unreadSinceNanos = 0;
        afterSettling();
    }

    /**
     * Closes a connection that is idle, stuck in the middle of a frame, or does not read; says why
     * where it can.
     *
     * @return true if it is closed now for one of these reasons
     */
    boolean isLate(long nowNanos) {
        if (!closing) {
            checkTime(nowNanos);
            return closing;
        }
        return false;
    }

    private void checkTime(long nowNanos) {
        if (socket.writeQueueFull()) {
            unreadSinceNanos = unreadSinceNanos == 0 ? nowNanos : unreadSinceNanos;
            if (isOver(unreadSinceNanos, options.slowReaderMillis(), nowNanos)) {
                forgetRequests();
                AbruptClose.of(socket);
            }
        } else if (parser.pendingBytes() > 0
                && !paused
                && isOver(partialSinceNanos, options.frameMillis(), nowNanos)) {
            refuseAndClose(
                    "the rest of a frame did not come within " + options.frameMillis() + " ms");
        } else if (options.idleMillis() > 0
                && !isPeer
                && unanswered.isEmpty()
                && isOver(lastRequestNanos, options.idleMillis(), nowNanos)) {
            refuseAndClose("no request came within " + options.idleMillis() + " ms");
        }
    }

    private static boolean isOver(long sinceNanos, long limitMillis, long nowNanos) {
        return nowNanos - sinceNanos >= limitMillis * 1_000_000;
    }

    void refuseAndClose(String why) {
        refuseAndClose(ErrorCode.TIMED_OUT, why);
    }

    void refuseAndClose(ErrorCode code, String why) {
        Buffer out = Buffer.buffer();
        ReplyWriter.append(out, new Reply.Err(code, why + "; the connection is closed"));
        socket.write(out);
        closeAfterReply();
    }

    private void closeAfterReply() {
        forgetRequests();
        context.owner().setTimer(LINGER_MILLIS, done -> AbruptClose.of(socket));
    }

    /** The connection is gone: nothing is begun any more; answers under way go nowhere. */
    void onClosed() {
        forgetRequests();
    }

    /**
     * Goes on reading and drops the bytes, since a paused socket does not report that it is closed.
     */
    private void forgetRequests() {
        closing = true;
        dispatcher.leave();
        unanswered.clear();
        waiting.clear();
        if (paused) {
            paused = false;
            socket.resume();
        }
    }

    /** Nothing is under way and nothing waits to be written. */
    boolean isQuiet() {
        return unanswered.isEmpty();
    }
}
