package io.walrus.node.adapter.tcp;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.walrus.node.observe.status.ConnectionCounts;
import io.walrus.node.peer.PeerOptions;
import io.walrus.node.routing.ReplyMemory;
import io.walrus.node.task.LoopShare;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.MemoryPlan.Fraction;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.OutOfMemory;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.StoreWaits;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.Verb;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;

/**
 * A client connection, on its event loop.
 *
 * <p>Back-pressure: while too many requests or bytes are unanswered, or the peer does not read its
 * replies, the socket is not read and no further request is started. The same holds while the node
 * has no memory for the connection's requests. A connection that stalls while it holds memory for
 * which others wait is closed. {@link SessionThrottle} pauses a user who is above a quota.
 */
final class ClientSession {

    /**
     * Time for an error to reach a peer that is still sending: closing with unread bytes would
     * reset the connection.
     */
    private static final long LINGER_MILLIS = 100;

    /** Enough for the frame of a reply without its entries, unless it is an error. */
    private static final int REPLY_BYTES = 24;

    /** Replies of this size are built in direct memory, unless they would have to queue there. */
    private static final int DIRECT_REPLY_BYTES_MIN = 16 << 10;

    /** Each read becomes one write to the log and to each replica, so larger reads cost less. */
    private static final int LARGE_READ_BYTES = 256 << 10;

    private final NetSocket socket;
    private final NettyChannel channel;
    private final Context context;
    private final RequestIntake intake;
    private final SessionThrottle throttle;
    private final StoreWaits storeWaits;
    private final Reservation replies;

    /** Holds no bytes, and only waits while the budget for replies is exceeded. */
    private final Reservation replyTurn;

    private final NodeMemory memory;
    private final ConnectionCounts counts;
    private final RequestDispatcher dispatcher;
    private final ProtocolOptions options;
    private final Runnable whenActive;
    private final Runnable afterSettling = this::afterSettling;
    private final Handler<Void> flushLater = ignored -> afterSettling();

    /** The batches that have started and whose replies are not written yet, in order. */
    private final Deque<RequestBatch> unanswered = new ArrayDeque<>();

    /** The batches that have not started yet. */
    private final Deque<RequestBatch> waiting = new ArrayDeque<>();

    private final RunningBatches running = new RunningBatches();
    private boolean hasShortReplies;
    private int inFlightRequests;
    private long inFlightBytes;

    /** The memory that the unanswered and the waiting batches hold. */
    private long requestMemoryBytes;

    /** The bytes that were written to the socket and that it has not sent yet. */
    private long unsentBytes;

    /**
     * Further requests were dropped for lack of memory; it closes once the earlier ones are
     * answered.
     */
    private boolean isShed;

    private boolean paused;
    private boolean closing;
    private boolean isPeer;
    private boolean isActive;
    private boolean mayConsume = true;
    private boolean hasConsumed;

    private long lastRequestNanos;
    private long partialSinceNanos;
    private long unreadSinceNanos;

    /** The time of the last read or check. */
    private long latestNanos;

    private boolean isIntroduced;
    private final ClientProgress progress;

