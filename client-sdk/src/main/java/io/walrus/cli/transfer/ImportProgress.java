package io.walrus.cli.transfer;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryLine;
import io.walrus.client.AppendId;
import io.walrus.client.KeyedEntry;
import io.walrus.internal.store.AtomicFile;
import io.walrus.protocol.Partitioner;
import io.walrus.text.JsonText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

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
 * @param routing how that batch was split among the partitions
 * @param positions for partition 0, and for every other partition that entries were sent to
 */
record ImportProgress(
        String topic,
        long topicId,
        long producer,
        long lines,
        long entries,
        long checksum,
        int sent,
        Routing routing,
        Map<Integer, Position> positions) {

    /**
     * The progress within one partition.
     *
     * @param entries how many are stored, which is the sequence number of the next
     * @param segment the first segment that may hold the entries that were sent last
     */
    record Position(long entries, int segment) {}

    /**
     * Chooses the partition of an imported entry. The choice depends only on the arguments, so that
     * a resumed import splits its last batch exactly as the interrupted one did.
     *
     * @param partitions the number of partitions to import into
     * @param repartitions whether keys decide the partition, even for lines that name one
     */
    record Routing(int partitions, boolean repartitions) {

        /** Entries without a key stay together in runs, which keeps the requests large. */
        private static final int RUN_ENTRIES = 1_000;

        /**
         * @param index how many entries of the input precede this one
         * @throws IllegalArgumentException if the line names a partition that does not exist
         */
        int partitionOf(EntryLine line, long index, String topic) {
            Integer named = line.partition();
            if (named != null && !repartitions) {
                if (named >= partitions) {
                    throw new IllegalArgumentException(
                            ("the entry belongs to partition %d, but %s has %s; add partitions with 'walrus"
                                            + " topic partitions %s N', or use --repartition to choose partitions by key%s")
                                    .formatted(
                                            named,
                                            topic,
                                            partitions == 1
                                                    ? "only partition 0"
                                                    : "partitions 0 to " + (partitions - 1),
                                            topic,
                                            line.partitions() == 0
                                                    ? ""
                                                    : ". If the topic is read by key, use --keep-growth instead of adding partitions"));
                }
                return named;
            }
            Buffer key = partitions == 1 ? null : KeyedEntry.keyOf(line.record());
            if (key != null) {
                return Partitioner.ofKey(key, partitions);
            }
            return (int) ((named == null ? index / RUN_ENTRIES : named) % partitions);
        }
    }

    static ImportProgress start(String topic, long topicId, Routing routing, int segment) {
        long producer = AppendId.first(topicId, segment).producer();
        return new ImportProgress(
                topic, topicId, producer, 0, 0, 0, 0, routing, Map.of(0, new Position(0, segment)));
    }

    /** Before a batch is sent. */
    ImportProgress sending(int count, Routing split, Map<Integer, Position> before) {
        return new ImportProgress(
                topic,
                topicId,
                producer,
                lines,
                entries,
                checksum,
                count,
                split,
                Map.copyOf(before));
    }

    /** After it was stored. */
    ImportProgress stored(long linesNow, long checksumNow, Map<Integer, Position> after) {
        return new ImportProgress(
                topic,
                topicId,
                producer,
                linesNow,
                entries + sent,
                checksumNow,
                0,
                routing,
                Map.copyOf(after));
    }

    /** A file of an earlier release has only the segment of partition 0. */
    static ImportProgress read(Path file) throws IOException {
        try {
            JsonObject json = JsonText.parseObject(Files.readString(file));
            var positions = new HashMap<Integer, Position>();
            long inFirst = json.getLong("entries");
            for (Object element : json.getJsonArray("others", new JsonArray())) {
                var other = (JsonObject) element;
                positions.put(
                        other.getInteger("partition"),
                        new Position(other.getLong("entries"), other.getInteger("segment")));
                inFirst -= other.getLong("entries");
            }
            positions.put(0, new Position(inFirst, json.getInteger("segment")));
            return new ImportProgress(
                    json.getString("topic"),
                    json.getLong("topicId"),
                    json.getLong("producer"),
                    json.getLong("lines"),
                    json.getLong("entries"),
                    json.getLong("checksum"),
                    json.getInteger("sent"),
                    new Routing(
                            Math.max(1, json.getInteger("partitions", 1)),
                            json.getBoolean("repartitions", false)),
                    positions);
        } catch (DecodeException | ClassCastException | NullPointerException strange) {
            throw CliFailure.misused(
                    file
                            + " is not a valid progress file; remove it to import from the first line");
        }
    }

    /** Returns when it is on the disk. */
    void write(Path file) throws IOException {
        var others = new JsonArray();
        positions.forEach(
                (partition, position) -> {
                    if (partition > 0) {
                        others.add(
                                new JsonObject()
                                        .put("partition", partition)
                                        .put("entries", position.entries())
                                        .put("segment", position.segment()));
                    }
                });
        JsonObject json =
                new JsonObject()
                        .put("topic", topic)
                        .put("topicId", topicId)
                        .put("producer", producer)
                        .put("lines", lines)
                        .put("entries", entries)
                        .put("checksum", checksum)
                        .put("sent", sent)
                        .put("segment", positions.get(0).segment())
                        .put("partitions", routing.partitions())
                        .put("repartitions", routing.repartitions())
                        .put("others", others);
        AtomicFile.write(file, ".new", out -> out.write(JsonText.toBuffer(json).getBytes()));
    }
}
