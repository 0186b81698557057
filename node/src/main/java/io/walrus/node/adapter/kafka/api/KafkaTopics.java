package io.walrus.node.adapter.kafka.api;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.protocol.Partition;
import io.walrus.protocol.TopicName;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;

/**
 * Finds topics and partitions by Kafka's names and ids. Kafka clients cannot see the node's
 * internal topics.
 *
 * <p>A topic id consists of a hash of the cluster's id and the id of partition 0. Any thread may
 * call. The lock guards changes to the index.
 */
public final class KafkaTopics implements AutoCloseable {

    private final long clusterBits;
    private final Map<Long, String> namesById = new ConcurrentHashMap<>();
    private final Map<String, Long> idsByName = new HashMap<>();
    private final MetadataService.Subscription changes;
    private volatile long indexedVersion = -1;

    public KafkaTopics(MetadataService metadata) {
        this.clusterBits = clusterBits(metadata.view().clusterId());
        this.changes = metadata.onChange(this::index);
        index(ViewChange.whole(metadata.view()));
    }

    /** Returns whether a Kafka client may use this name for a topic. */
    public static boolean isVisible(String name) {
        return TopicName.isLegal(name)
                && !TopicName.hasPartition(name)
                && !TopicKind.of(name).isInternal();
    }

    /** Returns a topic, which is also its partition 0. */
    public static Optional<TopicMetadata> topic(ClusterMetadata view, String name) {
        return isVisible(name) ? view.topic(name) : Optional.empty();
    }

    /** Returns all topics in the order of their names. */
    public static List<TopicMetadata> all(ClusterMetadata view) {
        return view.topics().values().stream().filter(topic -> isVisible(topic.name())).toList();
    }

    /** Returns a partition. Its {@code name()} is the stored name that the router expects. */
    public static Optional<TopicMetadata> partition(ClusterMetadata view, String topic, int index) {
        return isVisible(topic) && 0 <= index && index < Partition.COUNT_MAX
                ? view.topic(new Partition(topic, index).storedName())
                : Optional.empty();
    }

    /** Returns Kafka's id of a topic, given its partition 0. */
    public Uuid idOf(TopicMetadata topic) {
        return idOf(topic.id());
    }

    public Uuid idOf(long topicId) {
        return new Uuid(clusterBits, topicId);
    }

    /** Returns the topic with one of Kafka's ids. */
    public Optional<TopicMetadata> topic(ClusterMetadata view, Uuid id) {
        if (id.getMostSignificantBits() != clusterBits) {
            return Optional.empty();
        }
        long topicId = id.getLeastSignificantBits();
        long indexed = indexedVersion;
        String name = namesById.get(topicId);
        if (name == null && indexed < topicId && topicId <= view.version()) {
            // An id is the version that created the topic, and this one has not been reported yet.
            index(ViewChange.whole(view));
            name = namesById.get(topicId);
        }
        return Optional.ofNullable(name)
                .flatMap(view::topic)
                .filter(topic -> topic.id() == topicId);
    }

    @Override
    public void close() {
        changes.close();
    }

    private synchronized void index(ViewChange change) {
        ClusterMetadata view = change.view();
        if (view.version() <= indexedVersion) {
            return;
        }
        if (change.topics().isPresent() && indexedVersion >= 0) {
            change.topics().get().forEach(name -> index(view, name));
        } else {
            List.copyOf(idsByName.keySet()).forEach(name -> index(view, name));
            view.topics().keySet().forEach(name -> index(view, name));
        }
        indexedVersion = view.version();
    }

    private void index(ClusterMetadata view, String name) {
        Long id = topic(view, name).map(TopicMetadata::id).orElse(null);
        Long before = id == null ? idsByName.remove(name) : idsByName.put(name, id);
        if (before != null && !before.equals(id)) {
            namesById.remove(before);
        }
        if (id != null) {
            namesById.put(id, name);
        }
    }

    /**
     * A recovered cluster appends a suffix to its id, and keeps its topic ids. The top bits keep an
     * id from being zero or starting with a dash, both of which Kafka avoids.
     */
    private static long clusterBits(String clusterId) {
        byte[] original = clusterId.split("_", 2)[0].getBytes(StandardCharsets.UTF_8);
        return (UUID.nameUUIDFromBytes(original).getMostSignificantBits() >>> 2) | (1L << 62);
    }
}
