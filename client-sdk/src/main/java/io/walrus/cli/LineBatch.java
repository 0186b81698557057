package io.walrus.cli;

import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.List;

/** Lines that go out as one request per partition: all of its lines become entries, or none. */
final class LineBatch {

    /** Half of what a frame may hold by default, so that a batch and its head fit. */
    private static final int BYTES_MAX = LineSource.LINE_BYTES_MAX / 2;

    private static final int HEAD_BYTES = 4;

    private final List<TopicRecord> lines = new ArrayList<>();
    private long firstLine;
    private int bytes;
    private long textBytes;

    void add(TopicRecord line, int lineBytes, long lineNumber) {
        if (lines.isEmpty()) {
            firstLine = lineNumber;
        }
        lines.add(line);
        bytes += bytesOf(line);
        textBytes += lineBytes + 1;
    }

    private static int bytesOf(TopicRecord line) {
        return HEAD_BYTES + (line.isPlain() ? line.payload() : RecordFormat.encode(line)).length();
    }

    /** Whether another line fits; a single line always does. */
    boolean hasRoomFor(TopicRecord line, int linesMax) {
        return lines.isEmpty() || lines.size() < linesMax && bytes + bytesOf(line) <= BYTES_MAX;
    }

    long firstLine() {
        return firstLine;
    }

    List<TopicRecord> lines() {
        return lines;
    }

    int size() {
        return lines.size();
    }

    /** What the batch weighs as a request. */
    int bytes() {
        return bytes;
    }

    /** What the lines weighed where they came from, each with its newline. */
    long textBytes() {
        return textBytes;
    }
}
