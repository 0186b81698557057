package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** The rules for segments whose objects belong to another cluster. */
final class AttachedCopiesTest {
    private static final SegmentId FIRST = new SegmentId("b", 1);
    private static final RemoteCopy PIECE = RemoteCopy.of("o/9/0/1-1-b", 300, 40, 7, 2_000);
    private static final RemoteCopy MERGED = PIECE.at("/old");
    private static final RemoteCopy MANIFEST =
            new RemoteCopy("/old#o/9/0/1-2-a", true, 300, 40, 7, 2_000, List.of(), false);

    private final TieredState state = new TieredState();

    @Test
    void attachedManifestIsUnfoldedInAClusterWithoutAStore() throws IOException {
        state.view = ClusterMetadata.EMPTY;
        state.apply(new MetadataCommand.FoundCluster("c", 1, 1), state.join(1, "s1"));
        List<MetadataCommand> commands = attachAndUnfold();
        GoldenCommands.assertMatch("attached-level-11.jsonl", state.view, commands);

        commands.forEach(state::apply);

        assertThat(state.row(FIRST).remote()).contains(PIECE.at("/old"));
        assertThat(state.view.featureLevel()).isEqualTo(FeatureLevel.OWNERSHIP);
    }

    @Test
    void attachedObjectsAreNeitherFoldedNorGarbage() {
        attachAndUnfold().forEach(state::apply);
        assertThat(FoldCommand.Fold.accepts(state.topic("b"), state.row(FIRST))).isFalse();

        state.apply(new MetadataCommand.DeleteTopic("b", state.topic("b").id()));

        assertThat(state.tiering().garbage()).isEmpty();
    }

    @Test
    void mergedObjectIsGivenUpOnlyAfterItsDivision() throws IOException {
        state.view = ClusterMetadata.EMPTY;
        state.apply(new MetadataCommand.FoundCluster("c", 1, 1), state.join(1, "s1"));
        var second = new SegmentId("b", 2);
        long topicId = state.view.version() + 1;
        var commands = new ArrayList<>(attachAndMark(MERGED, 3));
        commands.add(new GiveUpSegment(FIRST, topicId, true));
        commands.add(division(slice(1, 0, 3, false), slice(2, 3, 4, true)));

        GoldenCommands.assertMatch("slices-level-11.jsonl", state.view, commands);
        commands.forEach(state::apply);
        assertThat(state.row(second).isMissing(state.view)).isTrue();
        state.apply(new GiveUpSegment(second, topicId, true));

        assertThat(state.row(FIRST).isLost(state.view)).isFalse();
        assertThat(state.row(second).isGivenUp()).isTrue();
        assertThat(state.row(second).baseOffset()).hasValue(3);
    }

    @Test
    void slicesMustCoverTheOriginalSegmentsExactly() {
        attachAndMark(MERGED, 3).forEach(state::apply);

        assertThat(
                        List.of(
                                division(slice(1, 0, 3, false)),
                                division(slice(2, 0, 7, false)),
                                division(slice(1, 0, 4, false), slice(2, 4, 3, true)),
                                division(slice(1, 0, 3, false), slice(2, 0, 4, true)),
                                division(slice(1, 0, 3, false), slice(3, 3, 4, true))))
                .allMatch(command -> command.featureLevel() == FeatureLevel.OWNERSHIP)
                .noneMatch(command -> state.view.apply(command).outcome().isApplied());
    }

    private static MetadataCommand division(FoldCommand.Output... slices) {
        return new FoldCommand.Unfold(FIRST, MERGED.key(), List.of(slices));
    }

    private static FoldCommand.Output slice(int number, long start, long count, boolean isMissing) {
        return new FoldCommand.Output(
                number,
                new SegmentSize(count, 200, 1_000, 2_000),
                RemoteCopy.of(MERGED.sliceKey(start, 7), 100, 40, count, 2_000)
                        .withMissing(isMissing));
    }

    private List<MetadataCommand> attachAndUnfold() {
        var commands = new ArrayList<>(attachAndMark(MANIFEST, 7));
        commands.add(
                new FoldCommand.Unfold(
                        FIRST,
                        MANIFEST.key(),
                        List.of(new FoldCommand.Output(1, TieredState.SIZE, PIECE))));
        return commands;
    }

    private List<MetadataCommand> attachAndMark(RemoteCopy copy, long secondStart) {
        SegmentMetadata folded =
                open(1, 0)
                        .sealed(7, List.of())
                        .withoutReplicas()
                        .withSize(TieredState.SIZE)
                        .withCompacted(
                                new Compacted(
                                        1,
                                        7,
                                        7,
                                        List.of(
                                                new Compacted.Part(1, 0),
                                                new Compacted.Part(2, secondStart)),
                                        true))
                        .withRemote(copy);
        TopicMetadata partition =
                TopicMetadata.begun("b", state.view.version() + 1, folded)
                        .withSegments(List.of(folded, open(3, 7)));
        return List.of(
                new RestoreCommand.BeginTopicRestore("attach", List.of("b"), 1),
                new OperationsCommand.StagePartition("attach", partition),
                new OperationsCommand.FinishRestore("attach", 1, 0),
                new TieringCommand.MarkCopy(FIRST, copy.key(), true));
    }

    private static SegmentMetadata open(int number, long baseOffset) {
        return new SegmentMetadata(
                number,
                OptionalLong.of(baseOffset),
                SegmentState.OPEN,
                number,
                1,
                "",
                0,
                List.of(1),
                OptionalLong.empty());
    }
}
