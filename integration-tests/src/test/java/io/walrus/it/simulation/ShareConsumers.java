package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RENEW;

import io.vertx.core.Future;
import io.walrus.metadata.TopicName;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ShareFetchResponse;
import org.apache.kafka.common.requests.ShareGroupHeartbeatRequest;
import org.apache.kafka.common.utils.Utils;

/** The consumers of one share group, which read one partition, and what they have seen of it. */
final class ShareConsumers {
    static final String GROUP = "mailers";

    /** The values of all deliveries, in the order of their arrival. */
    final List<String> delivered = new ArrayList<>();

    /** The values for which an acceptance was sent, whether or not it was confirmed. */
    final Set<String> accepted = new TreeSet<>();

    /** The values whose rejection was confirmed. */
    final Set<String> rejected = new TreeSet<>();

    final Map<Long, String> valuesByOffset = new TreeMap<>();

    /** The nodes that have sent a batch as it was produced. */
    final Set<Integer> nodesWithWholeBatches = new TreeSet<>();

    private final Clients clients;
    final KafkaPorts ports;
    private final Timeline time;
    private final int index;

    /** When the acceptance or rejection of each offset was first confirmed. */
    private final Map<Long, Long> finishedNanos = new HashMap<>();

    private int produced;
    private Uuid topicId = Uuid.ZERO_UUID;
    private final List<Consumer> consumers = new ArrayList<>();
    private Optional<Machine> bootstrap = Optional.empty();

    ShareConsumers(Clients clients) {
        this(clients, 0);
    }

    /** Uses the partition with this index. */
    ShareConsumers(Clients clients, int index) {
        this.index = index;
        this.clients = clients;
        this.ports = new KafkaPorts(clients.cluster);
        this.time = clients.time;
    }

    /** Joins the group, which creates its queue. */
    Consumer join(Supplier<AcknowledgeType> decide) {
        var consumer = new Consumer("member-" + consumers.size(), decide);
        consumers.add(consumer);
        for (int attempt = 0;
                consumer.memberEpoch == 0 || topicId.equals(Uuid.ZERO_UUID);
                attempt++) {
            if (attempt == 100) {
                throw new AssertionError(consumer.id + " was not assigned the partition");
            }
            clients.await(consumer.heartbeat());
            time.runFor(100);
        }
        return consumer;
    }

    /** Appends a batch that is worth storing whole. */
    Future<?> produce(int count) {
        var records = new SimpleRecord[count];
        Arrays.setAll(
                records,
                index ->
                        new SimpleRecord(
                                1_000, Utils.utf8("letter " + ++produced + ".".repeat(100))));
        return ports.call(
                leader(),
                KafkaWriter.request(
                        TOPIC,
                        index,
                        MemoryRecords.withRecords(Compression.lz4().build(), records)),
                9,
                ProduceResponseData.class);
    }

    /** Sends DeleteGroups until the coordinator gives a final answer. */
    Errors delete() {
        var request = new DeleteGroupsRequestData().setGroupsNames(List.of(GROUP));
        var find = new FindCoordinatorRequestData().setKey(GROUP);
        for (int attempt = 0; attempt < 100; attempt++) {
            time.runFor(200);
            int node = clients.cluster.anyMachine().id;
            clients.await(ports.call(node, find, 3, FindCoordinatorResponseData.class));
            Errors error =
                    clients.await(ports.call(node, request, 2, DeleteGroupsResponseData.class))
                            .map(reply -> Errors.forCode(reply.results().find(GROUP).errorCode()))
                            .orElse(Errors.NETWORK_EXCEPTION);
            if (!(error.exception() instanceof RetriableException)) {
                return error;
            }
        }
        throw new AssertionError("no node has answered DeleteGroups");
    }

    /** Makes the consumers ask this node for their coordinator, instead of a random one. */
    void bootstrapAt(Machine machine) {
        bootstrap = Optional.of(machine);
    }

    void disconnect() {
        consumers.forEach(consumer -> consumer.link.close());
    }

    int leader() {
        return clients.cluster.leaderOf(TopicName.ofPartition(TOPIC, index)).id;
    }

    /**
     * Like Kafka's consumer, it fetches from the leader, and drops its records when that changes.
     */
    final class Consumer {
        private final String id;
        private final Supplier<AcknowledgeType> decide;
        private final SortedMap<Long, String> held = new TreeMap<>();
        private KafkaLink link = ports.connect(leader()).as(KafkaLink.JAVA);
        IntSupplier recordsMax = () -> time.between(1, 5);
        int waitMillis = 300;
        private int memberEpoch;
        private int sessionEpoch;

