package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.common.Leaders;
import io.walrus.client.common.NodeConnection;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.KnownFields;
import io.walrus.protocol.internal.PartitionFence;
import io.walrus.protocol.internal.SeparateOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/**
 * The appends of one partition, in order, each stored once.
 *
 * <p>Each append is numbered and sent to the segment that is open. As soon as one fails, nothing
 * more is sent until all in flight are answered. Then the producer asks for the open segment,
 * resolves the appends whose outcome is unknown (in the same segment by sending them again, in an
 * older one by {@code FIND}) and continues in order. An append that was not stored while a later
 * one was fails: it is never stored behind its successors.
 *
 * <p>A resumed append has the caller's numbers, and keeps them. Its outcome is unknown from the
 * start, so it is looked for in each segment since its own before it is sent to the open one.
 *
 * <p>Nothing is sent while a conditional append is in flight, so its refusal leaves no gap in the
 * numbers.
 *
 * <p>{@link #offer} and {@link #wake} from any thread, all else on the client's event loop.
 */
final class TopicProducer {

    /** Half of what a segment's writer remembers of a producer. */
    private static final int SENT_MAX = 4_096;

    /** Single entries share a request up to this size. */
    private static final int JOINED_BYTES_MAX = 64 << 10;

    private static final Reply.Err BEHIND_REFUSED =
            new Reply.Err(
                    ErrorCode.OUT_OF_ORDER,
                    "an earlier append was refused, so this one was not stored");

    /** Time between two {@code FIND}s for an append whose node is unavailable. */
    private static final int FIND_AGAIN_MILLIS = 500;

    /** Longer than a healthy node takes to seal a segment and name the next leader. */
    private static final int SILENT_MILLIS = 2_000;

    /** Pauses grow no further: the next leader is there within seconds. */
    private static final int LONG_PAUSE_ROUNDS = 4;

    private final String topic;
    private final IdempotentAppends owner;
    private final NodeConnection any;
    private final Leaders leaders;
    private final SegmentLookup lookup;
    private final Queue<PendingAppend> inbox = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isTurnScheduled = new AtomicBoolean();

    // From here on: on the client's event loop only.
    private final PendingAppends appends = new PendingAppends();
    private final AppendTimeouts timeouts;
    private final StallDetector stalls;
    private final SequenceNumbers numbers = new SequenceNumbers();
    private final UnavailableSegments unavailable;
    private boolean isFindTimerSet;

    /** Where appends go: to the leader, or to any node. */
    private NodeConnection connection;

    /** The open segment, as far as this producer knows; 0: it has to ask. */
    private int segment;

    /** Which topic of that name it belongs to. */
    private long topicId;

    /** Addresses this partition alone, even if the topic has grown since an append was sent. */
    private String partitionName;

    /** Whether the leader checks the number of partitions by which records were routed. */
    private boolean isChecked;

    private boolean needsRecovery;

    /** A lookup or a pause is in progress: nothing is sent meanwhile. */
    private boolean isPaused;

    /** What is in flight has been sent before; new appends wait for it. */
    private boolean isRepeating;

    private boolean isNumberingSupported = true;
    private int failedRounds;

    TopicProducer(String topic, IdempotentAppends owner, Leaders leaders) {
        this.topic = topic;
        this.partitionName = topic;
        this.owner = owner;
        this.any = leaders.any();
        this.leaders = leaders;
        this.lookup = new SegmentLookup(leaders, new Incarnations(owner::nowNanos));
        this.timeouts = new AppendTimeouts(owner, appends, this::giveUp, this::advance);
        this.stalls =
                new StallDetector(owner, appends::isAnySent, this::isThrottled, this::onStall);
        this.unavailable = new UnavailableSegments(Math.min(SILENT_MILLIS, owner.tryMillis()));
        this.connection = any;
    }

    void offer(PendingAppend append) {
        inbox.add(append);
    }

    /** Schedules the processing of what was offered. */
    void wake() {
        if (isTurnScheduled.compareAndSet(false, true)) {
            owner.runOnEventLoop(this::runTurn);
        }
    }

    /** Whether it has no appends and may be dropped: a new producer can take the next one. */
    boolean isIdle() {
        return inbox.isEmpty() && appends.isEmpty();
    }

    /** Fails all that are not in flight; the timer of a pause may be gone. */
    void abandon() {
        takeInbox();
        appends.unpark();
        var closed = WalrusClientException.closed();
        appends.waiting().forEach(append -> giveUp(append, closed));
    }

