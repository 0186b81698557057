package io.walrus.node.append;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.protocol.ErrorCode;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Moves the cluster to {@link FeatureLevel#RECORDS} when an append first needs it, since earlier
 * releases cannot read records. Thread-safe; the lock guards the state of the request.
 */
final class RecordsLevel {

    /** How long a refusal answers further appends before the cluster is asked again. */
    private static final long REFUSAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final MetadataService metadata;
    private final LongSupplier clockNanos;
    private final Runnable whenAnswered;
    private final Admission later = new Admission.Later(this::request);

    private boolean isRequested;
    private @Nullable Admission refusal;
    private long refusedNanos;

    /**
     * @param whenAnswered retries the waiting appends
     */
    RecordsLevel(MetadataService metadata, LongSupplier clockNanos, Runnable whenAnswered) {
        this.metadata = metadata;
        this.clockNanos = clockNanos;
        this.whenAnswered = whenAnswered;
    }

    boolean isReached() {
        return metadata.view().featureLevel() >= FeatureLevel.RECORDS;
    }

    Admission admit() {
        if (isReached()) {
            return Admission.GRANTED;
        }
        Admission refused = recentRefusal();
        return refused == null ? later : refused;
    }

    private synchronized @Nullable Admission recentRefusal() {
        return clockNanos.getAsLong() - refusedNanos < REFUSAL_NANOS ? refusal : null;
    }

    /** Asks for the level, unless a request is in flight or has just been refused. */
    void request() {
        synchronized (this) {
            if (isRequested || recentRefusal() != null) {
                return;
            }
            isRequested = true;
        }
        metadata.propose(new MetadataCommand.UseFeatureLevel(FeatureLevel.RECORDS))
                .thenAccept(this::answered);
    }

    /** After any other failure, the next periodic flush of the queues asks again. */
    private void answered(Outcome outcome) {
        synchronized (this) {
            isRequested = false;
            if (outcome instanceof Outcome.Refused old && old.code() == RefusalCode.NODE_TOO_OLD) {
                refusedNanos = clockNanos.getAsLong();
                refusal =
                        Admission.refused(
                                ErrorCode.UNSUPPORTED,
                                "records need feature level %d on every member, but the cluster has %s; nothing was stored"
                                        .formatted(FeatureLevel.RECORDS, old.found()));
            } else if (!outcome.isApplied()) {
                return;
            }
        }
        whenAnswered.run();
    }
}