        private Consumer(String id, Supplier<AcknowledgeType> decide) {
            this.id = id;
            this.decide = decide;
        }

        Future<?> heartbeat() {
            var find = new FindCoordinatorRequestData().setKey(GROUP);
            return ports.call(
                            bootstrap.orElseGet(clients.cluster::anyMachine).id,
                            find,
                            3,
                            FindCoordinatorResponseData.class)
                    .compose(
                            found ->
                                    found.filter(one -> one.errorCode() == 0)
                                            .map(one -> heartbeat(one.nodeId()))
                                            .orElseGet(Future::succeededFuture));
        }

        private Future<Void> heartbeat(int coordinator) {
            var request =
                    new ShareGroupHeartbeatRequestData()
                            .setGroupId(GROUP)
                            .setMemberId(id)
                            .setMemberEpoch(memberEpoch)
                            .setSubscribedTopicNames(memberEpoch == 0 ? List.of(TOPIC) : null);
            return ports.call(coordinator, request, 1, ShareGroupHeartbeatResponseData.class)
                    .onSuccess(reply -> reply.ifPresent(this::onHeartbeat))
                    .mapEmpty();
        }

        private void onHeartbeat(ShareGroupHeartbeatResponseData reply) {
            Errors error = Errors.forCode(reply.errorCode());
            if (error == Errors.NONE) {
                memberEpoch = reply.memberEpoch();
                if (reply.assignment() != null) {
                    reply.assignment()
                            .topicPartitions()
                            .forEach(topic -> topicId = topic.topicId());
                }
            } else if (error == Errors.UNKNOWN_MEMBER_ID || error == Errors.FENCED_MEMBER_EPOCH) {
                memberEpoch = 0;
            } else if (!(error.exception() instanceof RetriableException)) {
                time.fail(id + " would stop after " + reply);
            }
        }

        void leave() {
            link.close();
            memberEpoch = ShareGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH;
            clients.await(heartbeat());
        }

        /** Loses its connection and its records. */
        void crash() {
            link.close();
            link = ports.connect(leader()).as(KafkaLink.JAVA);
            held.clear();
            sessionEpoch = 0;
        }

        /** Acknowledges its records, and usually fetches more with the same request. */
        Future<?> poll() {
            if (!link.isOpen() || link.nodeId != leader()) {
                crash();
            }
            Map<Long, AcknowledgeType> decisions = decideOnHeld();
            return decisions.isEmpty() || time.chance(0.7)
                    ? fetch(decisions)
                    : acknowledge(decisions);
        }

        /** Acknowledges its records without a fetch, whose reply would wait for more. */
        Future<?> commit() {
            return acknowledge(decideOnHeld());
        }

        /** Keeps its records for another lock duration. */
        Future<?> renew() {
            var decisions = new TreeMap<Long, AcknowledgeType>();
            held.keySet().forEach(offset -> decisions.put(offset, RENEW));
            return acknowledge(decisions);
        }

        /** Whether the coordinator still knew it at its latest heartbeat. */
        boolean isMember() {
            return memberEpoch != 0;
        }

        private Map<Long, AcknowledgeType> decideOnHeld() {
            var decisions = new TreeMap<Long, AcknowledgeType>();
            held.forEach(
                    (offset, value) -> {
                        AcknowledgeType type = decide.get();
                        decisions.put(offset, type);
                        if (type == ACCEPT) {
                            accepted.add(value);
                        }
                    });
            held.clear();
            return decisions;
        }

        /** Fetches through the present connection, like a consumer with outdated metadata. */
        Future<?> pollFormerLeader() {
            return fetch(Map.of());
        }