    /**
     * @param whenActive asks for periodic checks, which may end once {@link #rest} returns true
     */
    ClientSession(
            NetSocket socket,
            Context context,
            RequestDispatcher dispatcher,
            ProtocolOptions options,
            NodeMemory memory,
            ConnectionCounts counts,
            Runnable whenActive,
            long nowNanos) {
        this.whenActive = whenActive;
        this.socket = socket;
        this.channel = new NettyChannel(socket);
        this.context = context;
        this.throttle = dispatcher.newThrottle(() -> context.runOnContext(flushLater));
        this.intake =
                new RequestIntake(
                        options.frameBytesMax(),
                        memory,
                        dispatcher.memory(),
                        context,
                        this::afterSettling,
                        frameBytes -> throttle.bytesToParse(frameBytes, hasParsedEnough()));
        this.replies = dispatcher.replies();
        this.replyTurn = dispatcher.memory().newReservation(replies.budget());
        this.memory = memory;
        this.counts = counts;
        this.dispatcher = dispatcher;
        this.options = options;
        this.lastRequestNanos = nowNanos;
        this.progress = new ClientProgress(nowNanos);
        // A connection that waits for memory keeps its last read, so only a few get large ones.
        if (counts.open()
                <= Fraction.LARGE_READS.of(memory.budget(NodeMemory.Use.UNPARSED))
                        / LARGE_READ_BYTES) {
            channel.allowReadsOf(LARGE_READ_BYTES);
        }
        dispatcher.startReadsWith(new LoopShare(System::nanoTime, this::runAfterReads));
        this.storeWaits = new StoreWaits(() -> context.runOnContext(flushLater));
        dispatcher.awaitStoreWith((batch, command, download) -> storeWaits.add(download));
        dispatcher.logins().whenExpired(this::closeExpired);
        dispatcher.whenPeer(
                () -> {
                    isPeer = true;
                    throttle.exempt();
                    intake.servePeer(PeerOptions.frameBytesMax(options.frameBytesMax()));
                });
    }

    /**
     * A renewal of the login must get past the few requests that are pipelined behind a long poll.
     */
    private boolean hasParsedEnough() {
        return !waiting.isEmpty()
                && (unanswered.isEmpty()
                        || !unanswered.element().isAtLongPoll()
                        || requestMemoryBytes > NodeMemory.SMALL_BYTES_MAX);
    }

    private void runAfterReads(Runnable task) {
        channel.runAfterReads(() -> context.runOnContext(ignored -> task.run()));
    }

    void onRead(Buffer read, long nowNanos) {
        if (closing) {
            return;
        }
        latestNanos = nowNanos;
        if (intake.pendingBytes() == 0) {
            partialSinceNanos = nowNanos;
        }
        if (!isIntroduced && dispatcher.isIntroduced()) {
            isIntroduced = true;
            intake.admitLargeRecords(dispatcher.recordBytesMax());
        }
        intake.add(read);
        startReceived();
        if (running.endedWithAppends()) {
            // Consumers that these entries have woken are in the event loop's queue, and go first.
            context.runOnContext(flushLater);
            applyPressure();
        } else {
            afterSettling();
        }
    }

    /** Parses and starts what there is memory for; returns whether there was any request. */
    private boolean startReceived() {
        boolean hasRequests = false;
        List<RequestBatch> batches;
        while ((batches = intake.next(requestMemoryBytes)) != null) {
            if (!batches.isEmpty()) {
                hasRequests = true;
                enqueue(batches);
                startWaiting();
            }
        }
        return hasRequests;
    }

    private void enqueue(List<RequestBatch> batches) {
        lastRequestNanos = latestNanos;
        partialSinceNanos = latestNanos;
        progress.reset();
        for (RequestBatch batch : batches) {
            dispatcher.logins().onReceived(batch);
            waiting.add(batch);
            inFlightRequests += batch.size();
            inFlightBytes += batch.bytes;
            requestMemoryBytes += batch.heldBytes();
        }
    }

    /**
     * Starts what may run beside what is running; reads wait until the peer takes what it asked for
     * before.
     */
    private void startWaiting() {
        while (!waiting.isEmpty() && mayStart(waiting.peek())) {
            int admitted = throttle.admit(waiting.element());
            if (admitted == 0) {
                return;
            }
            RequestBatch batch = throttle.start(nextToStart(admitted));
            batch.unpark();
            unanswered.add(batch);
            if (batch.hasOnlyLongPolls()) {
                requestMemoryBytes -= batch.release();
            }
            hasShortReplies = batch.hasShortReplies();
            hasConsumed |= batch.group == Verb.Group.SHARED_CURSOR;
            running.add(batch);
            dispatcher.start(batch, (index, reply) -> settle(batch, index, reply), afterSettling);
            if (batch.isSettled()) {
                flushIfLarge();
            }
        }
    }

