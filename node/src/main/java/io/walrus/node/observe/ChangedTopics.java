package io.walrus.node.observe;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import java.util.Collection;
import java.util.Iterator;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the names of changed topics for one reader that compares successive views, so that it
 * need not visit every topic. Thread-safe.
 */
public final class ChangedTopics {

    private static final int NAMES_MAX = 10_000;

    private Set<String> names = new TreeSet<>();
    private boolean isComplete;
    private @Nullable ClusterMetadata reported;

    public synchronized void onChange(ViewChange change) {
        reported = change.view();
        isComplete &=
                change.topics().filter(some -> names.size() + some.size() <= NAMES_MAX).isPresent();
        if (isComplete) {
            change.topics().ifPresent(names::addAll);
        }
    }

    /**
     * Returns the names of all topics that may differ between the reader's last view and its next
     * one. Changes are reported a moment after they are visible; until then, all topics are
     * compared.
     */
    @SuppressWarnings("ReferenceEquality") // Comparing the contents would visit every topic.
    public Collection<String> between(ClusterMetadata before, ClusterMetadata after) {
        if (before.topics() == after.topics()) {
            return Set.of();
        }
        Collection<String> known = take(after);
        return known != null ? known : compare(before, after);
    }

    @SuppressWarnings("ReferenceEquality") // Comparing the contents would visit every topic.
    private synchronized @Nullable Set<String> take(ClusterMetadata after) {
        if (reported == null || reported.version() > after.version()) {
            return null;
        }
        Set<String> taken = isComplete && reported.topics() == after.topics() ? names : null;
        names = new TreeSet<>();
        isComplete = true;
        return taken;
    }

    /** Walks both views in the order of their names. They share the values of unchanged topics. */
    @SuppressWarnings("ReferenceEquality")
    public static Set<String> compare(ClusterMetadata before, ClusterMetadata after) {
        var differing = new TreeSet<String>();
        Iterator<TopicMetadata> earlier = before.topics().values().iterator();
        Iterator<TopicMetadata> later = after.topics().values().iterator();
        TopicMetadata old = nextOf(earlier);
        TopicMetadata now = nextOf(later);
        while (old != null && now != null) {
            int order = old == now ? 0 : old.name().compareTo(now.name());
            if (old != now) {
                differing.add(order < 0 ? old.name() : now.name());
            }
            old = order <= 0 ? nextOf(earlier) : old;
            now = order >= 0 ? nextOf(later) : now;
        }
        Stream.of(old, now).filter(Objects::nonNull).forEach(topic -> differing.add(topic.name()));
        earlier.forEachRemaining(topic -> differing.add(topic.name()));
        later.forEachRemaining(topic -> differing.add(topic.name()));
        return differing;
    }

    private static @Nullable TopicMetadata nextOf(Iterator<TopicMetadata> topics) {
        return topics.hasNext() ? topics.next() : null;
    }
}
