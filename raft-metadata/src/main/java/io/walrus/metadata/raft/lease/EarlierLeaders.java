package io.walrus.metadata.raft.lease;

import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.raft.replication.LeaderContacts;
import io.walrus.metadata.raft.replication.MetadataStateMachine;
import io.walrus.metadata.raft.replication.RaftNode;
import io.walrus.metadata.raft.replication.SingleThreadExecutor;
import io.walrus.metadata.raft.transport.IncomingCall;
import io.walrus.metadata.raft.transport.MemberPort;
import io.walrus.metadata.raft.transport.PortFrame;
import io.walrus.metadata.raft.transport.PortMessages;
import io.walrus.metadata.raft.transport.PortNames;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Finds out when an earlier metadata leader can have granted a lease last, so that a new one need
 * not wait a whole lease from its own election.
 *
 * <p>Each lease was confirmed by a majority after the holder's heartbeat had come in. The new
 * leader asks the voters when they last supported an earlier leader. They answer once they are in
 * its term, from when on they support no earlier one. Any majority has a member among those that
 * confirmed the last lease, so the latest of a majority's answers is not before it. Members of
 * earlier releases do not answer; without a majority the whole lease is waited for.
 *
 * <p>Runs on the owning thread, except where a method says otherwise.
 *
 * <p>Every lease was confirmed by a majority, so the new leader asks a majority when they last
 * heard from an earlier leader, and counts the 1,500 ms from then. Without a majority of answers,
 * it counts from its election.
 */
public final class EarlierLeaders {
    private static final long ANSWER_MILLIS = 500;

    private final RaftNode raftNode;
    private final MetadataStateMachine stateMachine;
    private final LeaderContacts contacts;
    private final MemberPort port;
    private final LongSupplier clock;
    private final SingleThreadExecutor executor;
    private final MetadataCodec codec = new MetadataCodec();
    private final Map<String, Long> lastNanosByVoter = new HashMap<>();
    private final Set<String> underWay = new HashSet<>();
    private List<String> voters = List.of();
    private long term = -1;
    private LongConsumer onKnown = nanos -> {};

    public EarlierLeaders(
            RaftNode raftNode,
            MetadataStateMachine stateMachine,
            LeaderContacts contacts,
            MemberPort port,
            LongSupplier clock,
            SingleThreadExecutor executor) {
        this.raftNode = raftNode;
        this.stateMachine = stateMachine;
        this.contacts = contacts;
        this.port = port;
        this.clock = clock;
        this.executor = executor;
    }

    /**
     * This member leads since a moment ago.
     *
     * @param votersThen the voters before this leader has changed any
     * @param known gets the time after which no earlier leader granted a lease, at once or later
     */
    void begin(long newTerm, List<String> votersThen, LongConsumer known) {
        term = newTerm;
        voters = votersThen;
        onKnown = known;
        lastNanosByVoter.clear();
        underWay.clear();
        contacts.lastBefore(newTerm).ifPresent(last -> answered(raftNode.name(), last));
        ask();
    }

    /** Asks who has not answered yet, as long as a majority is missing; once a heartbeat period. */
    void ask() {
        for (String voter : voters) {
            if (isKnown()) {
                return;
            }
            if (!lastNanosByVoter.containsKey(voter)
                    && !voter.equals(raftNode.name())
                    && underWay.add(voter)) {
                ask(voter, term);
            }
        }
    }

    private void ask(String voter, long forTerm) {
        port.callMember(
                        voter,
                        PortNames.EARLIER_LEADER,
                        codec.encode("earlier", new PortMessages.EarlierLeaderRequest(forTerm)),
                        ANSWER_MILLIS)
                .whenCompleteAsync(
                        (reply, failure) -> {
                            if (term == forTerm) {
                                underWay.remove(voter);
                                if (failure == null) {
                                    answered(voter, clock.getAsLong() - agoNanos(reply));
                                }
                            }
                        },
                        executor);
    }

    private long agoNanos(PortFrame reply) {
        return codec.decode("earlier", PortMessages.EarlierLeaderReply.class, reply.body())
                .agoNanos();
    }

    private void answered(String voter, long lastNanos) {
        if (isKnown() || !voters.contains(voter)) {
            return;
        }
        lastNanosByVoter.put(voter, lastNanos);
        if (isKnown()) {
            onKnown.accept(
                    lastNanosByVoter.values().stream().reduce(LeaderContacts::later).orElseThrow());
        }
    }

    private boolean isKnown() {
        return lastNanosByVoter.size() > voters.size() / 2;
    }

    /** A new leader asks this member. Any thread. */
    public void asked(IncomingCall call) {
        long asking =
                codec.decode("earlier", PortMessages.EarlierLeaderRequest.class, call.body())
                        .term();
        if (raftNode.term() < asking) {
            call.fail("this member is not in term " + asking + " yet");
            return;
        }
        // In this order: who sees that this member leads no more also sees until when it did.
        long led = stateMachine.leaderTerm();
        if (led >= 0) {
            contacts.note(led);
        }
        OptionalLong last = contacts.lastBefore(asking);
        if (last.isEmpty()) {
            call.fail("a newer leader has replaced the leader of term " + asking);
            return;
        }
        var reply = new PortMessages.EarlierLeaderReply(clock.getAsLong() - last.getAsLong());
        call.reply(PortNames.EARLIER_LEADER, codec.encode("earlier", reply));
    }
}