    /** The next batch, or as many of its reads as there is memory and quota for. */
    private RequestBatch nextToStart(int admitted) {
        RequestBatch batch = waiting.remove();
        boolean isReads =
                batch.group == Verb.Group.READ_ONLY || batch.group == Verb.Group.SHARED_CURSOR;
        int affordable =
                isReads && !isPeer && batch.size() > 1
                        ? ReplyMemory.readsToStart(batch.requests, dispatcher::bytesAskedBy, memory)
                        : batch.size();
        int count = Math.min(admitted, affordable);
        if (count == batch.size()) {
            return batch;
        }
        List<RequestBatch> parts = batch.splitAfter(count);
        waiting.addFirst(parts.get(1));
        return parts.get(0);
    }

    /** Short replies go out with the next ones; large ones show whether the peer takes them. */
    private void flushIfLarge() {
        if (!hasShortReplies) {
            flush();
        }
    }

    private boolean mayStart(RequestBatch batch) {
        if (!mayConsume && batch.group == Verb.Group.SHARED_CURSOR) {
            return false;
        }
        if (running.count() == 0) {
            return RequestBatch.isPipelined(batch.group)
                    || !socket.writeQueueFull() && hasReplyMemory(batch);
        }
        return running.admits(batch, () -> unanswered.stream().mapToInt(RequestBatch::size).sum())
                && (RequestBatch.isPipelined(batch.group) || mayOverlapReads());
    }

    /** A quota charges a read only when it ends, so it needs the batches in turn. */
    private boolean mayOverlapReads() {
        return !throttle.isLimited()
                && !socket.writeQueueFull()
                && ReplyMemory.bytesForFullReplies(memory.budget(NodeMemory.Use.REPLIES)) > 0;
    }

    /**
     * Reports such as TOPICS have no byte limit, so they cannot reserve memory. They wait while the
     * replies that are unsent exceed the budget.
     */
    private boolean hasReplyMemory(RequestBatch batch) {
        MemoryBudget budget = memory.budget(NodeMemory.Use.REPLIES);
        if (isPeer || batch.group != Verb.Group.READ_ONLY || budget.freeBytes() >= 0) {
            return true;
        }
        if (!replyTurn.isWaiting()) {
            replyTurn.addLater(0, true, () -> context.runOnContext(flushLater));
        }
        return false;
    }

    private void settle(RequestBatch batch, int index, Reply reply) {
        batch.settle(index, reply);
        throttle.onReply(batch.requests.get(index), reply);
        if (batch.isSettled()) {
            running.removeOne();
            if (closing) {
                batch.release();
            }
        }
    }

    private void afterSettling() {
        if (closing) {
            return;
        }
        flushIfLarge();
        startWaiting();
        do {
            flush();
        } while (intake.isBlocked() && startReceived());
        if (!storeWaits.isEmpty() && hasDelayedRequests()) {
            storeWaits.giveWay();
        }
        applyPressure();
    }

    /** Whether a request cannot start, or a reply is still unwritten after a flush. */
    private boolean hasDelayedRequests() {
        return !waiting.isEmpty()
                || intake.isBlocked()
                || unanswered.stream().anyMatch(batch -> batch.readyCount() > 0);
    }

    /** One socket write for every reply that is ready in order. */
    private void flush() {
        if (unanswered.isEmpty() || closing || !unanswered.element().hasReady()) {
            return;
        }
        if (throttle.isLimited() && dispatcher.logins().login().hasExpired()) {
            // The renewal may be behind the backlog. Clients resend after a close, but not a
            // refusal.
            closeAbruptly();
            return;
        }
        long readyBytes = unanswered.element().readyReplyBytes();
        int capacity = (int) readyBytes + REPLY_BYTES * unanswered.element().readyCount();
        if (readyBytes < DIRECT_REPLY_BYTES_MIN || socket.writeQueueFull()) {
            sendReady(Buffer.buffer(capacity), readyBytes);
        } else {
            channel.withDirectBuffer(capacity, out -> sendReady(out, readyBytes));
        }
    }

