package io.walrus.metadata;

/**
 * What an operator has accepted to lose of a segment. Anything but {@link #NONE} requires {@link
 * FeatureLevel#RECOVERY}.
 *
 * <ul>
 *   <li>Sealed: It becomes readable again, even if you gave it up. Readers that have passed it do
 *       not go back.
 *   <li>Not sealed, and is still missing: The original store seals it with all its entries. A copy
 *       of that store cannot.
 *   <li>Given up as empty: It stays empty for all readers, and its entries get no topic offsets.
 *       The node sets them aside until retention removes the segment. If it led the segment and has
 *       the same store, {@code walrus fetch TOPIC SEGMENT OFFSET} reads them.
 *   <li>Sealed with the entries of other replicas: The node sets the additional entries aside.
 * </ul>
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
