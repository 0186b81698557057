package io.walrus.node.operation.kafkagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.CommittedOffset;
import io.walrus.internal.KafkaGroupFormat;
import io.walrus.internal.KafkaGroupRecord;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.GiveUpSegment;
import io.walrus.metadata.KafkaAddress;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SetKafkaAddress;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits.Usages;
import io.walrus.node.task.TopicFailure;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CommittedOffsetsTest {

    private static final Partition ORDERS = new Partition("orders", 0);

    private final OneCoordinator node = new OneCoordinator();
    private final long topicId = node.create("orders", 300);

    @Test
    void offsetsSurviveRolloversAndOldSegmentsAreRemoved() {
        for (int offset = 1; offset <= 5; offset++) {
            assertThat(commit(offset)).isCompleted();
            node.roll(0, 1);
            assertThat(committed()).containsExactly((long) offset);
        }

        assertThat(node.own(0).segments())
                .extracting(SegmentMetadata::number)
                .containsExactly(5, 6);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 4})
    void successorSkipsASegmentWithAnUnfinishedSnapshot(int entriesStored) {
        assertThat(log().write(largeChange(7))).isCompleted();
        node.roll(0, 1);
        node.entriesLeft = entriesStored;
        assertThat(commit(8)).isCompletedExceptionally();

        node.entriesLeft = Integer.MAX_VALUE;
        node.roll(0, 1);

        assertThat(log().state().offsets())
                .containsExactlyInAnyOrderElementsOf(offsetsOf(largeChange(7)));
        assertThat(node.openSegment(0)).hasSize(5);
    }

    @Test
    void topicThatNeverGetsAStateKeepsNoEmptySegments() {
        node.entriesLeft = 0;
        for (int term = 0; term < 5; term++) {
            node.roll(0, 1);
            assertThat(commit(1)).isCompletedExceptionally();
        }
        assertThat(node.own(0).segments()).hasSize(1);

        node.entriesLeft = Integer.MAX_VALUE;
        node.roll(0, 1);
        assertThat(commit(2)).isCompleted();
    }

    @Test
    void groupsWithConfigsCountTowardsTheirLimit() {
        assertThat(log().write(List.of(new KafkaGroupRecord.Config("g", "name", "1"))))
                .isCompleted();

        assertThat(Usages.of(node.runtime::measure).ratioOf(Limit.KAFKA_GROUP_CONFIGS))
                .isEqualTo(1.0 / KafkaGroupSettings.GROUPS_MAX);
    }

    @Test
    void userLeavesATenthOfTheGroupsWithConfigs() {
        node.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.OWNERSHIP));
        for (int i = 0; i < KafkaGroupSettings.GROUPS_MAX * 9 / 10; i++) {
            assertThat(configure("stats", "g" + i, "1")).isCompleted();
            if (i % 50 == 49) {
                node.roll(0, 1);
            }
        }

        assertThat(configure("stats", "further", "1"))
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withMessageContaining("its allowance");
        assertThat(log().state().creatorOf("further")).isEmpty();
        assertThat(configure("stats", "g0", "2")).isCompleted();
        assertThat(configure("shop", "further", "1")).isCompleted();
    }

    private CompletionStage<KafkaGroupSettings> configure(String user, String group, String value) {
        var config = new KafkaGroupRecord.Config(group, "name", value);
        var change = KafkaGroupSettings.Change.of(group, List.of(config), user);
        return KafkaGroupSettings.apply(change, log(), node.offsets.reports(), node.metadata);
    }

    @Test
    void changeThatWasStoredInPartHasNoEffect() {
        commit(3);
        node.entriesLeft = 2;
        assertThat(log().write(largeChange(9))).isCompletedExceptionally();
        assertThat(committed()).containsExactly(3L);

        node.entriesLeft = Integer.MAX_VALUE;
        node.roll(0, 1);

        assertThat(log().state().offsets()).extracting(CommittedOffset::offset).containsExactly(3L);
    }

    @Test
    void unknownOutcomeStopsTheLogUntilTheNextSegment() {
        commit(3);
        node.entriesLeft = 0;
        commit(4);
        node.entriesLeft = Integer.MAX_VALUE;

        assertThat(commit(5)).isCompletedExceptionally();
        assertThat(log().confirmed()).isCompletedExceptionally();
        node.scheduler.advance(1_000);
        assertThat(node.rollOvers).containsExactly(new SegmentId(OffsetsTopic.NAME, 1));
    }

    @Test
    void fullDiskStillReportsStoredOffsetsAndRollsOverRarely() {
        commit(3);
        node.entriesLeft = 0;
        node.error = ErrorCode.STORAGE_FULL;
        commit(4);

        node.scheduler.advance(1_000);
        assertThat(committed()).containsExactly(3L);
        assertThat(node.rollOvers).isEmpty();
        node.scheduler.advance(30_000);
        assertThat(node.rollOvers).contains(new SegmentId(OffsetsTopic.NAME, 1));
    }

    @Test
    void coordinatorWithoutItsLeaseAnswersNothing() {
        commit(3);
        node.hasLease = false;

        assertThat(refusal().code()).isEqualTo(ErrorCode.NO_LEADER);
        assertThat(log().confirmed()).isCompletedExceptionally();
    }

    @Test
    void formerCoordinatorCannotWriteToTheNextSegment() {
        StoredOffsets former = log();
        node.roll(0, 1);

        assertThat(former.write(List.of(offset(0, 1, "")))).isCompletedExceptionally();
        assertThat(committed()).isEmpty();
        assertThat(former.log().ended()).isCompleted();
    }

    @Test
    void unreadableSegmentIsRetriedInsteadOfSkipped() {
        commit(3);
        node.roll(0, 1);
        commit(4);
        node.roll(0, 1);
        node.isUnreadable = true;
        assertThat(refusal().message()).contains("expected 2 records in segment 2");

        node.isUnreadable = false;
        node.scheduler.advance(200);

        assertThat(committed()).containsExactly(4L);
    }

    @Test
    void givenUpSegmentLeavesTheOlderOffsets() {
        commit(3);
        node.roll(0, 2);
        node.openSegment(0).addAll(KafkaGroupFormat.encode(List.of(offset(0, 4, ""))));
        node.roll(0, 1);
        node.apply(new MetadataCommand.RemoveNode(2, "store-2"));
        assertThat(refusal().message()).contains("walrus cluster accept-loss");

        node.apply(new GiveUpSegment(new SegmentId(OffsetsTopic.NAME, 2), node.own(0).id(), true));
        node.scheduler.advance(200);

        assertThat(committed()).containsExactly(3L);
        assertThat(commit(5)).isCompleted();
    }

    @Test
    void lostSegmentIsReportedInsteadOfOlderOffsets() {
        commit(3);
        node.roll(0, 2);
        node.openSegment(0).addAll(KafkaGroupFormat.encode(List.of(offset(0, 4, ""))));
        node.roll(0, 1);
        node.apply(new MetadataCommand.RemoveNode(2, "store-2"));

        assertThat(refusal().code()).isEqualTo(ErrorCode.GONE);
        assertThat(node.runtime.failedLoads()).singleElement().matches(TopicFailure::isFinal);
        assertThat(refusal().message())
                .contains("walrus topic delete __group.0.kafka-offsets --yes");

        node.delete(OffsetsTopic.NAME);
        node.create(OffsetsTopic.NAME, CoordinatorTopic.PARTITIONS);
        assertThat(committed()).isEmpty();
    }

    @Test
    void successorWaitsForASealingSegment() {
        commit(3);
        node.roll(0, 2);
        SegmentMetadata open = node.own(0).lastSegment();
        node.apply(
                new MetadataCommand.BeginSeal(
                        new SegmentId(OffsetsTopic.NAME, open.number()),
                        open.epoch(),
                        Optional.of(Placement.single(1))));

        assertThat(refusal().message()).contains("segment 2 of", "is not sealed yet");
        assertThat(node.openSegment(0)).isEmpty();
    }

    @Test
    void offsetsOfADeletedTopicDoNotApplyToItsSuccessor() {
        commit(3);
        node.delete("orders");
        node.create("orders", 1);

        assertThat(committed()).isEmpty();
        assertThat(node.offsets.coordinatedHere()).isEmpty();
    }

    @Test
    void longSegmentIsRolledOver() {
        for (int i = 0; i < 27; i++) {
            log().write(largeChange(i));
        }
        node.scheduler.advance(1_000);
        assertThat(node.rollOvers).isEmpty();

        log().write(largeChange(27));
        node.scheduler.advance(100);
        assertThat(node.rollOvers).hasSize(1);
    }

    @Test
    void leadershipMovesOnlyIfAnotherNodeHasAKafkaPortAndThisOneHasNone() {
        node.scheduler.advance(100);
        node.scheduler.advance(1_000);
        assertThat(node.rollOvers).isEmpty();

        node.apply(new SetKafkaAddress(2, "store-2", 1, Optional.of(new KafkaAddress("h", 9092))));
        node.scheduler.advance(100);
        assertThat(node.rollOvers).hasSize(CoordinatorTopic.PARTITIONS);
        node.rollOvers.clear();

        node.apply(new SetKafkaAddress(1, "store-1", 1, Optional.of(new KafkaAddress("h", 9093))));
        node.scheduler.advance(100);
        assertThat(node.rollOvers).isEmpty();
    }

    private StoredOffsets log() {
        return node.offsets.stored(0).toCompletableFuture().join();
    }

    private CompletionStage<Void> commit(long offset) {
        return log().write(List.of(offset(0, offset, "")));
    }

    private List<Long> committed() {
        return node.offsets.offsetsIn(0, ORDERS).toCompletableFuture().join().stream()
                .map(CommittedOffset::offset)
                .toList();
    }

    private Reply.Err refusal() {
        return node.offsets
                .offsetsIn(0, ORDERS)
                .handle((found, failure) -> Refusals.of(failure))
                .toCompletableFuture()
                .join();
    }

    /** Takes five entries and two writes. */
    private List<KafkaGroupRecord> largeChange(long offset) {
        return IntStream.range(0, 300)
                .<KafkaGroupRecord>mapToObj(index -> offset(index, offset, "m".repeat(4_000)))
                .toList();
    }

    private static List<CommittedOffset> offsetsOf(List<KafkaGroupRecord> change) {
        return change.stream().map(CommittedOffset.class::cast).toList();
    }

    private CommittedOffset offset(int index, long offset, String metadata) {
        return new CommittedOffset(
                "g", new Partition("orders", index), topicId, offset, -1, metadata, 0, -1);
    }
}
