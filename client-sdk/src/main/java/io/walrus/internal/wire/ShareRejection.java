package io.walrus.internal.wire;

/** The form of a rejection that nodes without the verb REJECT understand. */
public final class ShareRejection {

    /**
     * The reason that makes a GIVEBACK a rejection. Releases up to 0.4.0 redeliver such entries.
     */
    public static final String REASON = "(rejected by a share consumer)";

    private ShareRejection() {}
}
