package io.walrus.node.peer;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Reply;
import java.util.List;

/** Finds the entries in any kind of reply, for the parts of a node that count their bytes. */
public final class ReplyEntries {

    private ReplyEntries() {}

    /** Returns an empty list if the reply has none. */
    public static List<Buffer> of(Reply reply) {
        if (reply instanceof Reply.Batch batch) {
            return batch.entries();
        } else if (reply instanceof Reply.Entries entries) {
            return entries.entries();
        } else if (reply instanceof Reply.OkPayload one) {
            return List.of(one.payload());
        }
        return reply instanceof Reply.Fetched one ? List.of(one.payload()) : List.of();
    }
}
