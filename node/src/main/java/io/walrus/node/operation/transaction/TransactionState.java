package io.walrus.node.operation.transaction;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.coordinator.StateMachine;
import io.walrus.node.operation.transaction.TransactionRecord.Begun;
import io.walrus.node.operation.transaction.TransactionRecord.Decided;
import io.walrus.node.operation.transaction.TransactionRecord.Finished;
import io.walrus.node.operation.transaction.TransactionRecord.Forgotten;
import io.walrus.node.operation.transaction.TransactionRecord.Joined;
import io.walrus.node.operation.transaction.TransactionRecord.SnapshotEnd;
import io.walrus.node.operation.transaction.TransactionReport.State;
import io.walrus.protocol.TransactionalProducer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The ids and unfinished transactions of one coordinator, as its records leave them. Not
 * thread-safe.
 */
final class TransactionState implements StateMachine.Replay<TransactionState> {

    static final int RECENT_COMMITS_MAX = 256;
    private static final int RECENT_PARTICIPANTS_MAX = 1_024;

    /** A transaction that is open, or whose markers are not all stored. */
    static final class Unfinished {
        Begun begun;

        /** By {@link Participant#key}. */
        final Map<Participant, Participant> participants = new LinkedHashMap<>();

        /** By {@link Participant#key}. */
        private final Map<Participant, Integer> firstSegments = new HashMap<>();

        /** Whether this is a recent commit whose markers are sent a second time. */
        private boolean isRepeated;

        State state = State.OPEN;

        /** When it began, on this node's monotonic clock. This is not stored. */
        long startNanos;

        Unfinished(Begun begun) {
            this.begun = begun;
        }

        long number() {
            return begun.number();
        }

        String id() {
            return begun.producer().id();
        }

        /** A start in the future is corrected, or each term would restart the timeout. */
        void resume(long nowMillis, long nowNanos) {
            long startMillis = Math.min(nowMillis, begun.startMillis());
            begun = new Begun(number(), begun.producer(), startMillis, begun.timeoutMillis());
            startNanos = nowNanos - TimeUnit.MILLISECONDS.toNanos(nowMillis - startMillis);
        }

        long ageMillis(long nowNanos) {
            return TimeUnit.NANOSECONDS.toMillis(nowNanos - startNanos);
        }

        int firstSegmentOf(Participant participant) {
            return firstSegments.getOrDefault(participant.key(), LostParts.UNKNOWN_SEGMENT);
        }

        /** Returns the records that rebuild this transaction. */
        List<TransactionRecord> records() {
            var records = new ArrayList<TransactionRecord>(List.of(begun));
            for (List<Participant> part :
                    TransactionRecord.inParts(List.copyOf(participants.values()))) {
                records.add(
                        new Joined(
                                number(), part, part.stream().map(this::firstSegmentOf).toList()));
            }
            if (state != State.OPEN) {
                records.add(new Decided(number(), state == State.COMMITTING));
            }
            return records;
        }

        boolean includes(Participant wanted) {
            Participant known = participants.get(wanted.key());
            return known != null && known.furthest(wanted).equals(known);
        }
    }

    private final Holders holders = new Holders();

    private final Map<Long, Unfinished> byNumber = new LinkedHashMap<>();
    private final Map<String, List<Unfinished>> byId = new HashMap<>();

    /** The latest finished commits, oldest first, in case a participant loses its marker. */
    private final Map<Long, Unfinished> recentCommits = new LinkedHashMap<>();

    /** See {@link SnapshotEnd#sinceMillis}. */
    long sinceMillis;

    private int recentParticipantCount;
    private int participantCount;
    private long lastNumber;
    private boolean isComplete;

    @Override
    public void add(Buffer record) {
        TransactionRecord.decode(record).forEach(this::apply);
    }

    @Override
    public Optional<TransactionState> state() {
        return isComplete ? Optional.of(this) : Optional.empty();
    }

    void apply(TransactionRecord change) {
        switch (change) {
            case Holder holder -> holders.put(holder);
            case Forgotten forgotten -> holders.remove(forgotten.id());
            case Begun begun -> begin(new Unfinished(begun));
            case Joined joined -> join(find(joined.number()).orElseThrow(), joined);
            case Decided decided ->
                    find(decided.number()).orElseThrow().state =
                            decided.commits() ? State.COMMITTING : State.ABORTING;
            case Finished finished -> find(finished.number()).ifPresent(this::remove);
            case TransactionRecord.NumberUsed used ->
                    lastNumber = Math.max(lastNumber, used.number());
            case SnapshotEnd end -> {
                lastNumber = Math.max(lastNumber, end.lastNumber());
                sinceMillis = end.sinceMillis();
                isComplete = true;
            }
        }
    }

