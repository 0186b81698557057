package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CompactionCommand.BeginCompaction;
import io.walrus.metadata.CompactionCommand.BeginRenumbering;
import io.walrus.metadata.CompactionCommand.EndCompaction;
import io.walrus.metadata.CompactionCommand.InUse;
import io.walrus.metadata.CompactionCommand.Input;
import io.walrus.metadata.CompactionCommand.PublishCompacted;
import io.walrus.metadata.MetadataCommand.ChangeReplica;
import io.walrus.metadata.MetadataCommand.Placement;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class CompactionCommandsTest {

    private static final String TOPIC = "changes";
    private static final SegmentId FIRST = new SegmentId(TOPIC, 1);
    private static final int COUNT = 10;

    private ClusterMetadata state = ClusterMetadata.EMPTY;

    @BeforeEach
    void compactedTopic() {
        applied(new MetadataCommand.FoundCluster("c", 1, 1));
        for (int id = 1; id <= 2; id++) {
            applied(
                    new MetadataCommand.RegisterNode(
                            new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1), ""));
        }
        applied(new MetadataCommand.UseFeatureLevel(FeatureLevel.RECOVERY));
        applied(new MetadataCommand.CreateTopic(TOPIC, Placement.single(1)));
        var settings =
                Map.of("cleanup.policy", "compact", TopicSettings.COMPACTION_ENABLED, "true");
        applied(
                new PartitionCommand.ChangeSettings(
                        TOPIC, topic().id(), new TreeMap<>(settings), new TreeSet<>()));
    }

    @Test
    void supersededPassCannotPublish() {
        roll(2);
        applied(new BeginCompaction(TOPIC, topic().id(), 1));
        applied(new BeginCompaction(TOPIC, topic().id(), 2));

        assertThat(state.apply(merge(1, 2)).outcome().isApplied()).isFalse();
        applied(merge(2, 2));
    }

    @Test
    void changeOfReplicasMustNameTheGeneration() {
        roll(2);
        applied(new BeginCompaction(TOPIC, topic().id(), 1));
        applied(merge(1, 2));
        var add = new ChangeReplica(FIRST, topic().id(), new Replica(2, "s2"), true);

        assertThat(state.apply(add).outcome().isApplied()).isFalse();
        assertThat(state.apply(InGeneration.of(2, add)).outcome().isApplied()).isFalse();
        applied(InGeneration.of(1, add));
        assertThat(topic().firstSegment().holders(state)).containsExactly(1, 2);
    }

    @Test
    void joinedPartsNeverMakeAnOldPlaceSkip() {
        int segments = PartLimit.PARTS_MAX + 10;
        roll(segments);
        applied(new BeginCompaction(TOPIC, topic().id(), 1));
        applied(merge(1, segments));
        applied(new EndCompaction(TOPIC, topic().id(), 1, 0, 0, List.of()));
        assertThat(topic().firstSegment().parts()).as("readers were not stopped").hasSize(segments);
        applied(new BeginCompaction(TOPIC, topic().id(), 2));
        assertThat(state.apply(new BeginRenumbering(TOPIC, topic().id(), 1)).outcome().isApplied())
                .isFalse();
        applied(new BeginRenumbering(TOPIC, topic().id(), 2));
        applied(new EndCompaction(TOPIC, topic().id(), 2, 0, 0, List.of(new InUse(200, 200))));

        assertThat(topic().firstSegment().parts()).hasSizeLessThan(PartLimit.PARTS_MAX);
        for (int number = 1; number <= segments; number++) {
            long now =
                    topic().partFrom(number)
                            .orElseThrow()
                            .storedOffsetOf(new CursorPosition(number, 3));
            long original = (number - 1L) * COUNT + 3;
            assertThat(now).isBetween(number == 200 ? original : 0, original);
        }
    }

    @Test
    void formatsOfCompactionStayTheSame() throws IOException {
        roll(3);
        long id = topic().id();
        GoldenCommands.assertMatch(
                "compaction-level-9.jsonl",
                state,
                List.of(
                        new BeginCompaction(TOPIC, id, 1),
                        merge(1, 2),
                        InGeneration.of(
                                1, new ChangeReplica(FIRST, id, new Replica(2, "s2"), true)),
                        new BeginRenumbering(TOPIC, id, 1),
                        new EndCompaction(
                                TOPIC, id, 1, 2 * COUNT, 5_000, List.of(new InUse(1, 2)))));
    }

    @Test
    void topicWithoutCompactionIsMergedOnlyAtItsLevelAndLosesNothing() {
        roll(3);
        turnCompactionOff();
        var begin = new BeginCompaction(TOPIC, topic().id(), 1);
        assertThat(state.apply(begin).outcome().isApplied()).isFalse();
        applied(new MetadataCommand.UseFeatureLevel(FeatureLevel.SAFEGUARDS));
        applied(begin);
        List<SegmentMetadata> originals = topic().segments();

        assertThat(
                        List.of(
                                merge(1, 3),
                                mergeOnly(3 * COUNT - 1, 3),
                                mergeOnly(3 * COUNT, 2),
                                new BeginRenumbering(TOPIC, topic().id(), 1)))
                .noneMatch(command -> state.apply(command).outcome().isApplied());
        applied(mergeOnly(3 * COUNT, 3));

        assertThat(topic().segments()).hasSize(2);
        assertThat(topic().mayBeCompacted()).isFalse();
        assertThat(topic().unmerged(all -> true).segments())
                .usingRecursiveFieldByFieldElementComparatorOnFields(
                        "number", "baseOffset", "count")
                .isEqualTo(originals);
    }

    @Test
    void formatOfMergedSegmentsStaysTheSame() throws IOException {
        roll(3);
        turnCompactionOff();
        applied(new MetadataCommand.UseFeatureLevel(FeatureLevel.SAFEGUARDS));

        GoldenCommands.assertMatch(
                "merged-level-10.jsonl",
                state,
                List.of(new BeginCompaction(TOPIC, topic().id(), 1), mergeOnly(3 * COUNT, 3)));
    }

    private void turnCompactionOff() {
        applied(
                new PartitionCommand.ChangeSettings(
                        TOPIC,
                        topic().id(),
                        new TreeMap<>(),
                        new TreeSet<>(topic().settings().keySet())));
    }

    /** Merges the first three segments, and claims to have kept all of them. */
    private PublishCompacted mergeOnly(long records, int parts) {
        PublishCompacted all = merge(1, 3);
        return new PublishCompacted(
                TOPIC,
                topic().id(),
                all.inputs(),
                all.holders(),
                new Compacted(1, records, 0, all.compacted().parts().subList(0, parts), true),
                all.size());
    }

    private void roll(int segments) {
        for (int number = 1; number <= segments; number++) {
            applied(
                    new MetadataCommand.RollOver(
                            new SegmentId(TOPIC, number),
                            topic().epoch(),
                            "s1",
                            COUNT,
                            CursorPosition.START,
                            Placement.single(1)));
        }
    }

    /** Merges the first segments, and leaves one record in each. */
    private PublishCompacted merge(long generation, int segments) {
        List<SegmentMetadata> inputs = topic().segments().subList(0, segments);
        return new PublishCompacted(
                TOPIC,
                topic().id(),
                inputs.stream().map(Input::of).toList(),
                List.of(new Replica(1, "s1")),
                new Compacted(
                        generation, segments, 1, Compacted.partsOf(inputs, (start, end) -> true)),
                new SegmentSize(segments, 100, 1_000, 2_000));
    }

    private TopicMetadata topic() {
        return state.topic(TOPIC).orElseThrow();
    }

    private void applied(MetadataCommand command) {
        ClusterMetadata.Transition step = state.apply(command);
        assertThat(step.outcome().isApplied()).as("%s: %s", command, step.outcome()).isTrue();
        state = step.next();
    }
}
