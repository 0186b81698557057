package io.walrus.cli.transfer;

import io.walrus.cli.input.LineSource;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryLine;
import io.walrus.client.Place;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Where an export resumes in an existing file. Finding that out changes nothing.
 *
 * @param lasts the last entry of each partition in the file
 * @param keptBytes the uncompressed size of the lines that stay
 * @param isTorn whether something incomplete follows them
 * @param lacksNewline whether the last entry is complete except for its newline
 * @param gzip null if the file is not compressed
 */
record ExportEnd(
        Map<Integer, EntryLine> lasts,
        long keptBytes,
        boolean isTorn,
        boolean lacksNewline,
        @Nullable GzipFile gzip) {

    private static final String LINE_START = "{\"segment\":";

    /**
     * Reads the whole file, because entries that are added after any damage could not be imported.
     *
     * @throws CliFailure if the file is not an export, or has more damage than a torn end
     */
    static ExportEnd find(Path file, boolean isZipped) throws IOException {
        if (!Files.isRegularFile(file) || Files.size(file) == 0) {
            return new ExportEnd(Map.of(), 0, false, false, null);
        }
        GzipFile gzip = isZipped || GzipFile.hasMagic(file) ? checkGzip(file) : null;
        try (InputStream in = gzip == null ? Files.newInputStream(file) : gzip.open()) {
            ExportEnd end = read(file, LineSource.ofEntries(in), gzip);
            if (end.lasts().values().stream().anyMatch(last -> last.place() == null)) {
                throw refused(file, "its last entry has no \"segment\" and \"offset\"");
            }
            return end;
        }
    }

    private static GzipFile checkGzip(Path file) throws IOException {
        GzipFile gzip = GzipFile.check(file);
        if (gzip.damage() == null || gzip.isTorn()) {
            return gzip;
        }
        if (gzip.verifiedEnd() == 0) {
            throw refused(file, gzip.damage());
        }
        throw refused(
                file,
                gzip.damage(),
                ("Choose another file. Alternatively, if the topic still has the later entries,"
                                + " discard them with 'truncate -s %d %s' and run the export again")
                        .formatted(gzip.verifiedEnd(), file));
    }

    private static ExportEnd read(Path file, LineSource lines, @Nullable GzipFile gzip)
            throws IOException {
        boolean isGzipTorn = gzip != null && gzip.isTorn();
        long unverifiedFrom = gzip == null ? Long.MAX_VALUE : gzip.verifiedBytes();
        Map<Integer, EntryLine> lasts = new TreeMap<>();
        long bytes = 0;
        for (byte[] line = lines.next(); line != null; line = lines.next()) {
            if (!EntryLine.isBlank(line)) {
                EntryLine entry;
                try {
                    entry = EntryLineParser.parse(line);
                } catch (IllegalArgumentException invalid) {
                    if (!lines.isEnded() && (!lasts.isEmpty() || isStartOfExport(line))) {
                        return new ExportEnd(lasts, bytes, true, false, gzip);
                    }
                    throw refused(
                            file,
                            "line %d: %s".formatted(lines.lineNumber(), invalid.getMessage()));
                }
                // A topic's first partition is the one that it had before it got more.
                EntryLine last = lasts.put(Objects.requireNonNullElse(entry.partition(), 0), entry);
                // No checksum vouches for these lines, and damaged gzip data tends to repeat lines.
                if (bytes >= unverifiedFrom && last != null && !follows(entry, last)) {
                    throw refused(
                            file,
                            "line %d is out of order, so the gzip data is damaged"
                                    .formatted(lines.lineNumber()));
                }
            }
            if (!lines.isEnded()) {
                return new ExportEnd(lasts, bytes + line.length, isGzipTorn, true, gzip);
            }
            bytes += line.length + 1L;
        }
        return new ExportEnd(lasts, bytes, isGzipTorn, false, gzip);
    }

    /** Whether a first line without an end is what an interrupted export or a power cut leaves. */
    private static boolean isStartOfExport(byte[] line) {
        int length = line.length;
        while (length > 0 && line[length - 1] == 0) {
            length--;
        }
        int compared = Math.min(length, LINE_START.length());
        return LINE_START.startsWith(new String(line, 0, compared, StandardCharsets.ISO_8859_1));
    }

    private static boolean follows(EntryLine entry, EntryLine previous) {
        Place place = entry.place();
        Place before = previous.place();
        return place != null && before != null && place.compareTo(before) > 0;
    }

    private static CliFailure refused(Path file, String why) {
        return refused(file, why, "Choose another file, or remove this one");
    }

    private static CliFailure refused(Path file, String why, String cure) {
        return CliFailure.misused(
                "cannot resume the export in %s: %s; nothing was written. %s"
                        .formatted(file, why, cure));
    }
}
