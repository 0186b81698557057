package io.walrus.client;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.text.JsonText;
import org.jspecify.annotations.Nullable;

/** Interprets the replies of servers that may belong to another release. */
final class Replies {

    private Replies() {}

    /** Returns the reply, or throws a {@link WalrusClientException} if it is a refusal. */
    static Reply accepted(Command command, Reply reply) {
        if (reply instanceof Reply.Err err) {
            throw WalrusClientException.refused(command, err);
        }
        return reply;
    }

    /** Like {@link #accepted}, but also returns the refusal of a server that lacks the verb. */
    static Reply acceptedOrUnsupported(Command command, Reply reply) {
        return reply instanceof Reply.Err err && UnsupportedVerb.CODES.contains(err.code())
                ? reply
                : accepted(command, reply);
    }

    static JsonObject jsonOrEmpty(@Nullable Reply reply) {
        try {
            return reply instanceof Reply.Json json
                    ? JsonText.parseObject(json.text())
                    : new JsonObject();
        } catch (DecodeException unreadable) {
            return new JsonObject();
        }
    }

    /** Returns 0 unless the key has a positive number. */
    static long number(JsonObject json, String key) {
        return json.getValue(key) instanceof Number number ? Math.max(0, number.longValue()) : 0;
    }
}
