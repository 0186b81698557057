package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Creates objects so that no failure leaks one or deletes a published one. It records a key, has
 * the object written and verified, and publishes it. Any other outcome ends in {@code
 * AbandonUploads}, which ignores a key that was published after all.
 *
 * <p>Any thread may call; nothing blocks.
 */
public final class Uploads {

    /** With this many abandoned keys for each member, a failing node waits for their deletion. */
    static final int ABANDONED_MAX = 128;

    private static final long POLL_MILLIS = 2_000;

    /** The age at which an upload is taken from a node that is down. */
    private static final long DOWN_MILLIS = 10_000;

    /** Likewise for a live node, whose disk may hang. A large segment gets more time. */
    private static final long STUCK_MILLIS = 600_000;

    private static final long STUCK_BYTES_PER_MILLI = 64;

    /** A draining node never counts as live, so it gets the time that an upload usually needs. */
    private static final long DRAINING_BYTES_PER_MILLI = 4 << 10;

    private final TieringNode node;
    private final RetryPause pause;
    private final Ticker ticker = new Ticker(this::tick);
    private final SerialTask abandoning = new SerialTask(this::abandon);
    private final Set<String> running = ConcurrentHashMap.newKeySet();

    /** When each recorded upload was first seen. Only {@link #abandon} uses it. */
    private final Map<String, Long> seenMillis = new HashMap<>();

    Uploads(TieringNode node) {
        this.node = node;
        this.pause = new RetryPause(node);
    }

    /** Like {@link #run}, for an object that is in memory. */
    public CompletionStage<Boolean> put(
            StoredSegment segment, byte[] bytes, Function<String, MetadataCommand> publication) {
        return run(
                segment,
                key -> writeAndVerify(key, bytes).thenApply(verified -> publication.apply(key)));
    }

    /**
     * Makes one attempt. After a failure, the object may have been published all the same.
     *
     * @param write writes and verifies the object of a key, and returns the command that publishes
     *     it. That command must be refused unless the key is still an upload
     * @return false if the upload may not begin, for example because the segment has another one
     */
    CompletionStage<Boolean> run(
            StoredSegment segment, Function<String, CompletionStage<MetadataCommand>> write) {
        ClusterMetadata view = node.view();
        if (!isRegistered(view) || !hasSeenMarker(view)) {
            return CompletableFuture.completedStage(false);
        }
        long topicId = segment.topic().id();
        String key =
                view.tiering().orElseThrow().owner()
                        + "/"
                        + topicId
                        + "/"
                        + segment.number()
                        + "-"
                        + node.store().remote().randomName();
        var upload =
                new Tiering.Upload(
                        node.self().nodeId(),
                        node.self().boot(),
                        segment.id(),
                        topicId,
                        segment.generation());
        running.add(key);
        return CompletableFuture.completedStage(key)
                .thenCompose(this::probe)
                .thenCompose(
                        isUp ->
                                node.metadata()
                                        .propose(new TieringCommand.BeginUpload(key, upload)))
                .thenCompose(
                        begun ->
                                begun.isApplied()
                                        ? writeAndPublish(key, write)
                                        : CompletableFuture.completedStage(false))
                .whenComplete((isPublished, failure) -> ended(key, failure));
    }

    /** Until then, a write would only fail and leave garbage. */
    boolean hasSeenMarker(ClusterMetadata view) {
        return node.store().remote().hasSeenMarker(view.tiering().orElseThrow().owner());
    }

    /** The pause that callers should observe before their next attempt. */
    RetryPause pause() {
        return pause;
    }

    Ticker ticker() {
        return ticker;
    }

    void onChange(Tiering tiering) {
        if (!tiering.uploads().isEmpty()) {
            ticker.request();
        }
    }

    static void requireIntact(String key, boolean isIntact) {
        if (!isIntact) {
            throw new IllegalStateException(
                    "the object store did not return the bytes that were just written to " + key);
        }
    }

    /** Keeps an outage from adding a key to the metadata with each attempt. */
    private CompletionStage<Boolean> probe(String unusedKey) {
        if (!pause.isFailing()) {
            return CompletableFuture.completedStage(true);
        }
        Tiering tiering = node.tiering();
        long abandoned =
                tiering.garbage().entrySet().stream()
                        .filter(
                                one ->
                                        one.getValue() == Tiering.Garbage.ABANDONED
                                                && tiering.owns(one.getKey()))
                        .count();
        if (abandoned >= (long) ABANDONED_MAX * node.view().nodes().size()) {
            throw new IllegalStateException(
                    "%d failed uploads must be deleted first; check the permissions of the object store"
                            .formatted(abandoned));
        }
        return node.read(unusedKey, 0, 1).thenApply(nothing -> true);
    }

    private CompletionStage<Void> writeAndVerify(String key, byte[] bytes) {
        return node.call(
                        objects -> {
                            objects.create(key, bytes);
                            return Arrays.equals(bytes, objects.read(key, 0, bytes.length));
                        })
                .thenAccept(isIntact -> requireIntact(key, isIntact));
    }

