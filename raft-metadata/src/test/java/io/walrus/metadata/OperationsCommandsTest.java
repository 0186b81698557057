package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.CommitCursor;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.MetadataCommand.RemoveNode;
import io.walrus.metadata.OperationsCommand.BeginRestore;
import io.walrus.metadata.OperationsCommand.DeleteCursor;
import io.walrus.metadata.OperationsCommand.DropReplica;
import io.walrus.metadata.OperationsCommand.FinishRestore;
import io.walrus.metadata.OperationsCommand.SetNodeTraits;
import io.walrus.metadata.OperationsCommand.StagePartition;
import io.walrus.metadata.RestoreCommand.AbortRestore;
import io.walrus.metadata.RestoreCommand.BeginTopicRestore;
import io.walrus.metadata.codec.MetadataCodec;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The commands of feature level 8, and their format. */
final class OperationsCommandsTest {

    private static final NodeTraits EAST = new NodeTraits("east", true);
    private static final BeginRestore BEGIN =
            new BeginRestore("b", 90, 7, 3, new RetentionRule(5, 0, 0, false));

    private ClusterMetadata state = ClusterMetadata.EMPTY;

    /** A partition with one sealed segment of 10 entries on node 1, and an open one on node 2. */
    static TopicMetadata partition(String name, int number, int partitions) {
        long base = 10L * (number - 1);
        var sealed =
                new SegmentMetadata(
                        number,
                        OptionalLong.of(base),
                        SegmentState.SEALED,
                        number,
                        1,
                        "s1",
                        0,
                        List.of(1),
                        OptionalLong.of(10),
                        List.of("s1"));
        var open =
                new SegmentMetadata(
                        number + 1,
                        OptionalLong.of(base + 10),
                        SegmentState.OPEN,
                        number + 1L,
                        2,
                        "",
                        0,
                        List.of(2),
                        OptionalLong.empty());
        return TopicMetadata.begun(name, 40, sealed)
                .withSegments(List.of(sealed, open))
                .withPartitions(partitions);
    }

    @BeforeEach
    void found() {
        AnyCommands.prologue().subList(0, 4).forEach(this::apply);
    }

    @Test
    void traitsAreSetByTheCurrentBootAndLeaveWithTheNode() {
        assertThat(refusalOf(new SetNodeTraits(3, "s3", 2, EAST))).contains("TOO_LATE");
        apply(new SetNodeTraits(3, "s3", 1, EAST));
        apply(new RegisterNode(new NodeMetadata(3, "h:3", "h", 8080, "s3", 2), ""));
        assertThat(state.traitsOf(3)).isEqualTo(EAST);
        assertThat(state.featureLevel()).isEqualTo(8);

        apply(new RemoveNode(3, "s3"));

        assertThat(state.traits()).isEmpty();
    }

    @Test
    void cursorIsDeletedOnlyFromTheTopicWithThatId() {
        apply(
                new CreateTopic("a", Placement.single(1)),
                new CommitCursor("a", 5, "me", CursorPosition.START),
                new CommitCursor("a", 5, "you", CursorPosition.START));
        assertThat(refusalOf(new DeleteCursor("a", 4, "me"))).contains("UNKNOWN_TOPIC");

        apply(new DeleteCursor("a", 5, "me"), new DeleteCursor("a", 5, "me"));

        assertThat(state.topic("a").orElseThrow().namedCursors()).containsOnlyKeys("you");
    }

    @Test
    void stagedPartitionsBecomeTopicsTogether() {
        apply(
                BEGIN,
                new StagePartition("b", partition("a", 1, 1)),
                BEGIN,
                new StagePartition("b", partition("a", 2, 1)));
        assertThat(state.topics()).isEmpty();
        assertThat(refusalOf(new CreateTopic("x", Placement.single(1))))
                .contains("unfinished restore");
        assertThat(refusalOf(new FinishRestore("b", 2, 0))).contains("2 partitions");

        apply(
                new RemoveNode(2, "s2"),
                new FinishRestore("b", 1, 0),
                new CreateTopic("x", new Placement(1, List.of(1, 3))));

        TopicMetadata topic = state.topic("a").orElseThrow();
        assertThat(topic.sealedCounts()).isEqualTo(Map.of(1, 10L, 2, 10L));
        assertThat(topic.lastSegment().holders(state)).containsExactly(1, 3);
        assertThat(state.topic("x").orElseThrow().id()).isGreaterThan(90);
        assertThat(state.topic("x").orElseThrow().epoch()).isEqualTo(8);
        assertThat(state.retention()).isEqualTo(BEGIN.retention());
    }

    @Test
    void restoreRefusesGapsOtherBackupsAndLostEntries() {
        apply(BEGIN, new StagePartition("b", partition("a", 1, 2)));
        assertThat(refusalOf(new StagePartition("b", partition("a", 3, 2))))
                .contains("consecutive");
        assertThat(refusalOf(new StagePartition("c", partition("a", 1, 2)))).contains("backup b");
        assertThat(refusalOf(new FinishRestore("b", 1, 0))).contains("all partitions of a");

        apply(new StagePartition("b", partition("a", 1, 1)), new RemoveNode(1, "s1"));

        assertThat(refusalOf(new FinishRestore("b", 1, 0))).contains("1 lost segments");
    }

