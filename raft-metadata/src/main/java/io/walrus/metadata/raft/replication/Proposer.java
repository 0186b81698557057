package io.walrus.metadata.raft.replication;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Proposal;
import io.walrus.metadata.ProposalHistory;
import io.walrus.metadata.ProposalId;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.raft.storage.StoreIdentity;
import io.walrus.metadata.raft.transport.Callee;
import io.walrus.metadata.raft.transport.MemberPort;
import io.walrus.metadata.raft.transport.PortException;
import io.walrus.metadata.raft.transport.PortNames;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Brings this node's commands to the leader, wherever it is, and their outcomes back.
 *
 * <p>Runs on the owning thread. A proposal keeps its id while it looks for a leader, and the state
 * applies an id once: so sending it again within its time is safe, and after its time is up nobody
 * sends it again. Fewer proposals are in flight than the state remembers outcomes, so none of them
 * can be forgotten while it is still being sent.
 *
 * <p>At {@link FeatureLevel#BATCHES}, the proposals that are waiting are sent together and become
 * one Raft entry. Each keeps its own id and outcome, so a retry may be part of a different batch.
 */
public final class Proposer {
    private static final int QUEUE_MAX = 200_000;
    private static final int COMMAND_BYTES_MAX = 1 << 20;
    private static final int WINDOW = ProposalHistory.OUTCOMES_MAX - 28;
    private static final int BATCHED_WINDOW = ProposalHistory.BATCHED_OUTCOMES_MAX - 24;
    private static final int BATCH_PROPOSALS_MAX = BATCHED_WINDOW / 2;
    private static final int BATCH_BYTES_MAX = 256 << 10;
    private static final int BATCHES_IN_FLIGHT_MAX = 4;
    private static final long RETRY_MILLIS = 50;

    /** How often an unanswered batch is examined. */
    private static final long CHECK_MILLIS = 250;

    /** A proposal can wait for the commit before its own, so two are not quite enough. */
    private static final int COMMITS_PER_TIMEOUT = 3;

    /** Slow commits extend the timeout up to this, which is enough for syncs of two seconds. */
    private static final long EXTENDED_MILLIS_MAX = 6_000;

    /** Refusals before the log; the others come out of the state. */
    private static final Set<RefusalCode> DECIDED_BY_A_LEADER =
            EnumSet.of(RefusalCode.LEASE_HELD, RefusalCode.NODE_ALIVE, RefusalCode.NODE_TOO_OLD);

    private final int nodeId;
    private final String storeId;
    private final long timeoutMillis;
    private final SingleThreadExecutor executor;
    private final MemberPort port;
    private final PublishedView published;
    private final Leadership leadership;
    private final MetadataCodec codec = new MetadataCodec();

    /** Every proposal that may still time out, oldest first. */
    private final Deque<Flight> byAge = new ArrayDeque<>();

    /** The proposals that have no id yet, because the window is full. */
    private final Deque<Flight> queue = new ArrayDeque<>();

    /** The proposals that have an id and no outcome, by sequence number. */
    private final TreeMap<Long, Flight> inFlight = new TreeMap<>();

    private final Deque<Flight> toSend = new ArrayDeque<>();
    private final List<Flight> toRetry = new ArrayList<>();
    private final List<List<Flight>> unanswered = new ArrayList<>();
    private boolean isPumpScheduled;
    private boolean isTimeoutScheduled;

    private long nextSequence;

    /** How long the latest applied batch took to reach this node's view. */
    private volatile long commitMillis;

    private boolean closed;

    /** Where the leader is, and how to hand it a proposal when it is here. */
    public interface Leadership {
        /** What the Raft group calls the leader, or empty. */
        Optional<String> name();

        /** Whether the leader is this node. */
        boolean isHere();

        /** Decides and appends here, and returns the outcomes in order. */
        CompletableFuture<List<Outcome>> accept(List<Proposal> proposals);
    }

    /** One proposal from its call to its outcome. */
    private static final class Flight {
        private final MetadataCommand command;
        private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        private final long startedNanos = System.nanoTime();
        private Proposal proposal;
        private byte[] body;
        private boolean onTheWay;
        private boolean mayHaveHappened;
        private String lastFailure = "no leader is known";

        Flight(MetadataCommand command) {
            this.command = command;
        }
    }

    public Proposer(
            StoreIdentity identity,
            long timeoutMillis,
            SingleThreadExecutor executor,
            MemberPort port,
            PublishedView published,
            Leadership leadership) {
        this.nodeId = identity.nodeId();
        this.storeId = identity.storeId();
        // Above everything an earlier boot of this store can have used.
        this.nextSequence = identity.boots() << 32;
        this.timeoutMillis = timeoutMillis;
        this.executor = executor;
        this.port = port;
        this.published = published;
        this.leadership = leadership;
    }

    /** Any thread. */
    public CompletableFuture<Outcome> propose(MetadataCommand command) {
        Flight flight = new Flight(command);
        if (!executor.offer(() -> enqueue(flight))) {
            giveUp(flight, RefusalCode.CLOSED, "this member is stopped");
        }
        return flight.outcome;
    }

    /** Owning thread: everything that waits is answered now. */
    public void close() {
        closed = true;
        byAge.forEach(flight -> giveUp(flight, RefusalCode.CLOSED, "this member is stopped"));
        byAge.clear();
        queue.clear();
        inFlight.clear();
    }

    private void enqueue(Flight flight) {
        if (closed) {
            giveUp(flight, RefusalCode.CLOSED, "this member is stopped");
        } else if (queue.size() >= QUEUE_MAX) {
            giveUp(flight, RefusalCode.TOO_MUCH, queue.size() + " proposals are waiting");
        } else {
            queue.add(flight);
            byAge.add(flight);
            scheduleTimeout();
            schedulePump();
        }
    }

    /** The pump runs after the calls that have already reached this thread, and takes them all. */
    private void schedulePump() {
        if (!isPumpScheduled) {
            isPumpScheduled = true;
            executor.execute(this::pump);
        }
    }

    private void pump() {
        isPumpScheduled = false;
        while (!byAge.isEmpty() && byAge.peek().outcome.isDone()) {
            byAge.poll();
        }
        boolean isBatching = published.view().featureLevel() >= FeatureLevel.BATCHES;
        while (!queue.isEmpty() && isInWindow(isBatching)) {
            number(queue.poll());
        }
        // A batch whose proposals time out no longer holds up the next one.
        unanswered.removeIf(batch -> batch.get(0).outcome.isDone());
        while (!toSend.isEmpty() && (!isBatching || unanswered.size() < BATCHES_IN_FLIGHT_MAX)) {
            List<Flight> batch = takeBatch(isBatching ? BATCH_PROPOSALS_MAX : 1);
            if (!batch.isEmpty()) {
                send(batch);
            }
        }
    }

    private void number(Flight flight) {
        long sequence = nextSequence++;
        flight.proposal = new Proposal(new ProposalId(nodeId, storeId, sequence), flight.command);
        flight.body = codec.encodeProposal(flight.proposal);
        if (flight.body.length > COMMAND_BYTES_MAX) {
            flight.outcome.complete(tooLong(flight.body.length));
        } else {
            inFlight.put(sequence, flight);
            toSend.add(flight);
        }
    }

    private static Outcome tooLong(int length) {
        return new Outcome.Refused(
                RefusalCode.TOO_MUCH,
                "a command of at most " + COMMAND_BYTES_MAX + " bytes",
                Integer.toString(length));
    }

    /**
     * The state refuses a proposal that is older than a full history. Batches can overtake each
     * other, so the window widens only once the history starts before everything in flight.
     */
    private boolean isInWindow(boolean isBatching) {
        if (inFlight.isEmpty()) {
            return true;
        }
        long oldest = inFlight.firstKey();
        return nextSequence - oldest < WINDOW
                || (isBatching
                        && nextSequence - oldest < BATCHED_WINDOW
                        && historyStartsBy(oldest));
    }

    private boolean historyStartsBy(long sequence) {
        ProposalHistory history = published.view().proposals().get(nodeId);
        return history != null
                && history.storeId().equals(storeId)
                && history.outcomes().firstKey() <= sequence;
    }

    /** Skips the proposals that have timed out, or whose outcome the view already shows. */
    private List<Flight> takeBatch(int countMax) {
        List<Flight> batch = new ArrayList<>();
        int bytes = 0;
        while (!toSend.isEmpty() && batch.size() < countMax && bytes < BATCH_BYTES_MAX) {
            Flight flight = toSend.poll();
            Optional<Outcome> seen = published.view().outcomeOf(flight.proposal.id());
            if (seen.isPresent()) {
                finish(flight, seen.get());
            } else if (!flight.outcome.isDone()) {
                batch.add(flight);
                bytes += flight.body.length;
            }
        }
        return batch;
    }

    private void send(List<Flight> batch) {
        boolean isHere = leadership.isHere();
        Optional<String> leader = leadership.name();
        if (!isHere && leader.isEmpty()) {
            batch.forEach(flight -> retry(flight, "no leader is known"));
            return;
        }
        for (Flight flight : batch) {
            flight.onTheWay = true;
            flight.lastFailure = "the metadata leader has not answered";
        }
        unanswered.add(batch);
        CompletableFuture<List<Outcome>> outcomes =
                isHere
                        ? leadership.accept(batch.stream().map(flight -> flight.proposal).toList())
                        : call(leader.get(), batch);
        long sentNanos = System.nanoTime();
        outcomes.thenAcceptAsync(answers -> measure(answers, sentNanos), executor);
        CompletableFuture<List<Outcome>> attempt = outcomes.copy();
        Future<?> check = executor.cancellable(CHECK_MILLIS, () -> check(batch, leader, attempt));
        attempt.whenCompleteAsync(
                (answers, failure) -> {
                    check.cancel(false);
                    answered(batch, answers, failure);
                },
                executor);
    }

    /**
     * Also measures a batch that has timed out. Otherwise, each of its retries would time out too.
     */
    private void measure(List<Outcome> outcomes, long sentNanos) {
        if (outcomes.get(0) instanceof Outcome.Applied applied) {
            published.whenVersion(applied.version(), () -> commitMillis = millisSince(sentNanos));
        }
    }

    private long patienceMillis() {
        return Math.max(
                timeoutMillis, Math.min(EXTENDED_MILLIS_MAX, COMMITS_PER_TIMEOUT * commitMillis));
    }

    /**
     * A late batch is probably waiting for slow disks. Sending it to the same leader again would
     * cost another sync, and holding back later batches would make them miss the next one.
     */
    private void check(List<Flight> batch, Optional<String> leader, CompletableFuture<?> attempt) {
        if (attempt.isDone() || batch.stream().allMatch(flight -> flight.outcome.isDone())) {
            return;
        }
        unanswered.remove(batch);
        schedulePump();
        if (leadership.name().equals(leader)) {
            executor.later(CHECK_MILLIS, () -> check(batch, leader, attempt));
        } else {
            attempt.completeExceptionally(
                    new IllegalStateException("the metadata leader was lost before it answered"));
        }
    }

    private CompletableFuture<List<Outcome>> call(String leader, List<Flight> batch) {
        int level = batch.size() > 1 ? FeatureLevel.BATCHES : batch.get(0).command.featureLevel();
        return port.callMember(
                        new Callee(leader, level),
                        PortNames.PROPOSE,
                        MetadataCodec.batchOf(batch.stream().map(flight -> flight.body).toList()),
                        Math.max(timeoutMillis, EXTENDED_MILLIS_MAX))
                .thenApplyAsync(reply -> codec.decodeOutcomes(reply.body()), executor);
    }

    private void answered(List<Flight> batch, List<Outcome> outcomes, Throwable failure) {
        unanswered.remove(batch);
        for (int at = 0; at < batch.size(); at++) {
            Flight flight = batch.get(at);
            flight.onTheWay = false;
            if (failure != null) {
                failed(
                        flight,
                        failure instanceof CompletionException ? failure.getCause() : failure);
            } else if (outcomes.get(at) instanceof Outcome.Unknown unknown) {
                flight.mayHaveHappened = true;
                retry(flight, unknown.detail());
            } else {
                finish(flight, outcomes.get(at));
            }
        }
        schedulePump();
    }

    private void failed(Flight flight, Throwable failure) {
        if (failure instanceof PortException old && old.kind() == PortException.Kind.TOO_OLD) {
            finish(
                    flight,
                    new Outcome.Refused(
                            RefusalCode.NODE_TOO_OLD,
                            "a metadata leader that understands the command",
                            old.getMessage()));
            return;
        }
        boolean mayHaveHappened =
                !(failure instanceof PortException broken) || broken.mayHaveHappened();
        flight.mayHaveHappened |= mayHaveHappened;
        retry(flight, String.valueOf(failure.getMessage()));
    }

    private void retry(Flight flight, String why) {
        flight.lastFailure = why;
        if (toRetry.isEmpty()) {
            executor.later(RETRY_MILLIS, this::sendAgain);
        }
        toRetry.add(flight);
    }

    private void sendAgain() {
        toSend.addAll(toRetry);
        toRetry.clear();
        pump();
    }

    /** Applied is told when this node's own view shows it; if that takes too long, Unknown is. */
    private void finish(Flight flight, Outcome outcome) {
        boolean decidedOutsideTheState =
                outcome instanceof Outcome.Refused refused
                        && DECIDED_BY_A_LEADER.contains(refused.code());
        if (decidedOutsideTheState && flight.mayHaveHappened) {
            retry(flight, "an earlier attempt may have been accepted");
            return;
        }
        if (inFlight.remove(flight.proposal.id().sequence()) == null) {
            return;
        }
        schedulePump();
        if (outcome instanceof Outcome.Applied applied
                && published.view().version() < applied.version()) {
            flight.mayHaveHappened = true;
            flight.lastFailure = "it was applied, and this node's view does not show it yet";
            published.whenVersion(applied.version(), () -> flight.outcome.complete(outcome));
        } else {
            flight.outcome.complete(outcome);
        }
    }

    /** One timer serves all proposals, since they time out in the order of their calls. */
    private void scheduleTimeout() {
        if (!isTimeoutScheduled && !byAge.isEmpty()) {
            isTimeoutScheduled = true;
            executor.later(patienceMillis() - waitedMillis(byAge.peek()), this::timeOutOldest);
        }
    }

    private void timeOutOldest() {
        isTimeoutScheduled = false;
        while (!byAge.isEmpty()
                && (byAge.peek().outcome.isDone()
                        || waitedMillis(byAge.peek()) >= patienceMillis())) {
            Flight flight = byAge.poll();
            if (flight.outcome.isDone()) {
                continue;
            }
            if (flight.proposal == null) {
                queue.remove(flight);
            } else {
                inFlight.remove(flight.proposal.id().sequence());
            }
            giveUp(
                    flight,
                    RefusalCode.NO_LEADER,
                    flight.lastFailure + " after " + waitedMillis(flight) + " ms");
        }
        scheduleTimeout();
        schedulePump();
    }

    private static long waitedMillis(Flight flight) {
        return millisSince(flight.startedNanos);
    }

    private static long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }

    private void giveUp(Flight flight, RefusalCode code, String why) {
        if (flight.mayHaveHappened || flight.onTheWay) {
            Optional<Outcome> seen = published.view().outcomeOf(flight.proposal.id());
            flight.outcome.complete(
                    seen.orElseGet(() -> new Outcome.Unknown(flight.proposal.id(), why)));
        } else {
            flight.outcome.complete(
                    new Outcome.Refused(code, "a response from the metadata leader", why));
        }
    }
}
