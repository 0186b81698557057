package io.walrus.internal;

import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.text.JsonText;

/** Interprets the reply to CREATE for the Java client and the command line. */
public final class CreateReply {

    private CreateReply() {}

    /**
     * Returns whether the settings need requests of their own, because the topic exists with other
     * ones or the cluster predates the verb.
     */
    public static boolean needsSeparateRequests(Reply reply) {
        if (reply instanceof Reply.Err err) {
            return err.code() == ErrorCode.NO_COMMAND || err.code() == ErrorCode.UNSUPPORTED;
        }
        return !(reply instanceof Reply.Json json
                && JsonText.parseObject(json.text()).getBoolean("matches", false));
    }
}
