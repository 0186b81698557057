package io.walrus.node.group;

import io.walrus.metadata.CursorPosition;
import io.walrus.node.cursor.SharedCursor.ReadResult;
import java.util.concurrent.CompletionStage;

/**
 * Reads entries of one topic, on whichever node has them. A group's own state is read as plain
 * payloads, and everything else as encoded {@link io.walrus.protocol.StoredRecord}s.
 */
@FunctionalInterface
public interface EntrySource {

    /** The maximum number of entries that a group reads at once. */
    int ENTRIES_MAX = 2_000;

    /** The maximum number of bytes that a group reads at once, unless a single entry is larger. */
    int BYTES_MAX = 1 << 20;

    /**
     * Entries from a place on, in one segment, which may be a later one if nothing more is in that
     * of the place. None if there is nothing yet; fails if the node that has them does not answer,
     * or with {@code GONE} if none has them any more.
     */
    CompletionStage<ReadResult> read(CursorPosition from, int entriesMax, int bytesMax);
}
