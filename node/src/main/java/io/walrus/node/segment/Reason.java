package io.walrus.node.segment;

import io.walrus.protocol.ErrorCode;

/**
 * Why a request was refused, where several outcomes share one error code. The wire carries only the
 * code and, for a few reasons, a token. This is the one place that maps a reason to its code, and
 * {@link Refusals#reasonOf} is the one place that infers a reason from another node's reply.
 */
public enum Reason {
    /** This node is not, or no longer, the leader or the coordinator that has to answer. */
    NOT_LEADER(ErrorCode.NO_LEADER),

    /** This node cannot reach a majority of the metadata's voters. */
    NO_QUORUM(ErrorCode.NO_LEADER),

    /** No node is live that could lead a new segment. */
    NO_LIVE_NODE(ErrorCode.NO_LEADER),

    /** This node and the sender have different views of the metadata, and one must catch up. */
    STALE_VIEW(ErrorCode.NO_LEADER),

    /** The topic, group or segment changed during the request, which has to start again. */
    CHANGED(ErrorCode.NO_LEADER),

    /** A segment is being opened, sealed or recovered, so its entries or offsets are not known. */
    RECOVERING(ErrorCode.NO_LEADER),

    /** A replica is still copying the segment, and is making progress. */
    COPYING(ErrorCode.NO_LEADER),

    /** A change of membership cannot be completed yet, and resumes if it is requested again. */
    UNFINISHED(ErrorCode.NO_LEADER),

    /** This node is starting or stopping. */
    NOT_SERVING(ErrorCode.NO_LEADER),

    /** Another node is needed, and it did not answer or was unable to. */
    PEER_UNAVAILABLE(ErrorCode.NO_LEADER),
    /** The entries are on their way from the object store. */
    DOWNLOADING(ErrorCode.NO_LEADER),
    /**
     * The object store fails or is too slow. Only the client retries, so that its other requests do
     * not wait.
     */
    STORE_UNAVAILABLE(ErrorCode.NO_LEADER),

    /** The node that has to answer runs a release that does not know the request. */
    PEER_TOO_OLD(ErrorCode.NO_COMMAND),

    /** The topic already has more partitions than were requested. */
    FEWER_PARTITIONS(ErrorCode.BAD_REQUEST);

    private final ErrorCode code;

    Reason(ErrorCode code) {
        this.code = code;
    }

    /** Returns the code that clients and other nodes receive. */
    public ErrorCode code() {
        return code;
    }

    /** Returns a refusal for this reason. */
    public RefusedException refusal(String message) {
        return new RefusedException(this, message);
    }
}
