package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** The rules for segments whose objects belong to another cluster. */
final class AttachedCopiesTest {
    private static final SegmentId FIRST = new SegmentId("b", 1);
    private static final RemoteCopy PIECE = RemoteCopy.of("o/9/0/1-1-b", 300, 40, 7, 2_000);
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

    private List<MetadataCommand> attachAndUnfold() {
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
                                        List.of(new Compacted.Part(1, 0), new Compacted.Part(2, 7)),
                                        true))
                        .withRemote(MANIFEST);
        TopicMetadata partition =
                TopicMetadata.begun("b", state.view.version() + 1, folded)
                        .withSegments(List.of(folded, open(3, 7)));
        return List.of(
                new RestoreCommand.BeginTopicRestore("attach", List.of("b"), 1),
                new OperationsCommand.StagePartition("attach", partition),
                new OperationsCommand.FinishRestore("attach", 1, 0),
                new TieringCommand.MarkCopy(FIRST, MANIFEST.key(), true),
                new FoldCommand.Unfold(
                        FIRST,
                        MANIFEST.key(),
                        List.of(new FoldCommand.Output(1, TieredState.SIZE, PIECE))));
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
