package io.walrus.node.adapter.kafka;

import io.walrus.node.adapter.kafka.api.KafkaReply;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.AuditLog;
import io.walrus.node.task.Failures;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.jspecify.annotations.Nullable;

/**
 * Writes the destructive requests of one Kafka connection to the audit log. Each topic, partition
 * or group of a request is an event, because each has its own outcome. Any thread may call.
 */
final class KafkaAudit {
    /** Takes what a request did to one resource. */
    private interface Events {
        void add(String subject, short errorCode);
    }

    private interface Row {
        void describe(KafkaRequest request, ApiMessage reply, Events events);
    }

    /** {@code AccessAdmin} records the changes of rights, for both protocols. */
    private static final Map<ApiKeys, Row> ROWS =
            Map.ofEntries(
                    Map.entry(ApiKeys.DELETE_TOPICS, KafkaAudit::deleteTopics),
                    Map.entry(ApiKeys.DELETE_RECORDS, KafkaAudit::deleteRecords),
                    Map.entry(ApiKeys.CREATE_PARTITIONS, KafkaAudit::createPartitions),
                    Map.entry(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, KafkaAudit::reassign),
                    Map.entry(ApiKeys.ALTER_CONFIGS, KafkaAudit::alterConfigs),
                    Map.entry(
                            ApiKeys.INCREMENTAL_ALTER_CONFIGS, KafkaAudit::incrementalAlterConfigs),
                    Map.entry(ApiKeys.DELETE_GROUPS, KafkaAudit::deleteGroups),
                    Map.entry(ApiKeys.LEAVE_GROUP, KafkaAudit::leaveGroup),
                    Map.entry(ApiKeys.INIT_PRODUCER_ID, KafkaAudit::initProducerId),
                    Map.entry(ApiKeys.ALTER_SHARE_GROUP_OFFSETS, KafkaAudit::alterShareOffsets),
                    Map.entry(ApiKeys.DELETE_SHARE_GROUP_OFFSETS, KafkaAudit::deleteShareOffsets),
                    Map.entry(ApiKeys.OFFSET_DELETE, KafkaAudit::offsetDelete),
                    Map.entry(ApiKeys.OFFSET_COMMIT, KafkaAudit::offsetCommit));

    /** These errors may be reported for a change that was stored. */
    private static final Set<Errors> UNCERTAIN =
            Set.of(
                    Errors.REQUEST_TIMED_OUT,
                    Errors.UNKNOWN_SERVER_ERROR,
                    Errors.NOT_COORDINATOR,
                    Errors.COORDINATOR_NOT_AVAILABLE);

    /** Limits the work for an id that is repeated in the event of each partition. */
    private static final String GROUP_AND_PARTITION = "%.255s %.255s@%s";

    /** Kafka's admin client generates such an id, unless it is configured with one. */
    private static final String ADMIN_CLIENT_PREFIX = "adminclient-";

    /** Whether the connection has acted as a member of a classic group. */
    private volatile boolean isMember;

    /** The group of the last successful commit that was recorded. */
    private volatile @Nullable String committedGroup;

    static boolean covers(ApiKeys key) {
        return ROWS.containsKey(key);
    }

    /** Records a request that has ended with a reply or with a failure. */
    void record(KafkaRequest request, @Nullable KafkaReply reply, @Nullable Throwable failure) {
        ApiKeys key = request.body().apiKey();
        if (key == ApiKeys.JOIN_GROUP || key == ApiKeys.HEARTBEAT) {
            isMember = true;
        }
        Row row = ROWS.get(key);
        if (row == null || isHarmless(request)) {
            return;
        }
        Events events = (subject, code) -> add(request, subject, Errors.forCode(code));
        if (reply instanceof KafkaReply.Message message) {
            row.describe(request, message.message(), events);
        } else if (failure != null) {
            add(request, subjectOf(request), Errors.forException(Failures.causeOf(failure)));
        }
    }

    /** A consumer that assigns its own partitions commits like a tool, but all the time. */
    private boolean isHarmless(KafkaRequest request) {
        return switch (request.body().apiKey()) {
            case CREATE_PARTITIONS ->
                    request.data(CreatePartitionsRequestData.class).validateOnly();
            case ALTER_CONFIGS -> request.data(AlterConfigsRequestData.class).validateOnly();
            case INCREMENTAL_ALTER_CONFIGS ->
                    request.data(IncrementalAlterConfigsRequestData.class).validateOnly();
            case OFFSET_COMMIT -> {
                var commit = request.data(OffsetCommitRequestData.class);
                yield commit.generationIdOrMemberEpoch() >= 0
                        || commit.groupId().equals(committedGroup);
            }
            case LEAVE_GROUP -> isOwnLeave((LeaveGroupRequest) request.body());
            case INIT_PRODUCER_ID -> !isFencing(request);
            default -> false;
        };
    }

