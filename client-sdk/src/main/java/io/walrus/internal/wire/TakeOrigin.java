package io.walrus.internal.wire;

import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The first element of a reply to TAKEANY: the partition and the group that the entries are from.
 */
public record TakeOrigin(int partition, long topicId, long groupId) {

    private static final int BYTES = Integer.BYTES + 2 * Long.BYTES;

    /** Throws {@link IllegalArgumentException} unless the elements start with an origin. */
    public static TakeOrigin of(List<Buffer> reply) {
        int length = reply.isEmpty() ? 0 : reply.get(0).length();
        if (length != BYTES) {
            throw new IllegalArgumentException(
                    "expected a reply to TAKEANY that starts with %s bytes, got %s"
                            .formatted(BYTES, length));
        }
        Buffer first = reply.get(0);
        return new TakeOrigin(
                first.getIntLE(0),
                first.getLongLE(Integer.BYTES),
                first.getLongLE(Integer.BYTES + Long.BYTES));
    }

    /** Returns the elements of a reply that follow its origin. */
    public static List<Buffer> entriesOf(List<Buffer> reply) {
        return reply.subList(1, reply.size());
    }

    /** Returns the elements of a reply with these entries. */
    public List<Buffer> with(List<Buffer> entries) {
        var reply = new ArrayList<Buffer>(entries.size() + 1);
        reply.add(
                Buffer.buffer(BYTES)
                        .appendIntLE(partition)
                        .appendLongLE(topicId)
                        .appendLongLE(groupId));
        reply.addAll(entries);
        return reply;
    }
}
