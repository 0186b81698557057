package io.walrus.metadata.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.Replicator.ReplicatorStateListener;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import io.walrus.metadata.MetadataCommand.Barrier;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The healthy members keep a leader and their leases while another member's fault lasts. */
@Tag("slow")
final class SickMemberTest {
    /** One term is usually enough, but votes can be split, and the test's machine can stall. */
    private static final int TERMS_MAX = 3;

    private static final int SYNC_MILLIS = 2_000;

    enum Fault {
        CANNOT_SEND,
        CANNOT_RECEIVE,
        CANNOT_CONNECT,
        PORT_BLOCKED,
        SLOW,
        VERY_SLOW,
        LOSSY,
        SLOW_DISK
    }

    private final Members members;
    private final Network network;

    SickMemberTest(@TempDir Path directory) {
        members = new Members(directory);
        network = new Network(members.vertx);
    }

    @AfterEach
    void close() {
        members.close();
    }

    @Test
    void leaderWithABlockedPortHandsOverToAVoterThatIsNotDrained() throws Exception {
        RaftMetadata sick = start(3);
        List<RaftMetadata> others = without(sick);
        Members.await(others.get(0).drain());
        Members.eventually(
                () ->
                        sick.status().replicatedIndex().values().stream()
                                .allMatch(index -> index == sick.status().lastLogIndex()));

        impair(sick, Fault.PORT_BLOCKED);

        awaitLeaderAmong(others);
        assertThat(Members.leads(others.get(0))).isFalse();
        awaitLeases(others, 0);
    }

    @Test
    @Tag("faults")
    void handoverIsRepeatedIfItsRequestIsLost() {
        RaftMetadata leader = start(3);
        List<RaftMetadata> others = without(leader);
        int first = Members.idOf(others.get(0));
        awaitLeases(others, 1);

        network.cut(first);
        Members.await(leader.handOverLeadership());

        awaitLeaderAmong(others.subList(1, 2));
    }

    @Test
    @Tag("faults")
    void latePreVoteDoesNotDeposeALeaderThatIsHeardAgain() {
        RaftMetadata leader = start(3);
        RaftMetadata follower = members.follower();
        NodeImpl node = SlowDisk.nodeOf(follower);
        network.cut(Members.idOf(follower));
        Members.eventually(() -> follower.status().leader() == 0);
        network.heal(Members.idOf(follower));
        awaitLeases(members.all(), 0);
        long term = follower.status().term();

        var granted = RequestVoteResponse.newBuilder().setTerm(term).setGranted(true).build();
        node.handlePreVoteResponse(SlowDisk.nodeOf(leader).getServerId(), term, granted);

        assertThat(follower.status().term()).isEqualTo(term);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("faults")
    void sickLeaderIsReplacedAndThenDisturbsNobody(Fault fault) throws Exception {
        RaftMetadata sick = start(3);
        long term = sick.status().term();

        impair(sick, fault);
        if (fault == Fault.SLOW || fault == Fault.LOSSY || fault == Fault.SLOW_DISK) {
            // Raft tolerates these faults, so it is the node that asks for a handover.
            var _ = sick.drain();
            Members.await(sick.handOverLeadership());
        }
        awaitLeaderAmong(without(sick));

        assertSteady(without(sick), term);
        assertThat(Members.leads(sick)).isFalse();
    }

    @Test
    @Tag("faults")
    void followerWithABrokenLinkDisturbsNobodyAndReturnsWhenItHeals() {
        RaftMetadata leader = start(3);
        RaftMetadata follower = members.follower();
        List<Integer> ends = List.of(Members.idOf(leader), Members.idOf(follower));

        network.block((caller, called, sender) -> ends.contains(caller) && ends.contains(called));
        assertSteady(without(follower), leader.status().term());

        network.block((caller, called, sender) -> false);
        assertThat(Members.await(follower.propose(new Barrier())).isApplied()).isTrue();
    }

    /** The proposal would time out long before the append that is lost. */
    @Test
    @Tag("faults")
    void appendOnADeadConnectionIsRepeatedBeforeItTimesOut() {
        RaftMetadata leader = start(3);
        RaftMetadata follower = members.follower();
        int id = Members.idOf(follower);

        network.block((caller, called, sender) -> called == id);
        Members.await(leader.propose(new Barrier()));
        network.block((caller, called, sender) -> false);

        assertThat(Members.await(follower.propose(new Barrier())).isApplied()).isTrue();
    }

    @Test
    @Tag("faults")
    void followerKeepsItsLeaseOverALinkThatIsSlowerThanAHeartbeat() throws Exception {
        RaftMetadata leader = start(3);
        RaftMetadata follower = members.follower();
        int opened = network.connectionsTo(Members.idOf(follower));

        impair(follower, Fault.VERY_SLOW);

        assertSteady(members.all(), leader.status().term());
        assertThat(network.connectionsTo(Members.idOf(follower))).isEqualTo(opened);
    }

    @Test
    @Tag("faults")
    void proposalIsSentAndStoredOnceIfAllDisksAreSlow() throws Exception {
        RaftMetadata leader = start(3);
        for (RaftMetadata member : members.all()) {
            SlowDisk.delayEntries(member, SYNC_MILLIS + 500);
        }
        long index = leader.status().lastLogIndex();
        var errors = new ReplicationErrors();
        SlowDisk.nodeOf(leader).addReplicatorStateListener(errors);

        assertThat(Members.await(members.follower().propose(new Barrier())).isApplied()).isTrue();

        assertThat(leader.status().lastLogIndex()).isEqualTo(index + 1);
        assertThat(errors.found).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4})
    @Tag("faults")
    void fiveVotersElectALeaderThatNeedsSlowVotes(int slowCount) throws Exception {
        RaftMetadata lost = start(5);
        long term = lost.status().term();
        for (RaftMetadata member : without(lost).subList(0, slowCount)) {
            impair(member, Fault.SLOW_DISK);
        }

        members.stop(Members.idOf(lost));

        assertSteady(members.all(), term);
    }

