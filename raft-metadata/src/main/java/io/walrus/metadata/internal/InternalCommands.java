package io.walrus.metadata.internal;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.Loss;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.SegmentId;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Holds every {@link MetadataCommand.Internal} as a nested record. The record's name is stored in
 * the Raft log, so it must never change once it is released.
 */
public final class InternalCommands {

    /**
     * Records that a sealing segment may end before entries that only a former member has, or that
     * follow damage ({@link Loss#TAIL}). A recovery proposes it, because the metadata does not know
     * which replicas are damaged or unsure. It changes nothing once the segment is sealed.
     */
    public record GiveUpTail(SegmentId segment, long topicId) implements MetadataCommand.Internal {
        public GiveUpTail {
            Objects.requireNonNull(segment, "segment");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(segment.topic());
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.INTEGRITY;
        }
    }

    /**
     * Records the digest of a sealed segment's entries, on which its replicas have agreed. The
     * first digest of a generation stays, and one for another generation changes nothing.
     */
    public record RecordDigest(SegmentId segment, long topicId, long generation, long digest)
            implements MetadataCommand.Internal {
        public RecordDigest {
            Objects.requireNonNull(segment, "segment");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(segment.topic());
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.INTEGRITY;
        }
    }

    /**
     * Records where a partition ended once its leader knew of this many partitions. It changes
     * nothing if the ends of all growths up to that number are recorded.
     */
    public record RecordGrowth(String topic, long topicId, int partitions, long end)
            implements MetadataCommand.Internal {
        public RecordGrowth {
            Objects.requireNonNull(topic, "topic");
            if (end < 0) {
                throw new IllegalArgumentException("the end must be at least 0, got " + end);
            }
        }

        @Override
        public Optional<String> about() {
            return Optional.of(topic);
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.INTEGRITY;
        }
    }

    /**
     * Makes a partition's replicas keep their key indexes up to date, unless the index has been
     * dropped since the proposer saw {@code indexDrops}.
     */
    public record KeepKeyIndex(String topic, long topicId, long indexDrops)
            implements MetadataCommand.Internal {
        public KeepKeyIndex {
            Objects.requireNonNull(topic, "topic");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(topic);
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.INTEGRITY;
        }
    }

    /**
     * Makes all nodes delete the key indexes of a whole topic, unless they have been dropped since
     * the proposer saw {@code indexDrops} in the first partition.
     */
    public record DropKeyIndex(String topic, long topicId, long indexDrops)
            implements MetadataCommand.Internal {
        public DropKeyIndex {
            Objects.requireNonNull(topic, "topic");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(topic);
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.INTEGRITY;
        }
    }

    private InternalCommands() {}

    /** Returns the records that the codec has to know. */
    public static Stream<Class<?>> kinds() {
        return Stream.of(InternalCommands.class.getDeclaredClasses())
                .filter(MetadataCommand.Internal.class::isAssignableFrom);
    }
}
