package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.ViewChange;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.JobRunner;
import io.walrus.node.task.Stages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the objects that the metadata lists as garbage and that the cluster owns, and then has
 * their keys forgotten. The first live node does this, and the others join in only if that one
 * makes no progress.
 *
 * <p>Any thread may call; nothing blocks. Only the turns use the fields that are not thread-safe.
 */
public final class GarbageDeletion extends JobRunner {

    /** Readers with an older view may use an expired object for this long. */
    public static final long EXPIRED_MILLIS = 60_000;

    /** Longer than any request to write an object can be in flight. */
    public static final long ABANDONED_MILLIS = 600_000;

    /**
     * A key is deleted only after this many further claims. A copy of the cluster sees the first
     * within one probe, and has the time of another to object.
     */
    public static final int CLAIMS_MIN = 3;

    private static final long TAKEOVER_MILLIS = 600_000;
    private static final long POLL_MILLIS = 5_000;
    private static final int BATCH_KEYS_MAX = 256;

    private final TieringNode node;

    /** When each key may be deleted. The delay counts from when this node first saw it. */
    private final Map<String, Long> dueMillis = new HashMap<>();

    /** The number of {@link #owner}'s latest claim when this node first saw each key. */
    private final Map<String, Long> claimWhenSeen = new HashMap<>();

    private String owner = "";

    /** The manifests that must stay for now, each with a piece that another cluster owns. */
    private final Map<String, String> foreignPieces = new HashMap<>();

    private long progressMillis;
    private volatile @Nullable Tiering reported;

    GarbageDeletion(TieringNode node) {
        super(node.outcomesOf("deleting", "unused objects"), node::newBackoff);
        this.node = node;
    }

    // The state is immutable, and comparing its contents would read all keys at every change.
    @SuppressWarnings("ReferenceEquality")
    @Override
    public void onChange(ViewChange change) {
        Tiering tiering = change.view().tiering().orElse(null);
        if (tiering != null && tiering != reported && !tiering.garbage().isEmpty()) {
            wake(ALL);
        }
        reported = tiering;
    }

    @Override
    protected boolean concerns(String all) {
        return node.hasStore();
    }

    @Override
    protected CompletionStage<Long> takeTurn(String all) {
        track(node.tiering());
        List<String> keys = dueKeys();
        if (keys.isEmpty()) {
            return after(dueMillis.isEmpty() ? NEVER : POLL_MILLIS);
        }
        var deleted = new ArrayList<String>();
        CompletionStage<Void> batch =
                Refusals.caughtUp(node.metadata())
                        .thenCompose(current -> Stages.inOrder(keys, key -> delete(key, deleted)));
        return batch.handle((done, failure) -> deleted)
                .thenCompose(this::forgetKeys)
                .thenCombine(batch, (forgotten, done) -> deleted.isEmpty() ? POLL_MILLIS : 0);
    }

    private void track(Tiering tiering) {
        long now = node.monotonicMillis();
        foreignPieces.keySet().retainAll(tiering.garbage().keySet());
        if (dueMillis.keySet().removeIf(key -> !isDeletable(tiering, key))) {
            progressMillis = now;
        }
        boolean isSameOwner = owner.equals(tiering.owner());
        claimWhenSeen.keySet().removeIf(key -> !isSameOwner || !dueMillis.containsKey(key));
        owner = tiering.owner();
        tiering.garbage()
                .forEach(
                        (key, reason) -> {
                            if (isDeletable(tiering, key)) {
                                dueMillis.putIfAbsent(key, now + delayMillisOf(reason));
                                claimWhenSeen.putIfAbsent(key, tiering.claims().number());
                            }
                        });
    }

    private static long delayMillisOf(Tiering.Garbage reason) {
        return reason == Tiering.Garbage.ABANDONED ? ABANDONED_MILLIS : EXPIRED_MILLIS;
    }

    private boolean isDeletable(Tiering tiering, String key) {
        return tiering.garbage().containsKey(key)
                && owns(key)
                && owns(foreignPieces.getOrDefault(key, key));
    }

    private boolean owns(String key) {
        return node.store().remote().owns(node.tiering(), key);
    }

    private boolean isUnopposed(String key) {
        ClusterMetadata view = node.view();
        Tiering tiering = view.tiering().orElseThrow();
        long latest = tiering.claims().number();
        if (latest == 0) {
            // An adoption is announced with the first claim.
            return view.featureLevel() < FeatureLevel.OWNERSHIP || tiering.isBelowOwner(key);
        }
        return owner.equals(tiering.owner())
                && latest >= claimWhenSeen.getOrDefault(key, latest) + CLAIMS_MIN;
    }

    private boolean mayDelete() {
        return !isStopped() && node.store().remote().ownership().mayDelete();
    }

    private List<String> dueKeys() {
        long limitMillis = node.monotonicMillis() - (node.isFirstLive() ? 0 : TAKEOVER_MILLIS);
        if (!mayDelete() || progressMillis > limitMillis) {
            return List.of();
        }
        return dueMillis.entrySet().stream()
                .filter(one -> one.getValue() <= limitMillis && isUnopposed(one.getKey()))
                .sorted(Map.Entry.comparingByValue())
                .limit(BATCH_KEYS_MAX)
                .map(Map.Entry::getKey)
                .toList();
    }

    private CompletionStage<Void> delete(String key, List<String> deleted) {
        Tiering tiering = node.tiering();
        if (!isDeletable(tiering, key) || !isUnopposed(key)) {
            return CompletableFuture.completedStage(null);
        }
        // A key that the store keeps refusing moves behind the others.
        dueMillis.put(key, node.monotonicMillis());
        CompletionStage<List<String>> pieces =
                tiering.garbage().get(key) == Tiering.Garbage.EXPIRED_WITH_PIECES
                        ? ExpiredPieces.of(node, key)
                        : CompletableFuture.completedStage(List.of());
        return outcomes.attempt(
                key,
                "",
                () -> stillNeedsDeletion(key),
                () -> pieces.thenCompose(listed -> deleteWithPieces(key, listed, deleted)));
    }

    /** Any other node would not retry for minutes, so its failure would be outdated. */
    @Override
    protected boolean isWanted(String all) {
        return mayDelete() && node.isFirstLive();
    }

    private boolean stillNeedsDeletion(String key) {
        Tiering tiering = node.tiering();
        return isWanted(ALL) && tiering.garbage().containsKey(key) && owns(key);
    }

    /** The manifest goes last, so that a retry need not search for its pieces. */
    private CompletionStage<Void> deleteWithPieces(
            String key, List<String> pieces, List<String> deleted) {
        CompletionStage<Void> owned =
                Stages.inOrder(pieces.stream().filter(this::owns).toList(), this::deleteObject);
        Optional<String> foreign = pieces.stream().filter(piece -> !owns(piece)).findFirst();
        return foreign.isPresent()
                ? owned.thenRun(() -> foreignPieces.put(key, foreign.get()))
                : owned.thenCompose(done -> deleteObject(key)).thenRun(() -> deleted.add(key));
    }

    private CompletionStage<Void> forgetKeys(List<String> deleted) {
        return deleted.isEmpty()
                ? CompletableFuture.completedStage(null)
                : node.apply(new TieringCommand.ForgetObjects(deleted))
                        .thenRun(() -> deleted.forEach(dueMillis::remove));
    }

    private CompletionStage<Void> deleteObject(String key) {
        return isStopped()
                ? CompletableFuture.failedStage(Reason.CHANGED.refusal("the node is stopping"))
                : node.delete(key);
    }
}
