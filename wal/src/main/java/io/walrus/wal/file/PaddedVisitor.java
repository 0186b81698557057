package io.walrus.wal.file;

import io.walrus.wal.EntryVisitor;

/**
 * A visitor of a topic in which an entry may stand for many offsets, because one-byte placeholders
 * precede it. Of consecutive placeholders, the visitor may be shown only the first.
 */
public interface PaddedVisitor extends EntryVisitor {
    /** How a visit continues after {@link #visitPadded}. */
    enum Next {
        FOLLOWING_FRAME,
        /** The log verifies the same frame itself, and shows its entries or reports the damage. */
        ENTRIES,
        STOP
    }

    /** The only byte of a placeholder. */
    byte placeholder();

    /** Offers a large entry before the log has read it. The entry is valid only during the call. */
    Next visitPadded(long offset, long timestampMillis, PaddedEntry entry);
}