    private boolean isOwnLeave(LeaveGroupRequest leave) {
        return isMember
                && leave.members().size() == 1
                && !leave.members().get(0).memberId().isEmpty();
    }

    /** Apart from its client id, an administrator's request equals that of a starting producer. */
    private static boolean isFencing(KafkaRequest request) {
        return request.data(InitProducerIdRequestData.class).transactionalId() != null
                && String.valueOf(request.context().clientId()).startsWith(ADMIN_CLIENT_PREFIX);
    }

    /** Returns the transactional id or the group that a request evicts clients from, if any. */
    private static String subjectOf(KafkaRequest request) {
        return switch (request.body().apiKey()) {
            case INIT_PRODUCER_ID ->
                    request.data(InitProducerIdRequestData.class).transactionalId();
            case LEAVE_GROUP -> request.data(LeaveGroupRequestData.class).groupId();
            default -> "";
        };
    }

    private void add(KafkaRequest request, String subject, Errors error) {
        if (error == Errors.NONE
                && request.body().data() instanceof OffsetCommitRequestData commit) {
            committedGroup = commit.groupId();
        }
        String failure = (UNCERTAIN.contains(error) ? AuditLog.UNKNOWN : "") + error.name();
        AccessGate gate = request.rights().gate();
        gate.control()
                .audit()
                .record(
                        gate.login(),
                        ("Kafka " + request.body().apiKey().name + " " + subject).strip(),
                        error == Errors.NONE ? AuditLog.OK : failure);
    }

    private static void deleteTopics(KafkaRequest request, ApiMessage reply, Events events) {
        for (var topic : ((DeleteTopicsResponseData) reply).responses()) {
            events.add(nameOr(topic.name(), topic.topicId()), topic.errorCode());
        }
    }

    private static void deleteRecords(KafkaRequest request, ApiMessage reply, Events events) {
        for (var topic : ((DeleteRecordsResponseData) reply).topics()) {
            for (var one : topic.partitions()) {
                String start = one.errorCode() == 0 ? " before " + one.lowWatermark() : "";
                events.add(
                        "%.255s@%s%s".formatted(topic.name(), one.partitionIndex(), start),
                        one.errorCode());
            }
        }
    }

    private static void createPartitions(KafkaRequest request, ApiMessage reply, Events events) {
        for (var topic : ((CreatePartitionsResponseData) reply).results()) {
            var asked = request.data(CreatePartitionsRequestData.class).topics().find(topic.name());
            events.add(
                    topic.name() + (asked == null ? "" : " " + asked.count()), topic.errorCode());
        }
    }

    private static void reassign(KafkaRequest request, ApiMessage reply, Events events) {
        Map<Map.Entry<String, Integer>, String> targets = new HashMap<>();
        for (var topic : request.data(AlterPartitionReassignmentsRequestData.class).topics()) {
            for (var one : topic.partitions()) {
                targets.put(
                        Map.entry(topic.name(), one.partitionIndex()),
                        one.replicas() == null ? "cancel" : "replicas " + one.replicas().size());
            }
        }
        for (var topic : ((AlterPartitionReassignmentsResponseData) reply).responses()) {
            for (var one : topic.partitions()) {
                String target = targets.get(Map.entry(topic.name(), one.partitionIndex()));
                events.add(
                        "%.255s@%s %s".formatted(topic.name(), one.partitionIndex(), target),
                        one.errorCode());
            }
        }
    }

    private static void alterConfigs(KafkaRequest request, ApiMessage reply, Events events) {
        var resources = request.data(AlterConfigsRequestData.class).resources();
        for (var one : ((AlterConfigsResponseData) reply).responses()) {
            Stream<String> changes =
                    Stream.ofNullable(resources.find(one.resourceType(), one.resourceName()))
                            .flatMap(asked -> asked.configs().stream())
                            .map(config -> config.name() + "=" + config.value());
            addConfigs(one.resourceType(), one.resourceName(), changes, one.errorCode(), events);
        }
    }

