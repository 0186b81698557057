package io.walrus.node.cursor;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Which nodes can be asked for the entries of a segment. Pure. */
public final class SegmentHolders {

    private SegmentHolders() {}

    /**
     * The nodes to ask, in order: this one first, and the others in turn from segment to segment.
     * An open segment is read at its leader only, which knows what was acknowledged. None as long
     * as the replicas of a segment have not agreed on its count.
     */
    public static List<Integer> of(ClusterMetadata view, SegmentMetadata segment, int self) {
        if (segment.state() != SegmentState.SEALED) {
            return segment.state() == SegmentState.OPEN || !segment.isReplicated()
                    ? List.of(segment.leaderNode())
                    : List.of();
        }
        List<Integer> holders = new ArrayList<>(segment.holders(view));
        Collections.rotate(holders, segment.number());
        if (holders.remove((Integer) self)) {
            holders.add(0, self);
        }
        return holders;
    }

    /** Whether its leader seals the segment when it finds damage, so that others can serve it. */
    private static boolean endsOnDamage(SegmentMetadata segment) {
        return segment.state() == SegmentState.OPEN && segment.isReplicated();
    }

    /** Makes a read that finds damage in such a segment retryable. */
    static <T> CompletionStage<T> retryOnDamage(SegmentMetadata segment, CompletionStage<T> read) {
        return endsOnDamage(segment)
                ? read.exceptionallyCompose(
                        failure -> CompletableFuture.failedStage(retryable(failure)))
                : read;
    }

    private static Throwable retryable(Throwable failure) {
        Reply.Err err = Refusals.of(failure);
        return err.code() == ErrorCode.DAMAGED
                ? new RefusedException(
                        ErrorCode.NO_LEADER,
                        err.message() + "; try again once another replica has taken over")
                : failure;
    }
}
