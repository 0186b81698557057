import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareFetchResponse;
import org.apache.kafka.common.requests.ShareRequestMetadata;
import org.apache.kafka.common.utils.Utils;

/** A member of a topic's share group, which reads partition 0. Answers are comparable text. */
final class ShareMember {

    private static final int WAIT_MILLIS = 150;

    /** The delivery count and the value of each record that is acquired and not acknowledged. */
    final NavigableMap<Long, String> held = new TreeMap<>();

    private final Topic topic;
    private final Uuid topicId;
    private final Map<Integer, Connections> brokers = new HashMap<>();
    private final String id = Uuid.randomUuid().toString();
    private Connections session;
    private int memberEpoch;
    private int sessionEpoch;

    ShareMember(Topic topic) {
        this.topic = topic;
        this.topicId = topic.id();
        this.session = connectToLeader();
    }

    /** Returns the assigned partitions. Kafka assigns them only after it has initialized them. */
    String join() {
        var reply =
                Connections.poll(
                        () -> heartbeat(memberEpoch),
                        one -> one.errorCode() != 0 || hasPartitions(one));
        return Topic.nameOf(reply.errorCode()) + (hasPartitions(reply) ? " with partitions" : "");
    }

    ShareGroupHeartbeatResponseData heartbeat(int epoch) {
        var request =
                new ShareGroupHeartbeatRequestData()
                        .setGroupId(topic.name)
                        .setMemberId(id)
                        .setMemberEpoch(epoch)
                        .setSubscribedTopicNames(epoch == 0 ? List.of(topic.name) : null);
        var reply = topic.cluster.call(request, 1, ShareGroupHeartbeatResponseData.class);
        if (reply.errorCode() == 0) {
            memberEpoch = reply.memberEpoch();
        }
        return reply;
    }

    /**
     * Fetches until nothing arrives, since the products divide records into replies differently.
     */
    String drain() {
        var acquired = new TreeMap<Long, String>();
        Errors error;
        int before;
        do {
            before = acquired.size();
            error =
                    Connections.poll(
                            () -> fetchNext(acquired), one -> !Connections.TEMPORARY.contains(one));
        } while (acquired.size() > before);
        held.putAll(acquired);
        return error.name() + " " + acquired;
    }

    /** Accepts whatever arrives, until nothing does. Returns that, and the distinct results. */
    String acceptAll() {
        Set<Long> kept = Set.copyOf(held.keySet());
        var accepted = new TreeMap<Long, String>();
        var results = new TreeSet<String>();
        String last = drain();
        while (held.size() > kept.size()) {
            var types = new TreeMap<Long, AcknowledgeType>();
            for (var record : held.entrySet()) {
                if (!kept.contains(record.getKey())) {
                    types.put(record.getKey(), AcknowledgeType.ACCEPT);
                    accepted.merge(record.getKey(), record.getValue(), String::concat);
                }
            }
            results.add(acknowledge(types));
            last = drain();
        }
        return accepted + " " + results + ", then " + last;
    }

    String acknowledge(SortedMap<Long, AcknowledgeType> types) {
        held.keySet()
                .removeIf(
                        one ->
                                types.getOrDefault(one, AcknowledgeType.RENEW)
                                        != AcknowledgeType.RENEW);
        return acknowledge(sessionEpoch++, types);
    }

    String fetchWithWrongEpoch() {
        return fetch(sessionEpoch + 7, new TreeMap<>()).name();
    }

    String closeSession() {
        held.clear();
        sessionEpoch = ShareRequestMetadata.INITIAL_EPOCH;
        return acknowledge(ShareRequestMetadata.FINAL_EPOCH, new TreeMap<>());
    }

    boolean hasSession() {
        return sessionEpoch != ShareRequestMetadata.INITIAL_EPOCH;
    }

    /** Like a client, a member that holds nothing follows the leader with a new session. */
    private Errors fetchNext(SortedMap<Long, String> acquired) {
        if (!hasSession()) {
            session = connectToLeader();
        }
        Errors error = fetch(sessionEpoch++, acquired);
        if (error == Errors.NOT_LEADER_OR_FOLLOWER && held.isEmpty() && acquired.isEmpty()) {
            closeSession();
        }
        return error;
    }

    private Connections connectToLeader() {
        int port = topic.leaderPort(0);
        try {
            if (!brokers.containsKey(port)) {
                brokers.put(port, new Connections(String.valueOf(port)));
            }
            return brokers.get(port);
        } catch (IOException failed) {
            throw new UncheckedIOException("cannot connect to port " + port, failed);
        }
    }

    private Errors fetch(int epoch, SortedMap<Long, String> acquired) {
        var wanted = new FetchTopic().setTopicId(topicId);
        wanted.partitions().add(new FetchPartition());
        var request =
                new ShareFetchRequestData()
                        .setGroupId(topic.name)
                        .setMemberId(id)
                        .setShareSessionEpoch(epoch)
                        .setMaxWaitMs(WAIT_MILLIS)
                        .setMinBytes(1)
                        .setMaxRecords(500)
                        .setBatchSize(500);
        request.topics().add(wanted);
        var reply = session.callOnce(request, 2, ShareFetchResponseData.class);
        short error = reply.errorCode();
        for (var response : reply.responses()) {
            for (var partition : response.partitions()) {
                error = error == 0 ? partition.errorCode() : error;
                collect(partition, acquired);
            }
        }
        return Errors.forCode(error);
    }

    private static void collect(
            ShareFetchResponseData.PartitionData partition, SortedMap<Long, String> acquired) {
        var values = new TreeMap<Long, String>();
        ShareFetchResponse.recordsOrFail(partition)
                .records()
                .forEach(one -> values.put(one.offset(), Utils.utf8(one.value())));
        for (var range : partition.acquiredRecords()) {
            for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
                acquired.put(offset, values.get(offset) + " #" + range.deliveryCount());
            }
        }
    }

    private String acknowledge(int epoch, SortedMap<Long, AcknowledgeType> types) {
        var batches = new ArrayList<AcknowledgementBatch>();
        for (var entry : types.entrySet()) {
            batches.add(
                    new AcknowledgementBatch()
                            .setFirstOffset(entry.getKey())
                            .setLastOffset(entry.getKey())
                            .setAcknowledgeTypes(List.of(entry.getValue().id)));
        }
        var request =
                new ShareAcknowledgeRequestData()
                        .setGroupId(topic.name)
                        .setMemberId(id)
                        .setShareSessionEpoch(epoch)
                        .setIsRenewAck(types.containsValue(AcknowledgeType.RENEW));
        if (!batches.isEmpty()) {
            var acknowledged = new AcknowledgeTopic().setTopicId(topicId);
            acknowledged
                    .partitions()
                    .add(new AcknowledgePartition().setAcknowledgementBatches(batches));
            request.topics().add(acknowledged);
        }
        var reply = session.callOnce(request, 2, ShareAcknowledgeResponseData.class);
        return Topic.nameOf(reply.errorCode())
                + " "
                + reply.responses().stream()
                        .flatMap(one -> one.partitions().stream())
                        .map(one -> Topic.nameOf(one.errorCode()))
                        .toList();
    }

    private static boolean hasPartitions(ShareGroupHeartbeatResponseData reply) {
        return reply.assignment() != null && !reply.assignment().topicPartitions().isEmpty();
    }
}
