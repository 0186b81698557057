package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the objects that the metadata lists as garbage and that the cluster owns, and then has
 * their keys forgotten. The first live node does this, and the others join in only if that one
 * makes no progress.
 *
 * <p>Any thread may call; nothing blocks. Only the rounds use the fields that are not thread-safe.
 */
public final class GarbageDeletion {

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
    private final RetryPause pause;
    private final Ticker ticker = new Ticker(this::tick);
    private final SerialTask rounds = new SerialTask(this::deleteDue);
    private final JobOutcomes outcomes;

    /** When each key may be deleted. The delay counts from when this node first saw it. */
    private final Map<String, Long> dueMillis = new HashMap<>();

    /** The number of {@link #owner}'s latest claim when this node first saw each key. */
    private final Map<String, Long> claimWhenSeen = new HashMap<>();

    private String owner = "";

    /** The manifests that must stay for now, each with a piece that another cluster owns. */
    private final Map<String, String> foreignPieces = new HashMap<>();

    private long progressMillis;
    private volatile @Nullable Tiering reported;
    private volatile boolean isStopped;

    GarbageDeletion(TieringNode node) {
        this.node = node;
        this.pause = new RetryPause(node);
        this.outcomes = new JobOutcomes(node, "deleting", "unused objects");
    }

    Ticker ticker() {
        return ticker;
    }

    // The state is immutable, and comparing its contents would read all keys at every change.
    @SuppressWarnings("ReferenceEquality")
    void onChange(Tiering tiering) {
        if (tiering != reported && !tiering.garbage().isEmpty()) {
            ticker.request();
        }
        reported = tiering;
    }

    void stop() {
        isStopped = true;
    }

    private boolean tick() {
        if (reported != null) {
            rounds.request();
        }
        return false;
    }

    private CompletionStage<?> deleteDue() {
        track(node.tiering());
        if (!dueMillis.isEmpty()) {
            ticker.requestAfter(POLL_MILLIS);
        }
        List<String> keys = dueKeys();
        if (keys.isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        var deleted = new ArrayList<String>();
        return Refusals.caughtUp(node.metadata())
                .thenCompose(current -> oneByOne(keys, key -> delete(key, deleted)))
                .handle(
                        (done, failure) -> {
                            record(failure);
                            return deleted;
                        })
                .thenCompose(this::forget);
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
                && tiering.owns(key)
                && tiering.owns(foreignPieces.getOrDefault(key, key));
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
        return !isStopped && node.store().remote().ownership().mayDelete();
    }

    private List<String> dueKeys() {
        long limitMillis = node.monotonicMillis() - (node.isFirstLive() ? 0 : TAKEOVER_MILLIS);
        if (!mayDelete() || pause.remainingMillis() > 0 || progressMillis > limitMillis) {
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
                () -> isWanted(key),
                () -> pieces.thenCompose(listed -> deleteWithPieces(key, listed, deleted)));
    }

    /** Any other node would not retry for minutes, so its failure would be outdated. */
    private boolean isWanted(String key) {
        Tiering tiering = node.tiering();
        return mayDelete()
                && node.isFirstLive()
                && tiering.garbage().containsKey(key)
                && tiering.owns(key);
    }

    /** The manifest goes last, so that a retry need not search for its pieces. */
    private CompletionStage<Void> deleteWithPieces(
            String key, List<String> pieces, List<String> deleted) {
        Tiering tiering = node.tiering();
        CompletionStage<Void> owned =
                oneByOne(pieces.stream().filter(tiering::owns).toList(), node::delete);
        Optional<String> foreign =
                pieces.stream().filter(piece -> !tiering.owns(piece)).findFirst();
        return foreign.isPresent()
                ? owned.thenRun(() -> foreignPieces.put(key, foreign.get()))
                : owned.thenCompose(done -> node.delete(key)).thenRun(() -> deleted.add(key));
    }

    private CompletionStage<Void> forget(List<String> deleted) {
        return deleted.isEmpty()
                ? CompletableFuture.completedStage(null)
                : node.apply(new TieringCommand.ForgetObjects(deleted))
                        .thenRun(() -> deleted.forEach(dueMillis::remove))
                        .thenRun(rounds::request);
    }

    private void record(@Nullable Throwable failure) {
        if (failure == null) {
            pause.succeeded();
        } else if (!isStopped) {
            pause.failed();
        }
    }

    private CompletionStage<Void> oneByOne(
            List<String> keys, Function<String, CompletionStage<Void>> step) {
        Iterator<String> next = keys.iterator();
        return Stages.repeat(
                () -> {
                    if (isStopped) {
                        throw Reason.CHANGED.refusal("the node is stopping");
                    }
                    return next.hasNext()
                            ? step.apply(next.next()).thenApply(done -> true)
                            : CompletableFuture.completedStage(false);
                });
    }
}
