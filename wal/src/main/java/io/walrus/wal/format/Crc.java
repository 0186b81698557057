package io.walrus.wal.format;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** The CRC32C of headers and catalog records. Paths that run for each frame reuse an instance. */
final class Crc {

    private Crc() {}

    /** Returns the checksum of {@code [at, at + length)}. */
    static int of(ByteBuffer bytes, int at, int length) {
        return of(bytes.slice(at, length));
    }

    /** Consumes the remaining bytes of each part. */
    static int of(ByteBuffer... parts) {
        var crc = new CRC32C();
        for (ByteBuffer part : parts) {
            crc.update(part);
        }
        return (int) crc.getValue();
    }
}
