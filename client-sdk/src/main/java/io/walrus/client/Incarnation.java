package io.walrus.client;

import io.vertx.core.json.JsonObject;
import io.walrus.client.common.ReplyContents;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;

/**
 * The ids that distinguish a topic and a group from earlier and later ones with the same names. An
 * id of 0 matches any.
 */
record Incarnation(long topicId, long groupId) {

    static final Incarnation ANY = new Incarnation(0, 0);

    /** The ids in a reply to STATE or GROUP; {@link #ANY} if the server does not report them. */
    static Incarnation in(Reply reply) {
        JsonObject state = ReplyContents.jsonOrEmpty(reply);
        return new Incarnation(
                ReplyContents.number(state, "topic_id"), ReplyContents.number(state, "group_id"));
    }

    /** Like {@link #in}, but throws if a server that knows the verb has refused the question. */
    static Incarnation answerTo(Command question, Reply reply) {
        return in(Replies.acceptedOrUnsupported(question, reply));
    }

    boolean isAny() {
        return topicId == 0 && groupId == 0;
    }

    PinnedCommand pin(Command.OnTopic request) {
        return new PinnedCommand(topicId, groupId, request);
    }
}
