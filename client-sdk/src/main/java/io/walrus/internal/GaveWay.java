package io.walrus.internal;

import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;

/**
 * The error of a request that has stopped waiting for the object store, because it delayed others.
 */
public final class GaveWay {

    /**
     * Clients recognize the error by these words, since released ones retry only the codes that
     * they know.
     */
    public static final String SUFFIX = " (gave way to later requests)";

    private GaveWay() {}

    public static boolean is(Reply reply) {
        return reply instanceof Reply.Err err
                && err.code() == ErrorCode.NO_LEADER
                && err.message().endsWith(SUFFIX);
    }
}