    private void runTurn() {
        isTurnScheduled.set(false);
        takeInbox();
        advance();
    }

    private void takeInbox() {
        for (PendingAppend append = inbox.poll(); append != null; append = inbox.poll()) {
            appends.add(append);
        }
    }

    /** Does what can be done now. */
    private void advance() {
        if (!isPaused && appends.isAnyWaiting()) {
            if (needsRecovery) {
                restart();
            } else if (segment == 0) {
                findOpenSegment();
            } else {
                sendNext();
            }
        }
        timeouts.watch();
    }

    /** Starts with new sequence numbers, since no server expects the failed ones any more. */
    private void restart() {
        if (appends.isAnySent()) {
            return;
        }
        needsRecovery = false;
        segment = 0;
        appends.waitingWithUnknownOutcome().stream()
                .filter(append -> numbers.isBehindRefused(append.sent()))
                .forEach(PendingAppend::notStored);
        numbers.restart(!appends.waitingWithUnknownOutcome().isEmpty());
        failedRounds++;
        if (failedRounds == 1) {
            findOpenSegment();
        } else {
            isPaused = true;
            owner.after(
                    owner.pauseMillis(Math.min(failedRounds - 1, LONG_PAUSE_ROUNDS)), this::resume);
        }
    }

    private void resume() {
        isPaused = false;
        advance();
    }

    private void recover() {
        needsRecovery = true;
        resume();
    }

    private void findOpenSegment() {
        isPaused = true;
        lookup.openSegment(partitionName).onComplete(this::onOpenSegment, this::onLookupFailed);
    }

    private void onOpenSegment(SegmentLookup.Found found) {
        segment = found.segment();
        topicId = found.topicId();
        connection = found.connection();
        isChecked = found.isChecked();
        partitionName = found.partitions() > 1 ? Partition.of(topic).name() : topic;
        if (found.partitions() > 1) {
            refuseUnrouted(found.partitions());
        }
        resume();
    }

    /** The node would refuse these too, but only one for each round of recovery. */
    private void refuseUnrouted(int partitions) {
        for (PendingAppend append : appends.waiting()) {
            if ((!append.isOutcomeUnknown() || append.isResumed()) && isUnrouted(append)) {
                fail(
                        append,
                        WalrusClientException.refused(
                                append.plain,
                                Partition.refusal(append.plain.verb(), topic, partitions)));
            } else if (!append.isOutcomeUnknown()
                    && 0 < append.routedBy
                    && append.routedBy < partitions) {
                fail(
                        append,
                        WalrusClientException.refused(
                                append.plain,
                                PartitionFence.refusal(topic, append.routedBy, partitions)));
            }
        }
    }

    /** Whether it has the plain name of a topic that had several partitions at the last lookup. */
    private boolean isUnrouted(PendingAppend append) {
        return TopicName.hasPartition(partitionName)
                && !TopicName.hasPartition(append.plain.topic());
    }

    private void onLookupFailed(Throwable cause) {
        var failure = (WalrusClientException) cause;
        for (PendingAppend append : appends.waiting()) {
            if (isPermanent(append, failure)) {
                giveUp(append, failure);
            } else {
                append.lastFailure = failure;
            }
        }
        recover();
    }

    private void sendNext() {
        for (PendingAppend append : appends.waitingWithUnknownOutcome()) {
            if (append.isResumed() && 0 < append.topicId && append.topicId < topicId) {
                fail(
                        append,
                        WalrusClientException.refused(
                                append.plain,
                                new Reply.Err(
                                        ErrorCode.NO_TOPIC,
                                        topic + " was deleted and created again")));
            } else if (isDeleted(append)) {
                append.notStored();
            }
        }
        appends.overtaken()
                .forEach(append -> fail(append, WalrusClientException.overtaken(append.plain)));
        if (!appends.isAnyWaiting()) {
            return;
        }
        List<PendingAppend> open = appends.waitingWithUnknownOutcome();
        List<PendingAppend> older = open.stream().filter(one -> segmentOf(one) < segment).toList();
        if (open.stream().anyMatch(this::isAhead)) {
            recover();
        } else if (!older.isEmpty()) {
            find(older);
        } else if (!open.isEmpty()) {
            isRepeating = true;
            open.forEach(append -> send(append, repetitionOf(append)));
        } else if (!isRepeating || !appends.isAnySent()) {
            isRepeating = false;
            sendNew();
        }
    }

