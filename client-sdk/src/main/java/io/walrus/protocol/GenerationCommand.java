package io.walrus.protocol;

/**
 * A request between nodes about one generation of a compacted segment, which may not be published
 * yet. It is refused with {@code NO_LEADER} if that generation was replaced or abandoned.
 */
public sealed interface GenerationCommand extends Command.OnRecords {

    /** Returns the number of the segment. */
    int segment();

    /** Returns the generation, which is at least 1. */
    long generation();

    /**
     * Like {@link Command.Copy}, but copies a generation block by block.
     *
     * @param count the number of offsets that the generation covers
     */
    record Copy(String topic, int segment, long generation, long count, int node)
            implements GenerationCommand {
        public Copy {
            TopicName.check(topic);
            Range.segment(segment);
            Range.generation(generation);
            Range.offset(count);
            Range.node(node);
        }
    }

    /**
     * Reads a published generation. Offsets count from the start of the stored segment, across its
     * parts. The reply is {@code OK <segment> <nextOffset> <count> <entries>}, where each entry is
     * a {@link StoredRecord} with its topic offset.
     *
     * @param reach where the reply ends at the latest: 0 with the segment, 1 with the part of its
     *     first entry, and 2 before a hole as well
     */
    record Read(String topic, int segment, long generation, long offset, int maxBytes, int reach)
            implements GenerationCommand {
        public Read {
            TopicName.check(topic);
            Range.segment(segment);
            Range.generation(generation);
            Range.offset(offset);
            Range.bytes(maxBytes);
            if (reach < 0 || reach > 2) {
                throw new IllegalArgumentException("the reach must be 0, 1 or 2, got " + reach);
            }
        }
    }

    /**
     * Returns stored blocks of a complete copy: at least one, and otherwise at most 1 MiB. The
     * reply is {@code OK <segment> <total> <count> <entries>}, where the total is the number of
     * blocks in the copy, including those of its index.
     *
     * @param generation 0 for a segment that is compressed but not compacted. Its blocks differ
     *     between replicas
     * @param block the number of the first block, from 0
     * @param codec {@link #ZSTD} if the sender can read zstd; with any other value, it gets blocks
     *     of format 1 deflated
     */
    record Blocks(String topic, int segment, long generation, long block, int codec)
            implements GenerationCommand {

        /** The codec that every node can read. */
        public static final int DEFLATE = 0;

        /** The codec of a node that has the zstd library. */
        public static final int ZSTD = 1;

        public Blocks {
            TopicName.check(topic);
            Range.segment(segment);
            if (generation != 0) {
                Range.generation(generation);
            }
            Range.offset(block);
        }
    }
}