    /** Returns the leader. */
    private RaftMetadata start(int count) {
        network.start(members, count, options -> options);
        Members.eventually(
                () ->
                        members.all().stream()
                                .allMatch(one -> one.status().voters().size() == count));
        Members.await(members.leader().propose(new Barrier()));
        awaitLeases(members.all(), 0);
        return members.leader();
    }

    private void impair(RaftMetadata member, Fault fault) throws ReflectiveOperationException {
        int id = Members.idOf(member);
        var random = new Random(1);
        switch (fault) {
            case CANNOT_SEND -> network.block((caller, called, sender) -> sender == id);
            case CANNOT_RECEIVE ->
                    network.block(
                            (caller, called, sender) ->
                                    sender != id && (caller == id || called == id));
            case CANNOT_CONNECT -> network.block((caller, called, sender) -> caller == id);
            case PORT_BLOCKED -> network.block((caller, called, sender) -> called == id);
            case SLOW -> delay(id, () -> 100);
            case VERY_SLOW -> delay(id, () -> 200);
            case LOSSY -> delay(id, () -> retransmissionMillis(random));
            case SLOW_DISK -> {
                SlowDisk.delayVotes(member, SYNC_MILLIS);
                SlowDisk.delayEntries(member, SYNC_MILLIS);
            }
        }
    }

    private void delay(int id, IntSupplier millis) {
        network.delay((caller, called) -> caller == id || called == id ? millis.getAsInt() : 0);
    }

    /** A fifth of the packets are lost, and TCP doubles its wait each time. */
    private static int retransmissionMillis(Random random) {
        int millis = 0;
        while (random.nextInt(5) == 0) {
            millis = 2 * millis + 200;
        }
        return millis;
    }

    private static void awaitLeaderAmong(List<RaftMetadata> healthy) {
        Awaitility.await()
                .atMost(20, TimeUnit.SECONDS)
                .until(() -> healthy.stream().anyMatch(Members::leads));
    }

    private static void assertSteady(List<RaftMetadata> healthy, long earlierTerm) {
        awaitLeases(healthy, 0);
        awaitLeases(healthy, 3);

        assertThat(healthy).allMatch(member -> member.status().term() <= earlierTerm + TERMS_MAX);
        assertThat(Members.await(healthy.get(0).propose(new Barrier())).isApplied()).isTrue();
    }

    /** Waits until all these members have renewed their leases for that long without a gap. */
    private static void awaitLeases(List<RaftMetadata> holders, int seconds) {
        long aheadNanos =
                TimeUnit.SECONDS.toNanos(seconds)
                        + TimeUnit.MILLISECONDS.toNanos(new RaftMetadataOptions().leaseMillis());
        var sinceNanos = new AtomicLong(System.nanoTime());
        Members.eventually(
                () -> {
                    long now = System.nanoTime();
                    long earliest =
                            holders.stream()
                                    .mapToLong(RaftMetadata::leaseDeadlineNanos)
                                    .min()
                                    .orElseThrow();
                    if (earliest < now) {
                        sinceNanos.set(now);
                    }
                    return earliest - sinceNanos.get() > aheadNanos;
                });
    }

    private List<RaftMetadata> without(RaftMetadata member) {
        return members.all().stream().filter(other -> !other.equals(member)).toList();
    }

    private static final class ReplicationErrors implements ReplicatorStateListener {
        final List<Status> found = new CopyOnWriteArrayList<>();

        @Override
        public void onError(PeerId peer, Status status) {
            found.add(status);
        }

        @Override
        public void onCreated(PeerId peer) {}

        @Override
        public void onDestroyed(PeerId peer) {}
    }
}
