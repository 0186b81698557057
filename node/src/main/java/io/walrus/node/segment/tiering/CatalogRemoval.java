package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.ViewChange;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.remote.CatalogKey;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the catalogs of partitions that are gone, or no longer tiered. The first live node lists
 * the cluster's catalogs for this, so it also finds those that a delayed request has left. The
 * catalogs under a former name stay, because they may describe history that this cluster never had.
 *
 * <p>Nothing blocks. Only {@link #onChange} uses {@link #cataloged}, and only the rounds use {@link
 * #obsolete}.
 */
final class CatalogRemoval {
    private static final long SWEEP_MILLIS = TimeUnit.DAYS.toMillis(1);

    /** Deletions that follow each other closely share one listing. */
    private static final long DELAY_MILLIS = 5_000;

    private static final long POLL_MILLIS = 30_000;

    private static final String SUBJECT = "the catalogs of deleted topics";

    private final TieringNode node;
    private final JobOutcomes outcomes;
    private final Ticker ticker = new Ticker(this::tick);
    private final SerialTask rounds = new SerialTask(this::sweepIfDue);
    private final AtomicLong dueMillis = new AtomicLong(PartitionTurns.NEVER);

    /** The id of each partition that needs a catalog. */
    private final Map<String, Long> cataloged = new HashMap<>();

    /** The number of the cluster's latest claim when each key was first found obsolete. */
    private final Map<CatalogKey, Long> obsolete = new HashMap<>();

    /** Until then, a write for a removed partition may still be in flight. */
    private volatile long unsettledMillis;

    private volatile boolean isStopped;

    CatalogRemoval(TieringNode node) {
        this.node = node;
        this.outcomes = new JobOutcomes(node, "deleting", SUBJECT);
    }

    Ticker ticker() {
        return ticker;
    }

    /** Takes one change at a time. */
    void onChange(ViewChange change) {
        ClusterMetadata view = change.view();
        if (view.featureLevel() < FeatureLevel.OWNERSHIP) {
            return;
        }
        boolean mayHaveObsolete = dueMillis.get() == PartitionTurns.NEVER;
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
        }
    }

    void stop() {
        isStopped = true;
    }

    private void sweepAfter(long millis) {
        long now = node.monotonicMillis();
        ticker.requestAfter(dueMillis.accumulateAndGet(now + millis, Math::min) - now);
    }

    private boolean tick() {
        if (!isStopped && dueMillis.get() != PartitionTurns.NEVER) {
            rounds.request();
        }
        return false;
    }

    private CompletionStage<?> sweepIfDue() {
        long now = node.monotonicMillis();
        boolean isDue = dueMillis.getAndUpdate(due -> due <= now ? now + SWEEP_MILLIS : due) <= now;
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
                .thenCompose(keys -> Stages.repeat(() -> deleteNext(keys)))
                .whenComplete((done, failure) -> ended(failure));
    }

    /** Like an expired object, a catalog stays until a copy of the cluster could have objected. */
    private Iterator<CatalogKey> dueAmong(SortedMap<Long, List<CatalogKey>> listed) {
        ClusterMetadata view = node.view();
        view.topics().values().stream()
                .filter(topic -> CatalogWriter.needsCatalog(view, topic))
                .forEach(topic -> listed.remove(topic.id()));
        listed.keySet().removeIf(view::mayAppearLater);
        List<CatalogKey> keys = listed.values().stream().flatMap(List::stream).toList();
        obsolete.keySet().retainAll(new HashSet<>(keys));
        long claim = view.tiering().orElseThrow().claims().number();
        var due = new ArrayList<CatalogKey>();
        for (CatalogKey key : keys) {
            if (claim
                    < obsolete.computeIfAbsent(key, first -> claim) + GarbageDeletion.CLAIMS_MIN) {
                sweepAfter(POLL_MILLIS);
            } else {
                due.add(key);
            }
        }
        return due.iterator();
    }

    private CompletionStage<Boolean> deleteNext(Iterator<CatalogKey> keys) {
        if (!keys.hasNext()) {
            return CompletableFuture.completedStage(false);
        }
        CatalogKey key = keys.next();
        if (!mayDelete() || !key.owner().equals(node.tiering().owner())) {
            throw Reason.CHANGED.refusal("this node may no longer delete catalogs");
        }
        return node.delete(key.toString()).thenApply(deleted -> true);
    }

    private boolean mayDelete() {
        return !isStopped && node.isFirstLive() && node.store().remote().ownership().mayDelete();
    }

    private void ended(@Nullable Throwable failure) {
        if (failure == null) {
            outcomes.succeeded(SUBJECT, "");
        } else {
            outcomes.failed(SUBJECT, "", this::mayDelete, failure);
            sweepAfter(DELAY_MILLIS);
        }
    }
}
