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
     * Returns stored blocks of a complete copy: at least one, and otherwise at most 1 MiB. The
     * reply is {@code OK <segment> <total> <count> <entries>}, where the total is the number of
     * blocks in the copy, including those of its index.
     *
     * @param block the number of the first block, from 0
     * @param codec {@link #ZSTD} if the sender can read zstd; with any other value, it gets
     *     deflated blocks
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
            Range.generation(generation);
            Range.offset(block);
        }
    }
}
