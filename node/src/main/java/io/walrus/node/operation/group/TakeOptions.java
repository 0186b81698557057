package io.walrus.node.operation.group;

import io.walrus.internal.PlacedBatch;
import io.walrus.internal.WholeBatch;

/**
 * What a worker asks for when it takes entries.
 *
 * @param asRecords whether it gets stored records instead of plain payloads
 * @param codecs the codecs that a whole batch may have, as in READZ; 0 for no batches
 * @param enoughEntries the reply ends once it has this many. A final batch may exceed it, up to the
 *     maximum
 */
public record TakeOptions(
        int maxEntries,
        int maxBytes,
        int holdMillis,
        boolean asRecords,
        int codecs,
        int enoughEntries) {
    /** Creates options without batches. */
    public TakeOptions(int maxEntries, int maxBytes, int holdMillis, boolean asRecords) {
        this(maxEntries, maxBytes, holdMillis, asRecords, 0, maxEntries);
    }

    /** Returns the same options with other limits. */
    public TakeOptions limitedTo(int entries, int bytes) {
        return new TakeOptions(
                entries, bytes, holdMillis, asRecords, codecs, Math.min(entries, enoughEntries));
    }

    /** Returns the options for a coordinator that may not know batches. */
    public TakeOptions withoutBatches() {
        return new TakeOptions(enoughEntries, maxBytes, holdMillis, asRecords);
    }

    boolean takesWhole(WholeBatch batch) {
        return admits(batch) && batch.isDeliverableWhole();
    }

    /**
     * Whether the batch has one of the codecs, and is within the limits. Like a single record, it
     * may exceed a low limit of bytes, because its records would take even more.
     */
    boolean admits(WholeBatch batch) {
        return PlacedBatch.isReadable(codecs, batch)
                && batch.count() <= maxEntries
                && batch.encodedBytes() <= Math.max(maxBytes, EntrySource.BYTES_MAX);
    }
}
