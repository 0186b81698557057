package io.walrus.metadata.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand.Barrier;
import io.walrus.metadata.NodeTraits;
import io.walrus.metadata.OperationsCommand.SetNodeTraits;
import io.walrus.metadata.lease.LeaseHolder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clusters of seven real members, of which five vote. */
@Tag("slow")
final class LearnersTest {
    @TempDir Path directory;
    private Members members;

    @BeforeEach
    void open() {
        members = new Members(directory);
    }

    @AfterEach
    void close() {
        members.close();
    }

    @Test
    void learnerIsAFullMemberExceptThatItDoesNotVote() throws IOException {
        IntStream.rangeClosed(1, 7).forEach(members::start);
        awaitRoles(Set.of(1, 2, 3, 4, 5), Set.of(6, 7));
        assertServes(6);
        assertThat(members.get(6).status().role()).isEqualTo("Learner");
        assertThatThrownBy(() -> Members.await(members.leader().transferLeadership(6)))
                .hasMessageContaining("node 6 is not a voter");

        Members.await(members.get(6).snapshot());
        members.stop(6);
        members.start(members.options(6).join(List.of()));
        members.stop(7);
        members.start(members.options(7).raftPort(RaftMetadata.freePort("127.0.0.1")));
        assertServes(6);
        assertServes(7);

        // Both were learners when they started, so JRaft would never drop their leader.
        Members.eventually(() -> Members.await(members.get(7).leave(7)).isApplied());
        Members.eventually(() -> members.get(7).failure().toCompletableFuture().isDone());
        assertThatThrownBy(() -> members.get(7).failure().toCompletableFuture().join())
                .hasCauseInstanceOf(NodeRemovedException.class);
        members.stop(7);
        awaitRoles(Set.of(1, 2, 3, 4, 5), Set.of(6));

        List.of(3, 4, 5).forEach(members::stop);
        Members.eventually(() -> members.get(6).status().leader() == 0);
        Members.eventually(() -> members.all().stream().noneMatch(LearnersTest::holdsLease));
    }

    /** From nine members on, replies to heartbeats are short. */
    @Test
    @Tag("scale")
    void everyMemberOfALargeClusterLearnsOfTheOthers() {
        IntStream.rangeClosed(1, 10).forEach(members::start);
        awaitRoles(Set.of(1, 2, 3, 4, 5), Set.of(6, 7, 8, 9, 10));
        assertServes(10);
        long index = members.leader().status().lastLogIndex();
        Members.eventually(
                () ->
                        members.get(6).status().replicatedIndex().values().stream()
                                        .filter(one -> one >= index)
                                        .count()
                                == 10);

        members.stop(10);
        Members.eventually(
                () -> members.all().stream().allMatch(member -> member.liveNodes().size() == 9));
        assertServes(9);
    }

    @Test
    void learnerVotesBeforeAVoterIsRemoved() {
        IntStream.rangeClosed(1, 7).forEach(members::start);
        members.stop(4);
        members.stop(5);
        assertServes(6);
        assertServes(7);

        // Without a successor, only two of the four remaining voters would be running.
        Members.eventually(() -> Members.await(members.get(7).leave(1)).isApplied());
        members.stop(1);
        Members.eventually(() -> Members.await(members.get(2).expel(5)).isApplied());

        awaitRoles(Set.of(2, 3, 4, 6, 7), Set.of());
        members.stop(2);
        assertServes(7);
    }

    @Test
    void votersSpreadOverZonesAndALostOneIsReplaced() {
        var skippedNanos = new AtomicLong();
        for (int id = 1; id <= 7; id++) {
            members.start(
                    members.options(id).nanoClock(() -> System.nanoTime() + skippedNanos.get()));
        }
        for (int id = 1; id <= 7; id++) {
            RaftMetadata member = members.get(id);
            LeaseHolder self = member.holder();
            var traits = new NodeTraits("aaabbcc".substring(id - 1, id), false);
            var command = new SetNodeTraits(id, self.storeId(), self.boot(), traits);
            Members.eventually(() -> Members.await(member.propose(command)).isApplied());
        }
        Members.eventually(() -> zonesOfVoters().equals("aabbc"));
        assertServes(members.leader().status().learners().first());

        members.stop(6);
        Members.eventually(
                () -> {
                    if (!members.leader().liveNodes().contains(6)) {
                        skippedNanos.addAndGet(Duration.ofMinutes(2).toNanos());
                        return true;
                    }
                    return false;
                });
        // After the jump, the first learner that is heard from takes the seat, whatever its zone.
        Members.eventually(
                () -> {
                    RaftStatus status = members.leader().status();
                    return status.learners().contains(6)
                            && status.voters().size() == 5
                            && status.voters().contains(7);
                });
    }

    @Test
    void everyMemberVotesUntilTheLastOneIsUpgraded() {
        members.start(1);
        members.start(members.options(2).featureLevel(FeatureLevel.RETENTION));
        IntStream.rangeClosed(3, 7).forEach(members::start);
        awaitRoles(Set.of(1, 2, 3, 4, 5, 6, 7), Set.of());

        members.stop(2);
        members.start(2);

        Members.eventually(
                () -> {
                    RaftStatus status = members.leader().status();
                    return status.voters().size() == 5 && status.learners().size() == 2;
                });
        members.leader().status().learners().forEach(this::assertServes);
        assertThat(members.leader().view().featureLevel()).isEqualTo(FeatureLevel.FIRST);
    }

    private String zonesOfVoters() {
        RaftMetadata leader = members.leader();
        RaftStatus status = leader.status();
        return status.learners().size() != 2
                ? ""
                : status.voters().stream()
                        .map(id -> leader.view().traitsOf(id).zone())
                        .reduce("", String::concat);
    }

    private void awaitRoles(Set<Integer> voters, Set<Integer> learners) {
        Members.eventually(
                () -> {
                    RaftStatus status = members.leader().status();
                    return status.voters().equals(new TreeSet<>(voters))
                            && status.learners().equals(new TreeSet<>(learners));
                });
    }

    /** The member can propose, catch up and hold a lease. */
    private void assertServes(int id) {
        RaftMetadata member = members.get(id);
        Members.eventually(() -> Members.await(member.propose(new Barrier())).isApplied());
        long version = members.leader().view().version();
        Members.eventually(() -> Members.await(member.catchUp()));
        assertThat(member.view().version()).isGreaterThanOrEqualTo(version);
        Members.eventually(() -> holdsLease(member));
    }

    private static boolean holdsLease(RaftMetadata member) {
        return member.leaseDeadlineNanos() - member.lifecycle.options.nanoClock().getAsLong() > 0;
    }
}
