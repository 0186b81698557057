package io.walrus.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.zip.GZIPOutputStream;

/** Builds gzip data, whole and damaged. */
final class GzipSamples {

    static final byte[] TORN_HEADER = {0x1f, (byte) 0x8b, 8, 0};

    private GzipSamples() {}

    static byte[] member(String text) {
        var bytes = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(bytes)) {
            out.write(text.getBytes(UTF_8));
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return bytes.toByteArray();
    }

    static byte[] withWrongChecksum(String text) {
        byte[] member = member(text);
        member[member.length - 8] ^= 1;
        return member;
    }

    static byte[] join(byte[]... parts) {
        var bytes = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            bytes.writeBytes(part);
        }
        return bytes.toByteArray();
    }

    /** A pipe from a slow producer: each read returns one byte, and no more is available. */
    static InputStream slowly(byte[] bytes) {
        var in = new ByteArrayInputStream(bytes);
        return new BlockInput() {
            @Override
            public int read(byte[] target, int offset, int length) {
                return in.read(target, offset, Math.min(1, length));
            }
        };
    }
}
