package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.write.DurableQuorum;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Stalls;
import io.walrus.node.task.Throttle;
import io.walrus.protocol.BulkFormat;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.internal.Field;
import io.walrus.protocol.internal.Fields;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Node 1 has work for many segments. The test decides when and how node 2 answers. */
@Tag("slow")
final class ManySegmentsTest {

    private record Sent(Command command, CompletableFuture<Reply> reply) {}

    private final FakeMetadata metadata = new FakeMetadata();
    private final ManualScheduler scheduler = new ManualScheduler();
    private final List<String> fenced = new ArrayList<>();
    private final List<Sent> sent = new ArrayList<>();
    private final ReplicaLinks.Sender sender =
            new BulkSender(metadata, (node, one) -> send(one), (node, verb, many) -> send(many));
    private final ReplicaLinks links = new ReplicaLinks(1, metadata, scheduler, sender, sender);

    @BeforeEach
    void threeNodes() {
        metadata.apply(new MetadataCommand.FoundCluster("cluster", 3, 2));
        for (int id = 1; id <= 3; id++) {
            var node = new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1);
            metadata.apply(new MetadataCommand.RegisterNode(node, ""));
        }
    }

    @Test
    void requestsAreSentSeparatelyBelowLevelSeven() {
        copyAll(100, new AtomicBoolean());

        assertThat(sent).hasSize(100).noneMatch(one -> one.command() instanceof Command.Bulk);
    }

    @Test
    void waitingRequestsShareOneAndAReplyThatDidNotFitIsRequestedAgain() {
        metadata.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.BATCHES));
        List<CompletableFuture<Reply>> replies = copyAll(4, new AtomicBoolean());
        sent.get(0).reply().complete(Reply.ok());
        assertThat(sent).hasSize(3);

        sent.get(2)
                .reply()
                .complete(
                        new Reply.Entries(
                                List.of(Buffer.buffer(), BulkFormat.entryOf(Reply.ok()))));

        assertThat(replies)
                .extracting(CompletableFuture::isDone)
                .containsExactly(true, false, false, true);
        assertThat(sent.get(3).command().unpinned()).isEqualTo(new Command.Copy("t2", 1, 1, 1));
    }

    @ParameterizedTest
    @ValueSource(ints = {FeatureLevel.RESILIENCE, FeatureLevel.INTEGRITY})
    void requestsInsideBulkHaveTheirOwnFieldsIfEveryMemberCanParseThem(int level) {
        metadata.apply(new MetadataCommand.UseFeatureLevel(level));
        NodeMetadata two = metadata.view().node(2).orElseThrow();
        Field<Long> digest = Field.number("node.digest");
        Fields asking = Fields.NONE.askingFor(digest);
        var copy = new Command.Copy("t", 1, 1, 1);
        Stream.of(copy, copy, copy, asking.on(copy)).forEach(one -> sender.send(two, one));
        sent.get(0).reply().complete(Reply.ok());

        List<Request> inside = BulkFormat.requestsIn((Command.Bulk) sent.get(2).command());
        sent.get(2)
                .reply()
                .complete(
                        new Reply.Entries(
                                List.of(
                                        Buffer.buffer("OK"),
                                        Buffer.buffer(
                                                level == FeatureLevel.INTEGRITY
                                                        ? "WITH node.digest=5 OK"
                                                        : "OK"))));

        if (level == FeatureLevel.INTEGRITY) {
            assertThat(inside).containsExactly(copy, asking.on(copy));
            assertThat(asking.answerTo(digest)).contains(5L);
        } else {
            assertThat(inside).containsExactly(copy, copy);
        }
    }

    @Test
    void deadNodeGetsOneRequestAtATimeAndAllOfThemWhenItReturns() {
        List<CompletableFuture<Reply>> replies = copyAll(100, new AtomicBoolean());
        for (int round = 0; round < 10; round++) {
            failAll();
            scheduler.advance(200);
            assertThat(sent).hasSize(1);
        }

        while (!sent.isEmpty()) {
            sent.remove(0).reply().complete(Reply.ok());
        }

        assertThat(replies).allMatch(reply -> Reply.ok().equals(reply.getNow(null)));
    }

    @Test
    void segmentsThatWaitForASilentNodeShareOneProbe() {
        var resumed = new ArrayList<Integer>();
        StoredSegment first = new StoredTopic("t0", 1).segment(1);
        assertThat(links.outageQueue(2).await(first, () -> resumed.add(-1))).isFalse();
        links.replicate(2, new Command.StoreCursor("t0", 1, 1, 1, 1));
        failAll();
        for (int number : IntStream.range(0, 100).toArray()) {
            links.outageQueue(2)
                    .await(new StoredTopic("t" + number, 1).segment(1), () -> resumed.add(number));
        }
        links.outageQueue(2).forget(first);
        for (int round = 0; round < 10; round++) {
            failAll();
            scheduler.advance(200);
            assertThat(sent).hasSize(1);
        }
        assertThat(resumed).isEmpty();

        sent.remove(0).reply().complete(Reply.Err.unknownTopic("t0"));
        scheduler.advance(1_000);
        assertThat(resumed).isEqualTo(IntStream.range(1, 100).boxed().toList());
        assertThat(scheduler.isIdle()).isTrue();
    }

    @Test
    void requestsAndSegmentsShareOneProbeAndResumeTogether() {
        List<CompletableFuture<Reply>> replies = copyAll(10, new AtomicBoolean());
        failAll();
        var isResumed = new AtomicBoolean();
        links.outageQueue(2)
                .await(new StoredTopic("open", 1).segment(1), () -> isResumed.set(true));
        for (int round = 0; round < 10; round++) {
            failAll();
            scheduler.advance(200);
            assertThat(sent).hasSize(1);
        }
        assertThat(isResumed).isFalse();
        assertThat(sent.get(0).command().unpinned())
                .as("the probe is answered without waiting for a copy")
                .isInstanceOf(Command.Raw.class);

        sent.remove(0).reply().complete(Reply.ok());
        scheduler.advance(10);
        assertThat(isResumed).isTrue();

        while (!sent.isEmpty()) {
            sent.remove(0).reply().complete(Reply.ok());
        }
        scheduler.advance(100);
        assertThat(replies).allMatch(reply -> Reply.ok().equals(reply.getNow(null)));
        assertThat(scheduler.isIdle()).isTrue();
    }

    @Test
    void cursorsThatWaitForASilentNodeShareOneProbe() {
        ReplicaSet followers = followersOn(List.of(1, 2));
        links.replicate(2, new Command.StoreCursor("t0", 1, 1, 1, 1));
        failAll();
        links.outageQueue(2).await(new StoredTopic("open", 1).segment(1), () -> {});

        List<CompletableFuture<Void>> moves =
                IntStream.range(0, 100)
                        .mapToObj(
                                offset ->
                                        followers
                                                .moveCursor(new CursorPosition(1, offset))
                                                .toCompletableFuture())
                        .toList();

        assertThat(sent).isEmpty();
        for (int round = 0; round < 10; round++) {
            failAll();
            scheduler.advance(200);
            assertThat(sent).hasSize(1);
        }
        assertThat(moves).noneMatch(CompletableFuture::isDone);
        while (!sent.isEmpty()) {
            sent.remove(0).reply().complete(Reply.ok());
            scheduler.advance(10);
        }
        assertThat(moves).allSatisfy(move -> assertThat(move).isCompleted());
    }

    @Test
    void endOfAnEarlierCursorMoveDoesNotHideAStall() {
        ReplicaSet followers = followersOn(List.of(1, 2, 3));
        followers.moveCursor(new CursorPosition(1, 1));
        sent.remove(0).reply().complete(Reply.ok());
        failAll();

        followers.moveCursor(new CursorPosition(1, 2));
        scheduler.advance(200);

        assertThat(followers.stalledNanos()).isPositive();
    }

    @SuppressWarnings("NullAway") // Nothing is written, so no follower is fed from the log.
    private ReplicaSet followersOn(List<Integer> nodes) {
        metadata.apply(new MetadataCommand.CreateTopic("t0", new Placement(1, nodes)));
        TopicMetadata topic = metadata.view().topic("t0").orElseThrow();
        return new ReplicaSet(
                1,
                StoredSegment.of(topic, 1),
                topic.lastSegment(),
                DurableQuorum.of(1, nodes, 2),
                null,
                links,
                new MemoryBudget(1 << 20));
    }

    @Test
    void requestIsSentAtOnceIfNothingHasWaitedForTheSilentNode() {
        links.replicate(2, new Command.StoreCursor("t0", 1, 1, 1, 1));
        failAll();

        copyAll(1, new AtomicBoolean());

        assertThat(sent).hasSize(1);
    }

    @Test
    void returningNodeIsNotFloodedBySegmentsThatWaitedForIt() {
        var request = new Command.StoreCursor("t0", 1, 1, 1, 1);
        links.replicate(2, request);
        failAll();
        for (int number = 0; number < 3 * OutageQueue.IN_FLIGHT_MAX; number++) {
            links.outageQueue(2)
                    .await(
                            new StoredTopic("t" + number, 1).segment(1),
                            () -> links.replicate(2, request));
        }
        scheduler.advance(10);
        sent.remove(0).reply().complete(Reply.ok());
        scheduler.advance(100);
        assertThat(sent).hasSizeBetween(OutageQueue.IN_FLIGHT_MAX, 2 * OutageQueue.IN_FLIGHT_MAX);

        int answered = 0;
        for (; !sent.isEmpty(); answered++) {
            sent.remove(0).reply().complete(Reply.ok());
            scheduler.advance(1);
        }
        assertThat(answered).isEqualTo(3 * OutageQueue.IN_FLIGHT_MAX);
    }

    @Test
    void requestsThatAreNoLongerNeededLeaveNoTimer() {
        var isOver = new AtomicBoolean();
        List<CompletableFuture<Reply>> replies = copyAll(100, isOver);
        failAll();

        isOver.set(true);
        scheduler.advance(200);

        assertThat(replies).allMatch(CompletableFuture::isCancelled);
        assertThat(sent).isEmpty();
        assertThat(scheduler.isIdle()).isTrue();
    }

    @Test
    void topicWithAWaitingClientIsRecoveredBeforeTheQueuedOnes(@TempDir Path dir) {
        try (OpenStore open = OpenStore.in(dir, Runnable::run)) {
            int count = Recoveries.RUNS_MAX + 10;
            Recoveries recoveries = recoveriesOf(open, count);
            scheduler.advance(RecoveryPause.QUIET_MILLIS_MAX);
            assertThat(fenced).hasSize(Recoveries.RUNS_MAX);

            recoveries.hurry("t" + (count - 1));
            assertThat(fenced).hasSize(Recoveries.RUNS_MAX + 1).endsWith("t" + (count - 1));

            scheduler.advance(1_100);
            assertThat(fenced).as("stuck recoveries do not block the rest").hasSize(count);
        }
    }

    @Test
    void backlogGivesWayToResumingTopicsForALimitedTime(@TempDir Path dir) {
        try (OpenStore open = OpenStore.in(dir, Runnable::run)) {
            Recoveries recoveries = recoveriesOf(open, 300);
            recoveries.hurry("t7");
            for (int millis = 0; millis < RecoveryPause.TOTAL_MILLIS_MAX; millis += 100) {
                assertThat(fenced).containsExactly("t7");
                metadata.view()
                        .topics()
                        .values()
                        .forEach(topic -> recoveries.onOpened(StoredSegment.of(topic, 2)));
                scheduler.advance(100);
            }
            assertThat(fenced).hasSize(300);
        }
    }

    @Test
    void backlogStartsSoonIfNoTopicResumes(@TempDir Path dir) {
        try (OpenStore open = OpenStore.in(dir, Runnable::run)) {
            recoveriesOf(open, 300);
            scheduler.advance(RecoveryPause.QUIET_MILLIS_MAX);
            assertThat(fenced).hasSize(300);
        }
    }

    @Test
    void backlogStartsAtOnceIfASegmentHasOneReplicaLeft(@TempDir Path dir) {
        try (OpenStore open = OpenStore.in(dir, Runnable::run)) {
            recoveriesOf(open, 300).add(List.of(interrupted("pair", List.of(3, 1))));
            assertThat(fenced).hasSize(301);
        }
    }

    @Test
    void throttleCountsBytesAndNotSegments() {
        var throttle = new Throttle(scheduler, 40 << 20);
        for (int segment = 0; segment < 100; segment++) {
            assertThat(throttle.after(100)).isCompleted();
        }
        throttle.after(20 << 20);
        CompletableFuture<Void> second = throttle.after(20 << 20).toCompletableFuture();

        scheduler.advance(990);
        assertThat(second).isNotDone();
        scheduler.advance(20);
        assertThat(second).isCompleted();
    }

    /** Queues that many recoveries, none of which gets an answer. */
    private Recoveries recoveriesOf(OpenStore open, int count) {
        links.answerHere(
                new SilentReplica() {
                    @Override
                    public CompletionStage<SegmentRecovery.Answer> fence(
                            StoredSegment segment, long epoch) {
                        fenced.add(segment.topic().name());
                        return super.fence(segment, epoch);
                    }
                });
        var recoveries =
                new Recoveries(
                        metadata, links, open.store(), () -> Set.of(1, 2), new Stalls(scheduler));
        recoveries.add(
                IntStream.range(0, count)
                        .mapToObj(number -> interrupted("t" + number, List.of(3, 1, 2)))
                        .toList());
        return recoveries;
    }

    private TopicMetadata interrupted(String name, List<Integer> replicas) {
        metadata.apply(new MetadataCommand.CreateTopic(name, new Placement(3, replicas)));
        TopicMetadata topic = metadata.view().topic(name).orElseThrow();
        metadata.apply(
                new MetadataCommand.BeginSeal(
                        StoredSegment.of(topic, 1).id(),
                        topic.lastSegment().epoch(),
                        Optional.of(new Placement(1, List.of(1, 2)))));
        return metadata.view().topic(name).orElseThrow();
    }

    private List<CompletableFuture<Reply>> copyAll(int count, AtomicBoolean isOver) {
        return IntStream.range(0, count)
                .mapToObj(number -> new StoredTopic("t" + number, 1))
                .map(
                        topic ->
                                links.outageQueue(2)
                                        .repeat(
                                                () ->
                                                        links.copy(2, topic.segment(1), 1, 1)
                                                                .thenApply(Reply.class::cast),
                                                isOver::get,
                                                failure -> {})
                                        .toCompletableFuture())
                .toList();
    }

    private void failAll() {
        while (!sent.isEmpty()) {
            sent.remove(0)
                    .reply()
                    .completeExceptionally(new IllegalStateException("connection refused"));
        }
    }

    private CompletionStage<Reply> send(Command command) {
        var one = new Sent(command, new CompletableFuture<>());
        sent.add(one);
        return one.reply();
    }
}
