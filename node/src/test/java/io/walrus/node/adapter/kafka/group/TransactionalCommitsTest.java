package io.walrus.node.adapter.kafka.group;

import static io.walrus.node.adapter.kafka.group.OneBroker.GROUP;
import static io.walrus.node.adapter.kafka.group.OneBroker.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.CommittedOffset;
import io.walrus.internal.KafkaGroupRecord;
import io.walrus.node.operation.kafkagroup.StoredOffsets;
import io.walrus.protocol.Partition;
import io.walrus.protocol.TransactionalProducer;
import java.util.List;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class TransactionalCommitsTest {

    @AutoClose private final OneBroker broker = new OneBroker();
    private final TransactionalCommits commits =
            new TransactionalCommits(broker.coordinators, broker.offsets, broker.node.metadata);

    @Test
    void pendingOffsetIsUnstableAndInvisibleAlsoAfterTwoMoves() {
        broker.commit("orders", 0, 5);
        assertThat(send(request(1, "orders", 0, 6))).isEqualTo(Errors.NONE);
        broker.move();
        broker.move();

        assertThat(stable()).isEqualTo(Errors.UNSTABLE_OFFSET_COMMIT);
        assertThat(broker.fetch("orders")).isEqualTo(5L);
        assertThat(forRetention()).containsExactly(5L);
        assertThat(broker.node.offsets.pending()).hasSize(1);

        end(1, true);
        end(1, false);

        assertThat(forRetention()).containsExactly(6L);
        assertThat(stable()).isEqualTo(6L);
        assertThat(broker.node.offsets.pending()).isEmpty();
    }

    @Test
    void abortLeavesNothingBehind() {
        assertThat(send(request(1, "orders", 0, 6))).isEqualTo(Errors.NONE);
        end(1, false);
        end(1, true);

        assertThat(stable()).isEqualTo(-1L);
        assertThat(broker.groups()).isEmpty();
        assertThat(stored().state().bytes()).isZero();
    }

    @Test
    void offsetThatWasSentLastWins() {
        send(request(3, "orders", 0, 30));
        broker.commit("orders", 0, 5);
        send(request(2, "orders", 0, 20));
        send(request(1, "orders", 0, 10));
        broker.move();
        broker.move();

        end(3, true);
        assertThat(broker.fetch("orders")).isEqualTo(5L);
        end(1, true);
        end(2, true);
        assertThat(stable()).isEqualTo(10L);
    }

    @Test
    void markerNeedsNoKafkaListener() {
        send(request(1, "orders", 0, 6));
        broker.coordinators.close();
        broker.node.roll(PARTITION, 1);
        end(1, true);

        assertThat(forRetention()).containsExactly(6L);
    }

    @Test
    void repeatedMarkerFailsUntilItIsStored() {
        send(request(1, "orders", 0, 6));
        broker.node.entriesLeft = 0;

        assertThat(broker.node.end(PARTITION, 1, true)).isCompletedExceptionally();
        assertThat(broker.node.end(PARTITION, 1, true)).isCompletedExceptionally();

        broker.node.entriesLeft = Integer.MAX_VALUE;
        broker.move();
        end(1, true);
        assertThat(stable()).isEqualTo(6L);
    }

    @Test
    void offsetThatItsMarkerHasOvertakenIsRefused() {
        var enlisted =
                stored().enlist(new TransactionalProducer("id", 1, 0), true)
                        .toCompletableFuture()
                        .join();
        end(1, false);
        var late = new CommittedOffset(GROUP, new Partition("orders", 0), 1, 6, -1, "", 0, -1);

        assertThat(stored().writePending(enlisted, List.of(late))).isCompletedExceptionally();
        assertThat(broker.node.offsets.pending()).isEmpty();
    }

    @Test
    void expiryOfTheOldOffsetKeepsTheOneThatWasJustCommitted() {
        broker.commit("orders", 0, 5);

        send(request(1, "orders", 0, 6));
        end(1, true);
        stored().write(
                        List.of(
                                new KafkaGroupRecord.OffsetRemoved(
                                        GROUP, new Partition("orders", 0))));

        assertThat(forRetention()).containsExactly(6L);
        assertThat(stable()).isEqualTo(6L);
    }

    @Test
    void offsetDoesNotApplyToALaterTopicWithTheSameName() {
        assertThat(send(request(1, "orders", 0, 6))).isEqualTo(Errors.NONE);
        broker.node.delete("orders");
        broker.node.create("orders", 2);
        end(1, true);

        assertThat(stable()).isEqualTo(-1L);
        assertThat(forRetention()).isEmpty();
    }

    @Test
    void onlyACurrentMemberMayCommit() {
        var member = broker.joinAndSync();
        var request =
                request(1, "orders", 0, 6).setGenerationIdOrMemberEpoch(member.generationId());

        assertThat(send(request.setMemberId("stranger"))).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(send(request.setMemberId(member.memberId()).setGenerationIdOrMemberEpoch(0)))
                .isEqualTo(Errors.ILLEGAL_GENERATION);
        assertThat(stable()).isEqualTo(-1L);
        assertThat(send(request.setGenerationIdOrMemberEpoch(member.generationId())))
                .isEqualTo(Errors.NONE);
    }

    @Test
    void topicsAndGroupsNeedTheUsualRights() {
        broker.rights = OneBroker.token("orders", "none");
        assertThat(send(request(1, "payments", 0, 6))).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(send(request(1, "orders", 2, 6))).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);

        broker.commit("orders", 0, 5);
        broker.rights = OneBroker.token("payments", "none");
        assertThat(send(request(1, "payments", 0, 6))).isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);
    }

    @Test
    void pendingOffsetsCountTowardTheMemoryLimit() {
        broker.commit("orders", 0, 5);
        int accepted = 0;
        while (send(request(1, "payments", accepted, 1)) == Errors.NONE) {
            accepted++;
        }

        assertThat(send(request(1, "payments", accepted, 1)))
                .isEqualTo(Errors.INVALID_COMMIT_OFFSET_SIZE);
        assertThat(send(request(2, "orders", 0, 6))).isEqualTo(Errors.NONE);
        end(1, false);
        assertThat(send(request(2, "payments", accepted, 1))).isEqualTo(Errors.NONE);
    }

    static TxnOffsetCommitRequestData request(
            long transaction, String topic, int index, long offset) {
        var partition =
                new TxnOffsetCommitRequestPartition()
                        .setPartitionIndex(index)
                        .setCommittedOffset(offset);
        var offsets =
                new TxnOffsetCommitRequestTopic().setName(topic).setPartitions(List.of(partition));
        return new TxnOffsetCommitRequestData()
                .setTransactionalId("id")
                .setProducerId(transaction)
                .setGroupId(GROUP)
                .setTopics(List.of(offsets));
    }

    private Errors send(TxnOffsetCommitRequestData request) {
        var reply = broker.send(commits::commit, request, 5).join();
        return Errors.forCode(reply.topics().get(0).partitions().get(0).errorCode());
    }

    private void end(long transaction, boolean commits) {
        broker.node.end(PARTITION, transaction, commits).join();
    }

    /** Returns the stable offset of partition 0, or the error. */
    private Object stable() {
        var topic = new OffsetFetchRequestTopic().setName("orders").setPartitionIndexes(List.of(0));
        var request =
                new OffsetFetchRequestData()
                        .setGroupId(GROUP)
                        .setRequireStable(true)
                        .setTopics(List.of(topic));
        var found =
                broker.send(broker.offsets::fetch, request, 7)
                        .join()
                        .topics()
                        .get(0)
                        .partitions()
                        .get(0);
        return found.errorCode() == 0 ? found.committedOffset() : Errors.forCode(found.errorCode());
    }

    private StoredOffsets stored() {
        return broker.node.offsets.stored(PARTITION).toCompletableFuture().join();
    }

    private List<Long> forRetention() {
        return broker
                .node
                .offsets
                .offsetsIn(PARTITION, new Partition("orders", 0))
                .toCompletableFuture()
                .join()
                .stream()
                .map(CommittedOffset::offset)
                .toList();
    }
}
