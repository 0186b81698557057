package io.walrus.node.adapter.kafka;

import static io.walrus.metadata.Acl.Operation.ALL;
import static io.walrus.metadata.Acl.Operation.ALTER;
import static io.walrus.metadata.Acl.Operation.ALTER_CONFIGS;
import static io.walrus.metadata.Acl.Operation.CREATE;
import static io.walrus.metadata.Acl.Operation.DELETE;
import static io.walrus.metadata.Acl.Operation.DESCRIBE;
import static io.walrus.metadata.Acl.Operation.DESCRIBE_CONFIGS;
import static io.walrus.metadata.Acl.Operation.IDEMPOTENT_WRITE;
import static io.walrus.metadata.Acl.Operation.READ;
import static io.walrus.metadata.Acl.Operation.WRITE;
import static io.walrus.metadata.Acl.Resource.CLUSTER;
import static io.walrus.metadata.Acl.Resource.GROUP;
import static io.walrus.metadata.Acl.Resource.TOPIC;
import static io.walrus.metadata.Acl.Resource.TRANSACTIONAL_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.Acl;
import io.walrus.protocol.TransactionalProducer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The operations that each API requires of a user are both necessary and sufficient. */
final class KafkaOperationsTest {

    private static final byte TOPIC_CONFIGS = 2;
    private static final byte BROKER_CONFIGS = 4;
    private static final byte GROUP_CONFIGS = 32;

    @RegisterExtension static final KafkaCluster NODES = KafkaCluster.nodes(KafkaUser.NODES);

    private final KafkaUser user = new KafkaUser(NODES);
    private final String own = user.name;
    private final RawKafkaClient client;

    KafkaOperationsTest() throws Exception {
        user.allow(GROUP, DESCRIBE);
        client = user.connectToCoordinator();
        user.revoke(GROUP, DESCRIBE);
    }

    @Test
    void topicApis() throws IOException {
        var create = new CreateTopicsRequestData().setTimeoutMs(60_000);
        create.topics()
                .add(
                        new CreateTopicsRequestData.CreatableTopic()
                                .setName(own)
                                .setNumPartitions(1)
                                .setReplicationFactor((short) 1));
        assertNeeds(create, 4, user.acl(CREATE, TOPIC));
        var grow = new CreatePartitionsRequestData();
        grow.topics().add(new CreatePartitionsRequestData.CreatePartitionsTopic().setName(own));
        assertNeeds(grow, 3, user.acl(ALTER, TOPIC));
        var trimmed = new DeleteRecordsRequestData.DeleteRecordsTopic().setName(own);
        trimmed.partitions().add(new DeleteRecordsRequestData.DeleteRecordsPartition());
        assertNeeds(
                new DeleteRecordsRequestData().setTopics(List.of(trimmed)),
                2,
                user.acl(DELETE, TOPIC));
        var written =
                new DescribeProducersRequestData.TopicRequest()
                        .setName(own)
                        .setPartitionIndexes(List.of(0));
        var producers = new DescribeProducersRequestData();
        producers.topics().add(written);
        assertNeeds(producers, 0, user.acl(READ, TOPIC));
        assertConfigsNeed(TOPIC_CONFIGS, TOPIC);
        var delete = new DeleteTopicsRequestData().setTopicNames(List.of(own));
        assertNeeds(delete, 5, user.acl(DELETE, TOPIC));
        assertThat(refusals(delete, 5, List.of(user.acl(DELETE, CLUSTER)))).isEmpty();
    }

    @Test
    void groupApis() throws IOException {
        Acl read = user.acl(READ, GROUP);
        Acl describe = user.acl(DESCRIBE, GROUP);
        assertNeeds(new FindCoordinatorRequestData().setKey(own), 3, describe);
        assertNeeds(new FindCoordinatorRequestData().setCoordinatorKeys(List.of(own)), 4, describe);
        assertNeeds(new JoinGroupRequestData().setGroupId(own), 5, read);
        assertNeeds(new SyncGroupRequestData().setGroupId(own), 3, read);
        assertNeeds(new HeartbeatRequestData().setGroupId(own), 4, read);
        assertNeeds(new LeaveGroupRequestData().setGroupId(own), 2, read);
        var heartbeat =
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId(own)
                        .setMemberId("member")
                        .setMemberEpoch(1)
                        .setSubscribedTopicNames(List.of(own));
        assertNeeds(heartbeat, 1, read, user.acl(DESCRIBE, TOPIC));
        assertNeeds(new DescribeGroupsRequestData().setGroups(List.of(own)), 5, describe);
        assertNeeds(new ConsumerGroupDescribeRequestData().setGroupIds(List.of(own)), 1, describe);
        assertNeeds(
                new DeleteGroupsRequestData().setGroupsNames(List.of(own)),
                2,
                user.acl(DELETE, GROUP));
        assertConfigsNeed(GROUP_CONFIGS, GROUP);
    }

