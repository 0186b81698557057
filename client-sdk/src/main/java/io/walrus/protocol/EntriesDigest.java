package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * Computes the reply to {@link BackupCommand.Digest}: the SHA-256 of some entries, each preceded by
 * its length in four little-endian bytes. Not thread-safe.
 */
public final class EntriesDigest {

    private final MessageDigest digest;

    public EntriesDigest() {
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException("every JDK has SHA-256", impossible);
        }
    }

    /** Returns the digest of entries that are already preceded by their lengths. */
    public static String ofEncoded(byte[] entries) {
        var all = new EntriesDigest();
        all.digest.update(entries);
        return all.finish();
    }

    public void add(Buffer entry) {
        digest.update(
                ByteBuffer.allocate(Integer.BYTES)
                        .order(ByteOrder.LITTLE_ENDIAN)
                        .putInt(0, entry.length()));
        digest.update(entry.getBytes());
    }

    /** Returns the digest in lower-case hexadecimal. */
    public String finish() {
        return HexFormat.of().formatHex(digest.digest());
    }
}
