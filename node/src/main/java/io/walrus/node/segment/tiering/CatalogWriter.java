package io.walrus.node.segment.tiering;

import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.remote.CatalogKey;
import io.walrus.node.storage.remote.CatalogKey.Found;
import io.walrus.node.storage.remote.Ownership;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.JobRunner;
import io.walrus.node.task.Stages;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the {@link PartitionCatalog} of each tiered partition up to date. The partition's leader
 * does this, but several writers do no harm, because each deletes only older keys than one that it
 * has found intact.
 *
 * <p>Any thread may call; nothing blocks.
 */
final class CatalogWriter extends JobRunner {
    /** A node updates a partition's catalog at most this often. */
    private static final long INTERVAL_MILLIS = 10_000;

    /** Likewise, while an offload waits for the catalog. */
    private static final long HURRIED_MILLIS = 1_000;

    private static final long OWNER_POLL_MILLIS = 2_000;

    /** An offload relies only on a catalog that was seen this recently. */
    private static final long TRUSTED_MILLIS = 600_000;

    /** An unchanged catalog is read again, in case it was lost. */
    private static final long RECHECK_MILLIS = TimeUnit.DAYS.toMillis(1);

    /**
     * What this node has last seen in the store.
     *
     * @param epoch the partition's epoch. In a later one, another node may have written
     * @param ownership changes when a copy of the cluster is noticed, which may have written too
     */
    private record Confirmed(Found stored, long epoch, Ownership ownership, long millis) {}

    private record Listing(List<CatalogKey> keys, Optional<Found> newest) {}

    private final TieringNode node;
    private final Backoff pause;
    private final Map<String, Confirmed> confirmed = new ConcurrentHashMap<>();
    private final Map<String, CompletableFuture<Void>> updates = new ConcurrentHashMap<>();

    CatalogWriter(TieringNode node) {
        super(node.outcomesOf("writing the catalog of", "a topic"), node::newBackoff);
        this.node = node;
        this.pause = node.newBackoff();
    }

    /** Returns whether a partition must have a catalog, in a cluster with an object store. */
    static boolean needsCatalog(ClusterMetadata view, TopicMetadata topic) {
        return view.featureLevel() >= FeatureLevel.OWNERSHIP
                && (topic.isTiered()
                        || topic.segments().stream().anyMatch(row -> row.remote().isPresent()));
    }

    /** A former leader remembers its last update for one interval, in case it leads again. */
    @Override
    protected boolean concerns(String partition) {
        return millisUntilAge(partition, INTERVAL_MILLIS) > 0
                || (node.hasStore() && ledHere(node.view(), partition).isPresent());
    }

    @Override
    protected boolean isWanted(String partition) {
        return node.mayWriteToStore() && ledHere(node.view(), partition).isPresent();
    }

    @Override
    protected void forget(String partition) {
        confirmed.remove(partition);
    }

    @Override
    protected long pauseMillis() {
        return pause.remainingMillis();
    }

    /**
     * Returns whether an uploaded segment's replicas must stay until {@link #hurry} has listed it.
     */
    boolean lacks(ClusterMetadata view, String partition, SegmentMetadata row) {
        TopicMetadata topic = view.topic(partition).orElseThrow();
        String key = row.remote().orElseThrow().key();
        return needsCatalog(view, topic)
                && row.endOffset().orElseThrow() > topic.startOffset()
                && confirmedOf(topic, TRUSTED_MILLIS).stream()
                        .flatMap(known -> known.stored().catalog().copies())
                        .noneMatch(copy -> copy.key().equals(key));
    }

    /** Updates a catalog ahead of its turn, and returns the time after which to check again. */
    CompletionStage<Long> hurry(String partition) {
        long waitMillis =
                node.mayWriteToStore() ? millisUntilAge(partition, HURRIED_MILLIS) : HURRIED_MILLIS;
        return waitMillis > 0 ? after(waitMillis) : update(partition).thenApply(done -> 0L);
    }

    private Optional<TopicMetadata> ledHere(ClusterMetadata view, String partition) {
        return view.topic(partition)
                .filter(topic -> node.isResponsibleFor(topic) && needsCatalog(view, topic));
    }

    private Optional<Confirmed> confirmedOf(TopicMetadata topic, long ageMillisMax) {
        return Optional.ofNullable(confirmed.get(topic.name()))
                .filter(known -> known.stored().key().topicId() == topic.id())
                .filter(known -> known.stored().key().owner().equals(node.tiering().owner()))
                .filter(known -> known.ownership() == node.store().remote().ownership())
                .filter(known -> node.monotonicMillis() - known.millis() < ageMillisMax);
    }

    private long millisUntilAge(String partition, long ageMillis) {
        Confirmed known = confirmed.get(partition);
        return known == null ? 0 : Math.max(0, known.millis() + ageMillis - node.monotonicMillis());
    }