    /**
     * The caller chose the partition of a resumed append, so a grown topic must refuse it. For
     * other records that had the plain name, the leader looks for an earlier attempt before it
     * refuses them.
     */
    private Command.OnTopic repetitionOf(PendingAppend append) {
        if (append.isResumed()) {
            return append.numbered(append.plain.topic());
        }
        Command.OnTopic repetition = append.numbered(partitionName);
        return isChecked && isUnrouted(append) && repetition instanceof RecordCommand.Append
                ? PartitionFence.on(repetition, 1)
                : repetition;
    }

    /** It went to a segment that was deleted with its topic; the new topic has fewer segments. */
    private boolean isDeleted(PendingAppend open) {
        return 0 < open.topicId && open.topicId < topicId && segment < segmentOf(open);
    }

    /** The node that was asked for the open segment does not know its segment or its topic yet. */
    private boolean isAhead(PendingAppend open) {
        return segmentOf(open) > segment || 0 < topicId && topicId < open.topicId;
    }

    private static int segmentOf(PendingAppend open) {
        return open.sent().segment();
    }

    private void sendNew() {
        if (appends.isLaterOneSent()) {
            // The first was not stored, and later ones are in flight: it might be stored behind
            // them.
            return;
        }
        int sentMax = isNumberingSupported ? Math.min(numbers.inFlightMax(), SENT_MAX) : SENT_MAX;
        while (appends.isAnyWaiting()
                && appends.sentCount() < sentMax
                && !appends.isConditionalSent()) {
            PendingAppend append = appends.firstWaiting();
            if (isUnrouted(append)) {
                // If the node's refusal were lost, the repetition would store it in this partition.
                // The next lookup refuses it, unless the topic was recreated with one partition.
                recover();
                return;
            }
            if (!isNumberingSupported) {
                send(append, append.plain);
            } else {
                sendJoined(
                        append,
                        Math.min(sentMax - appends.sentCount(), SeparateOutcome.ENTRIES_MAX));
            }
        }
    }

    /**
     * Sends the waiting single entries in one request. Each keeps its own number, under which it is
     * resolved alone after a failure.
     */
    private void sendJoined(PendingAppend first, int countMax) {
        numbers.number(first, segment);
        markSent(first);
        List<PendingAppend> joined =
                countMax > 1 && isNextJoinable(first) ? join(first, countMax) : List.of(first);
        Command.OnTopic command = requestFor(joined);
        connection.sendTry(command).onComplete(answer -> onAnswer(joined, command, answer));
    }

    private boolean isNextJoinable(PendingAppend first) {
        return appends.isAnyWaiting() && first.canJoin(appends.firstWaiting());
    }

    private List<PendingAppend> join(PendingAppend first, int countMax) {
        var joined = new ArrayList<PendingAppend>();
        joined.add(first);
        long bytesLeft =
                Math.min(JOINED_BYTES_MAX, connection.joinedBytesMax(isSeparable())) - first.bytes;
        while (joined.size() < countMax
                && isNextJoinable(first)
                && appends.firstWaiting().bytes <= bytesLeft) {
            PendingAppend next = appends.firstWaiting();
            numbers.number(next, segment);
            markSent(next);
            joined.add(next);
            bytesLeft -= next.bytes;
        }
        return joined;
    }

    /**
     * The feature level that checks the number of partitions also keeps outcomes separate. A node
     * that is not the leader would forward such entries one by one.
     */
    private boolean isSeparable() {
        return isChecked && owner.isStraightToLeaders();
    }

    private Command.OnTopic requestFor(List<PendingAppend> joined) {
        PendingAppend first = joined.get(0);
        if (joined.size() == 1) {
            return first.numbered(first.plain.topic());
        }
        var entries = new ArrayList<Buffer>(joined.size());
        joined.forEach(append -> entries.add(append.entries.get(0)));
        Command.OnTopic request = first.numbered(first.plain.topic(), entries);
        return isSeparable()
                ? Fields.of(request).askingFor(KnownFields.SEPARATE).on(request)
                : request;
    }

    private void markSent(PendingAppend append) {
        if (append.lastFailure != null) {
            owner.metrics().retried(ClientMetrics.Retry.APPEND);
        }
        append.topicId = topicId;
        appends.send(append);
        stalls.watch();
    }

    private void send(PendingAppend append, Command.OnTopic command) {
        markSent(append);
        (append.isResumed() && hasRoomForId(command)
                        ? lookup.sendFor(topicId, command, connection::sendTry)
                        : connection.sendTry(command))
                .onComplete(answer -> onAnswer(List.of(append), command, answer));
    }

