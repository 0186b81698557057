package io.walrus.node.segment.replica;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.replica.PieceReader.Piece;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.copy.HashJob;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackedCopy;
import io.walrus.node.storage.packed.PackedProof;
import io.walrus.node.storage.packed.PackedSegment;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;

/**
 * Replaces this node's entries of one sealed segment by the blocks of another replica, if those
 * have the same entries. It lasts from the first question to the other replicas until the segment
 * needs no more work. One attempt of the {@link SegmentPacker} uses it at a time; nothing blocks.
 */
final class PackedReplacement {

    private static final System.Logger LOG = System.getLogger(PackedReplacement.class.getName());

    private final SegmentStore store;
    private final PackingPeers peers;
    private final StoredSegment segment;
    private final long count;
    private final long sinceMillis;
    private final PackedCopy blocks;
    private final HashJob hashing;
    private final Set<Integer> triedSources = new HashSet<>();
    private OptionalLong begunMillis = OptionalLong.empty();

    PackedReplacement(
            SegmentStore store,
            PackingPeers peers,
            StoredSegment segment,
            long count,
            long sinceMillis) {
        this.store = store;
        this.peers = peers;
        this.segment = segment;
        this.count = count;
        this.sinceMillis = sinceMillis;
        this.blocks = store.packed().copy(segment);
        this.hashing = store.replicas().hashJob(segment, count, store.packOptions());
    }

    PackingPlan.Waited waitedAt(long nowMillis) {
        return new PackingPlan.Waited(
                nowMillis - sinceMillis, nowMillis - begunMillis.orElse(nowMillis));
    }

    /** Notes that another replica is at work. Only the first call counts. */
    void onBegun(long nowMillis) {
        begunMillis = OptionalLong.of(begunMillis.orElse(nowMillis));
    }

    /** Each node is tried once, so the attempts come to an end. */
    Set<Integer> triedSources() {
        return triedSources;
    }

    /** The job that must finish before {@link #copy}. */
    HashJob hashing() {
        return hashing;
    }

    /**
     * Completes with the uncompressed size of the segment, or with nothing if the entries stay. It
     * fails only if the useless blocks cannot be deleted.
     *
     * @param check runs on a storage worker before each write, and throws to abandon the copy
     * @param pause completes when the copy may continue after this many bytes
     */
    CompletionStage<OptionalLong> copy(
            PackingPlan.Copy plan, Runnable check, LongFunction<CompletionStage<Void>> pause) {
        triedSources.add(plan.source());
        return peers.readBlocks(segment, count, plan.source(), piece -> append(piece, check, pause))
                .thenCompose(copied -> store.onWorker(() -> finish(plan, check)))
                .exceptionallyCompose(failure -> store.onWorker(() -> abandon(plan, failure)));
    }

    /** Whether the entries that it was created for are gone. */
    boolean isClosed() {
        return blocks.isClosed();
    }

    /** Call this only between attempts. */
    void close() {
        blocks.close();
    }

    private CompletionStage<Long> append(
            Piece piece, Runnable check, LongFunction<CompletionStage<Void>> pause) {
        long bytes = piece.parts().stream().mapToLong(Buffer::length).sum();
        return store.onWorker(
                        () -> {
                            check.run();
                            return blocks.append(piece.first(), piece.parts());
                        })
                .thenCompose(next -> pause.apply(bytes).thenApply(over -> next));
    }

    private OptionalLong finish(PackingPlan.Copy plan, Runnable check) {
        check.run();
        var proof = new PackedProof(plan.status().proof(), plan.status().blockBytes());
        if (!blocks.finish(proof, hashing.sum())) {
            blocks.discard();
            LOG.log(
                    System.Logger.Level.WARNING,
                    "the compressed copy of {0} on node {1} does not match the entries on this node, which keeps its own; run ''walrus cluster scrub'' to compare the replicas",
                    segment,
                    plan.source());
            return OptionalLong.empty();
        }
        PackedSegment packed = store.packed().find(segment);
        return packed == null ? OptionalLong.empty() : OptionalLong.of(packed.size().bytes());
    }

    private OptionalLong abandon(PackingPlan.Copy plan, Throwable failure) {
        LOG.log(
                System.Logger.Level.DEBUG,
                "could not copy the compressed {0} from node {1}: {2}",
                segment,
                plan.source(),
                Refusals.of(failure).message());
        blocks.discard();
        return OptionalLong.empty();
    }
}
