package io.walrus.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.MetadataCommand.CommitCursor;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.DeleteTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RemoveSegments;
import io.walrus.metadata.MetadataCommand.RollOver;
import io.walrus.metadata.MetadataCommand.SetRetention;
import io.walrus.metadata.PartitionCommand.AddPartitions;
import io.walrus.metadata.PartitionCommand.ChangeSettings;
import io.walrus.metadata.PartitionCommand.CheckpointProducers;
import io.walrus.metadata.PartitionCommand.CreatePartitionedTopic;
import io.walrus.metadata.PartitionCommand.Trim;
import io.walrus.metadata.codec.MetadataCodec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The commands of feature level 6, in a cluster of three nodes with the topics a and b. */
final class PartitionsTest {

    private static final long A = 5;
    private static final RetentionRule UNREAD = new RetentionRule(0, 0, 0, true);

    private ClusterMetadata state = ClusterMetadata.EMPTY;

    @BeforeEach
    void found() {
        AnyCommands.prologue().forEach(this::changes);
    }

    @Test
    void topicIsCreatedOnceWithAllItsPartitions() {
        changes(creation("orders", 3));
        changesNothing(creation("orders", 2));

        assertThat(state.partitionsOf("orders"))
                .extracting(TopicMetadata::name)
                .containsExactly("orders", "orders@1", "orders@2");
        assertThat(state.partitionsOf("orders"))
                .extracting(one -> one.lastSegment().leaderNode())
                .containsExactly(1, 2, 3);
        assertThat(state.partitionsOf("orders"))
                .extracting(TopicMetadata::id)
                .containsExactly(7L, 8L, 9L);
        assertThat(topic("orders@2").settings()).containsEntry("cleanup.policy", "compact");
        assertThat(state.featureLevel()).isEqualTo(FeatureLevel.RECORDS);
    }

    @Test
    void oneBadPlacementCreatesNoPartition() {
        refused(
                new AddPartitions("a", A, 1, List.of(Placement.single(1), Placement.single(9))),
                RefusalCode.UNKNOWN_NODE);
        assertThat(state.topics()).containsOnlyKeys("a", "b");
    }

    @Test
    void addedPartitionsInheritTheRulesAndCursorsOfTheTopic() {
        changes(new SetRetention("a", A, Optional.of(UNREAD)));
        changes(new CommitCursor("a", A, "audit", new CursorPosition(1, 7)));
        changes(new AddPartitions("a", A, 1, placements(2)));
        changesNothing(new AddPartitions("a", A, 1, placements(2)));
        refused(new AddPartitions("a", A, 1, placements(5)), RefusalCode.WRONG_STATE);

        assertThat(topic("a@2").retention()).contains(UNREAD);
        assertThat(topic("a@2").namedCursors())
                .containsOnly(Map.entry("audit", CursorPosition.START));
    }

    @Test
    void deletionRemovesAllPartitionsAndRetiresTheirEpochs() {
        changes(new AddPartitions("a", A, 1, placements(1)));
        changes(rollOver("a@1", 0));
        refused(new DeleteTopic("a@1", topic("a@1").id()), RefusalCode.INVALID_NAME);
        changes(new DeleteTopic("a", A));

        assertThat(state.topics()).containsOnlyKeys("b");
        assertThat(state.epochFloor()).isEqualTo(2);
    }

    @Test
    void onlyTopicsHaveLongNamesAndOnlyAtLevel6() {
        assertThat(new CreateTopic("n".repeat(128), Placement.single(1)).featureLevel())
                .isEqualTo(1);
        assertThat(new CreateTopic("n".repeat(129), Placement.single(1)).featureLevel())
                .isEqualTo(6);
        refused(
                new CommitCursor("a", A, "n".repeat(129), CursorPosition.START),
                RefusalCode.INVALID_NAME);
        refused(new CreateTopic("a@1", Placement.single(1)), RefusalCode.INVALID_NAME);
        refused(creation("a@1", 2), RefusalCode.INVALID_NAME);
    }

    @Test
    void settingsAreMergedWithinTheirLimit() {
        changes(creation("orders", 2));
        changes(settings("orders", Map.of("x", "1".repeat(4_000)), Set.of("cleanup.policy")));
        refused(
                settings("orders", Map.of("y", "2".repeat(100)), Set.of()),
                RefusalCode.TOO_MANY_SETTINGS);

        assertThat(topic("orders@1").settings()).containsOnlyKeys("x");
    }

