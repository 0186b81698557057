package io.walrus.node.operation.kafkagroup;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.task.SharedCalls;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Combines the committed offsets of Kafka groups with their members, which only the Kafka listener
 * can describe. Any thread may call; nothing blocks.
 */
public final class KafkaGroupReports {

    private final Supplier<ClusterMetadata> view;

    /** Concurrent callers share a report, which bounds the work on the coordinator's thread. */
    private final SharedCalls<StoredOffsets, List<KafkaGroup>> running = new SharedCalls<>();

    private volatile Function<StoredOffsets, CompletionStage<List<KafkaGroup>>> listener =
            stored -> CompletableFuture.completedStage(List.of());

    private volatile BiFunction<StoredOffsets, String, CompletionStage<Set<String>>> topicFinder =
            (stored, group) -> CompletableFuture.completedStage(stored.state().topicsOf(group));

    KafkaGroupReports(Supplier<ClusterMetadata> view) {
        this.view = view;
    }

    /** Sets the source of the members and states. A node without a Kafka port has none. */
    public void describeWith(Function<StoredOffsets, CompletionStage<List<KafkaGroup>>> source) {
        listener = source;
    }

    /** Sets the source of a group's topics. A node without a Kafka port knows only its offsets. */
    public void findTopicsWith(
            BiFunction<StoredOffsets, String, CompletionStage<Set<String>>> source) {
        topicFinder = source;
    }

    /** Returns the topics that determine the rights on a group. Fails if they are not known. */
    CompletionStage<Set<String>> topicsOf(StoredOffsets stored, String group) {
        return topicFinder
                .apply(stored, group)
                .exceptionally(
                        failure -> {
                            throw Reason.CHANGED.refusal(
                                    "the group's coordinator is changing; try again");
                        });
    }

    /**
     * Returns the groups in one partition of the offsets topic, by name. Never fails: if the
     * listener cannot answer, for example while the disk is full, the groups have only their
     * topics.
     */
    public CompletionStage<List<KafkaGroup>> of(StoredOffsets stored) {
        // An empty partition must not make the node load Kafka's coordinator.
        if (stored.state().isEmpty()) {
            return CompletableFuture.completedStage(List.of());
        }
        return running.run(stored, () -> listener.apply(stored))
                .exceptionally(failure -> List.of())
                .thenApply(groups -> withCommits(groups, stored.state()));
    }

    private List<KafkaGroup> withCommits(List<KafkaGroup> described, OffsetsState state) {
        ClusterMetadata now = view.get();
        Map<String, List<String>> committed = state.topicsByGroup(now);
        var groups = new TreeMap<String, KafkaGroup>();
        committed
                .keySet()
                .forEach(
                        name ->
                                groups.put(
                                        name,
                                        new KafkaGroup(name, "", "", "", Set.of(), List.of())));
        described.forEach(group -> groups.put(group.name(), group));
        return groups.values().stream()
                .map(group -> with(group, committed.getOrDefault(group.name(), List.of()), now))
                .toList();
    }

    private static KafkaGroup with(KafkaGroup group, List<String> committed, ClusterMetadata now) {
        var topics = new TreeSet<>(committed);
        group.topics().stream().filter(name -> isTopic(name, now)).forEach(topics::add);
        return new KafkaGroup(
                group.name(),
                group.protocol(),
                group.state(),
                group.assignor(),
                topics,
                group.members());
    }

    /** A client may subscribe to any name. */
    private static boolean isTopic(String name, ClusterMetadata now) {
        TopicMetadata topic = now.topics().get(name);
        return topic != null && topic.partition() == 0 && !topic.isInternal();
    }
}
