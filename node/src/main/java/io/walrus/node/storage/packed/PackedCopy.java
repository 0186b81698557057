package io.walrus.node.storage.packed;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.StoredSegment;
import java.util.List;

/**
 * Replaces this node's complete original of a segment by the blocks that another replica has
 * packed. Readers use the original until {@link #finish} has made the blocks durable, and a restart
 * deletes unfinished ones.
 *
 * <p>The methods block, and belong on a storage worker. A deletion of the original ends the copy.
 * The lock keeps such a deletion apart from a write, which would create the stream again.
 */
public final class PackedCopy {

    private final PackedSegments store;
    private final StoredSegment segment;
    private boolean isClosed;

    PackedCopy(PackedSegments store, StoredSegment segment) {
        this.store = store;
        this.segment = segment;
    }

    /** As {@link PackedSegments#appendBlocks}. Block 0 replaces those of an earlier attempt. */
    public synchronized long append(long fromBlock, List<Buffer> blocks) {
        requireOpen();
        if (fromBlock == 0) {
            store.deleteUnfinished(segment);
        }
        return store.storeBlocks(segment, fromBlock, blocks);
    }

    /**
     * Verifies the stored blocks, seals them and deletes the original.
     *
     * @param proof what the writer of the blocks has stated about them
     * @param entryHashes the sum of {@link PackedProof#hashOf} for the entries of the original
     * @return false if the blocks have other entries, in which case the original stays
     */
    public synchronized boolean finish(PackedProof proof, long entryHashes) {
        requireOpen();
        StoredBlock index = store.sourceOf(segment).index();
        if (!proof.equals(PackedProof.of(entryHashes, index, proof.blockBytes()))) {
            return false;
        }
        store.seal(segment, proof);
        close();
        return true;
    }

    /** Deletes the blocks of a failed attempt, and allows another. */
    public synchronized void discard() {
        if (!isClosed) {
            store.deleteUnfinished(segment);
        }
    }

    /** Whether it has finished, or the original was deleted. This does not block. */
    public boolean isClosed() {
        return !store.isCurrent(segment, this);
    }

    /** Refuses further writes, and leaves the stream to the caller. */
    public synchronized void close() {
        isClosed = true;
        store.closed(segment, this);
    }

    private void requireOpen() {
        if (isClosed || !store.hasOriginal(segment)) {
            throw new SegmentStateException(segment + " was deleted while it was being copied");
        }
    }
}
