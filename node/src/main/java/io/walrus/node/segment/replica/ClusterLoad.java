package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicLeaders;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.Zones;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * What each node stores and leads, according to the metadata. Unlike the size of a log, these sums
 * change at the moment of a move and are the same on every node, so decisions that are based on
 * them do not oscillate.
 *
 * <p>Only the topics that have changed are counted again, unless the nodes have changed.
 * Thread-safe. {@link #count} may take long, and {@link #onChange} never waits for it.
 */
final class ClusterLoad {
    /** Stands in for the size of a segment until one is recorded. */
    private static final long UNMEASURED_BYTES = 64 << 20;

    private static final int CHANGED_MAX = 50_000;

    /**
     * The sums for one view.
     *
     * @param bytes the size of the sealed segments on each node
     * @param led the number of partitions that each node leads, excluding internal topics
     * @param leadersHash changes with the leaders of the topics that have several partitions
     * @param unmeasured the sealed segments that have no recorded size
     * @param lacking the sealed segments that have too few replicas, and can be repaired
     * @param extra the sealed segments that have too many replicas
     * @param misplaced the segments that could span more zones
     */
    record Sums(
            ClusterMetadata view,
            Map<Integer, Long> bytes,
            Map<Integer, Long> led,
            long leadersHash,
            long unmeasured,
            long lacking,
            long extra,
            long misplaced) {
        long bytesOn(int node) {
            return bytes.getOrDefault(node, 0L);
        }
    }

    /** Guards the next three fields. The lock of this object guards the others. */
    private final Object changes = new Object();

    private Set<String> changed = new HashSet<>();
    private boolean haveAllChanged;
    private ClusterMetadata reported = ClusterMetadata.EMPTY;

    private final Map<Integer, Long> bytes = new HashMap<>();
    private final Map<Integer, Long> led = new HashMap<>();
    private ClusterMetadata counted = ClusterMetadata.EMPTY;
    private int zones;
    private long leadersHash;
    private long unmeasured;
    private long lacking;
    private long extra;
    private long misplaced;

    static long bytesOf(SegmentMetadata segment) {
        return segment.size().map(SegmentSize::bytes).orElse(UNMEASURED_BYTES);
    }

    /** Whether the segment is sealed and has entries. */
    static boolean isMovable(SegmentMetadata segment) {
        return segment.count().orElse(0) > 0;
    }

    void onChange(ViewChange change) {
        synchronized (changes) {
            if (change.view().version() >= reported.version()) {
                reported = change.view();
            }
            haveAllChanged |= change.topics().isEmpty() || changed.size() > CHANGED_MAX;
            if (!haveAllChanged) {
                change.topics().ifPresent(changed::addAll);
            }
        }
    }

    /** Returns the sums for the last reported view. */
    synchronized Sums count() {
        ClusterMetadata view;
        Set<String> names;
        boolean isAll;
        synchronized (changes) {
            view = reported;
            names = changed;
            isAll = haveAllChanged;
            changed = new HashSet<>();
            haveAllChanged = false;
        }
        if (isAll) {
            bytes.clear();
            led.clear();
            leadersHash = unmeasured = lacking = extra = misplaced = 0;
            zones = Zones.count(view, view.nodes().keySet());
            view.topics().values().forEach(topic -> add(view, topic, 1));
        } else {
            for (String name : names) {
                counted.topic(name).ifPresent(old -> add(counted, old, -1));
                view.topic(name).ifPresent(topic -> add(view, topic, 1));
            }
        }
        counted = view;
        return new Sums(
                view,
                Map.copyOf(bytes),
                Map.copyOf(led),
                leadersHash,
                unmeasured,
                lacking,
                extra,
                misplaced);
    }

    private void add(ClusterMetadata view, TopicMetadata topic, long sign) {
        int wanted = view.replicasOf(topic);
        for (SegmentMetadata segment : topic.segments()) {
            List<Integer> holders = segment.holders(view);
            if (holders.isEmpty() || segment.isSealedEmpty()) {
                continue;
            }
            misplaced += Zones.count(view, holders) < Math.min(zones, holders.size()) ? sign : 0;
            if (isMovable(segment)) {
                holders.forEach(node -> bytes.merge(node, sign * bytesOf(segment), Long::sum));
                unmeasured += segment.size().isEmpty() ? sign : 0;
                lacking += holders.size() < wanted ? sign : 0;
                extra += holders.size() > wanted ? sign : 0;
            } else if (segment.state() == SegmentState.OPEN && !topic.isInternal()) {
                led.merge(segment.leaderNode(), sign, Long::sum);
                leadersHash += TopicLeaders.appliesTo(topic) ? sign * hashOf(topic, segment) : 0;
            }
        }
    }

    private static long hashOf(TopicMetadata topic, SegmentMetadata open) {
        return new SplittableRandom((topic.id() << 20) + open.leaderNode()).nextLong();
    }
}