    private Future<Void> sendReady(Buffer out, long readyBytes) {
        long writtenReplyBytes = 0;
        boolean last = false;
        RequestBatch batch;
        while (!last && (batch = unanswered.peek()) != null) {
            writtenReplyBytes += out.length() == 0 ? readyBytes : batch.readyReplyBytes();
            last = batch.writeReady(out);
            if (!batch.isWritten()) {
                break;
            }
            unanswered.poll();
            inFlightRequests -= batch.size();
            inFlightBytes -= batch.bytes;
            requestMemoryBytes -= batch.release();
        }
        Future<Void> sent = send(out);
        replies.remove(writtenReplyBytes);
        if (last) {
            closeAfterReply();
        }
        return sent;
    }

    private Future<Void> send(Buffer out) {
        int bytes = out.length();
        unsentBytes += bytes;
        replies.add(bytes);
        return socket.write(out)
                .onComplete(
                        sent -> {
                            OutOfMemory.check(sent.cause());
                            unsentBytes -= bytes;
                            progress.reset();
                            replies.remove(bytes);
                        });
    }

    private void applyPressure() {
        if (!isActive) {
            isActive = true;
            // The time without checks does not count as a stall.
            progress.reset();
            whenActive.run();
        }
        dispatcher.logins().login().setDelayed(throttle.isWaiting());
        if (throttle.isWaiting() && !memory.mayKeepWhileThrottled(parkWaiting())) {
            dropWaiting();
            shed();
        } else if (intake.isOverflowing()) {
            shed();
        }
        if (isShed && isQuiet() && !closing) {
            refuseAndClose(
                    ErrorCode.BUSY,
                    "too many connections are waiting for memory on this node; try again later");
        }
        boolean tooMuch =
                inFlightRequests > options.inFlightRequestsMax()
                        || inFlightBytes > options.inFlightBytesMax();
        boolean isHeldUp = socket.writeQueueFull() || intake.isBlocked();
        if ((tooMuch || isHeldUp) && !paused && !closing) {
            setPaused(true);
        } else if (paused && !isHeldUp && isHalfEmpty()) {
            setPaused(false);
        }
    }

    /** Frees the budgets for requests, and returns the bytes that wait for the quota. */
    private long parkWaiting() {
        long bytes = intake.parkedBytes();
        for (RequestBatch batch : waiting) {
            bytes += batch.parkIn(memory.budget(NodeMemory.Use.UNPARSED));
        }
        return bytes;
    }

    private void shed() {
        isShed = true;
        intake.close();
        counts.refused();
    }

    private void setPaused(boolean isPaused) {
        paused = isPaused;
        channel.setReading(!isPaused);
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
        latestNanos = nowNanos;
        if (paused) {
            // The client is not to blame for the time in which the node does not read.
            partialSinceNanos = nowNanos;
            lastRequestNanos = nowNanos;
        }
        if (socket.writeQueueFull()) {
            unreadSinceNanos = unreadSinceNanos == 0 ? nowNanos : unreadSinceNanos;
            if (isOver(unreadSinceNanos, options.slowReaderMillis(), nowNanos)) {
                closeAbruptly();
            }
        } else if (intake.pendingBytes() > 0
                && isOver(partialSinceNanos, options.frameMillis(), nowNanos)) {
            refuseAndClose(
                    "the rest of a frame did not arrive within " + options.frameMillis() + " ms");
        } else if (options.idleMillis() > 0
                && !isPeer
                && isQuiet()
                && isOver(lastRequestNanos, options.idleMillis(), nowNanos)) {
            refuseAndClose("no request arrived within " + options.idleMillis() + " ms");
        }
    }

    /**
     * Closes a connection that has stalled while it holds memory for which others wait. Call it
     * several times in {@link ClientProgress#STALL_MILLIS}.
     *
     * @return true if it is closed now for this reason
     */
    boolean evictIfStalled(long nowNanos) {
        if (closing || isPeer || !hasStalled(nowNanos) || !holdsWantedMemory()) {
            return false;
        }
        if (isQuiet() && unsentBytes == 0) {
            refuseAndClose(
                    "the rest of a frame did not arrive while other clients were waiting for memory");
        } else {
            closeAbruptly();
        }
        return true;
    }

