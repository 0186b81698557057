package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.ViewChange;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.remote.CatalogKey;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.JobRunner;
import io.walrus.node.task.Stages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Deletes the catalogs of partitions that are gone, or no longer tiered. The first live node lists
 * the cluster's catalogs for this, so it also finds those that a delayed request has left. The
 * catalogs under a former name stay, because they may describe history that this cluster never had.
 *
 * <p>Nothing blocks. Only {@link #onChange} uses {@link #cataloged}, and only the turns use {@link
 * #obsolete}.
 */
final class CatalogRemoval extends JobRunner {
    private static final long SWEEP_MILLIS = TimeUnit.DAYS.toMillis(1);

    /** Deletions that follow each other closely share one listing. */
    private static final long DELAY_MILLIS = 5_000;

    private static final long POLL_MILLIS = 30_000;

    private final TieringNode node;
    private final AtomicLong dueMillis = new AtomicLong(NEVER);

    /** The id of each partition that needs a catalog. */
    private final Map<String, Long> cataloged = new HashMap<>();

    /** The number of the cluster's latest claim when each key was first found obsolete. */
    private final Map<CatalogKey, Long> obsolete = new HashMap<>();

    /** Until then, a write for a removed partition may still be in flight. */
    private volatile long unsettledMillis;

    CatalogRemoval(TieringNode node) {
        super(
                node.outcomesOf("deleting", "the catalogs of deleted topics"),
                () -> new Backoff(node.store().clock(), DELAY_MILLIS, DELAY_MILLIS));
        this.node = node;
    }

    @Override
    public void onChange(ViewChange change) {
        ClusterMetadata view = change.view();
        if (view.tiering().isEmpty() || view.featureLevel() < FeatureLevel.OWNERSHIP) {
            return;
        }
        boolean mayHaveObsolete = dueMillis.get() == NEVER;
        if (change.topics().isEmpty()) {
            mayHaveObsolete |= cataloged.keySet().retainAll(view.topics().keySet());
        }
        for (String name : change.topics().orElse(view.topics().keySet())) {
            Long before = cataloged.remove(name);
            view.topic(name)
                    .filter(topic -> CatalogWriter.needsCatalog(view, topic))
                    .ifPresent(topic -> cataloged.put(name, topic.id()));
            mayHaveObsolete |= before != null && !before.equals(cataloged.get(name));
        }
        if (mayHaveObsolete) {
            unsettledMillis = node.monotonicMillis() + GarbageDeletion.ABANDONED_MILLIS;
            sweepAfter(DELAY_MILLIS);
            wake(ALL);
        }
    }

    @Override
    protected boolean concerns(String all) {
        return node.hasStore();
    }

    @Override
    protected boolean isWanted(String all) {
        return mayDelete();
    }

    @Override
    protected CompletionStage<Long> takeTurn(String all) {
        return sweepIfDue().thenApply(done -> until(dueMillis.get()));
    }

    private void sweepAfter(long millis) {
        dueMillis.accumulateAndGet(node.monotonicMillis() + millis, Math::min);
    }

    private CompletionStage<?> sweepIfDue() {
        long now = node.monotonicMillis();
        boolean isDue = dueMillis.getAndUpdate(at -> at <= now ? now + SWEEP_MILLIS : at) <= now;
        sweepAfter(now < unsettledMillis ? unsettledMillis - now : SWEEP_MILLIS);
        if (!isDue || !node.isFirstLive()) {
            return CompletableFuture.completedStage(null);
        }
        if (!mayDelete()) {
            sweepAfter(DELAY_MILLIS);
            return CompletableFuture.completedStage(null);
        }
        return node.call(objects -> CatalogKey.list(objects, node.tiering().owner()))
                .thenCompose(
                        listed ->
                                Refusals.caughtUp(node.metadata())
                                        .thenApply(current -> dueAmong(listed)))
                .thenCompose(keys -> Stages.inOrder(keys, this::delete))
                .whenComplete(
                        (done, failure) -> {
                            if (failure != null) {
                                sweepAfter(0);
                            }
                        });
    }

    /** Like an expired object, a catalog stays until a copy of the cluster could have objected. */
    private List<CatalogKey> dueAmong(SortedMap<Long, List<CatalogKey>> listed) {
        ClusterMetadata view = node.view();
        view.topics().values().stream()
                .filter(topic -> CatalogWriter.needsCatalog(view, topic))
                .forEach(topic -> listed.remove(topic.id()));
        listed.keySet().removeIf(view::mayAppearLater);
        List<CatalogKey> keys = listed.values().stream().flatMap(List::stream).toList();
        obsolete.keySet().retainAll(new HashSet<>(keys));
        long claim = view.tiering().orElseThrow().claims().number();
        var unopposed = new ArrayList<CatalogKey>();
        for (CatalogKey key : keys) {
            if (claim
                    < obsolete.computeIfAbsent(key, first -> claim) + GarbageDeletion.CLAIMS_MIN) {
                sweepAfter(POLL_MILLIS);
            } else {
                unopposed.add(key);
            }
        }
        return unopposed;
    }

    private CompletionStage<Void> delete(CatalogKey key) {
        if (!mayDelete() || !key.owner().equals(node.tiering().owner())) {
            throw Reason.CHANGED.refusal("this node may no longer delete catalogs");
        }
        return node.delete(key.toString());
    }

    private boolean mayDelete() {
        return !isStopped() && node.isFirstLive() && node.store().remote().ownership().mayDelete();
    }
}
