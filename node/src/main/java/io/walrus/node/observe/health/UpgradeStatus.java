package io.walrus.node.observe.health;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.observe.ClientTopics;
import io.walrus.report.FeatureLevels;
import io.walrus.report.FeatureLevels.Level;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The cluster's feature level, and how far {@code walrus cluster upgrade} can raise it. None of
 * this affects the verdict.
 *
 * @param supported the highest level that each member supports; 0 if it is not known
 * @param waiting the background work that needs a higher level
 * @param awaitingOptIn the topics whose policy {@code compact} an operator has yet to confirm
 */
public record UpgradeStatus(
        int current,
        SortedMap<Integer, Integer> supported,
        List<String> waiting,
        List<String> awaitingOptIn) {

    /** The status according to a node that is not serving. */
    static final UpgradeStatus UNKNOWN =
            new UpgradeStatus(0, Collections.emptySortedMap(), List.of(), List.of());

    private static final int NAMED_TOPICS_MAX = 20;
    private static final long NOTABLE_SEGMENT_BYTES = 1 << 20;

    private static final List<Level> LEVELS =
            List.of(
                    new Level(2, "address changes", "ee2936d"),
                    new Level(FeatureLevel.REPLICAS, "more than one replica", "ee2936d"),
                    new Level(FeatureLevel.GROUPS, "retention and groups", "ee2936d"),
                    new Level(
                            FeatureLevel.SIZES,
                            "recorded segment sizes, and lost segments that a returning node restores",
                            "0.2.0"),
                    new Level(
                            FeatureLevel.RECORDS,
                            "records, partitions, trimming and Kafka clients",
                            "0.2.0"),
                    new Level(
                            FeatureLevel.BATCHES,
                            "faster failovers and shared files for many topics",
                            "0.2.0"),
                    new Level(
                            FeatureLevel.OPERATIONS,
                            "rebalancing, zones, avoiding full disks, group moves and restores",
                            "0.2.0"),
                    new Level(
                            FeatureLevel.RECOVERY,
                            "compression, compaction, transactions, accepting losses, restoring single topics, and Kafka group configs",
                            "0.3.0"),
                    new Level(
                            FeatureLevel.SAFEGUARDS,
                            "tiered storage, users, ACLs and quotas, batches that stay compressed, descriptions of sealed segments, merging old segments, announcing added listeners, exact detection of transactions that have lost a part, removing read segments that end in a marker, and a separate pause for each backup",
                            "0.4.0"),
                    new Level(
                            FeatureLevel.OWNERSHIP,
                            "users' shares of the limits, repairing damaged merged segments, restoring large batches at their original size, protecting the object store from copies of the cluster, and attaching topics from an object store",
                            "0.5.0"),
                    new Level(
                            FeatureLevel.RESILIENCE,
                            "counting uploads as pending until they can be attached, attaching safely from the cluster's own object store, merging uploaded segments that stay local, recognizing a repeated start of a transactional producer, and recording which work queues are native",
                            "0.6.0"),
                    new Level(
                            FeatureLevel.INTEGRITY,
                            "recognizing entries that the metadata has forgotten, digests of segments, recorded growth of topics, key indexes on every replica, a separate count of the deliveries that shutdowns have interrupted",
                            "0.7.0"));

    static UpgradeStatus of(ClusterMetadata view, List<NodeCondition> nodes) {
        var supported = new TreeMap<Integer, Integer>();
        Set<String> waiting = new LinkedHashSet<>(waitingIn(view));
        for (NodeCondition node : nodes) {
            supported.put(node.id(), node.featureLevel());
            waiting.addAll(node.waitingForUpgrade());
        }
        List<String> awaitingOptIn =
                ClientTopics.of(view)
                        .filter(topic -> TopicSettings.awaitsOptIn(topic.settings()))
                        .map(TopicMetadata::name)
                        .toList();
        return new UpgradeStatus(
                view.featureLevel(), supported, List.copyOf(waiting), awaitingOptIn);
    }

    private static List<String> waitingIn(ClusterMetadata view) {
        List<String> waiting = new ArrayList<>();
        if (view.featureLevel() < FeatureLevel.RESTORE && hasLostSegment(view)) {
            waiting.add("restoring lost segments from nodes that have returned (level 5)");
        }
        if (FeatureLevel.isBatchingDue(view)) {
            waiting.add("batching the work for many topics (level 7)");
        }
        if (view.featureLevel() < FeatureLevel.RECOVERY) {
            if (ClientTopics.partitions(view).anyMatch(UpgradeStatus::isWorthCompressing)) {
                waiting.add("compressing sealed segments (level 9)");
            }
            if (ClientTopics.of(view)
                    .anyMatch(topic -> TopicSettings.isCompactionEnabled(topic.settings()))) {
                waiting.add("compacting topics (level 9)");
            }
        }
        if (view.featureLevel() < FeatureLevel.OWNERSHIP && view.tiering().isPresent()) {
            waiting.add("protecting the object store from copies of the cluster (level 11)");
        }
        return waiting;
    }

    private static boolean isWorthCompressing(TopicMetadata partition) {
        return TopicSettings.isCompressionEnabled(partition.settings())
                && partition.segments().stream()
                        .flatMap(segment -> segment.size().stream())
                        .anyMatch(size -> size.bytes() >= NOTABLE_SEGMENT_BYTES);
    }

    /**
     * Returns what an operator should know besides the verdict.
     *
     * @param visible whether the client may know of a topic
     */
    List<String> notes(Predicate<String> visible) {
        List<String> topics = awaitingOptIn.stream().filter(visible).toList();
        if (topics.isEmpty()) {
            return List.of();
        }
        boolean isOne = topics.size() == 1;
        String names =
                String.join(", ", topics.subList(0, Math.min(topics.size(), NAMED_TOPICS_MAX)))
                        + (topics.size() > NAMED_TOPICS_MAX
                                ? " and %d more".formatted(topics.size() - NAMED_TOPICS_MAX)
                                : "");
        return List.of(
                "%s %s got cleanup.policy=compact from an earlier release, and still %s every record. To turn compaction on, run 'walrus topic config %s --compact'."
                        .formatted(
                                isOne ? "Topic" : "Topics",
                                names,
                                isOne ? "keeps" : "keep",
                                isOne ? names : "TOPIC"));
    }

    private static boolean hasLostSegment(ClusterMetadata view) {
        return view.topics().values().stream()
                .flatMap(topic -> topic.segments().stream())
                .anyMatch(segment -> segment.isLost(view));
    }

    /** The highest level to which the members allow an upgrade, or else the current one. */
    public int possible() {
        int common = supported.values().stream().min(Integer::compare).orElse(current);
        // The lower levels have no command of their own, so UPGRADE refuses them.
        return common < FeatureLevel.SIZES
                ? current
                : Math.max(current, Math.min(common, FeatureLevel.NEWEST));
    }

    FeatureLevels report() {
        List<Level> higher = LEVELS.stream().filter(one -> one.level() > current).toList();
        List<FeatureLevels.Member> older =
                supported.entrySet().stream()
                        .map(node -> new FeatureLevels.Member(node.getKey(), node.getValue()))
                        .filter(node -> Math.max(current, node.level()) < FeatureLevel.NEWEST)
                        .toList();
        return new FeatureLevels(current, possible(), higher, older, waiting);
    }
}