    private static void incrementalAlterConfigs(
            KafkaRequest request, ApiMessage reply, Events events) {
        var resources = request.data(IncrementalAlterConfigsRequestData.class).resources();
        for (var one : ((IncrementalAlterConfigsResponseData) reply).responses()) {
            Stream<String> changes =
                    Stream.ofNullable(resources.find(one.resourceType(), one.resourceName()))
                            .flatMap(asked -> asked.configs().stream())
                            .map(KafkaAudit::textOf);
            addConfigs(one.resourceType(), one.resourceName(), changes, one.errorCode(), events);
        }
    }

    private static String textOf(IncrementalAlterConfigsRequestData.AlterableConfig config) {
        var operation = AlterConfigOp.OpType.forId(config.configOperation());
        return operation
                + " "
                + config.name()
                + (operation == AlterConfigOp.OpType.DELETE ? "" : "=" + config.value());
    }

    /** No config that Walrus accepts is secret, but a refused one may be a broker's password. */
    private static void addConfigs(
            byte type, String name, Stream<String> changes, short errorCode, Events events) {
        events.add(
                ConfigResource.Type.forId(type)
                        + " "
                        + name
                        + (errorCode == 0 ? " " + changes.toList() : ""),
                errorCode);
    }

    private static void deleteGroups(KafkaRequest request, ApiMessage reply, Events events) {
        for (var group : ((DeleteGroupsResponseData) reply).results()) {
            events.add(group.groupId(), group.errorCode());
        }
    }

    private static void leaveGroup(KafkaRequest request, ApiMessage reply, Events events) {
        String group = subjectOf(request);
        var left = (LeaveGroupResponseData) reply;
        if (left.members().isEmpty()) {
            events.add(group, left.errorCode());
        }
        for (var one : left.members()) {
            events.add(
                    "%.255s %.255s".formatted(group, nameOr(one.groupInstanceId(), one.memberId())),
                    one.errorCode());
        }
    }

    private static void initProducerId(KafkaRequest request, ApiMessage reply, Events events) {
        events.add(subjectOf(request), ((InitProducerIdResponseData) reply).errorCode());
    }

    private static void offsetDelete(KafkaRequest request, ApiMessage reply, Events events) {
        String group = request.data(OffsetDeleteRequestData.class).groupId();
        var deleted = (OffsetDeleteResponseData) reply;
        if (deleted.errorCode() != 0) {
            events.add(group, deleted.errorCode());
            return;
        }
        for (var topic : deleted.topics()) {
            for (var one : topic.partitions()) {
                events.add(
                        GROUP_AND_PARTITION.formatted(group, topic.name(), one.partitionIndex()),
                        one.errorCode());
            }
        }
    }

    private static void alterShareOffsets(KafkaRequest request, ApiMessage reply, Events events) {
        String group = request.data(AlterShareGroupOffsetsRequestData.class).groupId();
        var altered = (AlterShareGroupOffsetsResponseData) reply;
        if (altered.errorCode() != 0) {
            events.add(group, altered.errorCode());
        }
        for (var topic : altered.responses()) {
            for (var one : topic.partitions()) {
                events.add(
                        GROUP_AND_PARTITION.formatted(
                                group, topic.topicName(), one.partitionIndex()),
                        one.errorCode());
            }
        }
    }

    private static void deleteShareOffsets(KafkaRequest request, ApiMessage reply, Events events) {
        String group = request.data(DeleteShareGroupOffsetsRequestData.class).groupId();
        var deleted = (DeleteShareGroupOffsetsResponseData) reply;
        if (deleted.errorCode() != 0) {
            events.add(group, deleted.errorCode());
        }
        for (var topic : deleted.responses()) {
            events.add("%.255s %.255s".formatted(group, topic.topicName()), topic.errorCode());
        }
    }

    private static void offsetCommit(KafkaRequest request, ApiMessage reply, Events events) {
        String group = request.data(OffsetCommitRequestData.class).groupId();
        for (var topic : ((OffsetCommitResponseData) reply).topics()) {
            String name = nameOr(topic.name(), topic.topicId());
            for (var one : topic.partitions()) {
                events.add(
                        GROUP_AND_PARTITION.formatted(group, name, one.partitionIndex()),
                        one.errorCode());
            }
        }
    }

    private static String nameOr(@Nullable String name, Object id) {
        return name == null || name.isEmpty() ? String.valueOf(id) : name;
    }
}
