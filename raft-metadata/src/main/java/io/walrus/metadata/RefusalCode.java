package io.walrus.metadata;

/** The reason why a command was refused. A refused command has no effect. */
public enum RefusalCode {
    /** The cluster has already been founded with a different id. */
    CLUSTER_EXISTS(false),
    /** The cluster has not been founded yet. */
    NO_CLUSTER(true),
    /** The named node is not registered. */
    UNKNOWN_NODE(false),
    /** The node is registered with a different store from the one that the command expects. */
    STORE_MISMATCH(false),
    /** The node still leads segments that are not sealed. */
    NODE_IN_USE(true),
    /** The proposed leader is draining, so another node must be chosen. */
    NODE_DRAINING(true),
    /** The node holds entries that no other node has. */
    ONLY_COPY(false),
    /** The node id is held by another store that is alive. */
    NODE_ALIVE(true),
    /** The name is not valid; see {@link TopicName}. */
    INVALID_NAME(false),
    UNKNOWN_TOPIC(false),
    UNKNOWN_SEGMENT(false),
    /** The segment's epoch is not the one that the command expects. */
    STALE_EPOCH(false),
    /** The segment or user is not in the state that the command requires. */
    WRONG_STATE(false),
    /** The segment was sealed with a different entry count. */
    WRONG_COUNT(false),
    /** The cursor is already past the given position. */
    CURSOR_BEHIND(false),
    /** The named cursor is not at the position that the command expects. */
    CURSOR_MOVED(false),
    /** The topic already has the maximum number of named cursors. */
    TOO_MANY_CURSORS(false),
    /** The requested cursor position does not exist. */
    CURSOR_BEYOND(false),
    /** The replicas omit the leader, contain a duplicate, or are too few. */
    INVALID_REPLICAS(false),
    /** The segment's leader still holds its lease, so the segment cannot be taken over yet. */
    LEASE_HELD(true),
    /** No leader could be reached in time, and the command was never sent. */
    NO_LEADER(true),
    /** This node, or the node that was contacted, is not a member of the cluster. */
    NOT_A_MEMBER(false),
    /** This node's metadata service is closed or has stopped. */
    CLOSED(false),
    /** The proposal is older than every outcome that the state remembers for its proposer. */
    TOO_LATE(false),
    /** A member runs a release that does not support the command, and must be upgraded first. */
    NODE_TOO_OLD(true),
    /** The command is too large, or too many proposals are pending. */
    TOO_MUCH(true),
    /** The settings would exceed the limits of {@link TopicSettings} or {@link AccessPolicy}. */
    TOO_MANY_SETTINGS(false),
    /** The command needs a higher {@link FeatureLevel}, which an operator must enable first. */
    UPGRADE_REQUIRED(false),
    /** A user would hold more than {@linkplain WithinShare its share} of a limit. */
    OVER_SHARE(false);

    private final boolean retryable;

    RefusalCode(boolean retryable) {
        this.retryable = retryable;
    }

    /** Returns whether the same command may be accepted if it is retried later. */
    public boolean retryable() {
        return retryable;
    }
}
