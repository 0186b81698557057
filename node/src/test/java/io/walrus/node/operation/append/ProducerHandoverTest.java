package io.walrus.node.operation.append;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.PatchProducers;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.ManualScheduler;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Handovers of producers that race with each other, or run on nodes with wrong clocks. */
final class ProducerHandoverTest {

    private static final String TOPIC = "orders";
    private static final long PRODUCER = 7;

    private final FakeMetadata metadata = new FakeMetadata();

    private record Replica(
            CompletionStage<ProducerHistory> answer,
            ClusterClock clock,
            long nowNanos,
            long extraBytesMax)
            implements ProducerHandover.Node {
        @Override
        public CompletionStage<ProducerHistory> producersOf(StoredSegment segment) {
            return answer;
        }

        @Override
        public void ready(ProducerHandover handover) {}
    }

    @Test
    void producersOfASegmentThatIsRemovedDuringTheReadComeFromTheCheckpoint() {
        createTwoSegments();
        var slowRead = new CompletableFuture<ProducerHistory>();
        ProducerHandover leader = handover(slowRead);
        leader.proceed();
        handover(CompletableFuture.completedStage(oneProducer())).proceed();
        apply(new MetadataCommand.RemoveSegments(TOPIC, topic().id(), 2, RetentionRule.EVERYTHING));

        slowRead.completeExceptionally(new IllegalStateException("the segment was removed"));
        leader.proceed();

        assertThat(ProducerHistory.checkpointOf(topic()).knows(PRODUCER)).isTrue();
        assertThat(leader.admit(PRODUCER, true))
                .isInstanceOfSatisfying(
                        Admission.Granted.class,
                        granted -> assertThat(granted.earlier().knows(PRODUCER)).isTrue());
    }

    @Test
    void nodeWithASlowClockDoesNotMakeOthersForgetProducers() {
        createTwoSegments();
        var justStarted = new ClusterClock(new ManualScheduler());
        justStarted.confirmBy(() -> false);
        var slow = new ClusterClock(new ManualScheduler());
        long trueMillis = slow.wallMillis() + 2 * ProducerHistory.EXPIRY_MILLIS;
        slow.record(2, trueMillis, trueMillis, 0);
        slow.record(3, trueMillis, trueMillis, 0);

        handover(CompletableFuture.completedStage(oneProducer()), justStarted).proceed();
        rollOver();
        handover(CompletableFuture.completedStage(ProducerHistory.NONE), slow).proceed();

        assertThat(ProducerHistory.checkpointOf(topic()).producers().values())
                .extracting(ProducerHistory.Producer::seenMillis)
                .containsExactly(trueMillis);
    }

    @Test
    void handoverBeginsAgainIfItsCheckpointIsPatchedDuringTheRead() {
        createTwoSegments();
        apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.SAFEGUARDS));
        handover(CompletableFuture.completedStage(ProducerHistory.NONE)).proceed();
        rollOver();
        var slowRead = new CompletableFuture<ProducerHistory>();
        ProducerHandover leader = handover(slowRead);
        leader.proceed();

        var patched =
                ProducerCheckpoint.of(
                        1, ProducerHistoryFormat.encode(ProducerHistory.NONE.withLost(1)));
        apply(
                PatchProducers.between(
                        TOPIC, topic().id(), topic().producers().orElseThrow(), patched));
        slowRead.complete(oneProducer());
        assertThat(leader.admit(PRODUCER, true)).isInstanceOf(Admission.Later.class);
        leader.proceed();

        ProducerHistory stored = ProducerHistory.checkpointOf(topic());
        assertThat(stored.knows(PRODUCER)).isTrue();
        assertThat(stored.lostSegment()).isEqualTo(1);
        assertThat(leader.admit(PRODUCER, true)).isEqualTo(new Admission.Granted(stored));
    }

    @Test
    void idleTieredPartitionRecordsASegmentThatIsReadLate() {
        createTwoSegments();
        apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.SAFEGUARDS));
        apply(
                new PartitionCommand.ChangeSettings(
                        TOPIC,
                        topic().id(),
                        new TreeMap<>(Map.of(TopicSettings.REMOTE_STORAGE, "true")),
                        new TreeSet<>()));
        handover(CompletableFuture.failedStage(new IllegalStateException("the node is down")))
                .proceed();
        assertThat(ProducerHistory.headOf(topic()).unread()).containsExactly(1);

        handover(CompletableFuture.completedStage(oneProducer())).proceed();

        assertThat(ProducerHistory.firstLackingIn(topic())).isEqualTo(2);
        assertThat(ProducerHistory.checkpointOf(topic()).knows(PRODUCER)).isTrue();
    }

    private void createTwoSegments() {
        apply(new MetadataCommand.FoundCluster("c", 1, 1));
        apply(new MetadataCommand.RegisterNode(new NodeMetadata(1, "h:1", "h", 1, "s1", 1), ""));
        apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RECOVERY));
        apply(new MetadataCommand.CreateTopic(TOPIC, Placement.single(1)));
        rollOver();
    }

    private void rollOver() {
        apply(
                new MetadataCommand.RollOver(
                        new SegmentId(TOPIC, topic().lastSegment().number()),
                        topic().epoch(),
                        "s1",
                        3,
                        CursorPosition.START,
                        Placement.single(1)));
    }

    private static ProducerHistory oneProducer() {
        var producer =
                new ProducerHistory.Producer(0, 0, List.of(new ProducerHistory.Run(0, 3, 1, 0)));
        return new ProducerHistory(new TreeMap<>(Map.of(PRODUCER, producer)), false, 0, List.of());
    }

    private ProducerHandover handover(CompletionStage<ProducerHistory> answer) {
        return handover(answer, new ClusterClock(new ManualScheduler()));
    }

    private ProducerHandover handover(CompletionStage<ProducerHistory> answer, ClusterClock clock) {
        var replica = new Replica(answer, clock, 0, Long.MAX_VALUE);
        return new ProducerHandover(
                StoredSegment.of(topic(), topic().lastSegment().number()), true, metadata, replica);
    }

    private void apply(MetadataCommand command) {
        assertThat(metadata.apply(command).isApplied()).as("%s", command).isTrue();
    }

    private TopicMetadata topic() {
        return metadata.view().topic(TOPIC).orElseThrow();
    }
}
