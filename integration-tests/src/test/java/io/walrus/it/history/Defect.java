package io.walrus.it.history;

/** A way in which a history can be wrong, and the promise that it breaks. */
public enum Defect {
    /** Acknowledged, or read by somebody, and later not there. */
    LOST(Guarantee.ACKED_IS_NEVER_LOST),
    /** "Nothing there", while an acknowledged entry waited. */
    FALSE_EMPTY(Guarantee.ACKED_IS_NEVER_LOST),
    /** A sealed segment with another count than before, or with more or fewer entries. */
    SEAL_CHANGED(Guarantee.SEALED_IS_FROZEN),
    /** Two entries seen at one place. */
    OFFSET_CHANGED_MEANING(Guarantee.OFFSETS_ARE_DENSE),
    /** A place without an entry between places with one. */
    OFFSET_LEFT_OUT(Guarantee.OFFSETS_ARE_DENSE),
    /** A cursor handed out an entry that lies before one it had handed out already. */
    CURSOR_WENT_BACK(Guarantee.CURSOR_NEVER_GOES_BACK),
    /** A cursor handed one entry out twice. */
    DELIVERED_TWICE(Guarantee.DELIVERED_ONCE),
    /** An entry that nobody wrote, or that was read before it was sent. */
    PHANTOM(Guarantee.READS_ARE_ACKED),
    /** An entry of a deleted topic was read after its name had been created again. */
    DELETED_CAME_BACK(Guarantee.READS_ARE_ACKED),
    /** An entry whose append was definitely refused. */
    REFUSED_YET_THERE(Guarantee.READS_ARE_ACKED),
    /**
     * An entry before another that was acknowledged before it was sent, or that its producer sent
     * first.
     */
    REORDERED(Guarantee.ORDER_IS_KEPT),
    /** A group gave out an entry that a worker had acknowledged before. */
    DONE_CAME_AGAIN(Guarantee.DONE_NEVER_RETURNS),
    /** A group in order by key gave out an entry while an earlier one of its key was not done. */
    KEY_OVERTAKEN(Guarantee.KEYS_WAIT),
    /** One append, two entries. */
    DUPLICATED(Guarantee.ROUTED_ONCE),
    /**
     * A call that failed after the cluster had healed, or a topic that nobody could write to any
     * more.
     */
    NOT_RECOVERED(Guarantee.WRITES_RESUME);

    private final Guarantee promise;

    Defect(Guarantee promise) {
        this.promise = promise;
    }

    public Guarantee promise() {
        return promise;
    }
}
