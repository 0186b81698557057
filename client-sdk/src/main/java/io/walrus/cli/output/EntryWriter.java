package io.walrus.cli.output;

import io.walrus.cli.CliStreams;
import java.io.IOException;

/** Where a command writes: data to standard output, byte for byte, and notes to standard error. */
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
            streams.out().write(bytes, start, bytes.length - start);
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
        streams.err().println(text);
    }

    /** Formats a number of entries for a message, such as "1 entry" or "1,000 entries". */
    public static String counted(long entries) {
        return entries == 1 ? "1 entry" : "%,d entries".formatted(entries);
    }
}
