package io.walrus.node.adapter.kafka.group;

import static io.walrus.node.adapter.kafka.group.OneBroker.GROUP;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.task.Limit;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The protocol of KIP-848, without waiting for a real client's heartbeat interval. */
final class ConsumerProtocolTest {

    @AutoClose private final OneBroker broker = new OneBroker();

    @Test
    void partitionIsHandedOverAcrossMovesOfTheCoordinator() {
        var first = send(join("a").setSubscribedTopicNames(List.of("orders")));
        assertThat(partitions(first)).containsExactlyInAnyOrder(0, 1);
        broker.pass(1_000);
        var second = send(join("b").setSubscribedTopicNames(List.of("orders")));
        assertThat(partitions(second)).isEmpty();

        broker.move();
        var revoking = send(next(first));
        assertThat(partitions(revoking)).hasSize(1);
        broker.move();
        send(
                next(revoking)
                        .setTopicPartitions(
                                List.of(
                                        new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                                                .setTopicId(idOf("orders"))
                                                .setPartitions(partitions(revoking)))));
        broker.move();

        assertThat(partitions(send(next(second)))).containsExactly(1 - partitions(revoking).get(0));
    }

    @Test
    void transactionMayCommitWithAnOlderEpochOnlyForAPartitionThatTheMemberHasKept() {
        var first = send(join("a").setSubscribedTopicNames(List.of("orders")));
        broker.pass(1_000);
        send(join("b").setSubscribedTopicNames(List.of("orders")));
        List<Integer> kept = partitions(send(next(first)));
        var owned =
                new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                        .setTopicId(idOf("orders"))
                        .setPartitions(kept);
        assertThat(send(next(first).setTopicPartitions(List.of(owned))).memberEpoch())
                .isGreaterThan(first.memberEpoch());

        assertThat(commitInTransaction(first, kept.getFirst())).isEqualTo(Errors.NONE);
        assertThat(commitInTransaction(first, 1 - kept.getFirst()))
                .isEqualTo(Errors.ILLEGAL_GENERATION);
    }

    @Test
    void membersCountTowardsTheirLimitUntilTheyLeave() {
        send(join("a").setSubscribedTopicNames(List.of("orders")));
        var second = send(join("b").setSubscribedTopicNames(List.of("orders")));
        assertThat(broker.used(Limit.KAFKA_GROUP_MEMBERS)).isEqualTo(0.0002);

        send(next(second).setMemberEpoch(-1));
        assertThat(broker.used(Limit.KAFKA_GROUP_MEMBERS)).isEqualTo(0.0001);
    }

    @Test
    void regularExpressionMatchesOnlyTopicsThatTheTokenMayRead() {
        broker.rights = OneBroker.token("orders", "none");
        var joined = send(join("a").setSubscribedTopicRegex(".*"));
        broker.pass(1_000);

        assertThat(send(next(joined)).assignment().topicPartitions())
                .extracting(topic -> topic.topicId())
                .containsExactly(idOf("orders"));
    }

    @Test
    void regularExpressionMatchesNeitherPartitionsNorInternalTopics() {
        var joined = send(join("a").setSubscribedTopicRegex(".*"));
        broker.pass(1_000);

        assertThat(send(next(joined)).assignment().topicPartitions())
                .extracting(topic -> topic.topicId())
                .containsExactlyInAnyOrder(idOf("orders"), idOf("payments"));
    }

    @Test
    void regularExpressionsAreLimitedByTheirExpandedSize() {
        assertThat(error(join("a").setSubscribedTopicRegex("((a{1000}){1000}){1000}")))
                .isEqualTo(Errors.INVALID_REGULAR_EXPRESSION);
        assertThat(error(join("a").setSubscribedTopicRegex("((")))
                .isEqualTo(Errors.INVALID_REGULAR_EXPRESSION);
        assertThat(
                        error(
                                join("a")
                                        .setSubscribedTopicRegex(
                                                "t-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")))
                .isEqualTo(Errors.NONE);
    }