    /** The id must not be what makes a request need the margin, which older servers lack. */
    private boolean hasRoomForId(Command.OnTopic command) {
        return owner.fitsFrame(new Incarnation(topicId, 0).pin(command))
                || !owner.fitsFrame(command);
    }

    /**
     * The leader may hang while another node already leads: then the connection is closed, so that
     * what was sent on it fails and is resolved.
     */
    private void onStall() {
        NodeConnection silent = connection;
        int before = segment;
        if (isNumberingSupported) {
            lookup.openSegment(partitionName)
                    .onSuccess(
                            found -> {
                                if (found.segment() > before) {
                                    silent.closeIfSilent(SILENT_MILLIS);
                                }
                            });
        }
    }

    /** The appends in a long queue grow old even if each request is answered promptly. */
    private boolean isThrottled() {
        PendingAppend oldest = appends.firstDue();
        return oldest != null
                && owner.nowNanos() - oldest.calledNanos >= NodeConnection.LATE_NANOS
                && connection.checkThrottled();
    }

    private void onAnswer(List<PendingAppend> joined, Command command, AsyncResult<Reply> answer) {
        Reply reply = answer.result();
        SeparateOutcome outcome =
                reply instanceof Reply.Err
                        ? Fields.of(command).answerTo(KnownFields.SEPARATE).orElse(null)
                        : null;
        for (int i = 0; i < joined.size(); i++) {
            PendingAppend append = joined.get(i);
            appends.answered(append);
            stalls.answered();
            if (reply instanceof Reply.Place place) {
                onStored(append, new Place(place.segment(), place.offset() + i));
            } else if (reply instanceof Reply.Ok) {
                onStored(append, null);
            } else if (outcome != null && i < outcome.stored()) {
                onStored(append, new Place(append.sent().segment(), outcome.offset() + i));
            } else if (outcome != null && i - outcome.stored() >= outcome.failed()) {
                onBehindFailed(append);
            } else {
                onFailure(
                        append,
                        command,
                        AppendFailures.of(joined.size() == 1 ? command : append.plain, answer));
            }
        }
        advance();
    }

    /** It shared a request with an earlier append that failed, and was not stored. */
    private void onBehindFailed(PendingAppend append) {
        append.notStored();
        append.lastFailure = WalrusClientException.refused(append.plain, BEHIND_REFUSED);
        if (!append.isSettled()) {
            appends.putBack(append);
        }
    }

    private void onStored(PendingAppend append, Place place) {
        appends.stored(append);
        if (append.sent() != null) {
            numbers.stored(append.sent());
        }
        failedRounds = 0;
        owner.succeed(append, place);
    }

    /**
     * The leader looks for a duplicate first, so a conflict also settles the earlier attempts. A
     * lost race keeps the producer id, since the partition would have to remember each new one.
     */
    private void onConflict(PendingAppend append, OffsetConflictException conflict) {
        if (append.sent() != null && conflict.actualOffset() > conflict.expectedOffset()) {
            numbers.reuse(append.sent());
        } else {
            // The segment keeps refusing these numbers, even when it reaches the expected offset.
            needsRecovery = true;
        }
        failedRounds = 0;
        fail(append, conflict);
    }

    private void onFailure(PendingAppend append, Command command, WalrusClientException failure) {
        if (failure instanceof OffsetConflictException conflict) {
            onConflict(append, conflict);
            return;
        }
        needsRecovery = true;
        if (PartitionCounts.isPartitioned(failure) && PartitionFence.of(Fields.of(command)) > 0) {
            // As with a conflict, the leader has looked for a duplicate, and refuses all later
            // attempts.
            numbers.refused(append.sent());
            fail(append, failure);
            return;
        }
        boolean isUnreachable = failure.kind() == Kind.CANNOT_CONNECT && connection != any;
        // A proxy may accept connections that lead nowhere. One loss does not justify a detour.
        if (isUnreachable || (failedRounds > 0 && AppendFailures.isUnanswered(failure))) {
            leaders.avoid(connection);
        }
        // Records have no older verb to fall back to.
        boolean fallsBack =
                !append.hasRecords()
                        && !append.isResumed()
                        && AppendFailures.isVerbMissing(failure);
        isNumberingSupported &= !fallsBack;
        boolean wasPlain = append.sent() == null;
        if (failure.mayHaveHappened() && !wasPlain) {
            append.setOutcomeUnknown();
        } else if (!append.isOutcomeUnknown()) {
            if (!wasPlain && !AppendFailures.isStorageFailure(failure)) {
                numbers.refused(append.sent());
            }
            append.notStored();
        }
        append.lastFailure = failure;
        if (wasPlain && !isUnreachable
                || !isUnreachable && isPermanent(append, failure) && !fallsBack) {
            giveUp(append, failure);
        } else if (!append.isSettled()) {
            appends.putBack(append);
        }
    }

