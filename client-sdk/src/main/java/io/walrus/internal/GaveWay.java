package io.walrus.internal;

import io.walrus.internal.wire.ErrorToken;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;

/**
 * The error of a request that has stopped waiting for the object store, because it delayed others.
 */
public final class GaveWay {

    private GaveWay() {}

    public static boolean is(Reply reply) {
        return reply instanceof Reply.Err err
                && err.code() == ErrorCode.NO_LEADER
                && ErrorToken.GAVE_WAY.isIn(err.message());
    }
}
