package io.walrus.node.adapter.kafka;

import static io.walrus.metadata.Acl.Operation.ALL;
import static io.walrus.metadata.Acl.Operation.CREATE;
import static io.walrus.metadata.Acl.Operation.DESCRIBE;
import static io.walrus.metadata.Acl.Operation.READ;
import static io.walrus.metadata.Acl.Operation.WRITE;
import static io.walrus.metadata.Acl.Resource.CLUSTER;
import static io.walrus.metadata.Acl.Resource.GROUP;
import static io.walrus.metadata.Acl.Resource.TOPIC;
import static io.walrus.metadata.Acl.Resource.TRANSACTIONAL_ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.walrus.metadata.Acl;
import io.walrus.node.NodeFixture;
import io.walrus.node.task.NodeMemory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Users with ACLs on the Kafka port. */
@Tag("slow")
final class KafkaUserRightsTest {

    /** Longer than a test's connection waits for a reply. */
    private static final int LONG_WAIT_MILLIS = 300_000;

    @RegisterExtension
    static final KafkaCluster NODES =
            KafkaCluster.nodes(KafkaUser.NODES).with(draft -> draft.kafkaAutoCreate = true);

    private final KafkaUser user = new KafkaUser(NODES);
    private final String own = user.name;
    private final Admin admin = NODES.admin(user.with());

