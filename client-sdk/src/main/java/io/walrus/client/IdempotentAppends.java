package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.common.AdmissionGate;
import io.walrus.client.common.Contexts;
import io.walrus.client.common.Leaders;
import io.walrus.client.common.ReconnectBackoff;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Appends that are sent again until there is a definite answer, and stored once, with a {@link
 * TopicProducer} for each partition. Any thread may append; producers run on the client's event
 * loop, which is the transport's too.
 *
 * <p>After a failure, a producer takes a new id. A server accepts a producer's entries only without
 * gaps, so refused sequence numbers would block all later ones.
 *
 * <p>An unanswered {@code FIND} decides nothing. After a lost connection, later appends wait until
 * the older segment has reported what it holds, or until the cluster has been unable to answer for
 * two seconds.
 */
final class IdempotentAppends {

    private final Vertx vertx;
    private final Context eventLoop;
    private final Leaders leaders;
    private final WalrusClientOptions options;
    private final LongSupplier nanoClock;
    private final ReconnectBackoff pause;
    private final AdmissionGate gate;
    private final TopicProducers producers;
    private final ProducerLanes lanes = new ProducerLanes();

    /** For appends with an id of the caller, which have their own order and deadlines. */
    private final TopicProducers resumingProducers;

    private final Promise<Void> ended = Promise.promise();
    private volatile boolean closed;

    /** Answers for callers on other contexts; touched on the client's event loop only. */
    private Map<Context, List<PendingAppend>> byContext = new IdentityHashMap<>();

    IdempotentAppends(
            Vertx vertx,
            Context eventLoop,
            Leaders leaders,
            WalrusClientOptions options,
            LongSupplier nanoClock) {
        this.vertx = vertx;
        this.eventLoop = eventLoop;
        this.leaders = leaders;
        this.options = options;
        this.nanoClock = nanoClock;
        this.pause =
                new ReconnectBackoff(
                        options.getReconnectPauseMillisMin(),
                        options.getReconnectPauseMillisMax(),
                        new Random());
        this.gate = new AdmissionGate(options.getPendingMax(), options.getPendingBytesMax());
        this.producers = new TopicProducers(topic -> new TopicProducer(topic, this, leaders));
        this.resumingProducers =
                new TopicProducers(topic -> new TopicProducer(topic, this, leaders));
    }

    /**
     * Takes a PUT, APPEND, APPENDB or unnumbered APPENDR, APPENDIF or APPENDK. The entries are
     * stored next to each other, and the place is the first one's.
     */
    Future<Place> append(Command.OnTopic plain) {
        return append(plain, nanoClock.getAsLong());
    }

    /** Likewise, for an append whose timeout began while it was waiting for its partition. */
    Future<Place> append(Command.OnTopic plain, long calledNanos) {
        String topic = plain.topic();
        long bytes =
                CommandWriter.bodyBytesMax(
                        plain.unpinned() instanceof RecordCommand
                                ? plain
                                : new Command.AppendNumbered(topic, 1, 0, 0, plain.entries()));
        if (bytes > options.getFrameBytesMax()) {
            return Future.failedFuture(WalrusClientException.tooLarge(bytes, options));
        }
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(options.getRequestTimeoutMillis());
        return offer(producers, pending(plain, bytes, calledNanos, timeoutNanos));
    }

    /**
     * See {@link WalrusClient#appendOnce}. The transport checks the size, which may use the margin.
     */
    Future<Place> appendOnce(String topic, AppendId id, List<TopicRecord> records) {
        // Plain entries use the request that every release understands.
        Command.OnTopic plain =
                records.size() <= Command.BATCH_ENTRIES_MAX
                                && records.stream().allMatch(TopicRecord::isPlain)
                        ? new Command.AppendBatch(
                                topic, records.stream().map(TopicRecord::payload).toList())
                        : new RecordCommand.Append(
                                topic,
                                0,
                                0,
                                0,
                                records.stream().map(RecordFormat::encode).toList());
        PendingAppend append =
                pending(plain, plain.entryBytes(), nanoClock.getAsLong(), RetryPolicy.REPEAT_NANOS);
        append.resume(id);
        return offer(resumingProducers, append);
    }

