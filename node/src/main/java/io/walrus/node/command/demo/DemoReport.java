package io.walrus.node.command.demo;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * What the demonstration found.
 *
 * @param digests one for each file of the source, made from what was read back
 * @param acked entries acknowledged before the kill
 * @param deletedBytes the files of the killed node, which were deleted
 * @param failover from the kill until another node led
 * @param leaders how many segments each node led
 * @param writing the time spent writing, including the failover
 */
record DemoReport(
        DemoSource source,
        List<String> digests,
        int acked,
        long killedPid,
        long deletedBytes,
        Duration firstStart,
        Duration recovery,
        Duration failover,
        String leaders,
        Duration writing,
        Duration reading) {

    private static final int FILES_SHOWN_MAX = 12;

    boolean isByteForByte() {
        return differing() == 0;
    }

    private long differing() {
        long differing = 0;
        for (int i = 0; i < digests.size(); i++) {
            differing += digests.get(i).equals(source.files().get(i).sha256()) ? 0 : 1;
        }
        return differing;
    }

    String text() {
        var text = new StringBuilder();
        appendFiles(text);
        int entries = source.entries().size();
        text.append('\n');
        line(text, "files", "%d, %.2f MB", digests.size(), megabytes());
        line(text, "entries", "%d, one per line", entries);
        line(text, "started", "three nodes in %.1f s", seconds(firstStart));
        line(text, "written", "%s, synced and replicated, including the failover", rates(writing));
        line(text, "killed", "the leader (pid %d) after %d acknowledged entries", killedPid, acked);
        line(
                text,
                "deleted",
                "its directory, %.1f MB; the other two nodes have every entry",
                deletedBytes / 1e6);
        line(
                text,
                "recovery",
                "new leader after %.1f s; the empty node rejoined in %.1f s",
                seconds(failover),
                seconds(recovery));
        line(text, "segments", "%s", leaders);
        line(text, "read back", "%s", rates(reading));
        line(
                text,
                "verdict",
                isByteForByte()
                        ? "every file came back byte for byte (SHA-256)"
                        : "FAILED: %d of %d files differ",
                differing(),
                digests.size());
        return text.toString();
    }

    private void appendFiles(StringBuilder text) {
        int shown = 0;
        for (int i = 0; i < digests.size(); i++) {
            DemoSource.DemoFile file = source.files().get(i);
            boolean same = digests.get(i).equals(file.sha256());
            if (!same || shown < FILES_SHOWN_MAX) {
                shown++;
                text.append(
                        "  %-4s %s  %s%n"
                                .formatted(
                                        same ? "ok" : "DIFF",
                                        digests.get(i).substring(0, 16),
                                        file.path()));
            }
        }
        if (digests.size() > shown) {
            text.append("  … and %d more files, all checked%n".formatted(digests.size() - shown));
        }
    }

    private String rates(Duration took) {
        return String.format(
                Locale.ROOT,
                "%.1f s, %.1f MB/s, %.0f entries/s",
                seconds(took),
                megabytes() / seconds(took),
                source.entries().size() / seconds(took));
    }

    private double megabytes() {
        return source.bytes() / 1e6;
    }

    private static double seconds(Duration duration) {
        return Math.max(1, duration.toMillis()) / 1e3;
    }

    private static void line(StringBuilder text, String what, String format, Object... values) {
        text.append("  %-10s %s%n".formatted(what, String.format(Locale.ROOT, format, values)));
    }
}
