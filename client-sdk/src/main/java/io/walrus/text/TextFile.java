package io.walrus.text;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Reads small text files such as settings, tokens and certificates. A file may start with a
 * byte-order mark and may be in UTF-16, as saved by some Windows editors.
 */
public final class TextFile {

    private TextFile() {}

    /**
     * Returns the text of a file, without its byte-order mark.
     *
     * @throws IOException if the file cannot be read or decoded. For a decoding error, the message
     *     includes the line number.
     */
    public static String read(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        return decoded(file, bytes, TextEncoding.ofSettings(bytes));
    }

    /**
     * Returns the bytes of a file without its byte-order mark. UTF-16 and UTF-32 are converted to
     * UTF-8, and any other content is returned unchanged. Use this for files that may contain more
     * than text, as a PEM file may between its certificates.
     */
    public static byte[] readBytes(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        TextEncoding encoding = TextEncoding.ofSettings(bytes);
        return encoding.isOther()
                ? decoded(file, bytes, encoding).getBytes(StandardCharsets.UTF_8)
                : Arrays.copyOfRange(bytes, encoding.markBytes(), bytes.length);
    }

    /**
     * Returns the only line of a file that holds a password or a token. Spaces are kept, since they
     * may be part of a password.
     *
     * @param flag the option that names the file, for messages
     * @throws IllegalArgumentException if the file cannot be read, or does not have exactly one
     *     line
     */
    public static String readSecret(String flag, Path file) {
        // The secret itself may have been typed instead of a file's name.
        if (Files.notExists(file)) {
            throw new IllegalArgumentException(
                    flag + ": no such file; expected the name of a file that contains the secret");
        }
        List<String> lines;
        try {
            lines = read(file).lines().filter(line -> !line.isEmpty()).toList();
        } catch (IOException unreadable) {
            throw new IllegalArgumentException(
                    "%s: cannot read %s: %s".formatted(flag, file, reasonOf(file, unreadable)),
                    unreadable);
        }
        if (lines.size() != 1) {
            throw new IllegalArgumentException(
                    "%s: expected one line in %s, found %d".formatted(flag, file, lines.size()));
        }
        return lines.get(0);
    }

    /** Returns why a file cannot be read, such as "no such file", without opening it. */
    public static Optional<String> whyUnreadable(Path file) {
        if (Files.notExists(file)) {
            return Optional.of("no such file");
        }
        if (Files.isDirectory(file)) {
            return Optional.of("it is a directory");
        }
        return Files.isReadable(file) ? Optional.empty() : Optional.of("permission denied");
    }

    /** Returns why reading a file has failed. */
    public static String reasonOf(Path file, IOException failure) {
        return whyUnreadable(file).orElse(String.valueOf(failure.getMessage()));
    }

    private static String decoded(Path file, byte[] bytes, TextEncoding encoding)
            throws IOException {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        in.position(encoding.markBytes());
        CharsetDecoder decoder = encoding.charset().newDecoder();
        CharBuffer text = CharBuffer.allocate(in.remaining());
        CoderResult end = decoder.decode(in, text, true);
        if (end.isError()) {
            long line = text.flip().chars().filter(letter -> letter == '\n').count() + 1;
            throw new IOException(
                    "%s, line %d: expected text in %s, found the byte 0x%02x; save the file as UTF-8"
                            .formatted(
                                    file, line, encoding.charset(), in.get(in.position()) & 0xff));
        }
        return text.flip().toString();
    }
}