    @Test
    void logNamesTheRightThatAShareConsumerLacksForItsDeadLetters() throws Exception {
        createTopic(user);
        String letters = own + "." + own + ".dead";
        KafkaCluster.await(NODES.walrus().register(letters));
        user.allow(TOPIC, READ);
        user.allow(GROUP, READ);
        var logger = (Logger) LoggerFactory.getLogger(ConnectionLog.class);
        var events = new ListAppender<ILoggingEvent>();
        events.start();
        logger.addAppender(events);
        try {
            var consumer = NODES.shareConsumer(own, own, user.with());
            // The client reports the refusal only at the end of a poll.
            Awaitility.await()
                    .pollInSameThread()
                    .until(
                            () ->
                                    catchThrowable(() -> consumer.poll(Duration.ofMillis(20)))
                                            instanceof TopicAuthorizationException);
        } finally {
            logger.detachAppender(events);
        }

        assertThat(List.copyOf(events.list))
                .map(ILoggingEvent::getFormattedMessage)
                .anySatisfy(
                        line ->
                                assertThat(line)
                                        .contains("refused the share consumer", letters)
                                        .containsIgnoringCase("write"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void teamWorksWithTheAclsOfAProducerAndAConsumer(String protocol) throws Exception {
        createTopic(new KafkaUser(NODES));
        createTopic(user);
        user.allow(TOPIC, WRITE, DESCRIBE, CREATE, READ);
        user.allow(GROUP, READ);
        user.allow(TRANSACTIONAL_ID, WRITE, DESCRIBE);

        NODES.producer(user.with("enable.idempotence", true)).send(record("idempotent")).get();
        var consumer =
                NODES.consumer(
                        user.with(
                                "group.id",
                                own,
                                "group.protocol",
                                protocol,
                                "isolation.level",
                                "read_committed",
                                "enable.auto.commit",
                                false));
        consumer.subscribe(List.of(own));
        assertThat(poll(consumer)).containsExactly("idempotent");

        var producer = NODES.producer(user.with("transactional.id", own));
        var partition = new TopicPartition(own, 0);
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(record("transactional")).get();
        producer.sendOffsetsToTransaction(
                Map.of(partition, new OffsetAndMetadata(1)), consumer.groupMetadata());
        producer.commitTransaction();
        assertThat(poll(consumer)).containsExactly("transactional");
        assertThat(consumer.committed(Set.of(partition))).containsValue(new OffsetAndMetadata(1));
        consumer.commitSync();

        assertThat(admin.listTopics().names().get()).containsExactly(own);
        assertThat(admin.listGroups().all().get())
                .extracting(GroupListing::groupId)
                .containsExactly(own);
        assertThat(admin.listTransactions().all().get())
                .extracting(TransactionListing::transactionalId)
                .containsExactly(own);
        var topics =
                admin.describeTopics(
                        List.of(own),
                        new DescribeTopicsOptions().includeAuthorizedOperations(true));
        assertThat(topics.allTopicNames().get().values())
                .flatExtracting(TopicDescription::authorizedOperations)
                .containsOnly(
                        AclOperation.READ,
                        AclOperation.WRITE,
                        AclOperation.CREATE,
                        AclOperation.DESCRIBE);
        var groups =
                admin.describeConsumerGroups(
                        List.of(own),
                        new DescribeConsumerGroupsOptions().includeAuthorizedOperations(true));
        assertThat(groups.all().get().values())
                .flatExtracting(ConsumerGroupDescription::authorizedOperations)
                .containsOnly(AclOperation.READ, AclOperation.DESCRIBE);
        assertHiddenFromANewUser();
    }

    private void assertHiddenFromANewUser() throws Exception {
        var stranger = new KafkaUser(NODES);
        Admin other = NODES.admin(stranger.with());
        var withOperations = new DescribeClusterOptions().includeAuthorizedOperations(true);
        assertThat(other.listTopics().names().get()).isEmpty();
        assertThat(other.listGroups().all().get()).isEmpty();
        assertThat(other.listTransactions().all().get()).isEmpty();
        assertThat(other.describeCluster(withOperations).authorizedOperations().get()).isEmpty();

        stranger.allow(CLUSTER, DESCRIBE);
        assertThat(other.listGroups().all().get()).extracting(GroupListing::groupId).contains(own);
        assertThat(other.describeCluster(withOperations).authorizedOperations().get())
                .containsOnly(AclOperation.DESCRIBE);
    }

    @Test
    void creatorSeesNeitherTheConfigsNorTheNameBehindAnId() throws Exception {
        user.allow(CLUSTER, CREATE);
        var created = admin.createTopics(List.of(new NewTopic(own, 1, (short) 1)));
        created.all().get();
        assertThatThrownBy(created.config(own)::get)
                .hasCauseInstanceOf(TopicAuthorizationException.class);

        user.allow(TOPIC, DESCRIBE);
        Uuid id = metadataOf(own).topicId();
        user.revoke(TOPIC, DESCRIBE);
        var delete = new DeleteTopicsRequestData();
        delete.topics().add(new DeleteTopicsRequestData.DeleteTopicState().setTopicId(id));
        var reply = user.connect(1).call(delete, 6, DeleteTopicsResponseData.class);
        assertThat(reply.responses().iterator().next().errorCode())
                .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
        assertThat(reply.toString().replace("User:" + own, "")).doesNotContain(own);
    }

    @Test
    void automaticCreationNeedsBothCreateAndDescribe() throws Exception {
        short refused = Errors.TOPIC_AUTHORIZATION_FAILED.code();
        user.allow(TOPIC, CREATE);
        assertThat(metadataOf(own).errorCode()).isEqualTo(refused);
        user.revoke(TOPIC, CREATE);
        user.allow(TOPIC, DESCRIBE);
        assertThat(metadataOf(own).errorCode()).isEqualTo(refused);

        user.allow(CLUSTER, CREATE);
        assertThat(metadataOf(own).partitions()).isNotEmpty();
    }

    @Test
    void wildcardReachesNeitherADeniedTopicNorAHiddenOne() throws Exception {
        createTopic(user);
        user.allow(GROUP, READ);
        RawKafkaClient coordinator = user.connectToCoordinator();
        var other = new KafkaUser(NODES);
        createTopic(other);
        user.change(
                List.of(
                        Acl.allow(own, DESCRIBE, TOPIC, "*"),
                        Acl.allow(own, ALL, TOPIC, other.name).denied()),
                List.of());

        for (String name : List.of(other.name, other.name + "@0", "__group.0.kafka-offsets")) {
            assertThat(metadataOf(name).partitions()).as(name).isEmpty();
        }
        var join =
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId(own)
                        .setMemberId("member")
                        .setRebalanceTimeoutMs(LONG_WAIT_MILLIS)
                        .setTopicPartitions(List.of())
                        .setSubscribedTopicRegex(own + "|" + other.name + "|__.*");
        var assignment =
                await().until(
                                () ->
                                        coordinator
                                                .call(
                                                        join,
                                                        1,
                                                        ConsumerGroupHeartbeatResponseData.class)
                                                .assignment()
                                                .topicPartitions(),
                                topics -> !topics.isEmpty());
        assertThat(assignment)
                .extracting(topic -> topic.topicId())
                .containsExactly(metadataOf(own).topicId());
    }

    /** One of the nodes leads the partition, and the other reads it from there. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void waitingFetchEndsWithoutRecordsWhenItsRightIsRevoked(boolean hasSession) throws Exception {
        createTopic(user);
        user.allow(TOPIC, WRITE);
        NODES.producer(user.with()).send(record("secret")).get();
        for (int node = 1; node <= KafkaUser.NODES; node++) {
            user.allow(TOPIC, READ);
            RawKafkaClient client = waitingFetch(node, hasSession);
            user.revoke(TOPIC, READ);
            assertEndsEmpty(client, Errors.TOPIC_AUTHORIZATION_FAILED);
        }
    }

    @Test
    void waitingFetchMayBeRetriedAfterItsLoginHasEnded() throws Exception {
        createTopic(user);
        user.allow(TOPIC, READ, WRITE);
        NODES.producer(user.with()).send(record("secret")).get();
        RawKafkaClient client = waitingFetch(1, false);
        user.setPassword("another-password");
        assertEndsEmpty(client, Errors.NOT_LEADER_OR_FOLLOWER);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void waitingMemberIsRefusedWhenItsRightIsRevoked(boolean waitsForAssignment) throws Exception {
        user.allow(GROUP, READ);
        RawKafkaClient leader = user.connectToCoordinator();
        RawKafkaClient follower = user.connectToCoordinator();
        String leaderId = leader.call(join(""), 3, JoinGroupResponseData.class).memberId();
        follower.send(join(""), 3);
        var describe = new DescribeGroupsRequestData().setGroups(List.of(own));
        await().until(
                        () ->
                                leader.call(describe, 5, DescribeGroupsResponseData.class)
                                        .groups()
                                        .get(0)
                                        .members(),
                        members -> members.size() == 2);
        if (waitsForAssignment) {
            leader.call(join(leaderId), 3, JoinGroupResponseData.class);
            var joined = follower.receive(JoinGroupResponseData.class);
            follower.send(
                    new SyncGroupRequestData()
                            .setGroupId(own)
                            .setMemberId(joined.memberId())
                            .setGenerationId(joined.generationId()),
                    3);
            leader.call(describe, 5, DescribeGroupsResponseData.class);
        }

        user.revoke(GROUP, READ);
        short error =
                waitsForAssignment
                        ? follower.receive(SyncGroupResponseData.class).errorCode()
                        : follower.receive(JoinGroupResponseData.class).errorCode();
        assertThat(Errors.forCode(error)).isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);
    }

    private JoinGroupRequestData join(String member) {
        var request =
                new JoinGroupRequestData()
                        .setGroupId(own)
                        .setMemberId(member)
                        .setProtocolType("test")
                        .setSessionTimeoutMs(LONG_WAIT_MILLIS)
                        .setRebalanceTimeoutMs(LONG_WAIT_MILLIS);
        request.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("p"));
        return request;
    }

    /** Returns once the request holds a record, and waits for more. */
    private RawKafkaClient waitingFetch(int node, boolean hasSession) throws IOException {
        var topic = new FetchRequestData.FetchTopic().setTopic(own);
        topic.partitions().add(new FetchRequestData.FetchPartition().setPartitionMaxBytes(1 << 20));
        var replies = NodeFixture.memoryOf(NODES.node(node)).budget(NodeMemory.Use.REPLIES);
        RawKafkaClient client = user.connect(node);
        await().until(() -> replies.usedBytes() == 0);
        client.send(
                new FetchRequestData()
                        .setSessionEpoch(hasSession ? 0 : -1)
                        .setMinBytes(1 << 16)
                        .setMaxWaitMs(LONG_WAIT_MILLIS)
                        .setTopics(List.of(topic)),
                12);
        await().until(replies::usedBytes, bytes -> 0 < bytes && bytes < 1 << 16);
        return client;
    }

    private static void assertEndsEmpty(RawKafkaClient client, Errors error) throws IOException {
        var result = client.receive(FetchResponseData.class).responses().get(0).partitions().get(0);
        assertThat(Errors.forCode(result.errorCode())).isEqualTo(error);
        assertThat(FetchResponse.recordsSize(result)).isZero();
        assertThat(result.highWatermark()).isEqualTo(-1);
    }

    private MetadataResponseData.MetadataResponseTopic metadataOf(String topic) throws IOException {
        var request = new MetadataRequestData();
        request.topics().add(new MetadataRequestData.MetadataRequestTopic().setName(topic));
        return user.connect(1).call(request, 12, MetadataResponseData.class).topics().find(topic);
    }

    private static void createTopic(KafkaUser owner) throws Exception {
        owner.allow(TOPIC, CREATE);
        NODES.admin(owner.with())
                .createTopics(List.of(new NewTopic(owner.name, 1, (short) 1)))
                .all()
                .get();
        owner.revoke(TOPIC, CREATE);
    }

    private ProducerRecord<String, String> record(String value) {
        return new ProducerRecord<>(own, value);
    }

    private static List<String> poll(KafkaConsumer<String, String> consumer) {
        var values = new ArrayList<String>();
        await().pollInSameThread()
                .until(
                        () -> {
                            consumer.poll(Duration.ofMillis(100))
                                    .forEach(one -> values.add(one.value()));
                            return !values.isEmpty();
                        });
        return values;
    }
}