    @Test
    void offsetApis() throws Exception {
        user.allow(TOPIC, CREATE);
        NODES.admin(user.with()).createTopics(List.of(new NewTopic(own, 1, (short) 1))).all().get();
        var committed = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName(own);
        committed.partitions().add(new OffsetCommitRequestData.OffsetCommitRequestPartition());
        assertNeeds(
                new OffsetCommitRequestData().setGroupId(own).setTopics(List.of(committed)),
                8,
                user.acl(READ, GROUP),
                user.acl(READ, TOPIC));
        var fetched =
                new OffsetFetchRequestData.OffsetFetchRequestTopic()
                        .setName(own)
                        .setPartitionIndexes(List.of(0));
        assertNeeds(
                new OffsetFetchRequestData().setGroupId(own).setTopics(List.of(fetched)),
                7,
                user.acl(DESCRIBE, GROUP),
                user.acl(DESCRIBE, TOPIC));
        var deleted = new OffsetDeleteRequestData.OffsetDeleteRequestTopic().setName(own);
        deleted.partitions().add(new OffsetDeleteRequestData.OffsetDeleteRequestPartition());
        var delete = new OffsetDeleteRequestData().setGroupId(own);
        delete.topics().add(deleted);
        assertNeeds(delete, 0, user.acl(DELETE, GROUP), user.acl(READ, TOPIC));
    }

    @Test
    void transactionApis() throws IOException {
        Acl write = user.acl(WRITE, TRANSACTIONAL_ID);
        Acl describe = user.acl(DESCRIBE, TRANSACTIONAL_ID);
        assertNeeds(new FindCoordinatorRequestData().setKeyType((byte) 1).setKey(own), 3, describe);
        assertNeeds(
                new DescribeTransactionsRequestData().setTransactionalIds(List.of(own)),
                0,
                describe);
        assertNeeds(new InitProducerIdRequestData().setTransactionalId(own), 4, write);
        assertNeeds(
                new AddOffsetsToTxnRequestData().setTransactionalId(own).setGroupId(own),
                3,
                write,
                user.acl(READ, GROUP));
        var topic = new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic().setName(own);
        topic.partitions().add(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition());
        assertNeeds(
                new TxnOffsetCommitRequestData()
                        .setTransactionalId(own)
                        .setGroupId(own)
                        .setTopics(List.of(topic)),
                3,
                write,
                user.acl(READ, GROUP),
                user.acl(READ, TOPIC));
        assertNeeds(new EndTxnRequestData().setTransactionalId(own), 3, write);
        var anonymous =
                new InitProducerIdRequestData()
                        .setTransactionalId(TransactionalProducer.anonymousId());
        assertThat(refusals(anonymous, 4, List.of(write)))
                .containsOnly(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    }

    @Test
    void clusterApis() throws IOException {
        Acl describe = user.acl(DESCRIBE, CLUSTER);
        assertNeeds(new DescribeLogDirsRequestData(), 4, describe);
        assertNeeds(new DescribeQuorumRequestData(), 1, describe);
        assertNeeds(new ListPartitionReassignmentsRequestData(), 0, describe);
        assertNeeds(new ElectLeadersRequestData(), 2, user.acl(ALTER, CLUSTER));
        assertNeeds(new ListConfigResourcesRequestData(), 1, user.acl(DESCRIBE_CONFIGS, CLUSTER));
        assertNeeds(
                new InitProducerIdRequestData().setTransactionalId(null),
                4,
                user.acl(IDEMPOTENT_WRITE, CLUSTER));
        assertConfigsNeed(BROKER_CONFIGS, CLUSTER);
    }

    private void assertConfigsNeed(byte type, Acl.Resource resource) throws IOException {
        var describe = new DescribeConfigsRequestData();
        describe.resources()
                .add(
                        new DescribeConfigsRequestData.DescribeConfigsResource()
                                .setResourceType(type)
                                .setResourceName(own));
        assertNeeds(describe, 4, user.acl(DESCRIBE_CONFIGS, resource));
        var alter = new IncrementalAlterConfigsRequestData();
        alter.resources()
                .add(
                        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                                .setResourceType(type)
                                .setResourceName(own));
        assertNeeds(alter, 1, user.acl(ALTER_CONFIGS, resource));
    }

    /** Denies each operation in turn while all others on its resource are allowed. */
    private void assertNeeds(ApiMessage request, int version, Acl... needed) throws IOException {
        for (Acl missing : needed) {
            var acls = new ArrayList<>(List.of(needed));
            acls.add(user.acl(ALL, missing.resource()));
            acls.add(missing.denied());
            assertThat(refusals(request, version, acls))
                    .as("%s without %s", request, missing)
                    .containsOnly(Errors.valueOf(missing.resource() + "_AUTHORIZATION_FAILED"));
        }
        assertThat(refusals(request, version, List.of(needed))).as("%s", request).isEmpty();
    }

    private List<Errors> refusals(ApiMessage request, int version, List<Acl> acls)
            throws IOException {
        user.change(acls, List.of());
        ApiMessage reply = client.call(request, version, ApiMessage.class);
        user.change(List.of(), acls);
        var bytes = MessageUtil.toByteBufferAccessor(reply, (short) version);
        return AbstractResponse.parseResponse(ApiKeys.forId(reply.apiKey()), bytes, (short) version)
                .errorCounts()
                .keySet()
                .stream()
                .filter(error -> error.exception() instanceof AuthorizationException)
                .toList();
    }
}
