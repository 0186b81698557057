package io.walrus.metadata;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** A command that requires {@link FeatureLevel#OPERATIONS}. */
public sealed interface OperationsCommand extends MetadataCommand.OfLaterLevels {
    @Override
    default int featureLevel() {
        return FeatureLevel.OPERATIONS;
    }

    /**
     * Sets the traits of a node. The command is refused unless the node is registered with the
     * given store and boot. The traits survive restarts.
     */
    record SetNodeTraits(int nodeId, String storeId, long boot, NodeTraits traits)
            implements OperationsCommand {
        public SetNodeTraits {
            Objects.requireNonNull(storeId, "storeId");
            Objects.requireNonNull(traits, "traits");
        }
    }

    /**
     * Removes a replica of a sealed segment. The command is refused unless all of the {@code kept}
     * replicas still hold the segment, and they are at least as many as the topic requires.
     * Concurrent drops therefore never take a segment below its target.
     */
    record DropReplica(SegmentId segment, long topicId, Replica replica, List<Replica> kept)
            implements OperationsCommand {
        public DropReplica {
            Objects.requireNonNull(segment, "segment");
            Objects.requireNonNull(replica, "replica");
            kept = List.copyOf(kept);
        }

        @Override
        public Optional<String> about() {
            return Optional.of(segment.topic());
        }
    }

    /** Deletes a named cursor of the partition with the given id, if there is such a cursor. */
    record DeleteCursor(String topic, long topicId, String name) implements OperationsCommand {
        public DeleteCursor {
            Objects.requireNonNull(topic, "topic");
            Objects.requireNonNull(name, "name");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(topic);
        }
    }
}