    @Test
    void restoreRefusesAClusterWithTopics() {
        apply(new CreateTopic("a", Placement.single(1)));

        assertThat(refusalOf(BEGIN)).contains("the topic a");
    }

    @Test
    void topicRestoreReservesItsNameAndIdsAndKeepsTheOtherTopics() {
        apply(BEGIN, new StagePartition("b", partition("a", 1, 1)), new FinishRestore("b", 1, 0));
        var begin = new BeginTopicRestore("t", List.of("a"), 2);
        assertThat(refusalOf(begin)).contains("the topic a");
        TopicMetadata deleted = state.topic("a").orElseThrow();
        apply(new MetadataCommand.DeleteTopic("a", deleted.id()), begin, begin);
        long id = state.restore().orElseThrow().reservation().orElseThrow().firstId();

        assertThat(refusalOf(new CreateTopic("a", Placement.single(1)))).contains("unfinished");
        assertThat(refusalOf(new StagePartition("t", deleted))).contains("reserved");
        assertThat(refusalOf(new StagePartition("t", named("x", id)))).contains("reserved");
        assertThat(state.mayAppearLater(id + 1)).isTrue();
        assertThat(state.mayAppearLater(deleted.id())).isFalse();
        apply(
                new CreateTopic("x", new Placement(1, List.of(1, 2, 3))),
                new StagePartition("t", named("a", id)),
                new StagePartition("t", named(new GroupTopic(id, "g").name(), id + 1)),
                new AbortRestore("another"),
                new FinishRestore("t", 2, 0));

        assertThat(state.topics()).hasSize(3);
        assertThat(state.topic("x").orElseThrow().id()).isGreaterThan(id + 1);
        assertThat(state.topic("a").orElseThrow().firstSegment().epoch())
                .isGreaterThan(deleted.epoch());
    }

    @Test
    void stagingAGivenUpSegmentRequiresLevel9() {
        TopicMetadata whole = partition("a", 1, 1);
        TopicMetadata lacking =
                whole.withSegments(
                        List.of(whole.firstSegment().withLoss(Loss.GIVEN_UP), whole.lastSegment()));

        assertThat(new StagePartition("b", whole).featureLevel()).isEqualTo(8);
        assertThat(new StagePartition("b", lacking).featureLevel()).isEqualTo(9);
    }

    @Test
    void topicRestoreKeepsItsFormat() throws IOException {
        var codec = new MetadataCodec();
        var begin = new BeginTopicRestore("t", List.of("a"), 2);
        apply(begin);
        List<Proposal> proposals =
                Stream.of(begin, new AbortRestore("t"))
                        .map(command -> new Proposal(new ProposalId(1, "s1", 9), command))
                        .toList();
        try (InputStream log =
                        getClass().getResourceAsStream("/format-1/commands-topic-restore.jsonl");
                InputStream snapshot =
                        getClass().getResourceAsStream("/format-1/state-topic-restore.json")) {
            byte[] logBytes = log.readAllBytes();
            byte[] snapshotBytes = snapshot.readAllBytes();
            assertThat(codec.encodeProposals(proposals)).isEqualTo(logBytes);
            assertThat(codec.decodeProposals(logBytes)).isEqualTo(proposals);
            assertThat(codec.encodeState(state)).isEqualTo(snapshotBytes);
            assertThat(codec.decodeState(snapshotBytes)).isEqualTo(state);
        }
    }

    private static TopicMetadata named(String name, long id) {
        TopicMetadata any = partition(name, 1, 1);
        return new TopicMetadata(
                name, id, any.segments(), any.cursor(), any.namedCursors(), any.reads());
    }

    @Test
    void level8KeepsItsFormat() throws IOException {
        var codec = new MetadataCodec();
        List<MetadataCommand> commands =
                List.of(
                        new SetNodeTraits(3, "s3", 1, EAST),
                        BEGIN,
                        new StagePartition("b", partition("a", 1, 1)),
                        new FinishRestore("b", 1, 0),
                        new DeleteCursor("a", 40, "me"),
                        new DropReplica(
                                new SegmentId("a", 1),
                                40,
                                new Replica(1, "s1"),
                                List.of(new Replica(2, "s2"))));
        commands.subList(0, 3).forEach(this::apply);
        List<Proposal> proposals =
                commands.stream()
                        .map(command -> new Proposal(new ProposalId(1, "s1", 9), command))
                        .toList();
        try (InputStream log = getClass().getResourceAsStream("/format-1/commands-level-8.jsonl");
                InputStream snapshot =
                        getClass().getResourceAsStream("/format-1/state-level-8.json")) {
            byte[] logBytes = log.readAllBytes();
            byte[] snapshotBytes = snapshot.readAllBytes();
            assertThat(codec.encodeProposals(proposals)).isEqualTo(logBytes);
            assertThat(codec.decodeProposals(logBytes)).isEqualTo(proposals);
            assertThat(codec.encodeState(state)).isEqualTo(snapshotBytes);
            assertThat(codec.decodeState(snapshotBytes)).isEqualTo(state);
        }
    }

    private void apply(MetadataCommand... commands) {
        for (MetadataCommand command : commands) {
            assertThat(state.refusalOf(command)).isEmpty();
            state = state.apply(command).next();
        }
    }

    private String refusalOf(MetadataCommand command) {
        return ((Outcome.Refused) state.refusalOf(command).orElseThrow()).message();
    }
}
