package io.walrus.node.segment;

import io.walrus.internal.wire.ErrorToken;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.node.storage.engine.HoleException;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.task.Failures;
import io.walrus.node.task.OutOfMemory;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.wal.WalException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Turns failures and other nodes' errors into typed refusals, and those into replies. */
public final class Refusals {

    private Refusals() {}

    /** Returns the refusal that any failure of a request amounts to. */
    public static RefusedException from(Throwable failure) {
        OutOfMemory.check(failure);
        Throwable cause = Failures.causeOf(failure);
        String message = String.valueOf(cause.getMessage());
        if (cause instanceof RefusedException refused) {
            return refused;
        }
        if (cause instanceof WalException refused) {
            // Without its topic, the copy was deleted while it was in use.
            return refused.kind() == WalException.Kind.NO_TOPIC
                    ? Reason.CHANGED.refusal(message)
                    : new RefusedException(codeOf(refused), message);
        }
        if (cause instanceof SegmentStateException) {
            return Reason.CHANGED.refusal(message);
        }
        if (cause instanceof ColdReadException) {
            return ColdReadException.downloadOf(cause).isPresent()
                    ? Reason.DOWNLOADING.refusal(ErrorToken.DOWNLOADING.mark(message))
                    : Reason.STORE_UNAVAILABLE.refusal(ErrorToken.STORE_UNAVAILABLE.mark(message));
        }
        if (cause instanceof HoleException) {
            return new RefusedException(ErrorCode.UNSUPPORTED, String.valueOf(cause.getMessage()));
        }
        if (cause instanceof RejectedExecutionException) {
            return new RefusedException(ErrorCode.STOPPING, "the node is stopping");
        }
        return new RefusedException(ErrorCode.INTERNAL, message);
    }

    /** Like {@link #from}, as the error that a client receives. */
    public static Reply.Err of(Throwable failure) {
        return from(failure).reply();
    }

    /**
     * Returns a function for {@code exceptionallyCompose} that replaces one refusal with a value.
     */
    public static <T> Function<Throwable, CompletionStage<T>> orElse(Reason reason, T value) {
        return failure ->
                from(failure).is(reason)
                        ? CompletableFuture.completedStage(value)
                        : CompletableFuture.failedStage(failure);
    }

    /** Infers the reason of another node's error, or returns null if its code says everything. */
    static @Nullable Reason reasonOf(Reply.Err reply) {
        return switch (reply.code()) {
            case NO_COMMAND -> Reason.PEER_TOO_OLD;
            case NO_LEADER -> {
                if (ErrorToken.STORE_UNAVAILABLE.isIn(reply.message())) {
                    yield Reason.STORE_UNAVAILABLE;
                }
                if (ErrorToken.DOWNLOADING.isIn(reply.message())) {
                    yield Reason.DOWNLOADING;
                }
                yield ErrorToken.COPYING.isIn(reply.message())
                        ? Reason.COPYING
                        : Reason.PEER_UNAVAILABLE;
            }
            default -> null;
        };
    }

    /** The refusal of a replica whose copy continues. Its text changes as the copy advances. */
    public static RefusedException copying(int node, StoredSegment segment, long copied) {
        return Reason.COPYING.refusal(
                ErrorToken.COPYING.mark(
                        copied,
                        "node %d is copying %s and has %d entries so far; try again"
                                .formatted(node, segment, copied)));
    }

    /** Succeeds once this node's view includes every change that was made before the call. */
    public static CompletionStage<Void> caughtUp(MetadataService metadata) {
        return metadata.catchUp()
                .thenCompose(
                        isUpToDate ->
                                isUpToDate
                                        ? CompletableFuture.completedStage(null)
                                        : CompletableFuture.failedStage(noQuorum()));
    }

    /**
     * Succeeds if a proposal is applied, and is otherwise refused as by {@link #of(Outcome,
     * String)}.
     */
    public static CompletionStage<Void> applied(
            CompletionStage<Outcome> proposal, String ifUnknown) {
        return applied(proposal, outcome -> of(outcome, ifUnknown));
    }

    /** Likewise, as by {@link #ofNewFeature}. */
    public static CompletionStage<Void> appliedNewFeature(
            CompletionStage<Outcome> proposal, String ifUnknown) {
        return applied(proposal, outcome -> ofNewFeature(outcome, ifUnknown));
    }

    private static CompletionStage<Void> applied(
            CompletionStage<Outcome> proposal, Function<Outcome, Reply.Err> refusal) {
        return proposal.thenCompose(
                outcome ->
                        outcome.isApplied()
                                ? CompletableFuture.completedStage(null)
                                : failed(refusal.apply(outcome)));
    }

    /** Returns a stage that has failed with an error. */
    public static <T> CompletionStage<T> failed(Reply.Err error) {
        return CompletableFuture.failedStage(new RefusedException(error));
    }

    public static <T> CompletionStage<T> failed(ErrorCode code, String message) {
        return failed(new Reply.Err(code, message));
    }

    /**
     * A change of the metadata that was not applied.
     *
     * @param ifUnknown what to do where the outcome is unknown
     */
    public static Reply.Err of(Outcome outcome, String ifUnknown) {
        if (outcome instanceof Outcome.Refused refused) {
            if (refused.code() == RefusalCode.OVER_SHARE) {
                return new Reply.Err(
                        ErrorCode.AT_LIMIT, refused.message() + "; delete unused ones");
            }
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
    public static RefusedException noQuorum() {
        return Reason.NO_QUORUM.refusal(
                "this node cannot reach the cluster at the moment; try again");
    }

    /** Like {@link #noQuorum}, as the error that a client receives. */
    public static Reply.Err unreachable() {
        return noQuorum().reply();
    }

    private static ErrorCode codeOf(WalException refused) {
        return switch (refused.kind()) {
            case DAMAGED -> ErrorCode.DAMAGED;
            case OUT_OF_RANGE -> ErrorCode.GONE;
            case FULL, BUSY, IO -> ErrorCode.STORAGE_FULL;

            case CLOSED -> ErrorCode.STOPPING;
            default -> ErrorCode.STORAGE_FAILED;
        };
    }
}
