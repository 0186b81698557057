package io.walrus.node.task.logging;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * Appends to the two audit files of a data directory. A Logback appender would hide a failed write,
 * and leave half a line behind.
 */
record AuditFiles(Path dir, long bytesMax) implements AuditSink {
    private static final System.Logger LOG = System.getLogger(AuditFiles.class.getName());

    @Override
    public void write(List<String> lines, boolean areRefusals) throws IOException {
        Path file = dir.resolve(areRefusals ? "audit-refused.log" : "audit.log");
        rotateIfFull(file);
        ByteBuffer bytes = StandardCharsets.UTF_8.encode(String.join("\n", lines) + "\n");
        try (var channel =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            long size = channel.size();
            try {
                while (bytes.hasRemaining()) {
                    channel.write(bytes);
                }
            } catch (IOException failed) {
                if (channel.size() > size) {
                    channel.truncate(size);
                }
                throw failed;
            }
        }
    }

    private void rotateIfFull(Path file) {
        try {
            if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
                    && Files.size(file) >= bytesMax) {
                LogRotation.rotate(file);
            }
        } catch (IOException failed) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "cannot rotate {0}, so it keeps growing: {1}",
                    file,
                    failed.toString());
        }
    }
}