    @Test
    void trimOnlyRisesAndLetsSegmentsBeRemovedDespiteCursors() {
        changes(new SetRetention("a", A, Optional.of(UNREAD)));
        changes(new CommitCursor("a", A, "slow", CursorPosition.START));
        changes(rollOver("a", 10));
        changes(trim(4, 1, 4));
        refused(new RemoveSegments("a", A, 2, UNREAD), RefusalCode.CURSOR_BEHIND);
        refused(trim(11, 1, 11), RefusalCode.CURSOR_BEYOND);
        changes(trim(13, 2, 3));
        changesNothing(trim(4, 1, 4));
        assertThat(topic("a").missedFrom(new CursorPosition(1, 2))).isEqualTo(11);

        changes(new RemoveSegments("a", A, 2, UNREAD));

        assertThat(topic("a").startOffset()).isEqualTo(13);
        assertThat(topic("a").beginning()).isEqualTo(new CursorPosition(2, 3));
        assertThat(topic("a").missedFrom(new CursorPosition(1, 2))).isEqualTo(11);
    }

    @Test
    void trimHidesNoLaterEntriesIfItsSegmentLosesUnsyncedOnes() {
        changes(trim(8, 1, 8));
        changes(rollOver("a", 5));

        assertThat(topic("a").startOffset()).isEqualTo(5);
        assertThat(topic("a").beginning()).isEqualTo(new CursorPosition(1, 5));
    }

    @Test
    void producerCheckpointOnlyMovesForward() {
        changes(rollOver("a", 1));
        changes(new CheckpointProducers("a", A, 2, new byte[] {2}));
        changesNothing(new CheckpointProducers("a", A, 1, new byte[] {1}));
        refused(new CheckpointProducers("a", A, 3, new byte[0]), RefusalCode.UNKNOWN_SEGMENT);

        assertThat(topic("a").producers()).contains(ProducerCheckpoint.of(2, new byte[] {2}));
        assertThatThrownBy(
                        () -> ProducerCheckpoint.of(1, new byte[ProducerCheckpoint.BYTES_MAX + 1]))
                .hasMessageContaining("at most 262144 bytes");
    }

    @Test
    void patchAppliesOnceAndOnlyToItsOwnBase() {
        var base = ProducerCheckpoint.of(1, new byte[] {1});
        var revised = ProducerCheckpoint.of(1, new byte[] {2});
        var next = ProducerCheckpoint.of(2, new byte[] {3});
        changes(new CheckpointProducers("a", A, base));
        refused(PatchProducers.between("a", A, base, next), RefusalCode.UNKNOWN_SEGMENT);
        changes(rollOver("a", 1));

        changes(PatchProducers.between("a", A, base, revised));
        changesNothing(PatchProducers.between("a", A, base, revised));
        refused(PatchProducers.between("a", A, base, next), RefusalCode.WRONG_STATE);
        changes(PatchProducers.between("a", A, revised, next));
        changesNothing(PatchProducers.between("a", A, base, next));

        assertThat(topic("a").producers()).contains(next);
    }

    @Test
    void patchCarriesLittleMoreThanTheNewBytes() {
        var random = new Random(1);
        for (int round = 0; round < 200; round++) {
            var old = new byte[random.nextInt(4_000)];
            var added = new byte[random.nextInt(50)];
            random.nextBytes(old);
            random.nextBytes(added);
            int cut = random.nextInt(old.length + 1);
            int kept = random.nextInt(old.length - cut + 1);
            var bytes =
                    ByteBuffer.allocate(added.length + cut + kept)
                            .put(added)
                            .put(old, 0, cut)
                            .put(old, old.length - kept, kept);
            var base = ProducerCheckpoint.of(1, old);
            var next = ProducerCheckpoint.of(2, bytes.array());

            var patch = PatchProducers.between("a", A, base, next);

            assertThat(patch.applyTo(base)).contains(next);
            assertThat(patch.pieces())
                    .hasSizeLessThan(4)
                    .allMatch(piece -> piece.base64().length() < 200);
        }
    }