    private PendingAppend pending(
            Command.OnTopic plain, long bytes, long calledNanos, long timeoutNanos) {
        return new PendingAppend(
                plain, bytes, calledNanos, timeoutNanos, Contexts.currentOr(eventLoop));
    }

    private Future<Place> offer(TopicProducers producers, PendingAppend append) {
        String topic = append.plain.topic();
        long bytes = append.bytes;
        if (!gate.tryEnter(bytes)) {
            return Future.failedFuture(
                    WalrusClientException.notSent(Kind.OVERLOADED, gate.whyFull(), null));
        }
        // Looked at after the gate: close() waits for all that passed it.
        if (closed) {
            leave(bytes);
            return Future.failedFuture(WalrusClientException.closed());
        }
        String partition = topic.endsWith("@0") ? Partition.of(topic).storedName() : topic;
        if (append.isConditionalOnKey()) {
            append.lane = lanes.enter(partition);
        }
        producers.offer(partition, append).wake();
        if (producers.areTooMany()) {
            runOnEventLoop(producers::forgetIdle);
        }
        return append.promise.future();
    }

    /** Accepts nothing more; completes when all that was accepted is answered. */
    Future<Void> close() {
        closed = true;
        endIfDone();
        return ended.future();
    }

    /** The transport is closed: what waits fails. */
    void abandon() {
        closed = true;
        eventLoop.runOnContext(
                turn -> {
                    producers.forEach(TopicProducer::abandon);
                    resumingProducers.forEach(TopicProducer::abandon);
                });
    }

    private void leave(long bytes) {
        gate.leave(bytes);
        endIfDone();
    }

    private void endIfDone() {
        if (closed && gate.isEmpty()) {
            eventLoop.runOnContext(turn -> leaders.close().onComplete(done -> ended.tryComplete()));
        }
    }

    void succeed(PendingAppend append, Place place) {
        if (append.settle(place, null)) {
            answer(append);
        }
    }

    void fail(PendingAppend append, WalrusClientException failure) {
        if (append.settle(null, failure)) {
            answer(append);
        }
    }

    /** To each other context all that one turn brought goes in one hop. */
    private void answer(PendingAppend append) {
        if (append.lane != null) {
            lanes.leave(append.lane);
        }
        if (append.caller == eventLoop) {
            append.answer();
        } else {
            if (byContext.isEmpty()) {
                eventLoop.runOnContext(turn -> hop());
            }
            byContext.computeIfAbsent(append.caller, context -> new ArrayList<>()).add(append);
        }
        leave(append.bytes);
    }

    private void hop() {
        Map<Context, List<PendingAppend>> answers = byContext;
        byContext = new IdentityHashMap<>();
        answers.forEach(
                (context, all) -> Contexts.post(context, () -> all.forEach(PendingAppend::answer)));
    }

    void runOnEventLoop(Runnable work) {
        eventLoop.runOnContext(turn -> work.run());
    }

    /** Later, on the event loop. */
    void after(long millis, Runnable work) {
        ContextTimers.after(vertx.getOrCreateContext(), millis, () -> runOnEventLoop(work));
    }

    /** Whether a request is within the frame limit without any margin. */
    boolean fitsFrame(Command request) {
        return CommandWriter.bodyBytesMax(request) <= options.getFrameBytesMax();
    }

    boolean hasPendingKeyConditions() {
        return lanes.isAnyInUse();
    }

    boolean isStraightToLeaders() {
        return options.isStraightToLeaders();
    }

    ClientMetrics metrics() {
        return options.getMetrics();
    }

    long nowNanos() {
        return nanoClock.getAsLong();
    }

    /** How long one try may take, so that there is time for another. */
    int tryMillis() {
        return options.getRequestTimeoutMillis() / 2;
    }

    long pauseMillis(int failedRounds) {
        return pause.millis(failedRounds);
    }

    /** Whether an address that cannot be reached ends a request before its time is up. */
    boolean givesUpConnecting() {
        return options.getConnectRoundsMax() > 0;
    }
}
