package io.walrus.node.operation.cursor;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.segment.read.EntryCollector;
import io.walrus.node.segment.read.EntryForm;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.segment.read.ReadBatches;
import io.walrus.node.storage.format.StoredTopic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Who may move the shared cursor, and from where on, while segments change hands. */
class CursorSourceTest {

    private static final CursorPosition AT_FAILOVER = new CursorPosition(1, 2);
    private static final CursorPosition TOLD_LATE = new CursorPosition(1, 5);

    private final FakeMetadata metadata = new FakeMetadata();
    private final FakeStore store = new FakeStore();
    private final FakeSegments segments = new FakeSegments();
    private boolean ownsCursor = true;
    private CursorSource entries;

    @BeforeEach
    void nodeTwoGetsTheTopicFromNodeOneWhichIsAway() {
        metadata.apply(new MetadataCommand.FoundCluster("cluster", 1, 1));
        for (int node = 1; node <= 2; node++) {
            metadata.apply(
                    new MetadataCommand.RegisterNode(
                            new NodeMetadata(node, "h:" + node, "h", node, "store-" + node, 1),
                            ""));
        }
        metadata.apply(new MetadataCommand.CreateTopic("events", Placement.single(1)));
        metadata.apply(
                new MetadataCommand.BeginSeal(
                        first(), segment().epoch(), Optional.of(Placement.single(2))));
        entries =
                new CursorSource(
                        StoredTopic.of(metadata.view().topic("events").orElseThrow()),
                        metadata::view,
                        () -> ownsCursor,
                        segments,
                        store);
    }

    private static SegmentId first() {
        return new SegmentId("events", 1);
    }

    private SegmentMetadata segment() {
        return metadata.view().segment(first()).orElseThrow();
    }

    private void nodeOneComesBackAndTellsItsCount() {
        assertThat(
                        metadata.apply(
                                        new MetadataCommand.CompleteSeal(
                                                first(),
                                                segment().epoch(),
                                                "store-1",
                                                9,
                                                TOLD_LATE,
                                                Optional.empty()))
                                .isApplied())
                .isTrue();
    }

    @Test
    void cursorHasNoOwnerWhileACountIsUnknown() {
        assertThat(entries.term()).isEqualTo(SharedCursor.Source.NONE);
        nodeOneComesBackAndTellsItsCount();
        assertThat(entries.term()).isEqualTo(2);
        assertThat(entries.cursor(2).toCompletableFuture().join()).isEqualTo(TOLD_LATE);
    }

    @Test
    void cursorPastASegmentDoesNotNeedItsCount() {
        var next = new CursorPosition(2, 0);
        SegmentMetadata open = metadata.view().topic("events").orElseThrow().lastSegment();
        metadata.apply(
                new MetadataCommand.CheckpointCursor(
                        new SegmentId("events", 2), open.epoch(), next));
        assertThat(entries.term()).isEqualTo(2);
        assertThat(entries.cursor(2).toCompletableFuture().join()).isEqualTo(next);
        nodeOneComesBackAndTellsItsCount();
        assertThat(entries.cursor(2).toCompletableFuture().join()).isEqualTo(next);
    }

    @Test
    void aMissingNodeThatTellsItsCountWhileTheCursorIsLookedUpIsNotForgotten() {
        var cursor = new SharedCursor(entries, () -> false, () -> {});
        var got = new ArrayList<String>();
        store.place = new CompletableFuture<>();
        cursor.read(one(got));
        nodeOneComesBackAndTellsItsCount();
        store.place.complete(AT_FAILOVER);
        cursor.read(one(got));
        assertThat(got).doesNotContain("1:2").endsWith("1:5");
    }

    @Test
    void requestsOfAnOldTermAreRefused() {
        nodeOneComesBackAndTellsItsCount();
        assertThat(
                        entries.read(1, TOLD_LATE, EntryCollector.of(EntryForm.PAYLOAD, 1, 1))
                                .toCompletableFuture())
                .isCompletedExceptionally();
        assertThat(entries.moveCursor(1, TOLD_LATE).toCompletableFuture())
                .isCompletedExceptionally();
        assertThat(store.moved).isEmpty();
    }

    @Test
    void whoLostTheCursorWhileItReadDoesNotSayThatThereIsNothing() {
        nodeOneComesBackAndTellsItsCount();
        segments.found = new CompletableFuture<>();
        var read =
                entries.read(2, TOLD_LATE, EntryCollector.of(EntryForm.PAYLOAD, 1, 1))
                        .toCompletableFuture();
        ownsCursor = false;
        segments.found.complete(List.of());
        assertThat(read).failsWithin(Duration.ZERO);
        ownsCursor = true;
        assertThat(
                        entries.read(2, TOLD_LATE, EntryCollector.of(EntryForm.PAYLOAD, 1, 1))
                                .toCompletableFuture()
                                .join()
                                .entries())
                .isEmpty();
    }

    private static SharedCursor.Read one(List<String> got) {
        return SharedCursor.Read.one(
                (entries, failure) ->
                        got.add(failure == null ? entries.get(0).toString() : "refused"));
    }

    /** Every place has an entry that says where it is. */
    private static final class FakeSegments implements CursorSource.Entries {
        private CompletableFuture<List<Buffer>> found;

        @Override
        public CompletionStage<ReadBatch> collect(
                TopicMetadata topic, CursorPosition place, EntryCollector collector) {
            return (found != null
                            ? found
                            : CompletableFuture.completedFuture(
                                    List.of(Buffer.buffer(place.toString()))))
                    .thenApply(entries -> ReadBatches.consecutive(place, entries));
        }
    }

    private static final class FakeStore implements CursorSource.CursorStore {
        private CompletableFuture<CursorPosition> place =
                CompletableFuture.completedFuture(AT_FAILOVER);
        private final List<CursorPosition> moved = new ArrayList<>();

        @Override
        public CompletionStage<CursorPosition> place(int term) {
            return place;
        }

        @Override
        public CompletionStage<Void> move(int term, CursorPosition to) {
            moved.add(to);
            return CompletableFuture.completedFuture(null);
        }
    }
}