    @Test
    void patchKeepsItsFormat() throws IOException {
        String kept = "these bytes are in both checkpoints";
        var base = ProducerCheckpoint.of(1, kept.getBytes(UTF_8));
        var next = ProducerCheckpoint.of(1, ("new " + kept).getBytes(UTF_8));
        changes(new CheckpointProducers("a", A, base));

        GoldenCommands.assertMatch(
                "producers-level-10.jsonl",
                state,
                List.of(PatchProducers.between("a", A, base, next)));
    }

    @Test
    void kafkaAddressLastsUntilItIsClearedOrItsNodeIsRemoved() {
        var address = Optional.of(new KafkaAddress("h", 9092));
        changes(new SetKafkaAddress(1, "s1", 1, address));
        changes(new SetKafkaAddress(3, "s3", 1, address));
        refused(new SetKafkaAddress(1, "s1", 2, Optional.empty()), RefusalCode.TOO_LATE);
        assertThat(state.kafkaAddress(1)).isEqualTo(address);

        changes(new SetKafkaAddress(1, "s1", 1, Optional.empty()));
        changes(new MetadataCommand.RemoveNode(3, "s3"));

        assertThat(state.kafkaAddresses()).isEmpty();
    }

    @Test
    void commandsAndSnapshotKeepTheirFormat() throws IOException {
        var codec = new MetadataCodec();
        var lines = new ArrayList<String>();
        for (MetadataCommand command :
                List.of(
                        creation("orders", 2),
                        new AddPartitions("a", A, 1, placements(1)),
                        settings("a", Map.of("k", "v"), Set.of("old")),
                        trim(2, 1, 2),
                        new CheckpointProducers("a", A, 1, new byte[] {1, 2, 3}),
                        new SetKafkaAddress(
                                1, "s1", 1, Optional.of(new KafkaAddress("h", 9092))))) {
            var proposal = new Proposal(new ProposalId(1, "s1", lines.size() + 1), command);
            byte[] encoded = codec.encodeProposal(proposal);
            assertThat(codec.decodeProposal(encoded)).isEqualTo(proposal);
            lines.add(new String(encoded, UTF_8));
            changes(command);
        }
        lines.add(new String(codec.encodeState(state), UTF_8));

        try (InputStream golden =
                getClass().getResourceAsStream("/format-1/records-level-6.jsonl")) {
            assertThat(new String(golden.readAllBytes(), UTF_8).lines()).isEqualTo(lines);
        }
        assertThat(codec.decodeState(codec.encodeState(state))).isEqualTo(state);
    }

    private CreatePartitionedTopic creation(String name, int partitions) {
        return new CreatePartitionedTopic(
                name,
                placements(partitions),
                1,
                Optional.of(UNREAD),
                new TreeMap<>(Map.of("cleanup.policy", "compact")));
    }

    private List<Placement> placements(int count) {
        return ReplicaPlacement.spread(state, 1, 1, count, Set.of(1, 2, 3));
    }

    private ChangeSettings settings(String name, Map<String, String> set, Set<String> removed) {
        return new ChangeSettings(
                name, topic(name).id(), new TreeMap<>(set), new TreeSet<>(removed));
    }

    private static Trim trim(long topicOffset, int segment, long offset) {
        return new Trim("a", A, new TrimPoint(topicOffset, new CursorPosition(segment, offset)));
    }

    private RollOver rollOver(String name, long count) {
        SegmentMetadata open = topic(name).lastSegment();
        return new RollOver(
                new SegmentId(name, open.number()),
                open.epoch(),
                open.leaderStore(),
                count,
                CursorPosition.START,
                Placement.single(1));
    }

    private TopicMetadata topic(String name) {
        return state.topic(name).orElseThrow();
    }

    private void changes(MetadataCommand command) {
        assertThat(apply(command)).isEqualTo(new Outcome.Applied(state.version(), true));
    }

    private void changesNothing(MetadataCommand command) {
        assertThat(apply(command)).isEqualTo(new Outcome.Applied(state.version(), false));
    }

    private void refused(MetadataCommand command, RefusalCode code) {
        assertThat(apply(command))
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.code()).isEqualTo(code));
    }

    private Outcome apply(MetadataCommand command) {
        ClusterMetadata.Transition step = state.apply(command);
        state = step.next();
        return step.outcome();
    }
}
