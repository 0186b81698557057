package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.remote.ObjectKey;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.JobRunner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Creates objects so that no failure leaks one or deletes a published one. It records a key, has
 * the object written and verified, and publishes it. Any other outcome ends in {@code
 * AbandonUploads}, which ignores a key that was published after all.
 *
 * <p>A key is abandoned only by its writer, or after that has restarted or left the cluster, so the
 * deletion follows the last write. Until then, other nodes can only revoke it.
 *
 * <p>Any thread may call; nothing blocks.
 */
public final class Uploads extends JobRunner {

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
    private final Backoff pause;
    private final Set<String> running = ConcurrentHashMap.newKeySet();

    /** When each recorded upload was first seen. Only the turns use it. */
    private final Map<String, Long> seenMillis = new HashMap<>();

    Uploads(TieringNode node) {
        super(node.outcomesOf("abandoning", "unfinished uploads"), node::newBackoff);
        this.node = node;
        this.pause = node.newBackoff();
    }

    /** Like {@link #run}, for an object that is in memory. */
    public CompletionStage<Boolean> put(
            StoredSegment segment,
            int last,
            byte[] bytes,
            Function<String, MetadataCommand> publication) {
        return run(
                segment,
                last,
                key -> writeAndVerify(key, bytes).thenApply(verified -> publication.apply(key)));
    }

    /**
     * Makes one attempt. After a failure, the object may have been published all the same.
     *
     * @param last the number of the last segment that a manifest lists, or else that of the segment
     * @param write writes and verifies the object of a key, and returns the command that publishes
     *     it. That command must be refused unless the key is still an upload
     * @return false if the upload may not begin, for example because the segment has another one
     */
    CompletionStage<Boolean> run(
            StoredSegment segment,
            int last,
            Function<String, CompletionStage<MetadataCommand>> write) {
        ClusterMetadata view = node.view();
        if (!isRegistered(view) || !mayWrite(view)) {
            return CompletableFuture.completedStage(false);
        }
        long topicId = segment.topic().id();
        String owner = view.tiering().orElseThrow().owner();
        String random = node.store().remote().randomName();
        String key = new ObjectKey(owner, topicId, segment.number(), last, random).toString();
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

    /** Without the marker or the claim, a write would only fail and leave garbage. */
    boolean mayWrite(ClusterMetadata view) {
        return node.store().remote().hasSeenMarker(view.tiering().orElseThrow().owner())
                && node.mayWriteToStore();
    }

    /** The pause that callers should observe before their next attempt. */
    Backoff pause() {
        return pause;
    }

    @Override
    public void onChange(ViewChange change) {
        if (concerns(ALL)) {
            wake(ALL);
        }
    }

    @Override
    protected boolean concerns(String all) {
        return node.view()
                .tiering()
                .filter(now -> !now.uploads().isEmpty() || !now.revoked().isEmpty())
                .isPresent();
    }

    static void requireIntact(String key, boolean isIntact) {
        if (!isIntact) {
            throw new CompletionException(
                    new IOException(
                            "the object store did not return the bytes that were just written to "
                                    + key));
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
                                                && node.store()
                                                        .remote()
                                                        .owns(tiering, one.getKey()))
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
                .thenCompose(
                        publication -> {
                            pause.succeeded();
                            return node.apply(publication);
                        })
                .thenApply(published -> true);
    }

    private void ended(String key, @Nullable Throwable failure) {
        running.remove(key);
        if (failure != null && !Refusals.from(failure).is(Reason.CHANGED)) {
            pause.failed();
        }
        wake(ALL);
    }

    @Override
    protected CompletionStage<Long> takeTurn(String all) {
        ClusterMetadata view = node.view();
        Tiering tiering = view.tiering().orElseThrow();
        seenMillis.keySet().retainAll(tiering.uploads().keySet());
        var recorded = new TreeMap<>(tiering.uploads());
        recorded.putAll(tiering.revoked());
        var ended = new ArrayList<String>();
        var overdue = new ArrayList<String>();
        recorded.forEach(
                (key, upload) -> {
                    if (shouldAbandon(view, key, upload)) {
                        ended.add(key);
                    } else if (tiering.uploads().containsKey(key)
                            && shouldRevoke(view, key, upload)) {
                        overdue.add(key);
                    }
                });
        return propose(ended, TieringCommand.AbandonUploads::new)
                .thenCompose(outcome -> propose(overdue, TieringCommand.RevokeUploads::new))
                .thenApply(outcome -> POLL_MILLIS);
    }

    private CompletionStage<?> propose(
            List<String> keys, Function<List<String>, MetadataCommand> command) {
        return keys.isEmpty()
                ? CompletableFuture.completedStage(null)
                : node.metadata().propose(command.apply(keys));
    }

    private boolean shouldAbandon(ClusterMetadata view, String key, Tiering.Upload upload) {
        if (upload.nodeId() == node.self().nodeId() && isRegistered(view)) {
            return !running.contains(key);
        }
        return node.isFirstLive()
                && view.node(upload.nodeId())
                        .filter(member -> member.boot() == upload.boot())
                        .isEmpty();
    }

    private boolean shouldRevoke(ClusterMetadata view, String key, Tiering.Upload upload) {
        long now = node.monotonicMillis();
        long ageMillis = now - seenMillis.computeIfAbsent(key, first -> now);
        return node.isFirstLive() && ageMillis >= patienceMillis(view, upload);
    }

    private long patienceMillis(ClusterMetadata view, Tiering.Upload upload) {
        int writer = upload.nodeId();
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
