package io.walrus.node.adapter.kafka.group;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataDelta;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage;

/**
 * Presents one view of the metadata to Kafka's coordinator, without copying it. Only the
 * coordinator's thread may call.
 */
final class TopicImage implements CoordinatorMetadataImage {

    private record Topic(String name, Uuid id, int partitionCount)
            implements CoordinatorMetadataImage.TopicMetadata {
        /** The caller sorts the list, which {@code List.of()} would refuse. */
        @Override
        public List<String> partitionRacks(int partitionId) {
            return new ArrayList<>();
        }
    }

    /**
     * The topics that were created, were deleted or got more partitions.
     *
     * @param image the state before the change
     */
    record Delta(
            TopicImage image,
            Set<Uuid> createdTopicIds,
            Set<Uuid> changedTopicIds,
            Set<Uuid> deletedTopicIds)
            implements CoordinatorMetadataDelta {
        boolean isEmpty() {
            return changedTopicIds.isEmpty() && deletedTopicIds.isEmpty();
        }
    }

    private final ClusterMetadata view;
    private final KafkaTopics topics;

    /** The node's index of ids may already lack a topic that this view still has. */
    private final Map<Uuid, Topic> foundByName = new HashMap<>();

    private Predicate<String> isListed = topic -> true;

    TopicImage(ClusterMetadata view, KafkaTopics topics) {
        this.view = view;
        this.topics = topics;
    }

    ClusterMetadata view() {
        return view;
    }

    /** Returns Kafka's id for one of the node's topic ids. */
    Uuid idOf(long topicId) {
        return topics.idOf(topicId);
    }

    /** Compares only the topics that the change names, unless it replaces the whole view. */
    Delta deltaTo(ViewChange change) {
        var next = new TopicImage(change.view(), topics);
        var delta = new Delta(this, new HashSet<>(), new HashSet<>(), new HashSet<>());
        for (String name : change.topics().orElseGet(() -> namesHereOrIn(change.view()))) {
            Optional<Topic> before = find(name);
            Optional<Topic> after = next.find(name);
            if (!before.equals(after)) {
                after.ifPresent(topic -> delta.changedTopicIds().add(topic.id()));
            }
            if (!before.map(Topic::id).equals(after.map(Topic::id))) {
                before.ifPresent(topic -> delta.deletedTopicIds().add(topic.id()));
                after.ifPresent(topic -> delta.createdTopicIds().add(topic.id()));
            }
        }
        return delta;
    }

    private Set<String> namesHereOrIn(ClusterMetadata other) {
        var names = new HashSet<>(view.topics().keySet());
        names.addAll(other.topics().keySet());
        return names;
    }

    /** Runs {@code work} with the topics that a regular expression may match restricted. */
    <T> T listingOnly(Predicate<String> mayRead, Supplier<T> work) {
        isListed = mayRead;
        try {
            return work.get();
        } finally {
            isListed = topic -> true;
        }
    }

    /** Kafka's coordinator calls this only to resolve regular expressions. */
    @Override
    public Set<String> topicNames() {
        return view.topics().keySet().stream()
                .filter(KafkaTopics::isVisible)
                .filter(isListed)
                .collect(Collectors.toSet());
    }

    @Override
    public Set<Uuid> topicIds() {
        return KafkaTopics.all(view).stream().map(topics::idOf).collect(Collectors.toSet());
    }

    @Override
    public Optional<CoordinatorMetadataImage.TopicMetadata> topicMetadata(String name) {
        return find(name).map(topic -> topic);
    }

    @Override
    public Optional<CoordinatorMetadataImage.TopicMetadata> topicMetadata(Uuid id) {
        Topic known = foundByName.get(id);
        return known != null
                ? Optional.of(known)
                : topics.topic(view, id).flatMap(topic -> topicMetadata(topic.name()));
    }

    private Optional<Topic> find(String name) {
        Optional<Topic> found =
                KafkaTopics.topic(view, name)
                        .map(
                                topic ->
                                        new Topic(
                                                topic.name(),
                                                topics.idOf(topic),
                                                topic.partitions()));
        found.ifPresent(topic -> foundByName.put(topic.id(), topic));
        return found;
    }

    @Override
    public CoordinatorMetadataDelta emptyDelta() {
        return CoordinatorMetadataDelta.EMPTY;
    }

    @Override
    public long version() {
        return view.version();
    }

    @Override
    public boolean isEmpty() {
        return false;
    }
}