    private CompletionStage<Boolean> writeAndPublish(
            String key, Function<String, CompletionStage<MetadataCommand>> write) {
        return CompletableFuture.completedStage(key)
                .thenCompose(write)
                .thenCompose(publication -> requireRecorded(key).thenApply(recorded -> publication))
                .exceptionallyCompose(
                        failure ->
                                cleanUp(key)
                                        .thenCompose(
                                                done -> CompletableFuture.failedStage(failure)))
                .thenCompose(
                        publication -> {
                            pause.succeeded();
                            return node.apply(publication);
                        })
                .thenApply(published -> true);
    }

    /** If the key is still an upload after the write, any deletion also comes after the write. */
    private CompletionStage<Void> requireRecorded(String key) {
        return Refusals.caughtUp(node.metadata())
                .thenRun(
                        () -> {
                            if (!isRecorded(key)) {
                                throw Reason.CHANGED.refusal("another node has abandoned " + key);
                            }
                        });
    }

    /**
     * If another node has abandoned a key while its writer was stalled, the write may have come
     * after the deletion. The writer therefore deletes it too, now and when no request can be in
     * flight. That is safe only because it has never proposed to publish the key.
     */
    private CompletionStage<Void> cleanUp(String key) {
        return Stages.repeat(
                () -> node.metadata().catchUp().thenCompose(isCurrent -> cleanUp(key, isCurrent)));
    }

    /** Returns whether to ask again. */
    private CompletionStage<Boolean> cleanUp(String key, boolean isViewCurrent) {
        if (!isRecorded(key)) {
            deleteLate(key);
            node.scheduler().schedule(GarbageDeletion.ABANDONED_MILLIS, () -> deleteLate(key));
        } else if (!isViewCurrent) {
            return node.scheduler().delay(POLL_MILLIS).thenApply(over -> true);
        }
        return CompletableFuture.completedStage(false);
    }

    private void deleteLate(String key) {
        if (node.tiering().owns(key)) {
            Stages.onComplete(
                    node.delete(key),
                    deleted -> {},
                    failure ->
                            node.scheduler()
                                    .schedule(
                                            GarbageDeletion.EXPIRED_MILLIS, () -> deleteLate(key)));
        }
    }

    private void ended(String key, @Nullable Throwable failure) {
        running.remove(key);
        if (failure != null && !Refusals.from(failure).is(Reason.CHANGED)) {
            pause.failed();
        }
        onChange(node.tiering());
    }

    private boolean tick() {
        abandoning.request();
        return false;
    }

    private CompletionStage<?> abandon() {
        ClusterMetadata view = node.view();
        Map<String, Tiering.Upload> recorded =
                view.tiering().isPresent() ? view.tiering().get().uploads() : Map.of();
        seenMillis.keySet().retainAll(recorded.keySet());
        var keys = new ArrayList<String>();
        recorded.forEach(
                (key, upload) -> {
                    if (shouldAbandon(view, key, upload)) {
                        keys.add(key);
                    }
                });
        if (!recorded.isEmpty()) {
            ticker.requestAfter(POLL_MILLIS);
        }
        return keys.isEmpty()
                ? CompletableFuture.completedStage(null)
                : node.metadata().propose(new TieringCommand.AbandonUploads(keys));
    }

    private boolean shouldAbandon(ClusterMetadata view, String key, Tiering.Upload upload) {
        long now = node.monotonicMillis();
        long ageMillis = now - seenMillis.computeIfAbsent(key, first -> now);
        boolean isOwn = upload.nodeId() == node.self().nodeId() && isRegistered(view);
        return (isOwn && !running.contains(key))
                || (node.isFirstLive() && ageMillis >= patienceMillis(view, upload));
    }

    private long patienceMillis(ClusterMetadata view, Tiering.Upload upload) {
        int writer = upload.nodeId();
        if (view.node(writer).filter(member -> member.boot() == upload.boot()).isEmpty()) {
            return 0;
        }
        Set<Integer> live = node.liveNodes().get();
        Optional<SegmentMetadata> local =
                view.segment(upload.segment()).filter(row -> !row.isOffloaded());
        boolean hasSuccessor =
                local.map(row -> row.liveHolders(view, live)).orElse(List.copyOf(live)).stream()
                        .anyMatch(other -> other != writer);
        if (!hasSuccessor) {
            return Long.MAX_VALUE;
        }
        long bytes = local.flatMap(SegmentMetadata::size).map(SegmentSize::bytes).orElse(0L);
        if (live.contains(writer)) {
            return STUCK_MILLIS + bytes / STUCK_BYTES_PER_MILLI;
        }
        return DOWN_MILLIS + (view.isDraining(writer) ? bytes / DRAINING_BYTES_PER_MILLI : 0);
    }

    private boolean isRecorded(String key) {
        return node.tiering().uploads().containsKey(key);
    }

    private boolean isRegistered(ClusterMetadata view) {
        LeaseHolder self = node.self();
        return view.node(self.nodeId())
                .filter(
                        member ->
                                member.boot() == self.boot()
                                        && member.storeId().equals(self.storeId()))
                .isPresent();
    }
}
