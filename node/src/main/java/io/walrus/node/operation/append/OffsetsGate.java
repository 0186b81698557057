package io.walrus.node.operation.append;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.protocol.ErrorCode;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Holds back the appends of one topic that need a topic offset, while an earlier segment is
 * sealing. They wait for a recovery, but only briefly, because they hold up all later appends. The
 * lock of the topic's queue guards the fields.
 */
final class OffsetsGate {
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** The seal changes the topic's metadata, which retries the queue. */
    private static final Admission AFTER_SEAL = new Admission.Later(() -> {});

    private final LongSupplier clockNanos;
    private long awaitedEpoch = -1;
    private long sinceNanos;

    OffsetsGate(LongSupplier clockNanos) {
        this.clockNanos = clockNanos;
    }

    Admission admit(ClusterMetadata view, TopicMetadata topic) {
        Optional<SegmentMetadata> sealing = TopicOffsets.firstSealing(topic);
        if (sealing.isEmpty()) {
            return Admission.GRANTED;
        }
        SegmentMetadata segment = sealing.get();
        if (segment.epoch() != awaitedEpoch) {
            awaitedEpoch = segment.epoch();
            sinceNanos = clockNanos.getAsLong();
        }
        boolean isRecovering = segment.isReplicated() && !segment.isMissing(view);
        return isRecovering && clockNanos.getAsLong() - sinceNanos < PATIENCE_NANOS
                ? AFTER_SEAL
                : Admission.refused(
                        ErrorCode.NO_LEADER,
                        "nothing was stored, because "
                                + TopicOffsets.unknown(view, topic).message());
    }
}
