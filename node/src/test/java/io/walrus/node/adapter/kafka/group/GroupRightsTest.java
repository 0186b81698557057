package io.walrus.node.adapter.kafka.group;

import static io.walrus.node.adapter.kafka.group.OneBroker.GROUP;
import static io.walrus.node.adapter.kafka.group.OneBroker.PARTITION;
import static org.apache.kafka.common.protocol.Errors.GROUP_AUTHORIZATION_FAILED;
import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.CommittedOffset;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaRights;
import io.walrus.node.operation.kafkagroup.KafkaGroupSettings;
import io.walrus.node.task.Shares;
import io.walrus.protocol.Partition;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two teams use the same group id, and the first has not committed an offset yet. */
final class GroupRightsTest {

    private static final int DELAY_MILLIS = 100;
    private static final KafkaRights OWNER = OneBroker.token("orders", "orders");
    private static final KafkaRights OTHER = OneBroker.token("payments", "payments");

    @AutoClose private final OneBroker broker = new OneBroker(DELAY_MILLIS);

    @BeforeEach
    void actAsOwner() {
        broker.rights = OWNER;
    }

    @Test
    void classicGroupIsClosedFromItsFirstJoinUntilItIsEmpty() {
        var joining = broker.send(broker.members::join, classicJoin("orders"), 3);
        assertClosed();

        broker.pass(DELAY_MILLIS);
        JoinGroupResponseData member = joining.join();
        assertClosed();

        var sync =
                new SyncGroupRequestData()
                        .setGroupId(GROUP)
                        .setMemberId(member.memberId())
                        .setGenerationId(member.generationId());
        assertThat(errorsOf(broker.members::sync, sync, 3)).containsOnly(NONE);
        assertClosed();

        broker.move();
        assertClosed();
        assertThat(broker.heartbeat(member)).isEqualTo(NONE);

        assertOpenAfterSessionsEnd();
    }