    /**
     * Asks for the places of all at once; those that were not stored are sent as new ones. Later
     * appends wait for that, unless the node that can answer is unavailable: an append that was not
     * stored must not be overtaken.
     */
    private void find(List<PendingAppend> older) {
        isPaused = true;
        unavailable.keepOnly(appends.segmentsWithUnknownOutcome());
        long askedNanos = owner.nowNanos();
        List<Future<Optional<Place>>> asked =
                older.stream().map(append -> find(append, askedNanos)).toList();
        Future.join(asked)
                .onComplete(
                        all ->
                                onAllFound(
                                        IntStream.range(0, older.size())
                                                .filter(index -> asked.get(index).failed())
                                                .mapToObj(older::get)
                                                .toList()));
    }

    private Future<Optional<Place>> find(PendingAppend append, long askedNanos) {
        return lookup.find(partitionName, append.sent(), topicId)
                .compose(
                        place ->
                                place.isPresent() && append.isConditionalOnKey()
                                        ? lookup.withTopicOffset(
                                                        partitionName, place.get(), topicId)
                                                .map(Optional::of)
                                        : Future.succeededFuture(place))
                .onComplete(
                        place -> onFound(append, place),
                        why -> onFindFailed(append, why, askedNanos));
    }

    private void onFound(PendingAppend append, Optional<Place> place) {
        unavailable.answered(segmentOf(append));
        if (place.isPresent()) {
            appends.forget(append);
            onStored(append, place.get());
        } else if (append.isResumed()) {
            append.moveToNextSegment(owner.nowNanos());
        } else {
            append.notStored();
        }
    }

    private void onFindFailed(PendingAppend append, Throwable why, long askedNanos) {
        append.lastFailure = (WalrusClientException) why;
        unavailable.failed(segmentOf(append), append.lastFailure, askedNanos);
        // After NO_TOPIC, the next lookup shows whether another topic has the name.
        boolean isDeleted = append.lastFailure.errorCode().equals(Optional.of(ErrorCode.NO_TOPIC));
        if (isPermanent(append, append.lastFailure)
                && !AppendFailures.isBehind(append.lastFailure)
                && !isDeleted) {
            giveUp(append, append.lastFailure);
        }
    }

    private void onAllFound(List<PendingAppend> failed) {
        long now = owner.nowNanos();
        List<PendingAppend> unanswered =
                failed.stream()
                        .filter(append -> append.isOutcomeUnknown() && !append.isSettled())
                        .toList();
        List<PendingAppend> parked =
                unanswered.stream()
                        .filter(append -> unavailable.isUnavailable(segmentOf(append), now))
                        .toList();
        parked.forEach(this::park);
        if (parked.size() < unanswered.size()) {
            recover();
        } else {
            resume();
        }
    }

    /** Later appends continue: if it was stored, it is in front of them. */
    private void park(PendingAppend append) {
        appends.park(append);
        if (!isFindTimerSet) {
            isFindTimerSet = true;
            owner.after(FIND_AGAIN_MILLIS, this::findAgain);
        }
    }

    /** The parked appends wait again, and are looked for when nothing is in flight. */
    private void findAgain() {
        isFindTimerSet = false;
        appends.unpark();
        advance();
    }

    /** After {@code PARTITIONED}, the next lookup decides what happens to each append. */
    private boolean isPermanent(PendingAppend append, WalrusClientException failure) {
        return !PartitionCounts.isPartitioned(failure)
                && (append.isResumed()
                        ? !RetryPolicy.REPEATABLE.isTransient(failure)
                        : AppendFailures.isPermanent(failure, owner.givesUpConnecting()));
    }

    private void giveUp(PendingAppend append, WalrusClientException failure) {
        // The caller of a resumed append repeats it in any case, and needs the reason.
        boolean keepsReason = append.isResumed() && failure != null;
        fail(
                append,
                append.isOutcomeUnknown() && !keepsReason
                        ? WalrusClientException.open(append.plain, failure)
                        : failure);
    }

    private void fail(PendingAppend append, WalrusClientException failure) {
        appends.forget(append);
        owner.fail(append, failure);
    }
}
