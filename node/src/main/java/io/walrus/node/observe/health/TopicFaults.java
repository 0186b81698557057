package io.walrus.node.observe.health;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.Loss;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.observe.ChangedTopics;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.storage.packed.ObjectSalvage;
import io.walrus.protocol.HealthCode;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Keeps track of the partitions that cannot be written or read. It examines only the topics that
 * have changed since the last check, unless the nodes have changed. Thread-safe.
 */
public final class TopicFaults {

    /**
     * The nodes on which a topic's faults depend.
     *
     * @param up those that answer
     * @param writable those of them that can write
     */
    public record Nodes(Set<Integer> up, Set<Integer> writable) {}

    /** The example in a reason is a user's topic if there is one. */
    private static final Comparator<String> INTERNAL_LAST =
            Comparator.<String, Boolean>comparing(name -> TopicKind.of(name).isInternal())
                    .thenComparing(Comparator.naturalOrder());

    private final ChangedTopics changes = new ChangedTopics();
    private final Map<HealthCode, SortedSet<String>> affected = new EnumMap<>(HealthCode.class);
    private ClusterMetadata examined = ClusterMetadata.EMPTY;
    private List<Object> conditions = List.of();

    public void onChange(ViewChange change) {
        changes.onChange(change);
    }

    /** Returns one reason for each kind of fault. */
    public synchronized List<HealthReason> in(ClusterMetadata view, Nodes nodes) {
        List<Object> now = List.of(nodes, view.nodes());
        if (now.equals(conditions)) {
            for (String name : changes.between(examined, view)) {
                affected.values().forEach(names -> names.remove(name));
                view.topic(name).ifPresent(topic -> add(topic, view, nodes));
            }
        } else {
            affected.clear();
            view.topics().values().forEach(topic -> add(topic, view, nodes));
        }
        examined = view;
        conditions = now;
        return affected.entrySet().stream()
                .filter(kind -> !kind.getValue().isEmpty())
                .map(kind -> reason(kind.getKey(), kind.getValue(), view, nodes))
                .toList();
    }

    private void add(TopicMetadata topic, ClusterMetadata view, Nodes nodes) {
        for (HealthCode code : faultsOf(topic, view, nodes).keySet()) {
            affected.computeIfAbsent(code, first -> new TreeSet<>(INTERNAL_LAST)).add(topic.name());
        }
    }

    private static HealthReason reason(
            HealthCode code, SortedSet<String> names, ClusterMetadata view, Nodes nodes) {
        TopicMetadata topic = view.topic(names.first()).orElseThrow();
        SegmentMetadata segment =
                faultsOf(topic, view, nodes).getOrDefault(code, topic.lastSegment());
        String detail =
                "segment %d of %s%s"
                        .formatted(
                                segment.number(),
                                ClientTopics.nameOf(topic),
                                placeOf(segment, view));
        return new HealthReason(code, 0, names.size(), topic.name(), detail);
    }

    private static String placeOf(SegmentMetadata segment, ClusterMetadata view) {
        if (segment.isGivenUp()) {
            return "";
        }
        String advice = "";
        if (segment.awaitsDivision(view)) {
            advice =
                    ". Its loss can be accepted once the nodes have checked which of its parts are intact";
        } else if (ObjectSalvage.appliesTo(segment)
                && view.featureLevel() < FeatureLevel.OWNERSHIP) {
            advice =
                    ". It holds several merged segments, so run 'walrus cluster upgrade' before you accept the loss, to keep the intact ones";
        }
        return segment.isOffloaded()
                ? ", whose object %s is missing or damaged; put it back into the object store if you have a copy%s"
                        .formatted(
                                RemoteCopy.withoutLocation(
                                        segment.remote().orElseThrow().object().key()),
                                advice)
                : ", on nodes " + segment.replicas();
    }

    /** Returns the first segment with each kind of fault. */
    private static Map<HealthCode, SegmentMetadata> faultsOf(
            TopicMetadata topic, ClusterMetadata view, Nodes nodes) {
        Map<HealthCode, SegmentMetadata> faults = new EnumMap<>(HealthCode.class);
        if (!isWritable(topic.lastSegment(), view, nodes.writable())) {
            faults.put(HealthCode.NO_TOPIC_LEADER, topic.lastSegment());
        }
        // A coordinator needs the older segments only to load, and reports if it cannot.
        if (topic.isInternal()) {
            return faults;
        }
        for (SegmentMetadata segment : topic.segments()) {
            if (segment.loss() == Loss.GIVEN_UP) {
                faults.putIfAbsent(HealthCode.SEGMENTS_GIVEN_UP, segment);
            }
            if (segment.state() == SegmentState.OPEN
                    || segment.isSealedEmpty()
                    || segment.isUploaded()
                    || segment.isGivenUp()) {
                continue;
            }
            boolean isSealed = segment.state() == SegmentState.SEALED;
            if (segment.isMissing(view)) {
                faults.putIfAbsent(HealthCode.SEGMENTS_MISSING, segment);
            } else if (!hasEnoughUp(segment, view, nodes.up())) {
                faults.putIfAbsent(
                        isSealed ? HealthCode.SEGMENTS_UNAVAILABLE : HealthCode.NO_OFFSETS,
                        segment);
            } else if (!isSealed) {
                faults.putIfAbsent(HealthCode.SEALING, segment);
            }
        }
        return faults;
    }

    private static boolean isWritable(
            SegmentMetadata last, ClusterMetadata view, Set<Integer> writable) {
        return last.state() == SegmentState.OPEN
                && writable.contains(last.leaderNode())
                && !last.isLeaderLost(view)
                && last.liveHolders(view, writable).size() >= last.ackQuorum();
    }

    /** A seal needs answers from enough replicas, or from all that are still members. */
    private static boolean hasEnoughUp(
            SegmentMetadata segment, ClusterMetadata view, Set<Integer> up) {
        List<Integer> holders = segment.holders(view);
        long answering = holders.stream().filter(up::contains).count();
        int needed = segment.state() == SegmentState.SEALED ? 1 : segment.answersNeeded();
        return answering >= Math.min(needed, holders.size());
    }
}