    /** Returns whether no limit other than the idle timeout can expire before the next activity. */
    boolean rest() {
        isActive =
                !closing
                        && (paused
                                || unsentBytes > 0
                                || intake.pendingBytes() > 0
                                || isWaitingForClient()
                                || requestMemoryBytes > NodeMemory.SMALL_BYTES_MAX);
        return !isActive;
    }

    private boolean hasStalled(long nowNanos) {
        long movedBytes = intake.pendingBytes() + channel.bytesSentOfCurrentWrite();
        return progress.hasStalled(movedBytes, isWaitingForClient(), nowNanos);
    }

    /**
     * Whether it is up to the client to free the memory. That includes what it has pipelined behind
     * a request that waits, since nothing else would free that in time.
     */
    private boolean isWaitingForClient() {
        RequestBatch first = unanswered.peek();
        return replies.bytes() > 0
                || intake.pendingBytes() > 0 && !paused
                || first != null
                        && first.isAtLongPoll()
                        && requestMemoryBytes > NodeMemory.SMALL_BYTES_MAX;
    }

    private boolean holdsWantedMemory() {
        MemoryBudget requests = memory.budget(NodeMemory.Use.REQUESTS);
        if (memory.budget(NodeMemory.Use.REPLIES).waiting() > 0 && replies.bytes() > 0) {
            return true;
        }
        return requests.waiting() > 0
                && (intake.holds(requests)
                        || Stream.concat(unanswered.stream(), waiting.stream())
                                .anyMatch(batch -> batch.holds(requests)));
    }

    private static boolean isOver(long sinceNanos, long limitMillis, long nowNanos) {
        return nowNanos - sinceNanos >= limitMillis * 1_000_000;
    }

    void refuseAndClose(String why) {
        refuseAndClose(ErrorCode.TIMED_OUT, why);
    }

    void refuseAndClose(ErrorCode code, String why) {
        Buffer out = Buffer.buffer();
        ReplyWriter.append(out, new Reply.Err(code, why + "; closing the connection"));
        socket.write(out);
        closeAfterReply();
    }

    /** An error would be taken as the reply to a request in flight, which may still take effect. */
    private void closeExpired() {
        if (isQuiet() && !intake.isBlocked() && intake.pendingBytes() == 0) {
            refuseAndClose(ErrorCode.UNAUTHORIZED, "the login has expired");
        } else {
            closeAbruptly();
        }
    }

    private void closeAfterReply() {
        forgetRequests();
        context.owner().setTimer(LINGER_MILLIS, done -> channel.close());
    }

    private void closeAbruptly() {
        forgetRequests();
        channel.close();
    }

    /** Starts no further request at a shared cursor. */
    void stopConsuming() {
        mayConsume = false;
    }

    /** Whether a request at a shared cursor has started, and has no reply yet. */
    boolean awaitsSharedCursor() {
        return unanswered.stream()
                .anyMatch(batch -> batch.group == Verb.Group.SHARED_CURSOR && !batch.isSettled());
    }

    /** Whether closing now could lose entries that a shared cursor has passed. */
    boolean isConsuming() {
        return (hasConsumed && unsentBytes > 0)
                || unanswered.stream().anyMatch(batch -> batch.group == Verb.Group.SHARED_CURSOR);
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
        if (!isQuiet() || unsentBytes > 0) {
            replies.close();
        }
        for (RequestBatch batch : List.copyOf(unanswered)) {
            if (batch.isSettled()) {
                batch.release();
            } else {
                // Requests that are still running keep their memory until they end.
                batch.moveMemoryTo(memory.owner());
            }
        }
        dropWaiting();
        unanswered.clear();
        intake.close();
        dispatcher.memory().closeExpectingEmpty();
        if (paused) {
            setPaused(false);
        }
    }

    private void dropWaiting() {
        throttle.cancel();
        waiting.forEach(RequestBatch::release);
        waiting.clear();
    }

    /** Nothing is under way and nothing waits to be written. */
    boolean isQuiet() {
        return unanswered.isEmpty() && waiting.isEmpty();
    }
}
