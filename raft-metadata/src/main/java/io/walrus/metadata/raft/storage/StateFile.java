package io.walrus.metadata.raft.storage;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.codec.MetadataCodec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The state in a snapshot: one line of text with format, length and CRC32C, then the JSON. Anything
 * else is refused, never "empty".
 */
public final class StateFile {
    public static final String NAME = "state";
    static final String FORMAT = "walrus-metadata-state-1";

    /** A member stops if it cannot load a snapshot, so it waits a minute for a descriptor. */
    private static final long PAUSES_MAX = 60_000 / Shortage.PAUSE_MILLIS;

    private final MetadataCodec codec = new MetadataCodec();

    /** Writes and forces it. Blocking. */
    public void write(Path file, ClusterMetadata state) throws IOException {
        byte[] json = codec.encodeState(state);
        String head =
                FORMAT
                        + " "
                        + json.length
                        + " "
                        + Integer.toHexString(LogFormat.crc(json, 0, json.length))
                        + "\n";
        DurableFile.write(file, head.getBytes(StandardCharsets.US_ASCII), json);
    }

    /** Reads what was written, or says what is wrong with it. Blocking. */
    public ClusterMetadata read(Path file) throws IOException {
        byte[] content = contentOf(file);
        int lineEnd = 0;
        while (lineEnd < content.length && content[lineEnd] != '\n') {
            lineEnd++;
        }
        String[] words = new String(content, 0, lineEnd, StandardCharsets.US_ASCII).split(" ");
        int jsonAt = lineEnd + 1;
        boolean isWhole =
                words.length == 3
                        && words[0].equals(FORMAT)
                        && jsonAt <= content.length
                        && words[1].equals(Integer.toString(content.length - jsonAt));
        if (!isWhole) {
            throw new LogDamagedException(
                    file,
                    0,
                    "expected a complete " + FORMAT + " file, found " + content.length + " bytes");
        }
        String crc = Integer.toHexString(LogFormat.crc(content, jsonAt, content.length - jsonAt));
        if (!crc.equals(words[2])) {
            throw new LogDamagedException(file, jsonAt, "the checksum does not match");
        }
        return codec.decodeState(Arrays.copyOfRange(content, jsonAt, content.length));
    }

    private static byte[] contentOf(Path file) throws IOException {
        byte[] content = new byte[Math.toIntExact(Files.size(file))];
        try (InputStream in = open(file)) {
            for (int at = 0; at < content.length; at += DurableFile.IO_BYTES_MAX) {
                in.readNBytes(content, at, Math.min(DurableFile.IO_BYTES_MAX, content.length - at));
            }
        }
        return content;
    }

    private static InputStream open(Path file) throws IOException {
        for (int pauses = 0; ; pauses++) {
            try {
                return Files.newInputStream(file);
            } catch (IOException refused) {
                if (pauses == PAUSES_MAX || !Shortage.caused(refused)) {
                    throw refused;
                }
                Shortage.pause();
            }
        }
    }
}
