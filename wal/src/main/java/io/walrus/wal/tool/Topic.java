package io.walrus.wal.tool;

import io.walrus.wal.Entry;
import io.walrus.wal.catalog.Catalog;
import io.walrus.wal.catalog.StreamRecord;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.tool.WalTool.StreamWords;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * A stream of the log, as the catalogue has it.
 *
 * @param words how it is shown
 * @param cursors their slots, by name
 */
record Topic(StreamRecord stream, StreamWords words, SortedMap<String, Integer> cursors) {

    /**
     * The topics by name, and the parts of one as they were made.
     *
     * @param only the name of those that are asked for; null for all
     */
    static List<Topic> in(Catalog catalog, Function<String, StreamWords> words, String only) {
        return catalog.streams().values().stream()
                .filter(it -> !LogLayout.isSharedLog(it.name()))
                .map(
                        it ->
                                new Topic(
                                        it,
                                        words.apply(it.name()),
                                        new TreeMap<>(catalog.cursorSlots(it.id()))))
                .filter(topic -> only == null || topic.words.answerTo(only))
                .sorted(
                        Comparator.comparing((Topic topic) -> topic.words.topic())
                                .thenComparingLong(topic -> topic.stream.id()))
                .toList();
    }

    /** The entries to show for a frame, which holds one payload, or some lengths and payloads. */
    List<Entry> entriesIn(ByteBuffer bytes, int frame) {
        var entries = new ArrayList<Entry>();
        int count = FrameFormat.count(bytes, frame);
        int lengths = frame + FrameFormat.HEADER_BYTES;
        boolean batch = FrameFormat.isBatch(bytes, frame);
        int at = batch ? lengths + count * FrameFormat.LENGTH_BYTES : lengths;
        for (int n = 0; n < count; n++) {
            int length =
                    batch
                            ? bytes.getInt(lengths + n * FrameFormat.LENGTH_BYTES)
                            : frame + FrameFormat.frameBytes(bytes, frame) - at;
            ByteBuffer stored = bytes.slice(at, length);
            if (words.blocks().isPresent()) {
                entries.addAll(words.blocks().get().apply(stored));
            } else {
                long offset = FrameFormat.firstOffset(bytes, frame) + n;
                entries.add(new Entry(offset, FrameFormat.timestampMillis(bytes, frame), stored));
            }
            at += length;
        }
        return words.batch().map(convert -> convert.apply(entries)).orElse(entries);
    }

    String name() {
        return words.toString();
    }
}
