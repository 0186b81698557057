package io.walrus.client.common;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.KeyPage;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Reply;
import io.walrus.text.JsonText;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds the JSON or the entries in the reply of a server that may belong to another release. */
public final class ReplyContents {

    private ReplyContents() {}

    public static JsonObject jsonOrEmpty(@Nullable Reply reply) {
        try {
            return reply instanceof Reply.Json json
                    ? JsonText.parseObject(json.text())
                    : new JsonObject();
        } catch (DecodeException unreadable) {
            return new JsonObject();
        }
    }

    /** Returns 0 unless the key has a positive number. */
    public static long number(JsonObject json, String key) {
        return json.getValue(key) instanceof Number number ? Math.max(0, number.longValue()) : 0;
    }

    public static List<Buffer> entriesOf(Command command, @Nullable Reply reply) {
        if (reply instanceof Reply.Batch batch) {
            // The reply to READKEY starts with a header.
            return KeyPage.isReplyTo(command) ? PlacedRead.recordsIn(batch) : batch.entries();
        }
        if (reply instanceof Reply.OkPayload one) {
            return List.of(one.payload());
        }
        if (reply instanceof Reply.Fetched one) {
            return List.of(one.payload());
        }
        if (!(reply instanceof Reply.Entries some) || some.entries().isEmpty()) {
            return List.of();
        }
        if (command instanceof Command.GetCounted || command instanceof GroupCommand.TakeAny) {
            // The first element is the number of missed entries, or their origin.
            return some.entries().subList(1, some.entries().size());
        }
        // Other requests use this form of reply for receipts.
        return command instanceof Command.GetBatch
                        || command instanceof GroupCommand.Take
                        || command instanceof GroupCommand.TakeRecords
                ? some.entries()
                : List.of();
    }

    public static long bytesOf(List<Buffer> entries) {
        long bytes = 0;
        for (Buffer entry : entries) {
            bytes += entry.length();
        }
        return bytes;
    }
}
