package io.walrus.node.routing;

import io.walrus.metadata.SegmentId;
import io.walrus.protocol.ErrorCode;

/** The result of an append, as its client gets it. */
public sealed interface AppendResult {

    /**
     * Stored as promised; the first of the settled entries is at {@code firstOffset} of {@code
     * segment}.
     */
    record Stored(SegmentId segment, long firstOffset) implements AppendResult {}

    /** Not stored, or unknown if the code says so. */
    record Failed(ErrorCode code, String message) implements AppendResult {}
}