    @Test
    void memberThatNeverSyncsDoesNotKeepItsGroupClosed() {
        joinAlone(classicJoin("orders"));

        assertOpenAfterSessionsEnd();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void consumerGroupIsClosedUntilItIsEmpty(boolean usesRegex) {
        var join =
                usesRegex ? consumerJoin().setSubscribedTopicRegex(".*") : consumerJoin("orders");
        assertThat(errorsOf(broker.members::consumerHeartbeat, join, 1)).containsOnly(NONE);
        broker.pass(0);
        assertClosed();

        broker.move();
        assertClosed();

        assertOpenAfterSessionsEnd();
    }

    @Test
    void pendingOffsetClosesAGroupUntilItIsAborted() {
        assertThat(commitInTransaction("orders")).containsOnly(NONE);
        assertThat(commitInTransaction("orders")).containsOnly(NONE);
        assertClosed();

        broker.node.end(PARTITION, 1, false).join();

        assertOpenAfterSessionsEnd();
    }

    @Test
    void outsiderCannotGiveARunningGroupItsFirstTopic() {
        JoinGroupResponseData worker = joinAlone(OneBroker.joinRequest("", 1));

        broker.rights = OTHER;
        assertThat(commitInTransaction("payments")).containsOnly(GROUP_AUTHORIZATION_FAILED);
        assertThat(broker.commit("payments", 0, 1)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);

        broker.rights = OWNER;
        assertThat(broker.heartbeat(worker)).isEqualTo(NONE);
    }

    @Test
    void classicMemberCannotSubscribeToATopicThatItMayNotRead() {
        assertThat(errorsOf(broker.members::join, classicJoin("orders", "payments"), 5))
                .containsOnly(GROUP_AUTHORIZATION_FAILED);
    }

    @Test
    void deletingAGroupNeedsTheRightOnItsRestoredOffsets() {
        var restored =
                new CommittedOffset(
                        GROUP,
                        new Partition("orders", 0),
                        broker.node.topic("orders").id(),
                        7,
                        CommittedOffset.RESTORED_EPOCH,
                        "",
                        broker.clock.latestMillis(),
                        -1);
        broker.coordinators
                .runUnchecked(
                        ApiKeys.OFFSET_COMMIT,
                        GROUP,
                        shard -> shard.storeOffsets(List.of(restored)))
                .toCompletableFuture()
                .join();
        var delete = new DeleteGroupsRequestData().setGroupsNames(List.of(GROUP));

        broker.rights = OTHER;
        assertRefused(broker.admin::delete, delete, 2);
        assertThat(broker.commit("payments", 0, 1)).isEqualTo(NONE);
        assertRefused(broker.admin::delete, delete, 2);

        broker.rights = OneBroker.token("none", "");
        assertThat(errorsOf(broker.admin::delete, delete, 2)).containsOnly(NONE);
    }

    private void assertClosed() {
        broker.rights = OTHER;
        MemberApis members = broker.members;
        GroupAdminApis admin = broker.admin;
        List<String> ids = List.of(GROUP);
        assertRefused(admin::describeClassic, new DescribeGroupsRequestData().setGroups(ids), 5);
        assertRefused(
                admin::describeConsumer,
                new ConsumerGroupDescribeRequestData().setGroupIds(ids),
                1);
        assertRefused(admin::delete, new DeleteGroupsRequestData().setGroupsNames(ids), 2);
        assertRefused(members::join, classicJoin("payments"), 5);
        assertRefused(members::sync, new SyncGroupRequestData().setGroupId(GROUP), 3);
        assertRefused(members::heartbeat, new HeartbeatRequestData().setGroupId(GROUP), 4);
        assertRefused(members::leave, new LeaveGroupRequestData().setGroupId(GROUP), 2);
        assertRefused(members::consumerHeartbeat, consumerJoin("payments"), 1);
        assertThat(commitInTransaction("payments")).containsOnly(GROUP_AUTHORIZATION_FAILED);
        assertThat(broker.commit("payments", 0, 1)).isEqualTo(GROUP_AUTHORIZATION_FAILED);
        assertThat(broker.fetch("payments")).isEqualTo(GROUP_AUTHORIZATION_FAILED);
        assertThat(broker.groups()).isEmpty();
        assertThat(topicsForConfigs()).containsExactly("orders");
        broker.rights = OWNER;
    }

    private void assertOpenAfterSessionsEnd() {
        broker.pass(60_000);
        broker.rights = OTHER;
        assertThat(commitInTransaction("payments")).containsOnly(NONE);
    }

    private List<String> topicsForConfigs() {
        var offsets = broker.node.offsets;
        var stored = offsets.stored(PARTITION).toCompletableFuture().join();
        var request = KafkaGroupSettings.Change.of(GROUP, List.of(), Shares.EXEMPT);
        return KafkaGroupSettings.apply(request, stored, offsets.reports(), broker.node.metadata)
                .toCompletableFuture()
                .join()
                .topics();
    }

    private JoinGroupResponseData joinAlone(JoinGroupRequestData request) {
        var joining = broker.send(broker.members::join, request, 3);
        broker.pass(DELAY_MILLIS);
        return joining.join();
    }

    private static JoinGroupRequestData classicJoin(String... topics) {
        var subscription =
                ConsumerProtocol.serializeSubscription(new Subscription(List.of(topics)));
        var request = OneBroker.joinRequest("", 0).setProtocolType(ConsumerProtocol.PROTOCOL_TYPE);
        request.protocols().forEach(protocol -> protocol.setMetadata(Utils.toArray(subscription)));
        return request;
    }

    private static ConsumerGroupHeartbeatRequestData consumerJoin(String... topics) {
        return ConsumerProtocolTest.join("member").setSubscribedTopicNames(List.of(topics));
    }

    private Set<Errors> commitInTransaction(String topic) {
        var commits =
                new TransactionalCommits(broker.coordinators, broker.offsets, broker.node.metadata);
        return errorsOf(commits::commit, TransactionalCommitsTest.request(1, topic, 0, 1), 5);
    }

    private <T extends ApiMessage> void assertRefused(
            Function<KafkaRequest, CompletionStage<T>> handler, ApiMessage request, int version) {
        assertThat(errorsOf(handler, request, version))
                .as("%s", request)
                .containsOnly(GROUP_AUTHORIZATION_FAILED);
    }

    private <T extends ApiMessage> Set<Errors> errorsOf(
            Function<KafkaRequest, CompletionStage<T>> handler, ApiMessage request, int version) {
        T reply = broker.send(handler, request, version).join();
        var bytes = MessageUtil.toByteBufferAccessor(reply, (short) version);
        return AbstractResponse.parseResponse(ApiKeys.forId(reply.apiKey()), bytes, (short) version)
                .errorCounts()
                .keySet();
    }
}
