package io.walrus.node.storage.engine;

import io.walrus.node.storage.format.StoredSegment;

/** A copy or backup has reached a hole, which its format cannot represent. A retry fails too. */
public final class HoleException extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    public HoleException(StoredSegment segment, long offset) {
        super(
                "expected an entry at offset %d of %s, found a hole; a segment with holes cannot be copied or backed up, but 'walrus topic export' reads it"
                        .formatted(offset, segment));
    }
}
