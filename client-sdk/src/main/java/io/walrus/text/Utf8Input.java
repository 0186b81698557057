package io.walrus.text;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/**
 * An input stream that removes a byte-order mark, and converts the input to UTF-8 if the mark
 * indicates UTF-16 or UTF-32. Input without a mark passes through unchanged, even if it is not
 * text.
 *
 * <p>The stream does not wait for more input than it needs, so interactive lines are available as
 * soon as they are typed.
 */
public final class Utf8Input extends InputStream {

    private static final int CHARS = 16 << 10;

    private final Charset charset;
    private final Reader reader;
    private final char[] chars = new char[CHARS];
    private int carried;
    private byte[] bytes = {};
    private int at;

    private Utf8Input(InputStream in, Charset charset) {
        this.charset = charset;
        // A decoder of its own reports what is malformed; by name it would be replaced in silence.
        this.reader = new InputStreamReader(in, charset.newDecoder());
    }

    /**
     * Returns the input as UTF-8. This method reads the first byte, and reads more only while the
     * bytes could be a byte-order mark.
     */
    public static InputStream of(InputStream in) throws IOException {
        var start = new byte[TextEncoding.MARK_BYTES_MAX];
        int count = 0;
        while (TextEncoding.mayBecomeMark(start, count)) {
            int octet = in.read();
            if (octet < 0) {
                break;
            }
            start[count++] = (byte) octet;
        }
        TextEncoding encoding = TextEncoding.of(start, count);
        var rest = new PushbackInputStream(in, start.length);
        rest.unread(start, encoding.markBytes(), count - encoding.markBytes());
        return encoding.isOther() ? new Utf8Input(rest, encoding.charset()) : rest;
    }

    /** Returns the input as UTF-8, converted from the given encoding. */
    public static InputStream of(InputStream in, Charset charset) throws IOException {
        return of(charset.equals(StandardCharsets.UTF_8) ? in : new Utf8Input(in, charset));
    }

    @Override
    public int read() throws IOException {
        return at < bytes.length || fill() ? bytes[at++] & 0xff : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (at == bytes.length && !fill()) {
            return -1;
        }
        int count = Math.min(length, bytes.length - at);
        System.arraycopy(bytes, at, target, offset, count);
        at += count;
        return count;
    }

    @Override
    public int available() throws IOException {
        return at < bytes.length ? bytes.length - at : reader.ready() ? 1 : 0;
    }

    @Override
    public void close() throws IOException {
        reader.close();
    }

    private boolean fill() throws IOException {
        int count;
        do {
            count = readChars();
            if (count < 0) {
                return false;
            }
            count += carried;
            // One half of a character waits for the other.
            carried = count > 0 && Character.isHighSurrogate(chars[count - 1]) ? 1 : 0;
        } while (count == carried);
        bytes = new String(chars, 0, count - carried).getBytes(StandardCharsets.UTF_8);
        at = 0;
        chars[0] = chars[count - 1];
        return true;
    }

    private int readChars() throws IOException {
        try {
            return reader.read(chars, carried, chars.length - carried);
        } catch (CharacterCodingException malformed) {
            throw new IOException(
                    "the input is not valid "
                            + charset
                            + ", the encoding given by its byte-order mark or --encoding; save it as UTF-8",
                    malformed);
        }
    }
}
