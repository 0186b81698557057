package io.walrus.metadata;

/**
 * What an operator has accepted to lose of a segment. Anything but {@link #NONE} requires {@link
 * FeatureLevel#RECOVERY}.
 */
public enum Loss {
    /** Nothing was given up. Readers stop at the segment if it is missing. */
    NONE,

    /**
     * Replicas were given up before the seal, so the segment ends with the entries that the other
     * replicas hold.
     */
    TAIL,

    /**
     * All entries were given up by the forced removal of their node. The count is final, and
     * groups, Kafka consumers and producers move past the segment. GET and READ still fail with
     * GONE, because programs written for earlier releases rely on that error to notice the loss.
     */
    GIVEN_UP,

    /**
     * Like {@link #GIVEN_UP}, but GET and READ move past the segment too. It is the result of
     * {@code walrus cluster accept-loss} and {@code walrus node recover}.
     */
    SKIPPED
}
