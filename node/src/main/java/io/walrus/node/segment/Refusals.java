package io.walrus.node.segment;

import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.node.storage.SegmentStateException;
import io.walrus.node.task.Failures;
import io.walrus.node.task.OutOfMemory;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.wal.WalException;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** Turns failures into the errors that clients get. */
public final class Refusals {

    private Refusals() {}

    public static Reply.Err of(Throwable failure) {
        OutOfMemory.check(failure);
        Throwable cause = Failures.causeOf(failure);
        if (cause instanceof RefusedException refused) {
            return refused.reply();
        }
        if (cause instanceof WalException refused) {
            return new Reply.Err(codeOf(refused), refused.getMessage());
        }
        if (cause instanceof SegmentStateException) {
            return new Reply.Err(ErrorCode.NO_LEADER, cause.getMessage());
        }
        if (cause instanceof RejectedExecutionException) {
            return new Reply.Err(ErrorCode.STOPPING, "the node is stopping");
        }
        return new Reply.Err(ErrorCode.INTERNAL, String.valueOf(cause.getMessage()));
    }

    /**
     * A change of the metadata that was not applied.
     *
     * @param ifUnknown what to do where the outcome is unknown
     */
    public static Reply.Err of(Outcome outcome, String ifUnknown) {
        if (outcome instanceof Outcome.Refused refused) {
            if (refused.code() == RefusalCode.UPGRADE_REQUIRED) {
                return new Reply.Err(ErrorCode.UNSUPPORTED, refused.message());
            }
            ErrorCode code =
                    refused.code().retryable() ? ErrorCode.NO_LEADER : ErrorCode.BAD_REQUEST;
            return new Reply.Err(code, refused.message());
        }
        return new Reply.Err(
                ErrorCode.UNKNOWN, "the cluster did not respond in time; " + ifUnknown);
    }

    /**
     * Like {@link #of(Outcome, String)}, but does not invite retries that must wait for an upgrade.
     */
    public static Reply.Err ofNewFeature(Outcome outcome, String ifUnknown) {
        return outcome instanceof Outcome.Refused refused
                        && refused.code() == RefusalCode.NODE_TOO_OLD
                ? new Reply.Err(ErrorCode.UNSUPPORTED, refused.message())
                : of(outcome, ifUnknown);
    }

    /**
     * Why background work that ends in a proposal has to be repeated: its failure, if it has one.
     */
    public static Reply.Err ofProposal(Outcome outcome, @Nullable Throwable failure) {
        return failure == null ? of(outcome, "the change will be proposed again") : of(failure);
    }

    /** This node has no connection to a majority of the metadata. */
    public static Reply.Err unreachable() {
        return new Reply.Err(
                ErrorCode.NO_LEADER, "this node cannot reach the cluster at the moment; try again");
    }

    private static ErrorCode codeOf(WalException refused) {
        return switch (refused.kind()) {
            case DAMAGED -> ErrorCode.DAMAGED;
            case OUT_OF_RANGE -> ErrorCode.GONE;
            case FULL, IO -> ErrorCode.STORAGE_FULL;
            // The copy was deleted while it was in use.
            case NO_TOPIC -> ErrorCode.NO_LEADER;
            case CLOSED -> ErrorCode.STOPPING;
            default -> ErrorCode.STORAGE_FAILED;
        };
    }
}
