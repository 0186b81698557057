package io.walrus.node.storage.write;

import io.walrus.metadata.SegmentId;
import io.walrus.node.storage.engine.StorageObserver;
import java.util.OptionalLong;

/**
 * Says at the moment of a write, and once more before its ack, whether this node may write a
 * segment.
 *
 * <p>Called on storage and engine threads; an answer is computed from the current view and the
 * lease deadline and never blocks.
 */
@FunctionalInterface
public interface WriteGate {

    /**
     * True while this node leads {@code segment} under {@code epoch} and its lease runs on its own
     * monotonic clock.
     */
    boolean mayWrite(SegmentId segment, long epoch);

    /**
     * True while this node leads {@code segment} under {@code epoch}, but its lease has run out and
     * nobody has taken the segment away yet: the next heartbeat may renew it.
     */
    default boolean isLate(SegmentId segment, long epoch) {
        return false;
    }

    /** Returns when the current settings of its topic end a segment. */
    default SegmentLimits limitsOf(SegmentId segment) {
        return SegmentLimits.NONE;
    }

    /** Returns the topic offset of the segment's first entry, once all earlier ones are sealed. */
    default OptionalLong baseOffsetOf(SegmentId segment) {
        return OptionalLong.empty();
    }

    /** Returns the number of partitions of the segment's topic. */
    default int partitionCountOf(SegmentId segment) {
        return 1;
    }

    /** Whether every member can read a header that marks its producer as Kafka's. */
    default boolean marksKafkaProducers() {
        return false;
    }

    /** Returns this gate with each refusal reported as a fenced write. */
    default WriteGate observed(StorageObserver observer) {
        WriteGate gate = this;
        return new WriteGate() {
            @Override
            public boolean mayWrite(SegmentId segment, long epoch) {
                boolean mayWrite = gate.mayWrite(segment, epoch);
                if (!mayWrite) {
                    observer.fenced();
                }
                return mayWrite;
            }

            @Override
            public boolean isLate(SegmentId segment, long epoch) {
                return gate.isLate(segment, epoch);
            }

            @Override
            public SegmentLimits limitsOf(SegmentId segment) {
                return gate.limitsOf(segment);
            }

            @Override
            public OptionalLong baseOffsetOf(SegmentId segment) {
                return gate.baseOffsetOf(segment);
            }

            @Override
            public int partitionCountOf(SegmentId segment) {
                return gate.partitionCountOf(segment);
            }

            @Override
            public boolean marksKafkaProducers() {
                return gate.marksKafkaProducers();
            }
        };
    }
}
