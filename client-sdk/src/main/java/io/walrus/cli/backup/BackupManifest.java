package io.walrus.cli.backup;

import static io.walrus.cli.output.EntryWriter.counted;
import static io.walrus.cli.output.EntryWriter.countedInThousands;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.JsonDocument;
import io.walrus.internal.Policy;
import io.walrus.internal.backup.ClusterSettings;
import io.walrus.internal.backup.SavedPartition;
import io.walrus.internal.backup.SavedSegment;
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
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import java.util.zip.Checksum;

/**
 * One snapshot: everything except the entries, and which blocks hold those. The file has a header
 * line, one line for each partition, and a last line with the checksum of the others.
 *
 * <ul>
 *   <li>first: {@code walrus_backup} (the format version, 2 to 4), the {@code id} and start {@code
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
        ClusterSettings cluster,
        List<Part> partitions,
        Optional<Policy> policy) {

    /** The newest format of a whole backup. Unlike in format 2, its blocks may be compressed. */
    static final int FORMAT = 3;

    /**
     * Format 3, for a snapshot that {@linkplain #featureLevel needs a feature level}. Releases
     * before 0.7.0 would restore it into any cluster, so they must refuse it.
     */
    private static final int LEVEL_FORMAT = 4;

    static final int UNCOMPRESSED_FORMAT = 2;
    static final String DAMAGED = "is damaged: its checksum does not match";

    private static final String HEADER_START = "{\"walrus_backup\":";
    private static final Pattern INTERNAL = Pattern.compile("__group\\.([0-9]{1,18})\\.(.+)");

    /** The start of the first line, which every format has. */
    private record Version(int walrusBackup) implements JsonDocument, ReportJson.Inline {}

    private record Header(
            Version version,
            String id,
            String time,
            ClusterSettings cluster,
            Optional<Policy> policy)
            implements JsonDocument {}

    /** The items of a block depend on the format, so {@link BackupBlock} converts them. */
    private record PartLine(SavedPartition snapshot, Map<Integer, List<JsonArray>> blocks)
            implements JsonDocument {}

    /** A group in one partition. */
    record Group(long partitionId, String name) {
        /** The name of the topic with the group's state, if the partition had that id. */
        String topicFor(long id) {
            return "__group." + id + "." + name;
        }
    }

    /** One partition. While it is being copied, one thread at a time changes its blocks. */
    static final class Part {
        private final SortedMap<Integer, List<BackupBlock>> blocks;
        private final List<SavedSegment> segments;
        private final Map<Integer, Integer> indexByNumber = new HashMap<>();
        private final SavedPartition snapshot;

        Part(SavedPartition saved, SortedMap<Integer, List<BackupBlock>> blocks) {
            this.blocks = blocks;
            this.segments = new ArrayList<>(saved.segments());
            this.snapshot =
                    saved.withSegments(saved.baseOffset(), Collections.unmodifiableList(segments));
            for (int at = 0; at < segments.size(); at++) {
                indexByNumber.put(segments.get(at).number(), at);
            }
        }

        /** A view that shows each {@link #update}. */
        SavedPartition snapshot() {
            return snapshot;
        }

        /** The blocks of each segment in order, by segment number. */
        SortedMap<Integer, List<BackupBlock>> blocks() {
            return blocks;
        }

        /**
         * Replaces the segment that has the same number. Different segments may be replaced at
         * once.
         */
        void update(SavedSegment changed) {
            segments.set(Objects.requireNonNull(indexByNumber.get(changed.number())), changed);
        }

        String name() {
            return snapshot.name();
        }

        long id() {
            return snapshot.id();
        }

        String topic() {
            return Partition.of(name()).topic();
        }

        /** The configured number of replicas, or 0 for the cluster's default. */
        int replicas() {
            return snapshot.settings().replicas();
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

        List<SavedSegment> segments() {
            return snapshot.segments();
        }

        List<BackupBlock> blocksOf(SavedSegment segment) {
            return blocks.getOrDefault(segment.number(), List.of());
        }

        NavigableMap<Long, BackupBlock> blocksByOffset(SavedSegment segment) {
            var byOffset = new TreeMap<Long, BackupBlock>();
            putByOffset(blocksOf(segment), 0, byOffset);
            return byOffset;
        }

        /** The blocks of all segments, which does not depend on how segments were merged. */
        NavigableMap<Long, BackupBlock> blocksByTopicOffset() {
            var byOffset = new TreeMap<Long, BackupBlock>();
            long base = baseOffset();
            for (SavedSegment segment : segments()) {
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
            return snapshot.baseOffset();
        }

        /** The generation of the latest compaction pass that has begun, or 0. */
        long pass() {
            return snapshot.compaction().map(SavedPartition.Compaction::generation).orElse(0L);
        }

        /** The number of offsets in the segments that the latest pass has published. */
        long passProgress() {
            return segments().stream()
                    .filter(segment -> segment.isCompacted() && segment.generation() == pass())
                    .mapToLong(SavedSegment::count)
                    .sum();
        }

        /** Whether its sealed segments are stored in compressed form. */
        boolean isCompressed() {
            Map<String, String> configs = snapshot.settings().configs();
            return !isInternal()
                    && !"uncompressed".equals(configs.get(ConfigCommand.COMPRESSION_TYPE));
        }

        /** Whether a pass may have removed records by key, and not merely merged segments. */
        boolean mayHaveLostKeys() {
            return snapshot.compaction().filter(passes -> passes.cleanedOffset() > 0).isPresent()
                    || segments().stream().anyMatch(SavedSegment::mayHaveLostKeys);
        }

        /** Whether a pass has begun to compact or merge segments, even if it has rewritten none. */
        boolean isCompacted() {
            return pass() > 0 || segments().stream().anyMatch(SavedSegment::isCompacted);
        }

        /** Whether it has the segment of another snapshot, and no compaction lies between them. */
        boolean hasSameGeneration(SavedSegment segment) {
            return segments().stream()
                    .filter(own -> own.number() == segment.number())
                    .anyMatch(own -> own.compacted().equals(segment.compacted()));
        }

        /**
         * Returns the blocks that make up all of a segment of a later snapshot, or none. They may
         * be those of the segments that were merged into it, unless the merge removed entries.
         */
        List<BackupBlock> completeCopyOf(Part later, SavedSegment segment) {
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
        NavigableMap<Long, BackupBlock> blocksAround(Part later, SavedSegment segment) {
            var found = new TreeMap<Long, BackupBlock>();
            if (blocks.isEmpty() || !segment.isCompacted() || segment.mayHaveLostKeys()) {
                return found;
            }
            long start = baseOffset() - later.baseOffsetOf(segment);
            for (SavedSegment own : segments()) {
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

        /** The topic offset up to which it was trimmed, or 0. */
        long trimOffset() {
            return snapshot.trim().map(SavedPartition.Trim::topicOffset).orElse(0L);
        }

        long trimmedOffsets(SavedSegment segment) {
            return Math.max(0, trimOffset() - baseOffsetOf(segment));
        }

        private long baseOffsetOf(SavedSegment segment) {
            return baseOffset()
                    + segments().stream()
                            .filter(own -> own.number() < segment.number())
                            .mapToLong(SavedSegment::count)
                            .sum();
        }

        /** The blocks at the start of a segment that both have. */
        List<BackupBlock> sharedBlocks(Part other, SavedSegment segment) {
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
        long missing(SavedSegment segment) {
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
            var known =
                    new TreeSet<>(earlier.segments().stream().map(SavedSegment::number).toList());
            boolean isUnfolded =
                    segments().stream()
                            .map(SavedSegment::number)
                            .anyMatch(number -> number < known.last() && !known.contains(number));
            return isUnfolded || lostCount() > earlier.lostCount();
        }

        private long lostCount() {
            return segments().stream().filter(SavedSegment::isLost).count();
        }

        String describe(SavedSegment segment) {
            return "segment %d of %s".formatted(segment.number(), name());
        }
    }

    /** Whether a partition holds the state of a group, or the offsets of Kafka groups. */
    static boolean isInternal(String partition) {
        return INTERNAL.matcher(partition).matches();
    }

    /** Whether entries or the state of groups may be in the formats of transactions. */
    boolean hasTransactions() {
        return cluster.hasTransactions()
                || partitions.stream().anyMatch(part -> part.snapshot().transactions().isPresent());
    }

    /** The feature level that its partitions ask for, or 0. */
    int featureLevel() {
        return partitions.stream().mapToInt(part -> part.snapshot().featureLevel()).max().orElse(0);
    }

    String clusterId() {
        return cluster.id().orElse("");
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
                                        .filter(SavedSegment::isLost)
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
        var version = new Version(format == FORMAT && featureLevel() > 0 ? LEVEL_FORMAT : format);
        writeLine(out, new Header(version, id, time.toString(), cluster, policy));
        for (Part part : partitions) {
            var blocks = new TreeMap<Integer, List<JsonArray>>();
            for (var segment : part.blocks().entrySet()) {
                blocks.put(
                        segment.getKey(),
                        segment.getValue().stream().map(BackupBlock::toJson).toList());
            }
            writeLine(out, new PartLine(part.snapshot(), blocks));
        }
        file.write(lastLine(out.getChecksum()).getBytes(StandardCharsets.UTF_8));
    }

    private static void writeLine(OutputStream out, Record line) throws IOException {
        out.write(
                (JsonText.encode(ReportJson.write(line)) + "\n").getBytes(StandardCharsets.UTF_8));
    }

    private static String lastLine(Checksum checksum) {
        return "{\"crc32c\":" + checksum.getValue() + "}\n";
    }

    /** Whether a manifest or a marker starts like one whose blocks may be compressed. */
    static boolean hasNewestFormat(byte[] file) {
        return IntStream.of(FORMAT, LEVEL_FORMAT)
                .mapToObj(format -> (HEADER_START + format).getBytes(StandardCharsets.UTF_8))
                .anyMatch(start -> Arrays.equals(Arrays.copyOf(file, start.length), start));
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
        } catch (DecodeException invalid) {
            throw new IllegalArgumentException(
                    "is not the manifest of a backup: " + BackupCalls.reasonOf(invalid), invalid);
        } catch (ClassCastException
                | NullPointerException
                | IndexOutOfBoundsException
                | DateTimeException invalid) {
            throw new IllegalArgumentException("is not the manifest of a backup", invalid);
        }
    }

    private static BackupManifest parse(int number, Iterator<JsonObject> lines) {
        JsonObject first = lines.next();
        int format = ReportJson.read(first, Version.class).walrusBackup();
        if (format < 1 || format > LEVEL_FORMAT) {
            throw new IllegalArgumentException(
                    "has format %d, but this release reads only formats 1 to %d; use a newer release"
                            .formatted(format, LEVEL_FORMAT));
        }
        Header header = ReportJson.read(first, Header.class);
        var partitions = new ArrayList<Part>();
        lines.forEachRemaining(
                line -> partitions.add(partOf(ReportJson.read(line, PartLine.class), format)));
        return new BackupManifest(
                number,
                header.id(),
                Instant.parse(header.time()),
                header.cluster(),
                partitions,
                header.policy());
    }

    private static Part partOf(PartLine line, int format) {
        var blocks = new TreeMap<Integer, List<BackupBlock>>();
        for (var segment : line.blocks().entrySet()) {
            blocks.put(
                    segment.getKey(),
                    segment.getValue().stream().map(json -> BackupBlock.of(json, format)).toList());
        }
        var part = new Part(line.snapshot(), blocks);
        for (SavedSegment segment : part.segments()) {
            if (part.missing(segment) != 0) {
                throw new IllegalArgumentException(
                        "is incomplete: it does not list all entries of " + part.describe(segment));
            }
        }
        return part;
    }
}
