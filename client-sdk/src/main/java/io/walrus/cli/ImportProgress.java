package io.walrus.cli;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.UUID;

/**
 * How far an import has come. It lies beside the imported file until the import is complete, and is
 * written before each batch is sent.
 *
 * @param topicId changes when the topic is deleted and created again
 * @param producer the number under which the entries are stored, see {@code APPENDP}
 * @param lines of the file whose entries are stored
 * @param entries in these lines
 * @param checksum of these lines
 * @param sent entries in the batch behind them, which may be stored or not; 0: none was sent
 * @param segment the one that got the last entry before: what was sent is there, behind it, or lost
 */
record ImportProgress(
        String topic,
        long topicId,
        long producer,
        long lines,
        long entries,
        long checksum,
        int sent,
        int segment) {

    static ImportProgress start(String topic, long topicId, int segment) {
        long producer = UUID.randomUUID().getLeastSignificantBits() & Long.MAX_VALUE;
        return new ImportProgress(topic, topicId, producer, 0, 0, 0, 0, segment);
    }

    /** Before a batch is sent. */
    ImportProgress sending(int count) {
        return new ImportProgress(
                topic, topicId, producer, lines, entries, checksum, count, segment);
    }

    /** After it was stored. */
    ImportProgress stored(long linesNow, long checksumNow, int segmentNow) {
        return new ImportProgress(
                topic, topicId, producer, linesNow, entries + sent, checksumNow, 0, segmentNow);
    }

    static ImportProgress read(Path file) throws IOException {
        try {
            JsonObject json = new JsonObject(Files.readString(file));
            return new ImportProgress(
                    json.getString("topic"),
                    json.getLong("topicId"),
                    json.getLong("producer"),
                    json.getLong("lines"),
                    json.getLong("entries"),
                    json.getLong("checksum"),
                    json.getInteger("sent"),
                    json.getInteger("segment"));
        } catch (DecodeException | ClassCastException | NullPointerException strange) {
            throw new CliFailure(
                    ExitCode.USAGE,
                    file
                            + " is not a valid progress file; remove it to import from the first line");
        }
    }

    /** Returns when it is on the disk. */
    void write(Path file) throws IOException {
        JsonObject json =
                new JsonObject()
                        .put("topic", topic)
                        .put("topicId", topicId)
                        .put("producer", producer)
                        .put("lines", lines)
                        .put("entries", entries)
                        .put("checksum", checksum)
                        .put("sent", sent)
                        .put("segment", segment);
        Path next = file.resolveSibling(file.getFileName() + ".new");
        try (FileChannel channel =
                FileChannel.open(
                        next,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.wrap(json.encode().getBytes(StandardCharsets.UTF_8)));
            channel.force(true);
        }
        try {
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (AtomicMoveNotSupportedException simple) {
            Files.move(next, file, StandardCopyOption.REPLACE_EXISTING);
        }
    }
}
