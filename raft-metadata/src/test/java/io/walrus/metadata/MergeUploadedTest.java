package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.Placement;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Segments 1 to 3 are uploaded and have a replica, and a pass is running. */
final class MergeUploadedTest {
    private static final SegmentId FIRST = new SegmentId("a", 1);
    private static final SegmentId SECOND = new SegmentId("a", 2);

    private final TieredState state = new TieredState();

    @BeforeEach
    void uploadThreeSegments() {
        for (int number = 1; number <= 3; number++) {
            var id = new SegmentId("a", number);
            state.apply(state.roll("a", 1));
            state.apply(state.begin(id, "o/" + number), TieredState.publish(id, "o/" + number));
        }
        state.apply(pass(1));
    }

    @Test
    void mergedSegmentHasReplicasAndAManifestAndNoPieceExpires() throws IOException {
        MergeUploaded merge = merge("o/m1", 14);
        var group =
                new MetadataCommand.CreateTopic(
                        new GroupTopic(state.topic("a").id(), "workers").name(),
                        Placement.single(1));
        GoldenCommands.assertMatch(
                "merges-and-origins-level-12.jsonl", state.view, List.of(merge, group));

        state.apply(merge, merge, pass(2));
        state.apply(merge("o/m2", 21));

        assertThat(state.row(FIRST).replicas()).containsExactly(1);
        assertThat(state.row(FIRST).remote())
                .contains(new RemoteCopy("o/m2", true, 900, 77, 21, 2_000, List.of(), false));
        assertThat(state.tiering().uploads()).isEmpty();
        assertThat(state.tiering().garbage()).isEqualTo(Map.of("o/m1", Tiering.Garbage.EXPIRED));
    }

    @Test
    void mergeIsRefusedAfterItsInputsItsUploadOrItsPassHaveChanged() {
        MergeUploaded merge = merge("o/m", 14);

        assertThat(
                        List.of(
                                new TieringCommand.Offload(SECOND, "o/2"),
                                new TieringCommand.MarkCopy(SECOND, "o/2", true),
                                new TieringCommand.AbandonUploads(List.of("o/m")),
                                pass(2)))
                .map(change -> GoldenCommands.applied(state.view, change))
                .noneMatch(changed -> changed.apply(merge).outcome().isApplied());
    }

    @Test
    void acceptingTheLossOfAllReplicasAndOnePieceSparesTheOtherPieces() {
        state.apply(merge("o/m", 14));
        state.apply(new TieringCommand.MarkCopy(FIRST, "o/m", true), state.join(1, "new"));
        assertThat(state.row(FIRST).isOffloaded()).as("the old store may still return").isFalse();

        state.apply(new GiveUpSegment(FIRST, state.topic("a").id(), true));

        assertThat(state.row(FIRST).isGivenUp()).isFalse();
        assertThat(state.row(FIRST).awaitsDivision(state.view)).isTrue();
    }

    @Test
    void localSegmentGetsNoManifestBeforeTheUpgrade() {
        assertThat(state.view.apply(state.begin(FIRST, "o/m")).outcome().isApplied()).isFalse();
    }

    private MetadataCommand pass(long generation) {
        return new CompactionCommand.BeginCompaction("a", state.topic("a").id(), generation);
    }

    /** Begins the upload of a manifest, and returns the merge of the first two segments. */
    private MergeUploaded merge(String key, long records) {
        state.apply(
                new MetadataCommand.UseFeatureLevel(FeatureLevel.RESILIENCE),
                state.begin(FIRST, key));
        TopicMetadata topic = state.topic("a");
        List<SegmentMetadata> run = topic.segments().subList(0, 2);
        var fold = FoldCommand.Fold.of(topic, run, key, 77);
        long generation = topic.compaction().orElseThrow().generation();
        var output = new Compacted(generation, records, 0, Compacted.allPartsOf(run), true);
        return new MergeUploaded(
                new CompactionCommand.PublishCompacted(
                        "a",
                        topic.id(),
                        fold.inputs(),
                        List.of(state.replica(1)),
                        output,
                        TieredState.SIZE),
                fold);
    }
}
