package io.walrus.internal.wire;

import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The entries of one partition in a reply to TAKEANY, and the ids of the group that they are from.
 *
 * <pre>
 * reply:   origins entry...
 * origins: ([i32 partition][i64 topicId][i64 groupId][i32 entries])...
 * </pre>
 *
 * <p>The last origin omits its number of entries, because the rest of the reply belongs to it.
 */
public record TakenPart(int partition, long topicId, long groupId, List<Buffer> entries) {

    /** The most parts that a reply can have. */
    public static final int COUNT_MAX = 8;

    private static final int IDS_BYTES = Integer.BYTES + 2 * Long.BYTES;
    private static final int ORIGIN_BYTES = IDS_BYTES + Integer.BYTES;

    /** Throws {@link IllegalArgumentException} unless the elements start with their origins. */
    public static List<TakenPart> decode(List<Buffer> reply) {
        int length = reply.isEmpty() ? 0 : reply.get(0).length();
        if (length % ORIGIN_BYTES != IDS_BYTES) {
            throw new IllegalArgumentException(
                    "expected a reply to TAKEANY that starts with %s bytes, and %s for each further partition, got %s"
                            .formatted(IDS_BYTES, ORIGIN_BYTES, length));
        }
        Buffer origins = reply.get(0);
        var parts = new ArrayList<TakenPart>();
        for (int at = 0, first = 1; at < length; at += ORIGIN_BYTES) {
            int left = reply.size() - first;
            int count = at + IDS_BYTES == length ? left : origins.getIntLE(at + IDS_BYTES);
            if (count < 0 || count > left) {
                throw new IllegalArgumentException(
                        "expected at most %s entries of a partition in a reply to TAKEANY, got %s"
                                .formatted(left, count));
            }
            parts.add(
                    new TakenPart(
                            origins.getIntLE(at),
                            origins.getLongLE(at + Integer.BYTES),
                            origins.getLongLE(at + Integer.BYTES + Long.BYTES),
                            reply.subList(first, first + count)));
            first += count;
        }
        return parts;
    }

    /** Returns the elements of a reply, which has none if there are no parts. */
    public static List<Buffer> encode(List<TakenPart> parts) {
        if (parts.isEmpty()) {
            return List.of();
        }
        Buffer origins = Buffer.buffer(parts.size() * ORIGIN_BYTES);
        var reply = new ArrayList<Buffer>();
        for (TakenPart part : parts) {
            origins.appendIntLE(part.partition)
                    .appendLongLE(part.topicId)
                    .appendLongLE(part.groupId)
                    .appendIntLE(part.entries.size());
            reply.addAll(part.entries);
        }
        reply.add(0, origins.slice(0, origins.length() - Integer.BYTES));
        return Collections.unmodifiableList(reply);
    }
}
