package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FoldCommand.Fold;
import io.walrus.metadata.FoldCommand.Output;
import io.walrus.metadata.FoldCommand.Unfold;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.Tiering.Garbage;
import io.walrus.metadata.TieringCommand.CheckpointCatalog;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Segments 1 to 6 are sealed. Segment 3 is empty, and 6 is the only other one with a replica. */
final class FoldCommandsTest {
    private static final String TOPIC = "history";
    private static final SegmentId FIRST = new SegmentId(TOPIC, 1);
    private static final int COUNT = 10;

    private ClusterMetadata state = ClusterMetadata.EMPTY;

    @BeforeEach
    void offloadedSegments() {
        applied(new MetadataCommand.FoundCluster("c", 1, 1));
        applied(new MetadataCommand.RegisterNode(new NodeMetadata(1, "h:1", "h", 1, "s1", 1), ""));
        applied(new MetadataCommand.UseFeatureLevel(FeatureLevel.SAFEGUARDS));
        applied(new TieringCommand.UseObjectStore("s3://bucket/prefix", "own"));
        applied(new MetadataCommand.CreateTopic(TOPIC, Placement.single(1)));
        applied(
                new PartitionCommand.ChangeSettings(
                        TOPIC,
                        topic().id(),
                        new TreeMap<>(Map.of(TopicSettings.REMOTE_STORAGE, "true")),
                        new TreeSet<>()));
        for (int number = 1; number <= 6; number++) {
            var id = new SegmentId(TOPIC, number);
            applied(
                    new MetadataCommand.RollOver(
                            id,
                            topic().epoch(),
                            "s1",
                            number == 3 ? 0 : COUNT,
                            CursorPosition.START,
                            Placement.single(1)));
            if (number != 3) {
                Output piece = piece(number);
                begin(number, piece.copy().key());
                applied(new TieringCommand.PublishUpload(id, piece.copy(), piece.size()));
            }
        }
        for (int number : List.of(1, 2, 4, 5)) {
            applied(new TieringCommand.Offload(new SegmentId(TOPIC, number), "own/" + number));
        }
    }

    @Test
    void foldedSegmentKeepsPlacesOffsetsAndTheTrim() {
        state = state.withTopic(topic().withTrim(new TrimPoint(13, new CursorPosition(2, 3))));
        TopicMetadata before = topic();
        Fold fold = fold(5, "own/m");

        applied(fold);
        applied(fold);

        SegmentMetadata folded = topic().firstSegment();
        assertThat(topic().segments()).map(SegmentMetadata::number).containsExactly(1, 6, 7);
        assertThat(folded.isOffloaded()).isTrue();
        assertThat(folded.epoch()).isEqualTo(before.firstSegment().epoch());
        assertThat(folded.size()).contains(new SegmentSize(40, 4_000, 100, 501));
        assertThat(folded.remote())
                .contains(new RemoteCopy("own/m", true, 1_200, 77, 40, 5, List.of(), false));
        assertThat(topic().trim()).isEqualTo(before.trim());
        assertThat(topic().wasCompacted()).isFalse();
        assertThat(state.tiering().orElseThrow().uploads()).isEmpty();
        assertSamePlaces(before);
    }

    @Test
    void piecesExpireOnlyWithTheirEntries() {
        applied(fold(2, "own/m1"));
        applied(fold(3, "own/m2"));

        assertThat(garbage()).isEqualTo(Map.of("own/m1", Garbage.EXPIRED));
        assertThat(topic().firstSegment().generation()).isEqualTo(2);

        applied(
                new MetadataCommand.RemoveSegments(
                        TOPIC, topic().id(), 5, RetentionRule.EVERYTHING));
        assertThat(garbage())
                .isEqualTo(
                        Map.of("own/m1", Garbage.EXPIRED, "own/m2", Garbage.EXPIRED_WITH_PIECES));
    }

    @Test
    void foldIsRefusedAfterAnyChangeThatItDependsOn() {
        Fold fold = fold(4, "own/m");
        ClusterMetadata planned = state;

        for (MetadataCommand change :
                List.of(
                        new TieringCommand.AbandonUploads(List.of("own/m")),
                        new TieringCommand.MarkCopy(new SegmentId(TOPIC, 4), "own/4", true),
                        new MetadataCommand.RemoveSegments(
                                TOPIC, topic().id(), 2, RetentionRule.EVERYTHING),
                        new CompactionCommand.BeginCompaction(TOPIC, topic().id(), 1))) {
            state = GoldenCommands.applied(planned, change);
            refused(fold);
        }
    }

    @Test
    void segmentWithReplicasIsNotFolded() {
        refused(fold(6, "own/m"));
    }

