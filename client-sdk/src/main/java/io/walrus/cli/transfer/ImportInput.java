package io.walrus.cli.transfer;

import io.walrus.text.Utf8Input;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Opens the input of an import as UTF-8, whether or not it is compressed or in another encoding.
 */
final class ImportInput {

    private static final int BUFFER_BYTES = 64 << 10;
    private static final int START_BYTES = 4;

    private ImportInput() {}

    /**
     * Opens a file or a named pipe.
     *
     * @param encoding null to detect it
     */
    static InputStream ofFile(Path file, @Nullable Charset encoding) throws IOException {
        if (!Files.isRegularFile(file)) {
            InputStream pipe = Files.newInputStream(file);
            return ofStream(pipe, pipe, encoding);
        }
        boolean isEmptyGzip = Files.size(file) == 0 && file.toString().endsWith(".gz");
        return decoded(
                isEmptyGzip || GzipFile.hasMagic(file) ? checked(file) : Files.newInputStream(file),
                encoding);
    }

    /** Opens standard input, which stays open because the prompt continues to read it. */
    static InputStream ofStandardInput(InputStream in, @Nullable Charset encoding)
            throws IOException {
        return ofStream(in, () -> {}, encoding);
    }

    private static InputStream ofStream(InputStream in, Closeable owner, @Nullable Charset encoding)
            throws IOException {
        // This also hides available(), which fails on a named pipe.
        InputStream blocks =
                new BlockInput() {
                    @Override
                    public int read(byte[] target, int offset, int length) throws IOException {
                        return in.read(target, offset, length);
                    }

                    @Override
                    public void close() throws IOException {
                        owner.close();
                    }
                };
        var buffered = new BufferedInputStream(blocks, BUFFER_BYTES);
        return decoded(
                GzipFile.hasMagic(peek(buffered)) ? new GzipInput(buffered) : buffered, encoding);
    }

    /** Returns the data that can be trusted, and then fails if there is more. */
    private static InputStream checked(Path file) throws IOException {
        GzipFile gzip = GzipFile.check(file);
        String damage = gzip.damage();
        if (damage == null) {
            return gzip.open();
        }
        return new SequenceInputStream(
                gzip.open(),
                new BlockInput() {
                    @Override
                    public int read(byte[] target, int offset, int length) throws IOException {
                        throw new IOException(damage);
                    }
                });
    }

    private static InputStream decoded(InputStream in, @Nullable Charset encoding)
            throws IOException {
        var buffered = new BufferedInputStream(in, BUFFER_BYTES);
        try {
            Charset charset = encoding != null ? encoding : detect(peek(buffered));
            // A UTF-8 byte-order mark stays, because the checksum in a progress file covers it.
            return charset.equals(StandardCharsets.UTF_8)
                    ? buffered
                    : Utf8Input.of(buffered, charset);
        } catch (IOException unreadable) {
            buffered.close();
            throw unreadable;
        }
    }

    /**
     * JSON starts with an ASCII character, so its encoding shows even without a byte-order mark.
     */
    private static Charset detect(byte[] start) {
        String hex = HexFormat.of().formatHex(start);
        if (hex.matches("fffe0000|(?!00)..000000")) {
            return Charset.forName("UTF-32LE");
        }
        if (hex.matches("0000feff|000000(?!00)..")) {
            return Charset.forName("UTF-32BE");
        }
        if (hex.matches("fffe.*|(?!00)..00.*")) {
            return StandardCharsets.UTF_16LE;
        }
        return hex.matches("feff.*|00(?!00)...*")
                ? StandardCharsets.UTF_16BE
                : StandardCharsets.UTF_8;
    }

    private static byte[] peek(BufferedInputStream in) throws IOException {
        in.mark(START_BYTES);
        byte[] start = in.readNBytes(START_BYTES);
        in.reset();
        return start;
    }
}
