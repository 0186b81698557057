package io.walrus.cli.input;

import io.walrus.cli.output.EntryLine;
import io.walrus.cli.output.Separator;
import io.walrus.protocol.FrameParser;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * Cuts bytes into lines at a separator and at nothing else; what follows the last one is a line if
 * it has bytes. Never holds more than one line, of {@value #LINE_BYTES_MAX} bytes if it is no
 * exported entry.
 */
public final class LineSource {

    /** More than any entry that the wire carries by default. */
    public static final int LINE_BYTES_MAX = FrameParser.FRAME_BYTES_MAX;

    /** The longest line that an export writes: an entry with its escapes, and its key. */
    private static final int ENTRY_BYTES_MAX =
            EntryLine.TEXT_BYTES_MAX + FrameParser.FRAME_BYTES_MAX_CEILING;

    private static final int READ_BYTES = 64 << 10;

    private final InputStream in;
    private final Separator separator;
    private final EncodingHint hint;
    private final int bytesMax;
    private final byte[] block = new byte[READ_BYTES];
    private int at;
    private int end;
    private byte[] line = new byte[READ_BYTES];
    private int length;
    private long lineNumber;
    private boolean isEnded;

    /** Lines as text has them: a {@code \n} ends one, and so does {@code \r\n}. */
    public LineSource(InputStream in) {
        this(in, Separator.LINE_END, new EncodingHint(unheard -> {}));
    }

    /**
     * @param hint looks at each line
     */
    LineSource(InputStream in, Separator separator, EncodingHint hint) {
        this(in, separator, hint, LINE_BYTES_MAX);
    }

    private LineSource(InputStream in, Separator separator, EncodingHint hint, int bytesMax) {
        this.in = in;
        this.separator = separator;
        this.hint = hint;
        this.bytesMax = bytesMax;
    }

    /** Lines of JSON that each have a whole entry. */
    public static LineSource ofEntries(InputStream in) {
        return new LineSource(
                in, Separator.NEWLINE, new EncodingHint(unheard -> {}), ENTRY_BYTES_MAX);
    }

    /** The next line without its end, or null at the end of the input. */
    public byte[] next() throws IOException {
        length = 0;
        isEnded = false;
        while (at < end || fill()) {
            if (takeToLastByteOfSeparator() && separator.ends(line, length)) {
                isEnded = true;
                return counted(separator.lengthBefore(line, length));
            }
            if (length > bytesMax + separator.length()) {
                throw new IOException(
                        "line " + (lineNumber + 1) + " is longer than " + bytesMax + " bytes");
            }
        }
        return length == 0 ? null : counted(length);
    }

    /**
     * Whether the next line, or a part of it, is here already, so that {@link #next} may not wait.
     */
    public boolean hasMoreNow() throws IOException {
        return at < end || in.available() > 0;
    }

    /** Whether the line that {@link #next()} gave last has its end; the input's last may not. */
    public boolean isEnded() {
        return isEnded;
    }

    /** The number of the line that {@link #next()} gave last, from 1. */
    public long lineNumber() {
        return lineNumber;
    }

    private boolean takeToLastByteOfSeparator() {
        int stop = at;
        while (stop < end && block[stop] != separator.lastByte()) {
            stop++;
        }
        boolean isFound = stop < end;
        int count = stop - at + (isFound ? 1 : 0);
        if (line.length < length + count) {
            line = Arrays.copyOf(line, 2 * (length + count));
        }
        System.arraycopy(block, at, line, length, count);
        length += count;
        at += count;
        return isFound;
    }

    private byte[] counted(int lineLength) {
        lineNumber++;
        byte[] counted = Arrays.copyOf(line, lineLength);
        hint.look(counted, lineNumber);
        return counted;
    }

    private boolean fill() throws IOException {
        at = 0;
        end = Math.max(0, in.read(block));
        return end > 0;
    }
}
