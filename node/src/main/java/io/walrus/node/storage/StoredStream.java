package io.walrus.node.storage;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * What a stream of a node's log holds, for tools that read the log without a node.
 *
 * @param topic the topic it belongs to
 * @param segment which of its segments; empty for the log of its shared cursor
 */
public record StoredStream(StoredTopic topic, Optional<StoredSegment> segment) {

    /** Empty if no node calls a stream so. */
    public static Optional<StoredStream> named(String stream) {
        try {
            return SegmentStreams.topicOf(stream)
                    .map(topic -> new StoredStream(topic, SegmentStreams.segmentOf(stream)));
        } catch (NumberFormatException notOfANode) {
            return Optional.empty();
        }
    }

    /**
     * The payload that a user appended; in a cursor log, the position as text. Other bytes are
     * returned unchanged.
     */
    public ByteBuffer payloadIn(ByteBuffer stored) {
        ByteBuffer bytes = stored.slice();
        if (segment.isPresent()) {
            return EntryHeader.isOn(bytes)
                    ? bytes.position(
                                    EntryHeader.payloadStart(
                                            bytes, EntryHeader.bodyStart(0, bytes)))
                            .slice()
                    : stored;
        }
        return CursorLog.isPlace(bytes)
                ? StandardCharsets.US_ASCII.encode(CursorLog.placeIn(bytes).toString())
                : stored;
    }
}
