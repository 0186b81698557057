package io.walrus.cli;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.TopicName;
import io.walrus.text.ByteSize;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import java.util.zip.Checksum;

/**
 * The contents of one complete backup: everything except the entries, and where those are. The file
 * has a header line, one line for each partition, and a last line with the checksum of the others.
 *
 * @param id differs for every run, so that a restore cannot be resumed with another backup
 * @param time when the run began
 * @param cluster the settings of the source, as CATALOG returned them
 */
record BackupManifest(String id, Instant time, JsonObject cluster, List<Part> partitions) {

    static final int FORMAT = 1;

    /** Consecutive entries of one segment, and their position in a data file. */
    record Block(int file, long position, int bytes, int entries, long checksum) {
        JsonArray toJson() {
            return JsonArray.of(file, position, bytes, entries, checksum);
        }

        static Block of(JsonArray json) {
            return new Block(
                    json.getInteger(0),
                    json.getLong(1),
                    json.getInteger(2),
                    json.getInteger(3),
                    json.getLong(4));
        }

        static long entriesIn(List<Block> blocks) {
            return blocks.stream().mapToLong(Block::entries).sum();
        }
    }

    /**
     * One partition. While it is being copied, one thread at a time changes it.
     *
     * @param snapshot the reply to SNAPSHOT
     * @param blocks the blocks of each segment in order, by segment number
     */
    record Part(JsonObject snapshot, SortedMap<Integer, List<Block>> blocks) {
        String name() {
            return snapshot.getString("name");
        }

        long id() {
            return snapshot.getLong("id");
        }

        List<Segment> segments() {
            return snapshot.getJsonArray("segments").stream()
                    .map(json -> new Segment((JsonObject) json))
                    .toList();
        }

        List<Block> blocksOf(Segment segment) {
            return blocks.getOrDefault(segment.number(), List.of());
        }

        /** The number of entries that remain to be copied. */
        long missing(Segment segment) {
            return segment.isLost() ? 0 : segment.count() - Block.entriesIn(blocksOf(segment));
        }

        String describe(Segment segment) {
            return "segment %d of %s".formatted(segment.number(), name());
        }
    }

    /** A view of one segment in a snapshot. */
    record Segment(JsonObject json) {
        int number() {
            return json.getInteger("number");
        }

        long count() {
            return json.getLong("count");
        }

        boolean isLost() {
            return json.getBoolean("lost", false);
        }
    }

    String clusterId() {
        return cluster.getString("id");
    }

    List<Block> blocks() {
        return partitions.stream()
                .flatMap(part -> part.blocks().values().stream())
                .flatMap(List::stream)
                .toList();
    }

    /** Describes each segment whose entries the cluster had lost. */
    List<String> lostSegments() {
        return partitions.stream()
                .flatMap(
                        part ->
                                part.segments().stream()
                                        .filter(Segment::isLost)
                                        .map(part::describe))
                .toList();
    }

    /** A summary such as "3 topics, 1,200 entries, 1.5 MiB". */
    String summary() {
        long topics =
                partitions.stream()
                        .map(Part::name)
                        .filter(
                                name ->
                                        !TopicName.hasPartition(name)
                                                && !name.matches("__group\\.\\d+\\..+"))
                        .count();
        List<Block> blocks = blocks();
        long entries =
                partitions.stream()
                        .filter(part -> !part.name().matches("__group\\.\\d+\\..+"))
                        .flatMap(part -> part.blocks().values().stream())
                        .mapToLong(Block::entriesIn)
                        .sum();
        return "%,d topic%s, %s, %s"
                .formatted(
                        topics,
                        topics == 1 ? "" : "s",
                        EntryWriter.counted(entries),
                        ByteSize.text(blocks.stream().mapToLong(Block::bytes).sum()));
    }

    void write(OutputStream file) throws IOException {
        var out = new CheckedOutputStream(file, new CRC32C());
        writeLine(
                out,
                new JsonObject()
                        .put("walrus_backup", FORMAT)
                        .put("id", id)
                        .put("time", time.toString())
                        .put("cluster", cluster));
        for (Part part : partitions) {
            var blocks = new JsonObject();
            part.blocks()
                    .forEach(
                            (number, list) ->
                                    blocks.put(
                                            number.toString(),
                                            new JsonArray(
                                                    list.stream().map(Block::toJson).toList())));
            writeLine(out, new JsonObject().put("snapshot", part.snapshot()).put("blocks", blocks));
        }
        file.write(lastLine(out.getChecksum()).getBytes(StandardCharsets.UTF_8));
    }

    private static void writeLine(OutputStream out, JsonObject line) throws IOException {
        out.write((line.encode() + "\n").getBytes(StandardCharsets.UTF_8));
    }

    private static String lastLine(Checksum checksum) {
        return "{\"crc32c\":" + checksum.getValue() + "}\n";
    }

    /**
     * @throws IllegalArgumentException with the end of a sentence about the file, if it cannot be
     *     used
     */
    static BackupManifest read(byte[] bytes) {
        int end = Math.max(0, bytes.length - 1);
        while (end > 0 && bytes[end - 1] != '\n') {
            end--;
        }
        var checksum = new CRC32C();
        checksum.update(bytes, 0, end);
        if (end == 0
                || !lastLine(checksum)
                        .equals(
                                new String(
                                        bytes, end, bytes.length - end, StandardCharsets.UTF_8))) {
            throw new IllegalArgumentException("is damaged: its checksum does not match");
        }
        try {
            return parse(
                    new String(bytes, 0, end, StandardCharsets.UTF_8)
                            .lines()
                            .map(JsonObject::new)
                            .iterator());
        } catch (DecodeException
                | ClassCastException
                | NullPointerException
                | IndexOutOfBoundsException
                | DateTimeException invalid) {
            throw new IllegalArgumentException("is not a manifest of format " + FORMAT, invalid);
        }
    }

    private static BackupManifest parse(Iterator<JsonObject> lines) {
        JsonObject header = lines.next();
        int format = header.getInteger("walrus_backup");
        if (format != FORMAT) {
            throw new IllegalArgumentException(
                    "has format %d, but this release reads only format %d; use a newer release"
                            .formatted(format, FORMAT));
        }
        var partitions = new ArrayList<Part>();
        lines.forEachRemaining(line -> partitions.add(parsePart(line)));
        return new BackupManifest(
                header.getString("id"),
                Instant.parse(header.getString("time")),
                header.getJsonObject("cluster"),
                partitions);
    }

    private static Part parsePart(JsonObject line) {
        var part = new Part(line.getJsonObject("snapshot"), new TreeMap<>());
        JsonObject blocks = line.getJsonObject("blocks");
        for (String number : blocks.fieldNames()) {
            part.blocks()
                    .put(
                            Integer.valueOf(number),
                            blocks.getJsonArray(number).stream()
                                    .map(json -> Block.of((JsonArray) json))
                                    .toList());
        }
        for (Segment segment : part.segments()) {
            if (part.missing(segment) != 0) {
                throw new IllegalArgumentException(
                        "is incomplete: it does not list all entries of " + part.describe(segment));
            }
        }
        return part;
    }
}
