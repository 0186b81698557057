package io.walrus.client;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.text.JsonText;

/**
 * The ids that distinguish a topic and a group from earlier and later ones with the same names. An
 * id of 0 matches any.
 */
record Incarnation(long topicId, long groupId) {

    static final Incarnation ANY = new Incarnation(0, 0);

    /** The ids in a reply to STATE or GROUP; {@link #ANY} if the server does not report them. */
    static Incarnation in(Reply reply) {
        if (!(reply instanceof Reply.Json json)) {
            return ANY;
        }
        try {
            var state = JsonText.parseObject(json.text());
            return new Incarnation(id(state, "topic_id"), id(state, "group_id"));
        } catch (DecodeException notAnObject) {
            return ANY;
        }
    }

    /** Like {@link #in}, but throws if a server that knows the verb has refused the question. */
    static Incarnation answerTo(Command question, Reply reply) {
        if (reply instanceof Reply.Err err) {
            WalrusClientException refused = WalrusClientException.refused(question, err);
            if (!UnsupportedVerb.isCauseOf(refused)) {
                throw refused;
            }
        }
        return in(reply);
    }

    private static long id(JsonObject state, String key) {
        return state.getValue(key) instanceof Number id ? Math.max(0, id.longValue()) : 0;
    }

    boolean isAny() {
        return topicId == 0 && groupId == 0;
    }

    PinnedCommand pin(Command.OnTopic request) {
        return new PinnedCommand(topicId, groupId, request);
    }
}