    @Test
    void piecesMustNameTheirAbortedTransactions() {
        Fold stale = fold(4, "own/m");
        state =
                state.withTopic(
                        topic().withTransactions(
                                        new TransactionCheckpoint(
                                                6,
                                                List.of(),
                                                List.of(
                                                        new TransactionCheckpoint.Aborted(
                                                                9, 2, 4)))));
        Fold current = fold(4, "own/m");

        refused(stale);
        applied(current);
        assertThat(current.copies())
                .map(RemoteCopy::aborted)
                .isEqualTo(List.of(List.of(), List.of(9L), List.of()));
    }

    @Test
    void unfoldingGivesEachPieceAnIntactSegmentEvenAfterALoss() {
        TopicMetadata before = topic();
        applied(fold(5, "own/m"));
        refused(unfold(1, 2, 4, 5));
        applied(new TieringCommand.MarkCopy(FIRST, "own/m", true));
        state =
                state.withTopic(
                        SegmentCommands.replaced(
                                topic(), topic().firstSegment().withLoss(Loss.SKIPPED)));

        applied(unfold(1, 2, 4, 5));

        assertThat(topic().segments().subList(0, 4))
                .allMatch(one -> one.isOffloaded() && !one.isLost(state) && one.generation() == 2)
                .map(
                        one ->
                                new Output(
                                        one.number(),
                                        one.size().orElseThrow(),
                                        one.remote().orElseThrow()))
                .isEqualTo(unfold(1, 2, 4, 5).outputs());
        assertThat(garbage()).isEqualTo(Map.of("own/m", Garbage.EXPIRED));
        assertSamePlaces(before);
    }

    @Test
    void piecesMustCoverTheFoldedSegmentExactly() {
        applied(fold(5, "own/m"));
        applied(new TieringCommand.MarkCopy(FIRST, "own/m", true));

        Stream.of(
                        unfold(),
                        unfold(1, 2, 4),
                        unfold(2, 4, 5),
                        unfold(1, 4, 2, 5),
                        unfold(1, 2, 4, 5, 9))
                .forEach(this::refused);
    }

    /** The catalog in the store still names the lost manifest, so an attach may find no piece. */
    @ParameterizedTest
    @CsvSource({"12, false", "13, true"})
    void piecesOfALostManifestAwaitTheNextCatalog(int level, boolean areUnlisted) {
        applied(fold(3, "own/m"));
        applied(new MetadataCommand.UseFeatureLevel(level));
        applied(new CheckpointCatalog(TOPIC, topic().id(), "own", List.of("own/m")));
        applied(new TieringCommand.MarkCopy(FIRST, "own/m", true));

        applied(unfold(1, 2));

        assertThat(topic().segments().subList(0, 2))
                .map(piece -> CatalogCheckpoint.isUnlisted(state, topic(), piece))
                .containsOnly(areUnlisted);
    }

    @Test
    void formatsOfFoldingStayTheSame() throws IOException {
        Fold fold = fold(3, "own/m");
        GoldenCommands.assertMatch(
                "folding-level-10.jsonl",
                state,
                List.of(fold, new TieringCommand.MarkCopy(FIRST, "own/m", true), unfold(1, 2)));
    }

    private void assertSamePlaces(TopicMetadata before) {
        assertThat(topic().unmerged(all -> true).segments())
                .usingRecursiveFieldByFieldElementComparatorOnFields(
                        "number", "baseOffset", "count")
                .isEqualTo(before.segments());
    }

    private Fold fold(int segments, String key) {
        begin(1, key);
        return Fold.of(topic(), topic().segments().subList(0, segments), key, 77);
    }

    private static Unfold unfold(int... numbers) {
        return new Unfold(
                FIRST, "own/m", IntStream.of(numbers).mapToObj(FoldCommandsTest::piece).toList());
    }

    private static Output piece(int number) {
        return new Output(
                number,
                new SegmentSize(COUNT, 1_000, 100L * number, 100L * number + 1),
                RemoteCopy.of("own/" + number, 300, 50, COUNT, number));
    }

    private void begin(int number, String key) {
        long generation = topic().segment(number).orElseThrow().generation();
        applied(
                new TieringCommand.BeginUpload(
                        key,
                        new Tiering.Upload(
                                1, 1, new SegmentId(TOPIC, number), topic().id(), generation)));
    }

    private Map<String, Garbage> garbage() {
        return state.tiering().orElseThrow().garbage();
    }

    private TopicMetadata topic() {
        return state.topic(TOPIC).orElseThrow();
    }

    private void applied(MetadataCommand command) {
        state = GoldenCommands.applied(state, command);
    }

    private void refused(MetadataCommand command) {
        assertThat(state.apply(command).outcome()).isInstanceOf(Outcome.Refused.class);
    }
}
