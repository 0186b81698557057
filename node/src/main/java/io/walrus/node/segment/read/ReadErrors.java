package io.walrus.node.segment.read;

import io.walrus.internal.wire.ErrorToken;
import io.walrus.metadata.Loss;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicName;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.read.DamagedBlockException;
import io.walrus.node.task.Failures;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Optional;

/** The errors for a segment that cannot be read. */
public final class ReadErrors {

    private ReadErrors() {}

    /** The error for a place in a segment that retention or a trim has removed. */
    public static Reply.Err removed(TopicMetadata topic, int number) {
        return new Reply.Err(
                ErrorCode.GONE,
                "segment %d of %s was removed by the topic's retention rule%s; the oldest remaining entry is at %s"
                        .formatted(
                                number,
                                topic.name(),
                                topic.trim().isPresent() ? " or by a trim" : "",
                                topic.beginning()));
    }

    /**
     * The error for a segment that is missing or was given up, with the way to continue. It is
     * retryable while a folded segment may have intact pieces.
     */
    public static Reply.Err lost(SegmentId segment, SegmentMetadata known) {
        if (known.isGivenUp()) {
            return givenUp(segment, Optional.of(known));
        }
        if (known.isOffloaded()) {
            RemoteCopy copy = known.remote().orElseThrow();
            if (copy.awaitsUnfolding()) {
                return unfolding(segment);
            }
            return new Reply.Err(
                    ErrorCode.GONE,
                    "segment %d of %s is kept only in the object store, where %s is missing or damaged. Bring that object back, or give it up with %s"
                            .formatted(
                                    segment.number(),
                                    segment.topic(),
                                    RemoteCopy.withoutLocation(copy.object().key()),
                                    acceptLoss(segment.topic())));
        }
        String where =
                known.isReplicated()
                        ? "was held by nodes %s, which have since lost their data directories or left the cluster"
                                .formatted(known.replicas())
                        : "was held only by node %d, which has since lost its data directory or left the cluster"
                                .formatted(known.leaderNode());
        return new Reply.Err(
                ErrorCode.GONE,
                "segment %d of %s %s. Bring that data back, or give it up with %s"
                        .formatted(
                                segment.number(),
                                segment.topic(),
                                where,
                                acceptLoss(segment.topic())));
    }

    /**
     * The retryable error for a segment whose intact parts are being separated from the bad ones.
     */
    public static Reply.Err unfolding(SegmentId segment) {
        // Unfolding needs the store, so the node must leave the retry to the client.
        return new Reply.Err(
                Reason.STORE_UNAVAILABLE.code(),
                ErrorToken.STORE_UNAVAILABLE.mark(
                        "segment %d of %s is being unfolded, because a part of it in the object store is unavailable; try again"
                                .formatted(segment.number(), segment.topic())));
    }

    /** Explains why a read of a merged segment has failed, whose object is marked as missing. */
    static Throwable ofSalvage(SegmentId segment, SegmentMetadata known, Throwable failure) {
        Throwable cause = Failures.causeOf(failure);
        if (cause instanceof DamagedBlockException damage) {
            RemoteCopy copy = known.remote().orElseThrow();
            String giveUp =
                    copy.isSlice()
                            ? "give that part up with " + acceptLoss(segment.topic()) + ", "
                            : "";
            String message =
                    "segment %s of %s is kept only in the object store, where a part of %s is damaged. Bring that object back, %sor use 'walrus topic trim': a trim to offset:%s removes this damage and keeps the later entries"
                            .formatted(
                                    segment.number(),
                                    segment.topic(),
                                    RemoteCopy.withoutLocation(copy.object().key()),
                                    giveUp,
                                    known.baseOffset().orElseThrow()
                                            - copy.sliceStart()
                                            + damage.endOffset());
            return new RefusedException(ErrorCode.GONE, message);
        }
        return cause instanceof SegmentStateException
                ? new RefusedException(lost(segment, known))
                : failure;
    }

    static Reply.Err givenUp(SegmentId segment, Optional<SegmentMetadata> known) {
        String where =
                known.flatMap(SegmentMetadata::remote).isPresent()
                        ? "from the object store"
                        : "with its nodes";
        String advice =
                known.filter(row -> row.loss() == Loss.SKIPPED).isPresent()
                        ? ""
                        : ". To move all readers past it, run " + acceptLoss(segment.topic());
        return new Reply.Err(
                ErrorCode.GONE,
                "segment %d of %s was lost %s, and an operator has given it up%s"
                        .formatted(segment.number(), segment.topic(), where, advice));
    }

    /** The command that gives up the missing segments of a partition, in quotes. */
    public static String acceptLoss(String partition) {
        return TopicKind.of(partition).isInternal()
                ? "'walrus cluster accept-loss'"
                : "'walrus cluster accept-loss %s'".formatted(TopicName.topicOf(partition));
    }

    /** A retryable failure: the request has to be repeated with a newer view. */
    public static RefusedException compacted(SegmentId segment) {
        return Reason.STALE_VIEW.refusal(
                "segment %d of %s has just been compacted; try again"
                        .formatted(segment.number(), segment.topic()));
    }

    /** A retryable failure: no replica has answered, or two nodes have different views. */
    static RefusedException notNow(SegmentId segment) {
        return Reason.PEER_UNAVAILABLE.refusal(
                "the node that holds segment %d of %s is not responding; try again"
                        .formatted(segment.number(), segment.topic()));
    }
}
