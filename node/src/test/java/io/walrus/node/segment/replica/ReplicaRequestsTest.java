package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.read.EntryCollector;
import io.walrus.node.segment.read.EntryForm;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.Stalls;
import io.walrus.protocol.Reply;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a replica tells a recovery stays true, whatever others ask of it at the same time. */
final class ReplicaRequestsTest {

    private static final String TOPIC = "events";

    /** Node 1 leads; this is node 2. */
    private static final LeaseHolder SELF = new LeaseHolder(2, "s2", 1);

    @TempDir private Path dir;

    private final FakeMetadata metadata = new FakeMetadata();

    /** What waits for a storage worker; the test decides which task a worker takes first. */
    private final Deque<Runnable> work = new ArrayDeque<>();

    private final ManualScheduler scheduler = new ManualScheduler();
    private final List<Reply> replies = new ArrayList<>();
    private OpenStore open;
    private ReplicaStore replicas;
    private SegmentCopier copier;
    private ReplicaLinks links;
    private ReplicaRequests requests;
    private StoredSegment segment;

    @BeforeEach
    void replicaOfASegmentWithoutALeader() {
        metadata.apply(new MetadataCommand.FoundCluster("cluster", 3, 2));
        for (int id = 1; id <= 3; id++) {
            var node = new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1);
            metadata.apply(new MetadataCommand.RegisterNode(node, ""));
        }
        var placement = new Placement(1, List.of(1, 2, 3));
        metadata.apply(new MetadataCommand.CreateTopic(TOPIC, placement));
        segment = StoredSegment.of(topic(), 1);
        metadata.apply(
                new MetadataCommand.BeginSeal(
                        new SegmentId(TOPIC, 1), known().epoch(), Optional.of(placement)));
        open = OpenStore.in(dir, work::add);
        replicas = open.store().replicas();
        ReplicaLinks.Sender unreachable =
                (node, request) ->
                        CompletableFuture.failedStage(new IllegalStateException("unreachable"));
        links = new ReplicaLinks(SELF.nodeId(), metadata, scheduler, unreachable, unreachable);
        copier = new SegmentCopier(open.store(), links);
        requests = new ReplicaRequests(SELF, metadata, open.store(), copier, scheduler);
    }

    @AfterEach
    void close() {
        open.close();
    }

    @Test
    void cursorThatMovedBeforeTheFenceIsTold() {
        CompletableFuture<Void> moved =
                replicas.moveCursor(segment, new CursorPosition(1, 5)).toCompletableFuture();
        fence();
        finishNewestFirst();
        assertThat(moved).isCompleted();
        assertThat(fenced().getLong("cursorOffset")).isEqualTo(5);
    }

    @Test
    void countIsFinalOnlyIfTheReplicaWasSealedBeforeItCounted() {
        have("a");
        fence();
        work.removeFirst().run();
        have("a", "b");
        var sealed = replicas.seal(segment, 2).toCompletableFuture();
        work.removeLast().run();
        work.removeLast().run();
        assertThat(sealed).isCompleted();
        finishNewestFirst();
        assertThat(fenced().getLong("count")).isOne();
        assertThat(fenced().getBoolean("isSealed")).isFalse();
    }

    @Test
    void fenceSyncsALogThatDoesNotSyncEachAppend() {
        have("a");
        long before = open.store().stats().syncs();

        fence();
        finishNewestFirst();

        assertThat(fenced().getLong("count")).isOne();
        assertThat(open.store().stats().syncs()).isGreaterThan(before);
    }

    @Test
    void repeatedFenceDoesNotWaitForAnotherSync() {
        have("a");
        fence();
        finishNewestFirst();
        replicas.moveCursor(segment.topic().segment(2), new CursorPosition(2, 1));
        finishNewestFirst();
        long before = open.store().stats().syncs();
        replies.clear();

        fence();
        finishNewestFirst();

        assertThat(fenced().getLong("count")).isOne();
        assertThat(open.store().stats().syncs()).isEqualTo(before);
    }

    @Test
    void segmentWithoutEntriesGetsNoStreamAndStaysFenced() {
        fence();
        finishNewestFirst();
        assertThat(fenced().getLong("count")).isZero();
        assertThat(copy(0)).isInstanceOf(Reply.Ok.class);

        var late = replicas.store(segment, 0, List.of(ByteBuffer.allocate(2)), Instant.EPOCH);
        finishNewestFirst();

        assertThat(late).isCompletedExceptionally();
        assertThat(replicas.isHeld(segment)).isFalse();
    }

    @Test
    void nothingIsRemovedThatAnotherRecoveryMayCountOn() {
        have("a", "b", "c");
        assertThat(copy(2)).isInstanceOf(Reply.Ok.class);
        assertThat(copy(4)).isInstanceOf(Reply.Err.class);
        assertThat(open.store().reads().readableCount(segment)).isEqualTo(3);
    }

    @Test
    void copyForACountThatWasNotAgreedOnComesTooLate() {
        have("a", "b", "c");
        metadata.apply(
                new MetadataCommand.SealReplicated(
                        segment.id(),
                        known().epoch(),
                        "s2",
                        3,
                        CursorPosition.START,
                        Optional.empty(),
                        known().copies()));
        assertThat(known().count()).hasValue(3);
        assertThat(copy(2)).isInstanceOf(Reply.Err.class);
        assertThat(copy(4)).isInstanceOf(Reply.Err.class);
        assertThat(copy(3)).isInstanceOf(Reply.Ok.class);
    }

    @Test
    void copyThatNobodyCountsOnIsRemoved() {
        have("a", "b", "c");
        sealOnEnoughOthers();
        repair();
        assertThat(replicas.isHeld(segment)).isFalse();
    }

    @Test
    void copyThatAnotherNodeAskedForStaysWhileTheClusterMayAgreeToIt() {
        have("a", "b", "c");
        sealOnEnoughOthers();
        assertThat(copy(3)).isInstanceOf(Reply.Ok.class);
        repair();
        assertThat(replicas.isHeld(segment)).isTrue();
    }

    @Test
    void damagedCopyIsNotTakenForTheNewOne() {
        have("a", "b", "c");
        sealOnEnoughOthers();
        var removal = new CompletableFuture<Void>();
        copier.remove(segment, () -> removal);
        assertThat(copy(3)).isInstanceOf(Reply.Err.class);
        removal.complete(null);
        assertThat(copy(3)).isInstanceOf(Reply.Ok.class);
    }

    /** Without this node there are two replicas, as many as the topic wants. */
    private void sealOnEnoughOthers() {
        metadata.apply(
                new MetadataCommand.SealReplicated(
                        segment.id(),
                        known().epoch(),
                        "s2",
                        3,
                        CursorPosition.START,
                        Optional.empty(),
                        known().copies()));
        var here = new Replica(SELF.nodeId(), SELF.storeId());
        long topicId = topic().id();
        metadata.apply(new MetadataCommand.SetReplicas(TOPIC, topicId, 2));
        metadata.apply(new MetadataCommand.ChangeReplica(segment.id(), topicId, here, false));
        assertThat(known().isAt(SELF.nodeId(), SELF.storeId())).isFalse();
    }

    private void repair() {
        var repair =
                new ReplicaRepair(
                        SELF,
                        metadata,
                        open.store(),
                        copier,
                        () -> Set.of(1, 2, 3),
                        scheduler,
                        new Stalls(scheduler));
        repair.examine(metadata.view(), List.of(topic()));
        repair.monitor();
        finishNewestFirst();
    }

    @Test
    void entriesBehindTheAgreedCountAreNotRead() {
        have("a", "b", "c");
        open.store().reads().agreedCount(any -> OptionalLong.of(2));
        var read =
                open.store()
                        .reads()
                        .read(segment, 1, EntryCollector.of(EntryForm.PAYLOAD, 10, 100))
                        .toCompletableFuture();
        finishNewestFirst();
        assertThat(read.join().count()).isEqualTo(1);
    }

    @Test
    void copyShorterThanTheAgreedCountIsDamaged() {
        have("a", "b");
        open.store().reads().agreedCount(any -> OptionalLong.of(3));
        var damaged = new ArrayList<StoredSegment>();
        open.store().whenDamaged(damaged::add);

        var read =
                open.store()
                        .reads()
                        .read(segment, 2, EntryCollector.of(EntryForm.PAYLOAD, 10, 100))
                        .toCompletableFuture();
        finishNewestFirst();

        assertThatThrownBy(read::join).hasMessageContaining("expected 3 entries");
        assertThat(damaged).containsExactly(segment);
    }

    @Test
    void copyForADeletedTopicLeavesItsSuccessorAlone() {
        long deletedId = topic().id();
        metadata.apply(new MetadataCommand.DeleteTopic(TOPIC, deletedId));
        metadata.apply(new MetadataCommand.CreateTopic(TOPIC, new Placement(1, List.of(1, 2, 3))));

        links.answerHere(requests);
        record(
                links.copy(SELF.nodeId(), new StoredTopic(TOPIC, deletedId).segment(1), 0, 1),
                copied -> Reply.ok());
        finishNewestFirst();

        Reply.Err unknown = Reply.Err.unknownTopic(TOPIC);
        assertThat(replies)
                .containsExactly(
                        new Reply.Err(
                                unknown.code(),
                                "node " + SELF.nodeId() + " answered: " + unknown.message()));
        assertThat(replicas.isSealed(StoredSegment.of(topic(), 1))).isFalse();
    }

    private TopicMetadata topic() {
        return metadata.view().topic(TOPIC).orElseThrow();
    }

    private SegmentMetadata known() {
        return topic().segment(1).orElseThrow();
    }

    /** With the header of an entry that has no number. */
    private void have(String... entries) {
        List<ByteBuffer> bytes = new ArrayList<>();
        for (String entry : entries) {
            bytes.add(ByteBuffer.wrap(("\0" + entry).getBytes(StandardCharsets.UTF_8)));
        }
        replicas.copy(segment, 0, Collections.unmodifiableList(bytes), Instant.EPOCH);
        work.removeLast().run();
    }

    private void fence() {
        record(
                requests.fence(StoredTopic.of(topic()).segment(1), known().epoch()),
                answer -> new Reply.Json(answer.toJson().encode()));
    }

    private Reply copy(long count) {
        record(requests.copy(StoredTopic.of(topic()).segment(1), count, 3), copied -> Reply.ok());
        finishNewestFirst();
        return replies.get(replies.size() - 1);
    }

    private void finishNewestFirst() {
        while (!work.isEmpty()) {
            work.removeLast().run();
        }
    }

    private JsonObject fenced() {
        assertThat(replies).hasSize(1);
        return new JsonObject(((Reply.Json) replies.get(0)).text());
    }

    private <T> void record(CompletionStage<T> result, Function<T, Reply> encoder) {
        result.thenApply(encoder).exceptionally(Refusals::of).thenAccept(replies::add);
    }
}
