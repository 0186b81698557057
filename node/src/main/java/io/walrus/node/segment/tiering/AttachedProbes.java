package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.storage.remote.AttachedStores;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.JobRunner;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Probes the marker of each cluster whose objects are attached here, as {@link StoreRegistration}
 * does for the cluster's own. Every node does this, because any node may have to read them. The
 * turns belong to owners, in the form {@code LOCATION#OWNER}, instead of partitions.
 *
 * <p>Nothing blocks. Only {@link #onChange} uses {@link #owners}.
 */
final class AttachedProbes extends JobRunner {

    private static final long PROBE_MILLIS = 30_000;
    private static final long RETRY_MILLIS = 2_000;

    private final TieringNode node;
    private final AttachedStores stores;

    /** By partition. */
    private final Map<String, Set<String>> owners = new HashMap<>();

    AttachedProbes(TieringNode node) {
        super(
                node.outcomesOf("probing", "an attached location"),
                () -> new Backoff(node.store().clock(), RETRY_MILLIS, RETRY_MILLIS));
        this.node = node;
        this.stores = node.store().remote().attached();
    }

    @Override
    public void onChange(ViewChange change) {
        ClusterMetadata view = change.view();
        boolean hasChanged =
                change.topics().isEmpty() && owners.keySet().retainAll(view.topics().keySet());
        for (String name : change.topics().orElse(view.topics().keySet())) {
            Set<String> now = view.topic(name).map(AttachedProbes::ownersOf).orElse(Set.of());
            hasChanged |=
                    now.isEmpty()
                            ? owners.remove(name) != null
                            : !now.equals(owners.put(name, now));
        }
        if (hasChanged) {
            Set<String> all =
                    owners.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
            stores.watchOnly(all, node.scheduler()::nanoTime, this::wake);
            all.forEach(this::wake);
        }
    }

    private static Set<String> ownersOf(TopicMetadata topic) {
        return ObjectSurvey.attachedIn(topic)
                .map(row -> AttachedStores.ownerOf(row.remote().orElseThrow().key()))
                .collect(Collectors.toSet());
    }

    @Override
    protected boolean concerns(String owner) {
        return stores.isWatched(owner);
    }

    /** A turn reports its own failure, because an owner is not a partition. */
    @Override
    protected boolean isWanted(String owner) {
        return false;
    }

    @Override
    protected CompletionStage<Long> takeTurn(String owner) {
        return outcomes.attempt(
                owner, "", () -> !isStopped() && concerns(owner), () -> probe(owner));
    }

    private CompletionStage<Long> probe(String owner) {
        return node.progress()
                .during(node.store().remote().probeAttached(owner))
                .thenApply(done -> PROBE_MILLIS);
    }
}
