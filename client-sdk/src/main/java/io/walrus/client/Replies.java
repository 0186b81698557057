package io.walrus.client;

import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;

/** Turns the refusals of servers into exceptions. */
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
}