        private Future<?> fetch(Map<Long, AcknowledgeType> decisions) {
            var partition = new FetchPartition().setPartitionIndex(index);
            decisions.forEach(
                    (offset, type) ->
                            partition
                                    .acknowledgementBatches()
                                    .add(
                                            new ShareFetchRequestData.AcknowledgementBatch()
                                                    .setFirstOffset(offset)
                                                    .setLastOffset(offset)
                                                    .setAcknowledgeTypes(List.of(type.id))));
            var topic = new FetchTopic().setTopicId(topicId);
            topic.partitions().add(partition);
            var request =
                    new ShareFetchRequestData()
                            .setGroupId(GROUP)
                            .setMemberId(id)
                            .setShareSessionEpoch(sessionEpoch++)
                            .setMaxWaitMs(waitMillis)
                            .setShareAcquireMode((byte) time.between(0, 1))
                            .setMaxRecords(recordsMax.getAsInt());
            request.topics().add(topic);
            long sentNanos = time.nanos();
            return link.send(request, 2, ShareFetchResponseData.class)
                    .onSuccess(
                            reply ->
                                    reply.filter(one -> one.errorCode() == 0)
                                            .ifPresentOrElse(
                                                    one -> {
                                                        var result =
                                                                one.responses()
                                                                        .iterator()
                                                                        .next()
                                                                        .partitions()
                                                                        .get(0);
                                                        confirm(
                                                                decisions,
                                                                result.acknowledgeErrorCode());
                                                        receive(
                                                                result,
                                                                request.maxRecords()
                                                                        * (request
                                                                                                .shareAcquireMode()
                                                                                        == 0
                                                                                ? 2
                                                                                : 1),
                                                                sentNanos);
                                                    },
                                                    this::crash));
        }

        private Future<?> acknowledge(Map<Long, AcknowledgeType> decisions) {
            var partition = new AcknowledgePartition().setPartitionIndex(index);
            decisions.forEach(
                    (offset, type) ->
                            partition
                                    .acknowledgementBatches()
                                    .add(
                                            new ShareAcknowledgeRequestData.AcknowledgementBatch()
                                                    .setFirstOffset(offset)
                                                    .setLastOffset(offset)
                                                    .setAcknowledgeTypes(List.of(type.id))));
            var topic = new AcknowledgeTopic().setTopicId(topicId);
            topic.partitions().add(partition);
            var request =
                    new ShareAcknowledgeRequestData()
                            .setGroupId(GROUP)
                            .setMemberId(id)
                            .setIsRenewAck(decisions.containsValue(RENEW))
                            .setShareSessionEpoch(sessionEpoch++);
            request.topics().add(topic);
            return link.send(request, 2, ShareAcknowledgeResponseData.class)
                    .onSuccess(
                            reply ->
                                    reply.filter(one -> one.errorCode() == 0)
                                            .ifPresentOrElse(
                                                    one ->
                                                            confirm(
                                                                    decisions,
                                                                    one.responses()
                                                                            .iterator()
                                                                            .next()
                                                                            .partitions()
                                                                            .get(0)
                                                                            .errorCode()),
                                                    this::crash));
        }

        private void confirm(Map<Long, AcknowledgeType> decisions, short errorCode) {
            decisions.forEach(
                    (offset, type) -> {
                        if (errorCode == 0 && (type == ACCEPT || type == REJECT)) {
                            finishedNanos.putIfAbsent(offset, time.nanos());
                        }
                        if (errorCode == 0 && type == REJECT) {
                            rejected.add(valuesByOffset.get(offset));
                        }
                    });
        }

        private void receive(
                ShareFetchResponseData.PartitionData result, int recordsMax, long sentNanos) {
            for (var batch : ShareFetchResponse.recordsOrFail(result).batches()) {
                if (batch.isCompressed()) {
                    nodesWithWholeBatches.add(link.nodeId);
                }
            }
            var offsets = new ArrayList<Long>();
            for (var record : ShareFetchResponse.recordsOrFail(result).records()) {
                String value = Utils.utf8(record.value());
                offsets.add(record.offset());
                held.put(record.offset(), value);
                delivered.add(value);
                if (!valuesByOffset
                        .computeIfAbsent(record.offset(), first -> value)
                        .equals(value)) {
                    time.fail("offset %d has changed to %s".formatted(record.offset(), value));
                }
                if (finishedNanos.getOrDefault(record.offset(), Long.MAX_VALUE) <= sentNanos) {
                    time.fail("%s was redelivered after its acknowledgement".formatted(value));
                }
            }
            List<Long> acquired =
                    result.acquiredRecords().stream()
                            .flatMap(
                                    range ->
                                            LongStream.rangeClosed(
                                                            range.firstOffset(), range.lastOffset())
                                                    .boxed())
                            .toList();
            if (!offsets.equals(acquired)
                    || !offsets.equals(List.copyOf(held.keySet()))
                    || offsets.size() > recordsMax) {
                time.fail(
                        "expected at most %d acquired records in order, got %s and %s"
                                .formatted(recordsMax, offsets, acquired));
            }
        }
    }
}
