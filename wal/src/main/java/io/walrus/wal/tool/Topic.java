package io.walrus.wal.tool;

import io.walrus.wal.catalog.Catalog;
import io.walrus.wal.catalog.StreamRecord;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.tool.WalTool.StreamWords;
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

    String name() {
        return words.toString();
    }
}
