package io.walrus.metadata.raft.storage;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/**
 * The content of a small file that is overwritten in place: one line of words and their CRC32C,
 * padded with spaces to a sector. A power cut therefore leaves the old line or the new one.
 */
final class SectorLine {
    private SectorLine() {}

    /** The result is longer than a sector if the words need that. */
    static byte[] encode(String words) {
        String checked = words + " " + checksum(words) + "\n";
        String padding = " ".repeat(Math.max(0, RaftDisk.SECTOR_BYTES - checked.length()));
        return (checked + padding).getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the words, or nothing if their checksum is missing or does not match. */
    static Optional<List<String>> decode(byte[] content) {
        String line = new String(content, StandardCharsets.UTF_8).strip();
        int split = line.lastIndexOf(' ');
        return split > 0 && checksum(line.substring(0, split)).equals(line.substring(split + 1))
                ? Optional.of(List.of(line.substring(0, split).split(" ")))
                : Optional.empty();
    }

    private static String checksum(String words) {
        byte[] bytes = words.getBytes(StandardCharsets.UTF_8);
        return Integer.toHexString(LogFormat.crc(bytes, 0, bytes.length));
    }
}
