package io.walrus.node.segment.replica;

/**
 * What a replica reports about the compression of its copy of a sealed segment.
 *
 * @param isCompressible whether its first blocks have shrunk enough, so the others will follow
 * @param blockBytes the size of its blocks before compression
 * @param hasZstd whether it compresses with zstd instead of gzip
 * @param proof the value of the {@code PackedProof} of its blocks, once they are complete
 */
public record PackingStatus(
        State state, boolean isCompressible, int blockBytes, boolean hasZstd, long proof) {

    static final PackingStatus NONE = new PackingStatus(State.NONE, false, 0, false, 0);

    /** How far the replica has come. */
    public enum State {
        /** It has no blocks with a proof, and does not expect to write any. */
        NONE,
        /** It will compress the segment, unless another replica does. */
        QUEUED,
        PACKING,
        PACKED
    }
}