    private void begin(Unfinished added) {
        byNumber.put(added.number(), added);
        added.isRepeated = forgetCommit(added.number());
        List<Unfinished> ofId = byId.computeIfAbsent(added.id(), id -> new ArrayList<>());
        ofId.add(added);
        ofId.sort(Comparator.comparingLong(Unfinished::number));
        lastNumber = Math.max(lastNumber, added.number());
    }

    private void join(Unfinished transaction, Joined joined) {
        participantCount -= transaction.participants.size();
        List<Integer> segments = joined.segments();
        for (int at = 0; at < joined.participants().size(); at++) {
            Participant one = joined.participants().get(at);
            transaction.participants.merge(one.key(), one, Participant::furthest);
            transaction.firstSegments.putIfAbsent(
                    one.key(), segments == null ? LostParts.UNKNOWN_SEGMENT : segments.get(at));
        }
        participantCount += transaction.participants.size();
    }

    private void remove(Unfinished finished) {
        byNumber.remove(finished.number());
        participantCount -= finished.participants.size();
        byId.computeIfPresent(
                finished.id(), (id, all) -> all.remove(finished) && all.isEmpty() ? null : all);
        if (finished.state == State.COMMITTING && !finished.isRepeated) {
            rememberCommit(finished);
        }
    }

    /** Cursors are left out, because a second move could undo a SEEK. */
    private void rememberCommit(Unfinished commit) {
        commit.participants.keySet().removeIf(one -> one.cursor() != null);
        commit.firstSegments.keySet().retainAll(commit.participants.keySet());
        if (commit.participants.isEmpty() || commit.participants.size() > RECENT_PARTICIPANTS_MAX) {
            return;
        }
        recentCommits.put(commit.number(), commit);
        recentParticipantCount += commit.participants.size();
        while (recentCommits.size() > RECENT_COMMITS_MAX
                || recentParticipantCount > RECENT_PARTICIPANTS_MAX) {
            forgetCommit(recentCommits.keySet().iterator().next());
        }
    }

    private boolean forgetCommit(long number) {
        Unfinished commit = recentCommits.remove(number);
        recentParticipantCount -= commit == null ? 0 : commit.participants.size();
        return commit != null;
    }

    /**
     * Keeps only the decisions of a state that may lack its latest changes. An open transaction may
     * lack participants, and the holder of an id may have been fenced.
     *
     * <p>A lost decision is not rebuilt from its markers. Partitions keep no index of their
     * commits, and the participants may be unknown too, so every partition would have to be read.
     *
     * @return the open transactions, which are now aborting
     */
    List<Unfinished> keepOnlyDecisions() {
        holders.clear();
        List<Unfinished> open =
                unfinished().stream().filter(one -> one.state == State.OPEN).toList();
        open.forEach(one -> apply(new Decided(one.number(), false)));
        return open;
    }

    /** Returns the records that rebuild this state. */
    List<TransactionRecord> snapshot() {
        var records = new ArrayList<TransactionRecord>(holders.all());
        for (Unfinished commit : recentCommits.values()) {
            records.addAll(commit.records());
            records.add(new Finished(commit.number()));
        }
        byNumber.values().forEach(one -> records.addAll(one.records()));
        records.add(new SnapshotEnd(lastNumber, sinceMillis));
        return records;
    }

    /**
     * Returns a new number, whose remainder identifies the coordinator. Numbers follow the clock,
     * so they also differ from those in a restored backup or a lost state.
     */
    long nextNumber(int coordinator, long nowMillis) {
        long floor = Math.max(lastNumber, nowMillis * 1_000);
        lastNumber =
                (floor / CoordinatorTopic.PARTITIONS + 1) * CoordinatorTopic.PARTITIONS
                        + coordinator;
        return lastNumber;
    }

    Optional<Holder> holder(String id) {
        return holders.find(id);
    }

    Collection<Holder> holders() {
        return holders.all();
    }

    Collection<Holder> anonymousHolders() {
        return holders.anonymous();
    }

    Collection<Holder> holdersOf(String user) {
        return holders.of(user);
    }

    boolean isReserved(Holder holder) {
        return holders.isReserved(holder);
    }

    Optional<Unfinished> find(long number) {
        return Optional.ofNullable(byNumber.get(number));
    }

    /** Returns a copy, oldest first. */
    List<Unfinished> recentCommits() {
        return List.copyOf(recentCommits.values());
    }

    /** Oldest first. */
    Collection<Unfinished> unfinished() {
        return byNumber.values();
    }

    /** Oldest first; only the last one can be open. */
    List<Unfinished> unfinishedOf(String id) {
        return byId.getOrDefault(id, List.of());
    }

    Optional<Unfinished> openOf(TransactionalProducer producer) {
        for (Unfinished one : unfinishedOf(producer.id())) {
            if (one.state == State.OPEN && one.begun.producer().equals(producer)) {
                return Optional.of(one);
            }
        }
        return Optional.empty();
    }

    int participantCount() {
        return participantCount;
    }
}
