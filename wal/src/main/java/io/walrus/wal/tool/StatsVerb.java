package io.walrus.wal.tool;

import io.walrus.wal.Entry;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Prints how much there is, per topic and in all. Bytes are those of payloads unless it says so.
 */
final class StatsVerb {

    private static final String ROW = "%-32s %12d %12d %12d %14d %6d %14d %-6s %7d%n";
    private static final String HEAD = "%-32s %12s %12s %12s %14s %6s %14s %-6s %7s%n";

    private final ToolArguments arguments;
    private final PrintStream out;

    StatsVerb(ToolArguments arguments, PrintStream out) {
        this.arguments = arguments;
        this.out = out;
    }

    void run(RecoveredLog log, List<Topic> topics, Findings findings) throws IOException {
        boolean json = arguments.format() == ToolArguments.Format.JSON;
        if (!json) {
            out.printf(
                    Locale.ROOT,
                    HEAD,
                    "topic",
                    "start",
                    "end",
                    "entries",
                    "bytes",
                    "files",
                    "file bytes",
                    "state",
                    "cursors");
        }
        TopicScan.Totals all = log.sharedTotals();
        for (Topic topic : topics) {
            TopicScan.Totals totals = scan(new TopicScan(log, topic, findings), topic);
            all = all.plus(totals);
            if (json) {
                out.println(jsonOf(topic, totals));
            } else {
                row(topic, totals);
            }
        }
        if (!json) {
            total(all, log.journalFiles());
        }
    }

    /** A stream of blocks or batches is counted by the entries in them. */
    private static TopicScan.Totals scan(TopicScan scan, Topic topic) throws IOException {
        if (topic.words().blocks().isEmpty() && topic.words().batch().isEmpty()) {
            return scan.run(0, (bytes, at) -> {});
        }
        var lengths = new LongSummaryStatistics();
        var end = new AtomicLong();
        TopicScan.Totals stored =
                scan.run(
                        0,
                        (bytes, at) -> {
                            for (Entry entry : topic.entriesIn(bytes, at)) {
                                lengths.accept(entry.payload().remaining());
                                end.set(entry.offset() + 1);
                            }
                        });
        boolean hasBlocks = topic.words().blocks().isPresent();
        return new TopicScan.Totals(
                stored.files(),
                stored.fileBytes(),
                hasBlocks ? lengths.getCount() : stored.entries(),
                lengths.getSum(),
                hasBlocks ? end.get() : stored.endOffset());
    }

    private void row(Topic topic, TopicScan.Totals totals) {
        out.printf(
                Locale.ROOT,
                ROW,
                topic.name(),
                topic.stream().startOffset(),
                totals.endOffset(),
                totals.entries(),
                totals.payloadBytes(),
                totals.files(),
                totals.fileBytes(),
                topic.stream().sealed() ? "sealed" : "open",
                topic.cursors().size());
    }

    private void total(TopicScan.Totals all, RecoveredLog.Files journal) {
        out.printf(
                Locale.ROOT,
                "total: %d entries, %d bytes in %d files of %d bytes, and %d journal files of %d bytes",
                all.entries(),
                all.payloadBytes(),
                all.files(),
                all.fileBytes(),
                journal.count(),
                journal.bytes());
        // Compressed entries take less space than their payloads.
        if (all.payloadBytes() > 0 && all.fileBytes() >= all.payloadBytes()) {
            out.printf(
                    Locale.ROOT,
                    "; overhead %.1f %% without the journal",
                    100.0 * (all.fileBytes() - all.payloadBytes()) / all.payloadBytes());
        }
        out.println();
    }

    private static String jsonOf(Topic topic, TopicScan.Totals totals) {
        return String.format(
                Locale.ROOT,
                "{%s,\"start\":%d,\"end\":%d,\"entries\":%d,\"bytes\":%d,\"files\":%d,"
                        + "\"file_bytes\":%d,\"sealed\":%b,\"cursors\":%d}",
                EntryPrint.jsonOf(topic.words()),
                topic.stream().startOffset(),
                totals.endOffset(),
                totals.entries(),
                totals.payloadBytes(),
                totals.files(),
                totals.fileBytes(),
                topic.stream().sealed(),
                topic.cursors().size());
    }
}
