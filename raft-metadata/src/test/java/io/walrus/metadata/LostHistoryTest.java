package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.internal.InternalCommands;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the metadata records so that nodes can recognize the data of a history that it has lost. */
final class LostHistoryTest {
    private static final SegmentId FIRST = new SegmentId("orders", 1);

    private ClusterMetadata state = ClusterMetadata.EMPTY;

    @BeforeEach
    void twoNodes() {
        apply(new MetadataCommand.FoundCluster("c", 1, 1));
        register(1, 1);
        register(2, 1);
        apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RESILIENCE));
    }

    @Test
    void nothingIsRecordedBeforeTheUpgradeAndAllEarlierIdsCountAsDeleted() {
        long id = create("orders", 1);
        assertThat(state.identityOf(FIRST, id, 0)).isZero();
        apply(new MetadataCommand.DeleteTopic("orders", id));
        assertThat(state.deleted()).isEmpty();
        assertThat(state.accountsFor("orders", id)).isTrue();

        upgrade();

        assertThat(state.accountsFor("orders", id)).isTrue();
        assertThat(state.accountsFor("orders", state.version())).isFalse();
    }

    @Test
    void deletionCoversAllPartitionsAndNoOtherName() {
        upgrade();
        long first = create("orders", 1);
        apply(new PartitionCommand.AddPartitions("orders", first, 1, List.of(Placement.single(1))));
        long second = state.topic("orders@1").orElseThrow().id();
        apply(new MetadataCommand.DeleteTopic("orders", first));

        assertThat(state.accountsFor("orders", first)).isTrue();
        assertThat(state.accountsFor("orders@1", second)).isTrue();
        assertThat(state.accountsFor("other", first)).isFalse();
        assertThat(state.accountsFor("orders", state.version())).isFalse();
    }

    @Test
    void boundedRecordNeverForgetsThatATopicWasDeleted() {
        upgrade();
        long unused = state.version();
        var ids = new TreeMap<String, Long>();
        for (int n = 0; n < DeletedTopics.TOPICS_MAX + 5; n++) {
            assertThat(state.accountsFor("unknown", unused))
                    .isEqualTo(n > DeletedTopics.TOPICS_MAX);
            long id = create("t" + n, 1);
            ids.put("t" + n, id);
            apply(new MetadataCommand.DeleteTopic("t" + n, id));
        }

        assertThat(state.deleted().orElseThrow().topics()).hasSize(DeletedTopics.TOPICS_MAX);
        ids.forEach((name, id) -> assertThat(state.accountsFor(name, id)).isTrue());
    }

    @Test
    void abandonedRestoreOfTheClusterCountsAsDeleted() {
        upgrade();
        apply(new OperationsCommand.BeginRestore("backup", 500, 0, 1, RetentionRule.EVERYTHING));
        assertThat(state.identityOf(FIRST, 400, 0)).isNotZero();
        apply(new RestoreCommand.AbortRestore("backup"));

        assertThat(state.accountsFor("orders", 400)).isTrue();
    }

    @Test
    void identityDependsOnTheRunOfTheLeader() {
        upgrade();
        ClusterMetadata fork = state;
        long first = state.version() + 1;
        create("orders", 1);
        long ofNode1 = state.identityOf(FIRST, first, 0);
        state = fork;
        create("orders", 2);
        long ofNode2 = state.identityOf(FIRST, first, 0);
        state = fork;
        register(1, 77);
        long later = create("orders", 1);

        assertThat(List.of(0L, ofNode1, ofNode2, state.identityOf(FIRST, later, 0)))
                .doesNotHaveDuplicates();
    }

    @Test
    void onlyTheFirstDigestOfASealedGenerationIsRecorded() {
        upgrade();
        long id = create("orders", 1);
        apply(new InternalCommands.RecordDigest(FIRST, id, 0, 1));
        apply(
                new MetadataCommand.RollOver(
                        FIRST, 1, "s1", 3, CursorPosition.START, Placement.single(1)));
        apply(new InternalCommands.RecordDigest(FIRST, id, 1, 2));
        apply(new InternalCommands.RecordDigest(FIRST, id, 0, 3));
        apply(new InternalCommands.RecordDigest(FIRST, id, 0, 4));

        SegmentMetadata sealed = state.segment(FIRST).orElseThrow();
        assertThat(sealed.digest()).isEqualTo(3);
        assertThat(sealed.withCompacted(new Compacted(1, 2, 0, sealed.parts())).digest()).isZero();
    }

    @Test
    void formatsStayTheSame() throws IOException {
        upgrade();
        long gone = create("gone", 1);
        long id = create("orders", 1);
        var settings =
                Map.of("cleanup.policy", "compact", TopicSettings.COMPACTION_ENABLED, "true");
        apply(
                new PartitionCommand.ChangeSettings(
                        "orders", id, new TreeMap<>(settings), new TreeSet<>()));
        apply(
                new MetadataCommand.RollOver(
                        FIRST, 1, "s1", 3, CursorPosition.START, Placement.single(2)));

        GoldenCommands.assertMatch(
                "identities-level-13.jsonl",
                state,
                List.of(
                        new MetadataCommand.DeleteTopic("gone", gone),
                        new InternalCommands.RecordDigest(FIRST, id, 0, -42),
                        new CompactionCommand.BeginCompaction("orders", id, 1)));
    }

    private void upgrade() {
        apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.INTEGRITY));
    }

    private void register(int id, long boot) {
        apply(
                new MetadataCommand.RegisterNode(
                        new NodeMetadata(id, "h:" + id, "h", id, "s" + id, boot), ""));
    }

    private long create(String topic, int leader) {
        apply(new MetadataCommand.CreateTopic(topic, Placement.single(leader)));
        return state.version();
    }

    private void apply(MetadataCommand command) {
        state = GoldenCommands.applied(state, command);
    }
}
