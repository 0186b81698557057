package io.walrus.cli.backup;

import static io.walrus.cli.output.EntryWriter.counted;
import static io.walrus.cli.output.EntryWriter.countedInThousands;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.Policy;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.Partition;
import io.walrus.report.ReportJson;
import io.walrus.text.ByteSize;
import io.walrus.text.JsonText;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import java.util.zip.Checksum;

/**
 * One snapshot: everything except the entries, and which blocks hold those. The file has a header
 * line, one line for each partition, and a last line with the checksum of the others.
 *
 * <ul>
 *   <li>first: {@code walrus_backup} (the format version, 2 or 3), the {@code id} and start {@code
 *       time} of the run, and {@code cluster}, as {@code CATALOG} returns it.
 *   <li>one per partition: {@code snapshot}, as {@code SNAPSHOT} or {@code SNAPX} returns it, and
 *       {@code blocks}, which maps each segment number to its blocks in order. A block is {@code
 *       [sha256, bytes, entries]}, followed by the number of {@code holes} if it has any, or by
 *       {@code file} and {@code position} if it came from a data file.
 *   <li>last: {@code crc32c}, the checksum of all earlier lines.
 * </ul>
 *
 * <p>In format 1, {@code manifest.jsonl} is the only manifest. Its blocks are {@code [file,
 * position, bytes, entries, crc32c]}, and the data files hold blocks without headers. The first new
 * snapshot copies that manifest unchanged into {@code snapshots}. If one of its blocks is later
 * copied into a pack, the header has the SHA-256 of the text {@code CRC FILE POSITION}, with the
 * CRC in eight hexadecimal digits.
 *
 * @param number the number of the snapshot in its directory, which is not part of the file
 * @param id differs for every run, so that a restore cannot be resumed with another snapshot
 * @param time when the run began
 * @param cluster the settings of the source, as CATALOG returned them
 * @param policy the users, ACLs and quotas, which the first line has if there are any
 */
