package io.walrus.node.operation.append;

import io.walrus.internal.wire.Advice;
import io.walrus.metadata.SegmentId;
import io.walrus.node.peer.ForwardedAppend;
import io.walrus.node.routing.AppendListener;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.engine.AppendOutcome.Appended;
import io.walrus.node.storage.engine.AppendOutcome.NotHere;
import io.walrus.node.storage.engine.AppendOutcome.Refused;
import io.walrus.node.storage.engine.AppendOutcome.Unknown;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.AppendPipeline;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.PartitionFence;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the appends of one topic to the leader of its open segment, in order, and keeps them while
 * there is none.
 *
 * <p>New appends queue behind waiting ones, and nothing goes to a new leader before the old one has
 * answered for all that it was sent. After an append was refused with nothing written, nothing is
 * sent until all others in flight are answered; if a later one was stored meanwhile, the refused
 * one fails instead of being stored out of order.
 *
 * <p>Appends with {@link AppendRequest#isRetriedBySender} are not kept for the next leader but
 * refused, so that their sender finds it.
 *
 * <p>The lock guards the waiting appends and the number in flight. It is held while an append is
 * queued for the log, never during I/O. Listeners are called and writes are started without it,
 * since their outcome may need the lock.
 */
final class AppendQueue {

    /** Finds the leader, and sends appends to it. */
    interface Routing {
        Route route();

        /**
         * Has the segment's writer opened, and the queue flushed after that. Called without a lock.
         */
        default void open(StoredSegment segment) {}

        /** Whether the append may be sent along a route that is open. Must not block. */
        default Admission admit(AppendRequest request, Route route) {
            return Admission.GRANTED;
        }

        /** Queues entries for the log; what it returns starts the write, and needs no lock. */
        Runnable appendLocally(
                StoredSegment segment,
                AppendRequest request,
                ProducerHistory earlier,
                AppendPipeline pipeline,
                Consumer<AppendOutcome> whenDone);

        void forward(
                Route.Remote leader, AppendRequest request, Consumer<ForwardedAppend> whenDone);
    }

    private static final Runnable NOTHING = () -> {};

    private final Routing routing;
    private final LongSupplier clockNanos;
    private final Waiters waiters;
    private final String topic;

    /** Null while no append waits. */
    private Waiters.@Nullable Waiter waiter;

    /** Whether the waiter has had an append that depends on the earlier segments. */
    private boolean awaitsRecovery;

    /** By number, so that a refused append comes back to its place. */
    private final NavigableMap<Long, PendingAppend> waiting = new TreeMap<>();

    private long submitted;
    private Route currentRoute;
    private int inFlight;

    /** Those of the appends in flight that were given to this node's log, oldest first. */
    private final Deque<PendingAppend> local = new ArrayDeque<>();

    /** How many appends were abandoned and are still in the log's hands. No more follow them. */
    private int abandoned;

    /** An append of the current pipeline was refused. */
    private boolean hasRefused;

    private AppendPipeline pipeline = new AppendPipeline();

    /** The last append of which something was stored. */
    private long lastStored = -1;

    /** Patient appends do not expire before this time, because the queue is moving. */
    private long movingUntilNanos;

    private boolean closed;

    AppendQueue(String topic, Routing routing, Waiters waiters, LongSupplier clockNanos) {
        this.routing = routing;
        this.clockNanos = clockNanos;
        this.waiters = waiters;
        this.topic = topic;
        this.movingUntilNanos = clockNanos.getAsLong();
    }

    /**
     * @return false if the queue is closed and nothing was done; the topic has a new one
     */
    boolean submit(AppendRequest request, long deadlineNanos, AppendListener listener) {
        Runnable then = NOTHING;
        synchronized (this) {
            if (closed) {
                return false;
            }
            long patienceNanos = request.isPatient() ? deadlineNanos - clockNanos.getAsLong() : 0;
            var append =
                    new PendingAppend(submitted, request, deadlineNanos, patienceNanos, listener);
            submitted += Math.max(1, request.count());
            if (isNext(append)) {
                then = send(append);
            } else {
                keep(append);
            }
        }
        then.run();
        return true;
    }

    /** Closes the queue if it is empty and nothing is in flight; returns whether it did. */
    synchronized boolean close() {
        closed = waiting.isEmpty() && inFlight == 0 && abandoned == 0;
        return closed;
    }

    /**
     * A forwarded append passes those for later segments, which may belong to a deleted topic of
     * the same name and would block its connection until their deadline. That keeps each sender's
     * order, because no sender has appends in flight for two segments.
     */
    private boolean isNext(PendingAppend append) {
        int meant = append.request().segment();
        return waiting.isEmpty()
                || (append.request().isForwarded()
                        && meant > 0
                        && waiting.values().stream()
                                .allMatch(other -> other.request().segment() > meant));
    }

    private void keep(PendingAppend append) {
        waiting.put(append.number(), append);
        if (waiter == null) {
            waiter = waiters.add(this::retry).on(Waiters.Event.LEADER, topic, this::flush);
            waiter.retrySoon();
            awaitsRecovery = false;
        }
        if (!awaitsRecovery
                && (append.request().needsOffset() || !append.request().first().isNone())) {
            awaitsRecovery = true;
            waiter.on(Waiters.Event.RECOVERY, topic, NOTHING);
        }
    }

    /** Covers lost messages, late leases and deadlines, for as long as any append waits. */
    private void retry() {
        // First, so that an exception below does not end the retries.
        synchronized (this) {
            if (waiter != null) {
                waiter.retrySoon();
            }
        }
        flush();
        expire();
    }

    private void stopWaitingIfEmpty() {
        if (waiter != null && waiting.isEmpty()) {
            waiter.cancel();
            waiter = null;
        }
    }

    /** Tries the waiting appends again, in order; called when the view or a writer has changed. */
    void flush() {
        Runnable then;
        synchronized (this) {
            if (waiting.isEmpty()) {
                return;
            }
            List<PendingAppend> again = new ArrayList<>(waiting.values());
            waiting.clear();
            then = sendInOrder(again);
            stopWaitingIfEmpty();
        }
        then.run();
    }

    private Runnable sendInOrder(List<PendingAppend> appends) {
        var then = new ArrayList<Runnable>();
        for (PendingAppend append : appends) {
            if (isNext(append)) {
                then.add(send(append));
            } else {
                keep(append);
            }
        }
        return () -> then.forEach(Runnable::run);
    }

    /**
     * Fails the appends that have waited for a leader past their deadline. Nothing of them was
     * written.
     */
    void expire() {
        var late = new ArrayList<PendingAppend>();
        synchronized (this) {
            waiting.values().stream()
                    .takeWhile(this::isLate)
                    .filter(this::isOutOfPatience)
                    .forEach(late::add);
            late.forEach(append -> waiting.remove(append.number()));
            stopWaitingIfEmpty();
        }
        late.forEach(append -> append.fail(NoLeaderFailure.of(append.request(), routing.route())));
    }

    /**
     * Stops waiting for this node's log on behalf of the appends that are past their deadline, so
     * that their senders get an answer and later appends reach the next leader.
     */
    void abandonLate(String why) {
        var late = new ArrayList<PendingAppend>();
        synchronized (this) {
            while (!local.isEmpty() && isLate(local.getFirst())) {
                late.add(local.removeFirst());
                abandoned++;
            }
        }
        late.forEach(append -> settle(append, new Unknown(why)));
    }

    /** Returns false if the append was abandoned, and so has its answer already. */
    private synchronized boolean endLocal(PendingAppend append) {
        boolean isAwaited = local.remove(append);
        if (!isAwaited && --abandoned == 0 && local.isEmpty()) {
            // The log may have refused it, which ends its pipeline.
            pipeline = new AppendPipeline();
        }
        return isAwaited;
    }

    private boolean isLate(PendingAppend append) {
        return append.deadlineNanos() - clockNanos.getAsLong() <= 0;
    }

    private boolean isOutOfPatience(PendingAppend append) {
        return append.patienceNanos() <= 0 || movingUntilNanos - clockNanos.getAsLong() <= 0;
    }

    /** Each retry is in flight again before {@link #expire} runs, so that would never see it. */
    private boolean hasExpiredAtItsLeader(PendingAppend refused) {
        return currentRoute instanceof Route.Remote
                && isLate(refused)
                && isOutOfPatience(refused)
                && routing.route().equals(currentRoute);
    }

    private static AppendResult.Failed overtaken() {
        return new AppendResult.Failed(
                ErrorCode.NO_LEADER,
                "the leader could not write this append and has since written a later one; nothing was stored, try again");
    }

    /** Sends or keeps an append; returns what to run after the lock is released. */
    private Runnable send(PendingAppend append) {
        Route now = routing.route();
        AppendResult.Failed refusal = refusal(append, now);
        if (refusal != null) {
            return () -> append.fail(refusal);
        }
        if (!isOpen(append.request(), now)
                || abandoned > 0 && now instanceof Route.Local
                || inFlight > 0 && (hasRefused || !now.equals(currentRoute))) {
            keep(append);
            return now instanceof Route.Opening opening
                            && append.request().segment() <= now.segmentNumber()
                    ? () -> routing.open(opening.segment())
                    : NOTHING;
        }
        Admission admission = routing.admit(append.request(), now);
        if (admission instanceof Admission.Refused refused) {
            // The limits of a batch apply to each joined record, not to their sum.
            return append.request().isJoinedRecords()
                    ? sendInOrder(append.split())
                    : () -> append.fail(refused.failure());
        }
        if (admission instanceof Admission.Later later) {
            keep(append);
            return later.start();
        }
        currentRoute = now;
        inFlight++;
        if (now instanceof Route.Local here) {
            local.add(append);
            var granted = (Admission.Granted) admission;
            return routing.appendLocally(
                    here.segment(),
                    granted.enlisted().isEmpty()
                            ? append.request()
                            : append.request().in(granted.enlisted().get()),
                    granted.earlier(),
                    pipeline,
                    outcome -> {
                        if (endLocal(append)) {
                            settle(append, outcome);
                        }
                    });
        }
        var leader = (Route.Remote) now;
        routing.forward(leader, append.request(), answer -> settle(append, leader, answer));
        return NOTHING;
    }

    /** Why the append can never be sent; null if it can, now or later. */
    private AppendResult.Failed refusal(PendingAppend append, Route now) {
        if (now instanceof Route.NoTopic) {
            return new AppendResult.Failed(
                    ErrorCode.NO_TOPIC, Advice.CREATE_TOPIC_FIRST.text() + " first");
        }
        AppendRequest request = append.request();
        if (request.topicId() != 0 && request.topicId() != now.topicId()) {
            return otherTopic(request.topicId(), now.topicId());
        }
        if (append.number() < lastStored) {
            return overtaken();
        }
        boolean isTooLate =
                request.isForwarded() ? !leadsOrWillLead(request, now) : isClosed(request, now);
        return isTooLate ? NoLeaderFailure.of(request, now) : null;
    }

    /** Ids only rise, so a higher one belongs to a topic that this node does not know yet. */
    private static AppendResult.Failed otherTopic(long expected, long found) {
        String ids = "expected id %d, found %d".formatted(expected, found);
        return expected < found
                ? new AppendResult.Failed(
                        ErrorCode.NO_TOPIC,
                        "unknown topic: "
                                + ids
                                + ", so the topic was deleted and recreated; nothing was stored")
                : new AppendResult.Failed(
                        ErrorCode.NO_LEADER,
                        "this node does not know the topic yet: "
                                + ids
                                + "; nothing was stored, try again");
    }

    /**
     * Whether this node leads the segment or is about to: it may see the metadata later than the
     * node that forwarded the append, and a writer takes a moment to open. Refusing it would let
     * later appends overtake.
     */
    private static boolean leadsOrWillLead(AppendRequest request, Route now) {
        int meant = request.segment();
        boolean isHere = now instanceof Route.Local || now instanceof Route.Opening;
        return meant > now.segmentNumber()
                || isHere && (meant == 0 || meant == now.segmentNumber());
    }

    /** Whether the only segment that may store the append takes no more entries. */
    private static boolean isClosed(AppendRequest request, Route now) {
        int meant = request.segment();
        return meant > 0
                && (meant < now.segmentNumber()
                        || meant == now.segmentNumber() && now instanceof Route.Sealing);
    }

    private static boolean isOpen(AppendRequest request, Route now) {
        boolean isSeen = request.segment() <= now.segmentNumber();
        return request.isForwarded()
                ? now instanceof Route.Local && isSeen
                : isSeen && (now instanceof Route.Local || now instanceof Route.Remote);
    }

    private void settle(PendingAppend append, AppendOutcome outcome) {
        if (outcome instanceof Appended appended) {
            noteStored(append);
            append.listener()
                    .settled(
                            appended.count(),
                            new AppendResult.Stored(appended.segment(), appended.firstOffset()));
            retryRest(append.without(appended.count()));
        } else if (outcome instanceof NotHere) {
            retryRest(append);
        } else if (outcome instanceof AppendOutcome.OutOfOrder gap) {
            outOfOrder(append, gap.why());
        } else if (outcome instanceof AppendOutcome.OldEpoch fenced) {
            failInFlight(append, ErrorCode.OLD_EPOCH, fenced.why());
        } else if (outcome instanceof AppendOutcome.WrongOffset wrong) {
            failInFlight(
                    append,
                    ErrorCode.WRONG_OFFSET,
                    AppendLinks.refusalOf(topic, append.request(), wrong));
        } else if (outcome instanceof AppendOutcome.Misrouted misrouted) {
            Reply.Err refusal =
                    PartitionFence.refusal(
                            topic, append.request().partitions(), misrouted.partitions());
            failInFlight(append, refusal.code(), refusal.message());
        } else if (outcome instanceof Refused refused) {
            ErrorCode code = refused.diskFull() ? ErrorCode.STORAGE_FULL : ErrorCode.STORAGE_FAILED;
            failInFlight(append, code, refused.why());
        } else if (outcome instanceof Unknown unknown) {
            failInFlight(append, ErrorCode.UNKNOWN, unknown.why());
        } else if (outcome instanceof AppendOutcome.Split split) {
            List<PendingAppend> singles = splitInFlight(append);
            for (int i = 0; i < singles.size(); i++) {
                settle(singles.get(i), split.outcomes().get(i));
            }
        }
    }

    private synchronized List<PendingAppend> splitInFlight(PendingAppend append) {
        inFlight += append.count() - 1;
        return append.split();
    }

    private void settle(PendingAppend append, Route.Remote leader, ForwardedAppend answer) {
        if (append.request().isJoinedRecords() && !answer.isUniform()) {
            List<PendingAppend> singles = splitInFlight(append);
            List<ForwardedAppend> answers = answer.split();
            for (int i = 0; i < singles.size(); i++) {
                settle(singles.get(i), leader, answers.get(i));
            }
            return;
        }
        PendingAppend rest = append;
        for (ForwardedAppend.Part part : answer.parts()) {
            if (!part.isStored() && part.error().code() == ErrorCode.OUT_OF_ORDER) {
                outOfOrder(rest, part.error().message());
                return;
            }
            if (part.isStored()) {
                noteStored(append);
            }
            rest.listener().settled(part.count(), resultOf(leader, part));
            rest = rest.without(part.count());
        }
        retryRest(rest);
    }

    /**
     * A gap is final unless the missing batch is still in this queue. A client that names a segment
     * gets the same answer as for plain entries, and starts again.
     */
    private void outOfOrder(PendingAppend append, String why) {
        AppendRequest request = append.request();
        if (request.isForwarded() || request.segment() == 0 && !isAnyWaitingBefore(append)) {
            failInFlight(append, ErrorCode.OUT_OF_ORDER, why);
        } else {
            retryRest(append);
        }
    }

    /** Fails all entries of an append that was sent, and lets the queue continue. */
    private void failInFlight(PendingAppend append, ErrorCode code, String why) {
        append.fail(new AppendResult.Failed(code, why));
        retryRest(append.without(append.count()));
    }

    private synchronized boolean isAnyWaitingBefore(PendingAppend append) {
        return waiting.lowerKey(append.number()) != null;
    }

    static ForwardedAppend nothingDone(AppendRequest request, String why) {
        return new ForwardedAppend(List.of(), request.count(), why);
    }

    private static AppendResult resultOf(Route.Remote leader, ForwardedAppend.Part part) {
        String topic = leader.segment().topic().name();
        return part.isStored()
                ? new AppendResult.Stored(new SegmentId(topic, part.segment()), part.offset())
                : new AppendResult.Failed(part.error().code(), part.error().message());
    }

    private synchronized void noteStored(PendingAppend append) {
        lastStored = Math.max(lastStored, append.number());
        if (append.patienceNanos() > 0) {
            movingUntilNanos = clockNanos.getAsLong() + append.patienceNanos();
        }
    }

    /**
     * Keeps the entries that the leader did not store for the next leader, or refuses them if their
     * sender finds it or their time is up.
     */
    private void retryRest(PendingAppend rest) {
        boolean goesBack;
        boolean again;
        synchronized (this) {
            goesBack =
                    rest.count() > 0
                            && (rest.request().isRetriedBySender() || hasExpiredAtItsLeader(rest));
            inFlight--;
            if (rest.count() > 0) {
                hasRefused = true;
            }
            if (rest.count() > 0 && !goesBack) {
                keep(rest);
            }
            if (inFlight == 0 && hasRefused) {
                hasRefused = false;
                pipeline = new AppendPipeline();
            }
            again = !waiting.isEmpty() && inFlight == 0 && !routing.route().equals(currentRoute);
        }
        if (goesBack) {
            rest.fail(NoLeaderFailure.of(rest.request(), routing.route()));
        }
        if (again) {
            flush();
        }
    }
}
