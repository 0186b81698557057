package io.walrus.metadata.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.BeginSeal;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.SetReplicas;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.SegmentId;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The work for many topics takes few Raft entries. */
@Tag("slow")
final class ManyTopicsTest {
    private static final int TOPICS = 1_000;

    @TempDir private Path directory;

    @Test
    void topicsAreCreatedAndTakenOverInFewEntries() {
        try (Members members = Members.of(3, directory)) {
            RaftMetadata proposer = members.follower();
            int victim = Members.idOf(proposer);
            Members.await(FeatureLevel.use(proposer, FeatureLevel.BATCHES));
            create(proposer, "first", FeatureLevel.MANY_TOPICS, victim);

            RaftMetadata leader = members.leader();
            long before = leader.status().lastLogIndex();
            create(proposer, "many", TOPICS, victim);
            assertThat(leader.status().lastLogIndex() - before).isLessThan(TOPICS / 2);

            before = leader.status().lastLogIndex();
            members.stop(victim);
            Members.eventually(
                    () ->
                            leader.view().topics().values().stream()
                                    .allMatch(topic -> topic.lastSegment().leaderNode() != victim));
            assertThat(leader.status().lastLogIndex() - before).isLessThan(TOPICS / 2);

            RaftMetadata restarted = members.start(victim);
            Members.eventually(() -> restarted.view().equals(leader.view()));
        }
    }

    @Test
    void eachProposalOfABatchHasItsOwnOutcome() {
        try (Members members = Members.of(2, directory)) {
            RaftMetadata proposer = members.follower();
            int other = Members.idOf(members.leader());
            Members.await(FeatureLevel.use(proposer, FeatureLevel.BATCHES));
            create(proposer, "held", 1, other);
            List<MetadataCommand> commands =
                    IntStream.range(0, 300)
                            .<MetadataCommand>mapToObj(
                                    index ->
                                            switch (index % 3) {
                                                case 0 ->
                                                        new CreateTopic(
                                                                "topic" + index,
                                                                Placement.single(other));
                                                case 1 ->
                                                        new BeginSeal(
                                                                new SegmentId("held0", 1),
                                                                1,
                                                                Optional.empty());
                                                default ->
                                                        new CreateTopic(
                                                                "bad name",
                                                                Placement.single(other));
                                            })
                            .toList();

            List<CompletionStage<Outcome>> outcomes =
                    commands.stream().map(proposer::propose).toList();

            for (int index = 0; index < commands.size(); index += 3) {
                long id = ((Outcome.Applied) Members.await(outcomes.get(index))).version();
                assertThat(proposer.view().topic("topic" + index).orElseThrow().id()).isEqualTo(id);
                assertThat(codeOf(outcomes.get(index + 1))).isEqualTo(RefusalCode.LEASE_HELD);
                assertThat(codeOf(outcomes.get(index + 2))).isEqualTo(RefusalCode.INVALID_NAME);
            }
            assertThat(IntStream.range(0, 5_000).mapToObj(call -> proposer.catchUp()).toList())
                    .allMatch(Members::await);
        }
    }

    @Test
    void manyTopicsDoNotRaiseTheLevel() {
        try (Members members = Members.of(1, directory)) {
            RaftMetadata proposer = members.get(1);
            Members.await(proposer.propose(new SetReplicas("", 0, 1)));
            create(proposer, "many", FeatureLevel.MANY_TOPICS, 1);
            create(proposer, "more", 1, 1);
            assertThat(proposer.view().featureLevel()).isEqualTo(FeatureLevel.REPLICAS);
        }
    }

    private static RefusalCode codeOf(CompletionStage<Outcome> outcome) {
        return ((Outcome.Refused) Members.await(outcome)).code();
    }

    private static void create(RaftMetadata node, String prefix, int count, int leader) {
        List<CompletionStage<Outcome>> outcomes =
                IntStream.range(0, count)
                        .mapToObj(
                                index ->
                                        node.propose(
                                                new CreateTopic(
                                                        prefix + index, Placement.single(leader))))
                        .toList();
        assertThat(outcomes.stream().map(Members::await)).allMatch(Outcome::isApplied);
    }
}
