package io.walrus.node.adapter.kafka.group;

import static io.walrus.node.adapter.kafka.group.OneBroker.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.operation.kafkagroup.KafkaGroup;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the console and the metrics learn about a classic group that has committed nothing. */
final class GroupDescriptionsTest {

    private static final byte[] ORDERS_1 =
            Utils.toArray(
                    ConsumerProtocol.serializeAssignment(
                            new Assignment(List.of(new TopicPartition("orders", 1)))));

    private final OneBroker broker = new OneBroker();

    @AfterEach
    void close() {
        broker.close();
    }

    @Test
    void nextCoordinatorKnowsTheMembersAndOnlyExistingTopics() {
        joinAndSync(ORDERS_1);

        broker.move();

        assertThat(group().state()).isEqualTo("Stable");
        assertThat(group().topics()).containsExactly("orders");
        assertThat(group().members())
                .map(KafkaGroup.Member::assignment)
                .containsExactly(Map.of("orders", List.of(1)));
    }

    @Test
    void rebalancingGroupKeepsItsTopics() {
        JoinGroupResponseData first = joinAndSync(ORDERS_1);

        var _ = broker.send(broker.members::join, joinRequest(), 3);

        assertThat(broker.heartbeat(first)).isEqualTo(Errors.REBALANCE_IN_PROGRESS);
        assertThat(group().state()).isEqualTo("PreparingRebalance");
        assertThat(group().topics()).containsExactly("orders");
    }

    @Test
    void malformedAssignmentHidesNothingElse() {
        joinAndSync(new byte[] {0, 1, 127, -1, -1, -1, 9});

        assertThat(group().topics()).containsExactly("orders");
        assertThat(group().members()).map(KafkaGroup.Member::assignment).containsExactly(Map.of());
    }

    private KafkaGroup group() {
        return broker.node
                .offsets
                .groupsIn(OneBroker.PARTITION)
                .toCompletableFuture()
                .join()
                .get(0);
    }

    private JoinGroupResponseData joinAndSync(byte[] assignment) {
        JoinGroupResponseData joined = broker.send(broker.members::join, joinRequest(), 3).join();
        var sync =
                new SyncGroupRequestData()
                        .setGroupId(GROUP)
                        .setMemberId(joined.memberId())
                        .setGenerationId(joined.generationId());
        sync.assignments()
                .add(
                        new SyncGroupRequestAssignment()
                                .setMemberId(joined.memberId())
                                .setAssignment(assignment));
        broker.send(broker.members::sync, sync, 3).join();
        return joined;
    }

    private static JoinGroupRequestData joinRequest() {
        JoinGroupRequestData request = OneBroker.joinRequest("", 0).setProtocolType("consumer");
        var topics = new Subscription(List.of("orders", "absent", "payments@1"));
        request.protocols()
                .find("p")
                .setMetadata(Utils.toArray(ConsumerProtocol.serializeSubscription(topics)));
        return request;
    }
}