    @Override
    protected CompletionStage<Long> takeTurn(String partition) {
        long waitMillis = millisUntilAge(partition, INTERVAL_MILLIS);
        if (waitMillis > 0) {
            return postpone(waitMillis);
        }
        ClusterMetadata view = node.view();
        TopicMetadata topic = ledHere(view, partition).orElse(null);
        if (topic == null || !node.mayWriteToStore()) {
            return postpone(OWNER_POLL_MILLIS);
        }
        if (confirmedOf(topic, RECHECK_MILLIS)
                .filter(known -> known.epoch() == topic.epoch())
                .filter(known -> known.stored().catalog().equals(PartitionCatalog.of(view, topic)))
                .isPresent()) {
            return after(RECHECK_MILLIS);
        }
        return update(partition)
                .thenApply(done -> INTERVAL_MILLIS)
                .exceptionallyCompose(this::failed);
    }

    private CompletionStage<Long> failed(Throwable failure) {
        if (!Refusals.from(failure).is(Reason.CHANGED)) {
            pause.failed();
        }
        return CompletableFuture.failedStage(failure);
    }

    /** A turn and an offload share one update. */
    private CompletionStage<Void> update(String partition) {
        var ended = new CompletableFuture<Void>();
        CompletableFuture<Void> running = updates.putIfAbsent(partition, ended);
        if (running != null) {
            return running;
        }
        Stages.relay(
                CompletableFuture.completedStage(partition)
                        .thenCompose(this::reconcile)
                        .whenComplete((done, failure) -> updates.remove(partition)),
                ended);
        return ended;
    }

    /** A view from after the listing is at least as new as every catalog in it. */
    private CompletionStage<Void> reconcile(String partition) {
        var topic =
                StoredTopic.of(node.view().topic(partition).orElseThrow(CatalogWriter::changed));
        String owner = node.tiering().owner();
        return node.call(objects -> list(objects, owner, topic))
                .thenCompose(
                        listing -> Refusals.caughtUp(node.metadata()).thenApply(current -> listing))
                .thenCompose(
                        listing -> node.call(objects -> replace(objects, owner, topic, listing)))
                .thenAccept(
                        known -> {
                            confirmed.put(partition, known);
                            pause.succeeded();
                            outcomes.succeeded(partition, partition);
                        });
    }

    private static Listing list(ObjectStore objects, String owner, StoredTopic topic)
            throws IOException {
        List<CatalogKey> keys = CatalogKey.list(objects, owner, topic.id());
        return new Listing(keys, CatalogKey.firstIntact(objects, keys));
    }

    private Confirmed replace(
            ObjectStore objects, String owner, StoredTopic partition, Listing listing)
            throws IOException {
        ClusterMetadata view = node.view();
        TopicMetadata topic = partition.knownIn(view).orElseThrow(CatalogWriter::changed);
        if (!node.mayWriteToStore() || !node.tiering().owner().equals(owner)) {
            throw changed();
        }
        PartitionCatalog wanted = PartitionCatalog.of(view, topic);
        CatalogKey key =
                listing.newest()
                        .filter(found -> found.catalog().equals(wanted))
                        .map(Found::key)
                        .orElse(null);
        if (key == null) {
            // A cluster that was started from a recent copy can be older than its own catalog.
            long versionMin = listing.newest().map(found -> found.key().version() + 1).orElse(0L);
            key =
                    new CatalogKey(
                            owner,
                            topic.id(),
                            Math.max(view.version(), versionMin),
                            node.store().remote().randomName());
            write(objects, key.toString(), wanted.encode());
        }
        deleteOlder(objects, listing.keys(), key);
        return new Confirmed(
                new Found(key, wanted),
                topic.epoch(),
                node.store().remote().ownership(),
                node.monotonicMillis());
    }

    private static void write(ObjectStore objects, String key, byte[] bytes) throws IOException {
        objects.create(key, bytes);
        Optional<byte[]> found = objects.find(key, bytes.length);
        if (found.isEmpty()) {
            // The next leader may have replaced it already.
            throw Reason.STALE_VIEW.refusal("the new catalog " + key + " is no longer there");
        }
        boolean isIntact = Arrays.equals(bytes, found.get());
        if (!isIntact) {
            objects.delete(key);
        }
        Uploads.requireIntact(key, isIntact);
    }

    private static void deleteOlder(
            ObjectStore objects, List<CatalogKey> keys, CatalogKey current) {
        try {
            for (CatalogKey key : keys) {
                if (key.isOlderThan(current)) {
                    objects.delete(key.toString());
                }
            }
        } catch (IOException ignored) {
            // An older catalog is harmless and must not stop offloading. The next update tries
            // again.
        }
    }

    private static RuntimeException changed() {
        return Reason.CHANGED.refusal("the topic or the owner of the object store has changed");
    }
}
