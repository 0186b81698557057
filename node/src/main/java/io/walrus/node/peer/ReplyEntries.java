package io.walrus.node.peer;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Reply;
import java.util.List;

/** Finds the entries in any kind of reply, for the parts of a node that count their bytes. */
public final class ReplyEntries {

    private ReplyEntries() {}

    /** Returns an empty list if the reply has none. */
    public static List<Buffer> of(Reply reply) {
        return switch (reply) {
            case Reply.Batch batch -> batch.entries();
            case Reply.Entries entries -> entries.entries();
            case Reply.OkPayload one -> List.of(one.payload());
            case Reply.Fetched one -> List.of(one.payload());
            default -> List.of();
        };
    }
}