record BackupManifest(
        int number,
        String id,
        Instant time,
        JsonObject cluster,
        List<Part> partitions,
        Optional<Policy> policy) {

    /** The newest format, which differs from format 2 only in that blocks may be compressed. */
    static final int FORMAT = 3;

    static final int UNCOMPRESSED_FORMAT = 2;
    static final String DAMAGED = "is damaged: its checksum does not match";

    private static final String HEADER_START = "{\"walrus_backup\":";
    private static final Pattern INTERNAL = Pattern.compile("__group\\.([0-9]{1,18})\\.(.+)");

    /** A group in one partition. */
    record Group(long partitionId, String name) {
        /** The name of the topic with the group's state, if the partition had that id. */
        String topicFor(long id) {
            return "__group." + id + "." + name;
        }
    }

    /**
     * One partition. While it is being copied, one thread at a time changes it.
     *
     * @param snapshot the reply to SNAPSHOT
     * @param blocks the blocks of each segment in order, by segment number
     */
    record Part(JsonObject snapshot, SortedMap<Integer, List<BackupBlock>> blocks) {
        String name() {
            return snapshot.getString("name");
        }

        long id() {
            return snapshot.getLong("id");
        }

        String topic() {
            return Partition.of(name()).topic();
        }

        /** The configured number of replicas, or 0 for the cluster's default. */
        int replicas() {
            return snapshot.getJsonObject("settings").getInteger("replicas");
        }

        boolean isSameAs(Part other) {
            return id() == other.id() && name().equals(other.name());
        }

        boolean isInternal() {
            return BackupManifest.isInternal(name());
        }

        /** The group whose state it holds, if any. */
        Optional<Group> group() {
            return Optional.of(INTERNAL.matcher(name()))
                    .filter(Matcher::matches)
                    .map(name -> new Group(Long.parseLong(name.group(1)), name.group(2)))
                    .filter(group -> group.partitionId() > 0);
        }

        long entries() {
            return blocks.values().stream().mapToLong(BackupBlock::entriesIn).sum();
        }

        List<Segment> segments() {
            return snapshot.getJsonArray("segments").stream()
                    .map(json -> new Segment((JsonObject) json))
                    .toList();
        }

        List<BackupBlock> blocksOf(Segment segment) {
            return blocks.getOrDefault(segment.number(), List.of());
        }

        NavigableMap<Long, BackupBlock> blocksByOffset(Segment segment) {
            var byOffset = new TreeMap<Long, BackupBlock>();
            putByOffset(blocksOf(segment), 0, byOffset);
            return byOffset;
        }

        /** The blocks of all segments, which does not depend on how segments were merged. */
        NavigableMap<Long, BackupBlock> blocksByTopicOffset() {
            var byOffset = new TreeMap<Long, BackupBlock>();
            long base = baseOffset();
            for (Segment segment : segments()) {
                putByOffset(blocksOf(segment), base, byOffset);
                base += segment.count();
            }
            return byOffset;
        }

        private static void putByOffset(
                List<BackupBlock> blocks, long first, Map<Long, BackupBlock> byOffset) {
            long offset = first;
            for (BackupBlock block : blocks) {
                byOffset.put(offset, block);
                offset += block.span();
            }
        }

        long baseOffset() {
            return snapshot.getLong("base_offset", 0L);
        }

        /** The generation of the latest compaction pass that has begun, or 0. */
        long pass() {
            return snapshot.getJsonObject("compaction", JsonObject.of()).getLong("generation", 0L);
        }

        /** The number of offsets in the segments that the latest pass has published. */
        long passProgress() {
            return segments().stream()
                    .filter(segment -> segment.isCompacted() && segment.generation() == pass())
                    .mapToLong(Segment::count)
                    .sum();
        }

        /** Whether its sealed segments are stored in compressed form. */
        boolean isCompressed() {
            JsonObject configs = snapshot.getJsonObject("settings").getJsonObject("configs");
            return !isInternal()
                    && !"uncompressed".equals(configs.getString(ConfigCommand.COMPRESSION_TYPE));
        }

        /** Whether a pass may have removed records by key, and not merely merged segments. */
        boolean mayHaveLostKeys() {
            return snapshot.getJsonObject("compaction", JsonObject.of())
                                    .getLong("cleaned_offset", 0L)
                            > 0
                    || segments().stream().anyMatch(Segment::mayHaveLostKeys);
        }

        /** Whether a pass has begun to compact or merge segments, even if it has rewritten none. */
        boolean isCompacted() {
            return pass() > 0 || segments().stream().anyMatch(Segment::isCompacted);
        }

        /** Whether it has the segment of another snapshot, and no compaction lies between them. */
        boolean hasSameGeneration(Segment segment) {
            return segments().stream()
                    .anyMatch(
                            own ->
                                    own.number() == segment.number()
                                            && Objects.equals(
                                                    own.json().getValue("compacted"),
                                                    segment.json().getValue("compacted")));
        }

        /**
         * Returns the blocks that make up all of a segment of a later snapshot, or none. They may
         * be those of the segments that were merged into it, unless the merge removed entries.
         */
        List<BackupBlock> completeCopyOf(Part later, Segment segment) {
            List<BackupBlock> found = List.of();
            if (hasSameGeneration(segment)) {
                found = blocksOf(segment);
            } else if (segment.isCompacted() && !segment.mayHaveLostKeys()) {
                found = blocksWithin(later.baseOffsetOf(segment), segment.count());
            }
            return BackupBlock.spanOf(found) == segment.count()
                            && BackupBlock.entriesIn(found) == segment.entries()
                    ? found
                    : List.of();
        }

        /**
         * Returns the blocks that overlap a segment which the cluster has since cut out of a larger
         * one, by their offsets in it. The first offset may be negative.
         */
        NavigableMap<Long, BackupBlock> blocksAround(Part later, Segment segment) {
            var found = new TreeMap<Long, BackupBlock>();
            if (blocks.isEmpty() || !segment.isCompacted() || segment.mayHaveLostKeys()) {
                return found;
            }
            long start = baseOffset() - later.baseOffsetOf(segment);
            for (Segment own : segments()) {
                if (own.count() > segment.count()
                        && start <= 0
                        && start + own.count() >= segment.count()) {
                    for (var block : blocksByOffset(own).entrySet()) {
                        long offset = start + block.getKey();
                        if (offset < segment.count() && offset + block.getValue().span() > 0) {
                            found.put(offset, block.getValue());
                        }
                    }
                }
                start += own.count();
            }
            return found;
        }

        private List<BackupBlock> blocksWithin(long base, long count) {
            return blocksByTopicOffset().subMap(base, base + count).entrySet().stream()
                    .filter(block -> block.getKey() + block.getValue().span() <= base + count)
                    .map(Map.Entry::getValue)
                    .toList();
        }

        long trimmedOffsets(Segment segment) {
            long start =
                    snapshot.getJsonObject("trim", JsonObject.of()).getLong("topic_offset", 0L);
            return Math.max(0, start - baseOffsetOf(segment));
        }

        private long baseOffsetOf(Segment segment) {
            return baseOffset()
                    + segments().stream()
                            .filter(own -> own.number() < segment.number())
                            .mapToLong(Segment::count)
                            .sum();
        }

        /** The blocks at the start of a segment that both have. */
        List<BackupBlock> sharedBlocks(Part other, Segment segment) {
            List<BackupBlock> own = blocksOf(segment);
            List<BackupBlock> others = other.blocksOf(segment);
            int shared = 0;
            while (shared < Math.min(own.size(), others.size())
                    && own.get(shared).isSameAs(others.get(shared))) {
                shared++;
            }
            return own.subList(0, shared);
        }

        /** The number of offsets that remain to be copied. */
        long missing(Segment segment) {
            return segment.isLost() ? 0 : segment.count() - BackupBlock.spanOf(blocksOf(segment));
        }

        long missing() {
            return segments().stream().mapToLong(this::missing).sum();
        }

        /**
         * Whether the cluster has found another lost segment since an earlier state, or has
         * unfolded a segment to find its bad object.
         */
        boolean hasFoundLossSince(Part earlier) {
            var known = new TreeSet<>(earlier.segments().stream().map(Segment::number).toList());
            boolean isUnfolded =
                    segments().stream()
                            .map(Segment::number)
                            .anyMatch(number -> number < known.last() && !known.contains(number));
            return isUnfolded || lostCount() > earlier.lostCount();
        }

        private long lostCount() {
            return segments().stream().filter(Segment::isLost).count();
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

        /** The number of offsets, including holes. */
        long count() {
            return json.getLong("count");
        }

        boolean isCompacted() {
            return json.containsKey("compacted");
        }

        boolean mayHaveLostKeys() {
            return isCompacted()
                    && !json.getJsonObject("compacted").getBoolean("merge_only", false);
        }

        /** 0 unless it is compacted. */
        long generation() {
            return isCompacted() ? json.getJsonObject("compacted").getLong("generation") : 0;
        }

        /** The number of original segments whose places it has. */
        int parts() {
            return isCompacted() ? json.getJsonObject("compacted").getJsonArray("parts").size() : 1;
        }

        /** The offsets at which the original segments begin. */
        NavigableSet<Long> partStarts() {
            var starts = new TreeSet<>(List.of(0L));
            if (isCompacted()) {
                json.getJsonObject("compacted")
                        .getJsonArray("parts")
                        .forEach(part -> starts.add(((JsonArray) part).getLong(1)));
            }
            return starts;
        }

        /** Whether the cluster stored it compressed, whatever the topic's setting was by then. */
        Optional<Boolean> wasCompressed() {
            return Optional.ofNullable(json.getBoolean("compressed"));
        }

        /** The size of its objects in the cluster's store, or 0 if it had none. */
        long remoteBytes() {
            return json.getLong("remote_bytes", 0L);
        }

        void markCompressed(boolean isCompressed) {
            json.put("compressed", isCompressed);
        }

        /** The segment must be merged or compacted. */
        void setEntries(long entries) {
            json.getJsonObject("compacted").put("records", entries);
        }

        /** The number of entries that a copy must have. */
        long entries() {
            return isCompacted() ? json.getJsonObject("compacted").getLong("records") : count();
        }

        boolean isLost() {
            return json.getBoolean("lost", false);
        }

        /** Whether it is lost, and an operator has accepted that. */
        boolean isGivenUp() {
            return json.getBoolean("given_up", false);
        }

        /** Records that the snapshot has the entries, although the cluster has lost them. */
        void markPresent() {
            List.of("lost", "given_up", "skipped", "newest_millis").forEach(json::remove);
        }
    }

    /** Whether a partition holds the state of a group, or the offsets of Kafka groups. */
    static boolean isInternal(String partition) {
        return INTERNAL.matcher(partition).matches();
    }

    /** Whether a cluster has transaction coordinators, given its settings from CATALOG. */
    static boolean hasTransactions(JsonObject cluster) {
        return cluster.getBoolean("transactions", false);
    }

    /** Whether entries or the state of groups may be in the formats of transactions. */
    boolean hasTransactions() {
        return hasTransactions(cluster)
                || partitions.stream()
                        .anyMatch(part -> part.snapshot().containsKey("transactions"));
    }

    String clusterId() {
        return cluster.getString("id");
    }

    BackupManifest withPartitions(List<Part> others) {
        return new BackupManifest(number, id, time, cluster, others, policy);
    }

    Map<Long, Part> partitionsById() {
        return partitions.stream().collect(Collectors.toMap(Part::id, part -> part));
    }

    List<BackupBlock> blocks() {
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

    SortedSet<String> topics() {
        return partitions.stream()
                .filter(part -> !part.isInternal())
                .map(Part::topic)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    long entries() {
        return partitions.stream()
                .filter(part -> !part.isInternal())
                .mapToLong(Part::entries)
                .sum();
    }

    long bytes() {
        return blocks().stream().mapToLong(BackupBlock::bytes).sum();
    }

    /** A summary such as "3 topics, 1,200 entries, 1.5 MiB". */
    String summary() {
        return "%s, %s, %s"
                .formatted(
                        countedInThousands(topics().size(), "topic"),
                        counted(entries()),
                        ByteSize.text(bytes()));
    }

    /** Text such as "snapshots 1, 2, 5". */
    static String named(List<Integer> numbers) {
        if (numbers.isEmpty()) {
            return "no snapshot";
        }
        return numbers.stream()
                .map(String::valueOf)
                .collect(
                        Collectors.joining(
                                ", ", numbers.size() == 1 ? "snapshot " : "snapshots ", ""));
    }

    /** A manifest that has only the format, so that an earlier release asks for a newer one. */
    static byte[] marker(int format) {
        String header = HEADER_START + format + "}\n";
        var checksum = new CRC32C();
        checksum.update(header.getBytes(StandardCharsets.UTF_8));
        return (header + lastLine(checksum)).getBytes(StandardCharsets.UTF_8);
    }

    void write(OutputStream file, int format) throws IOException {
        var out = new CheckedOutputStream(file, new CRC32C());
        var header =
                new JsonObject()
                        .put("walrus_backup", format)
                        .put("id", id)
                        .put("time", time.toString())
                        .put("cluster", cluster);
        policy.ifPresent(rights -> header.put("policy", ReportJson.write(rights)));
        writeLine(out, header);
        for (Part part : partitions) {
            var blocks = new JsonObject();
            part.blocks()
                    .forEach(
                            (number, list) ->
                                    blocks.put(
                                            number.toString(),
                                            new JsonArray(
                                                    list.stream()
                                                            .map(BackupBlock::toJson)
                                                            .toList())));
            writeLine(out, new JsonObject().put("snapshot", part.snapshot()).put("blocks", blocks));
        }
        file.write(lastLine(out.getChecksum()).getBytes(StandardCharsets.UTF_8));
    }

    private static void writeLine(OutputStream out, JsonObject line) throws IOException {
        out.write((JsonText.encode(line) + "\n").getBytes(StandardCharsets.UTF_8));
    }

    private static String lastLine(Checksum checksum) {
        return "{\"crc32c\":" + checksum.getValue() + "}\n";
    }

    /** Whether a manifest or a marker starts like one of the newest format. */
    static boolean hasNewestFormat(byte[] file) {
        byte[] start = (HEADER_START + FORMAT).getBytes(StandardCharsets.UTF_8);
        return Arrays.equals(Arrays.copyOf(file, start.length), start);
    }

    static boolean hasValidChecksum(byte[] bytes) {
        int end = lastLineAt(bytes);
        var checksum = new CRC32C();
        checksum.update(bytes, 0, end);
        return end > 0
                && lastLine(checksum)
                        .equals(new String(bytes, end, bytes.length - end, StandardCharsets.UTF_8));
    }

    private static int lastLineAt(byte[] bytes) {
        int at = Math.max(0, bytes.length - 1);
        while (at > 0 && bytes[at - 1] != '\n') {
            at--;
        }
        return at;
    }

    /**
     * @throws IllegalArgumentException with the end of a sentence about the file, if it cannot be
     *     used
     */
    static BackupManifest read(int number, byte[] bytes) {
        if (!hasValidChecksum(bytes)) {
            throw new IllegalArgumentException(DAMAGED);
        }
        try {
            return parse(
                    number,
                    new String(bytes, 0, lastLineAt(bytes), StandardCharsets.UTF_8)
                            .lines()
                            .map(JsonText::parseObject)
                            .iterator());
        } catch (DecodeException
                | ClassCastException
                | NullPointerException
                | IndexOutOfBoundsException
                | DateTimeException invalid) {
            throw new IllegalArgumentException("is not the manifest of a backup", invalid);
        }
    }

    private static BackupManifest parse(int number, Iterator<JsonObject> lines) {
        JsonObject header = lines.next();
        int format = header.getInteger("walrus_backup");
        if (format < 1 || format > FORMAT) {
            throw new IllegalArgumentException(
                    "has format %d, but this release reads only formats 1 to %d; use a newer release"
                            .formatted(format, FORMAT));
        }
        var partitions = new ArrayList<Part>();
        lines.forEachRemaining(line -> partitions.add(parsePart(line, format)));
        return new BackupManifest(
                number,
                header.getString("id"),
                Instant.parse(header.getString("time")),
                header.getJsonObject("cluster"),
                partitions,
                Optional.ofNullable(header.getJsonObject("policy"))
                        .map(json -> ReportJson.read(json, Policy.class)));
    }

    private static Part parsePart(JsonObject line, int format) {
        var part = new Part(line.getJsonObject("snapshot"), new TreeMap<>());
        JsonObject blocks = line.getJsonObject("blocks");
        for (String number : blocks.fieldNames()) {
            part.blocks()
                    .put(
                            Integer.valueOf(number),
                            blocks.getJsonArray(number).stream()
                                    .map(json -> BackupBlock.of((JsonArray) json, format))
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
