package io.walrus.client;

import java.util.List;

/**
 * The result of a read.
 *
 * @param entries the entries in order, starting at the requested place; may be empty
 * @param next the place at which to continue reading. It follows the last entry, or is in the next
 *     segment if this one has ended. If there are no new entries yet, it is the requested place.
 */
public record EntryBatch(List<Entry> entries, Place next) {

    /** Creates a batch with an unmodifiable copy of the list. */
    public EntryBatch {
        entries = List.copyOf(entries);
    }
}