    @Test
    void emptyGroupKeepsItsOffsetsWhenItChangesProtocol() {
        broker.commit("orders", 0, 5);
        broker.joinAndSync();
        broker.pass(OneBroker.SESSION_MILLIS);
        var member = send(join("a").setSubscribedTopicNames(List.of("orders")));
        broker.move();
        assertThat(error(next(member))).isEqualTo(Errors.NONE);

        send(next(member).setMemberEpoch(-1));
        JoinGroupResponseData classic = broker.joinAndSync();
        broker.move();

        assertThat(broker.heartbeat(classic)).isEqualTo(Errors.NONE);
        assertThat(broker.fetch("orders")).isEqualTo(5L);
    }

    @Test
    void invalidHeartbeatsAreRefused() {
        List<String> orders = List.of("orders");
        assertThat(error(join("a"))).isEqualTo(Errors.INVALID_REQUEST);
        assertThat(error(join("").setSubscribedTopicNames(orders)))
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(
                        send(join("a").setSubscribedTopicNames(orders).setServerAssignor("x"))
                                .errorMessage())
                .isEqualTo("expected one of [uniform, range] as group.remote.assignor, got x");

        broker.rights = OneBroker.token("payments", "none");
        assertThat(error(join("a").setSubscribedTopicNames(orders)))
                .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
    }

    /** The file has a classic group and a consumer group, as Kafka 4.3.1 encodes them. */
    @Test
    void membersInTheGoldenFileAreRestored() throws IOException {
        try (InputStream file = getClass().getResourceAsStream("members-1.hex")) {
            new String(requireNonNull(file).readAllBytes(), UTF_8)
                    .lines()
                    .forEach(
                            line ->
                                    broker.node
                                            .openSegment(OneBroker.PARTITION)
                                            .add(Buffer.buffer(HexFormat.of().parseHex(line))));
        }
        broker.move();

        var classic =
                broker.send(
                                broker.admin::describeClassic,
                                new DescribeGroupsRequestData().setGroups(List.of(GROUP)),
                                6)
                        .join()
                        .groups()
                        .get(0);
        assertThat(classic.groupState()).isEqualTo("Stable");
        assertThat(classic.members()).hasSize(1);
        var consumer =
                broker.send(
                                broker.admin::describeConsumer,
                                new ConsumerGroupDescribeRequestData().setGroupIds(List.of("j")),
                                1)
                        .join()
                        .groups()
                        .get(0);
        assertThat(consumer.members().get(0).assignment().topicPartitions().get(0).partitions())
                .containsExactlyInAnyOrder(0, 1);
    }

    static ConsumerGroupHeartbeatRequestData join(String member) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(GROUP)
                .setMemberId(member)
                .setRebalanceTimeoutMs(60_000)
                .setTopicPartitions(List.of());
    }

    private static ConsumerGroupHeartbeatRequestData next(ConsumerGroupHeartbeatResponseData last) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(GROUP)
                .setMemberId(last.memberId())
                .setMemberEpoch(last.memberEpoch());
    }

    private ConsumerGroupHeartbeatResponseData send(ConsumerGroupHeartbeatRequestData request) {
        return broker.send(broker.members::consumerHeartbeat, request, 1).join();
    }

    private Errors error(ConsumerGroupHeartbeatRequestData request) {
        return Errors.forCode(send(request).errorCode());
    }

    private Errors commitInTransaction(ConsumerGroupHeartbeatResponseData member, int partition) {
        var commits =
                new TransactionalCommits(broker.coordinators, broker.offsets, broker.node.metadata);
        var request =
                TransactionalCommitsTest.request(1, "orders", partition, 6)
                        .setMemberId(member.memberId())
                        .setGenerationIdOrMemberEpoch(member.memberEpoch());
        var reply = broker.send(commits::commit, request, 5).join();
        return Errors.forCode(reply.topics().getFirst().partitions().getFirst().errorCode());
    }

    private Uuid idOf(String topic) {
        return broker.topics.idOf(broker.node.topic(topic));
    }

    private static List<Integer> partitions(ConsumerGroupHeartbeatResponseData response) {
        assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
        return response.assignment().topicPartitions().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }
}
