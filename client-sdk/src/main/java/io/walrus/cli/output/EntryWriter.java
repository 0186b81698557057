package io.walrus.cli.output;

import io.walrus.cli.CliStreams;
import io.walrus.internal.ControlCharacters;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * Where a command writes: data to standard output, and notes to standard error. Data is written
 * byte for byte, except that a terminal gets control characters as escapes.
 */
public final class EntryWriter {

    private final CliStreams streams;

    public EntryWriter(CliStreams streams) {
        this.streams = streams;
    }

    /** Writes some bytes and a newline; the caller flushes. */
    public void write(byte[] bytes, int start) {
        write(bytes, start, Separator.NEWLINE);
    }

    /** Writes some bytes and what ends them; the caller flushes. */
    public void write(byte[] bytes, int start, Separator end) {
        try {
            if (streams.outIsTerminal()) {
                String text =
                        new String(bytes, start, bytes.length - start, StandardCharsets.UTF_8);
                streams.out()
                        .write(
                                ControlCharacters.escapeKeepingLines(text)
                                        .getBytes(StandardCharsets.UTF_8));
            } else {
                streams.out().write(bytes, start, bytes.length - start);
            }
            end.writeTo(streams.out());
        } catch (IOException failure) {
            throw CliFailure.ofOutput(failure);
        }
    }

    public void flush() {
        try {
            streams.out().flush();
        } catch (IOException failure) {
            throw CliFailure.ofOutput(failure);
        }
    }

    /** Says something that is no data. */
    public void note(String text) {
        streams.err().println(ControlCharacters.escapeKeepingLines(text));
    }

    /** Formats a number of entries for a message, such as "1 entry" or "1,000 entries". */
    public static String counted(long entries) {
        return entries == 1 ? "1 entry" : "%,d entries".formatted(entries);
    }

    /** Formats a count and a noun with a regular plural, in plain digits that a script can read. */
    public static String counted(long count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }

    /** Likewise, with thousands separators. */
    public static String countedInThousands(long count, String noun) {
        return "%,d %s%s".formatted(count, noun, count == 1 ? "" : "s");
    }
}
