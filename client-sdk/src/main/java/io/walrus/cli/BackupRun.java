package io.walrus.cli;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.BackupManifest.Block;
import io.walrus.cli.BackupManifest.Part;
import io.walrus.cli.BackupManifest.Segment;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@code walrus backup}, which copies what the directory's previous backup lacks.
 *
 * <p>The state of groups is copied before the topics are even listed. It therefore never refers to
 * an entry or a dead letter that the backup lacks.
 */
final class BackupRun {

    private static final int READ_BYTES = 512 << 10;

    /** How often a partition's copy may be overtaken by the removal of its segments. */
    private static final int SNAPSHOTS_MAX = 20;

    private static final Pattern GROUP_STATE = Pattern.compile("__group\\.([1-9][0-9]{0,17})\\..+");

    private final BackupCalls calls;
    private final BackupDirectory directory;
    private final CliStreams streams;
    private final boolean skipsLost;

    /**
     * The previous backup and this one, by partition id. An id is never reused within a cluster.
     */
    private final Map<Long, Part> previous = new HashMap<>();

    private final SortedMap<Long, Part> parts = new ConcurrentSkipListMap<>();

    private final Set<String> deleted = new ConcurrentSkipListSet<>();
    private final AtomicLong copiedBytes = new AtomicLong();

    BackupRun(BackupCalls calls, BackupDirectory directory, CliStreams streams, boolean skipsLost) {
        this.calls = calls;
        this.directory = directory;
        this.streams = streams;
        this.skipsLost = skipsLost;
    }

    /** Returns the new backup once it is durable. */
    BackupManifest run() throws IOException {
        Instant time = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        JsonObject source = catalog(Long.MAX_VALUE).getJsonObject("cluster");
        Optional<BackupManifest> before = directory.manifest();
        if (before.isPresent()) {
            reuse(before.get(), source);
        }
        List<Block> kept = before.map(BackupManifest::blocks).orElse(List.of());
        directory.keepOnly(kept);
        BackupManifest manifest;
        try {
            copyAll(true);
            copyAll(false);
            dropIncompleteTopics();
            compact();
            JsonObject cluster = catalog(Long.MAX_VALUE).getJsonObject("cluster");
            checkSameCluster(source.getString("id"), cluster);
            manifest =
                    new BackupManifest(
                            UUID.randomUUID().toString(),
                            time,
                            cluster,
                            List.copyOf(parts.values()));
        } catch (IOException | RuntimeException failure) {
            directory.keepOnly(kept);
            throw failure;
        }
        directory.commit(manifest);
        directory.keepOnly(manifest.blocks());
        deleted.forEach(
                topic ->
                        streams.err()
                                .println(
                                        "The topic "
                                                + topic
                                                + " was deleted during the backup and is not part of it."));
        return manifest;
    }

    /** The size of the entries that this run has read from the cluster. */
    long copiedBytes() {
        return copiedBytes.get();
    }

    private JsonObject catalog(long afterId) {
        JsonObject page = calls.json(new BackupCommand.Catalog(afterId));
        if (page.containsKey("restoring")) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "the cluster has an unfinished restore; finish it with 'walrus restore' first");
        }
        return page;
    }

    private void checkSameCluster(String expected, JsonObject cluster) {
        if (!expected.equals(cluster.getString("id"))) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "%s is for backups of the cluster %s, but this is the cluster %s; choose another directory"
                            .formatted(directory, expected, cluster.getString("id")));
        }
    }

    /** Segments with a block in a missing or truncated file are copied again. */
    private void reuse(BackupManifest before, JsonObject cluster) throws IOException {
        checkSameCluster(before.clusterId(), cluster);
        if (cluster.getLong("version") < before.cluster().getLong("version")) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "the backup in %s is newer than the cluster, which may have been started from an old copy of its files; choose another directory"
                            .formatted(directory));
        }
        Map<Integer, Long> sizes = directory.fileSizes();
        for (Part part : before.partitions()) {
            var whole = new TreeMap<>(part.blocks());
            whole.values()
                    .removeIf(
                            blocks ->
                                    blocks.stream()
                                            .anyMatch(
                                                    block ->
                                                            sizes.getOrDefault(block.file(), 0L)
                                                                    < block.position()
                                                                            + block.bytes()));
            previous.put(part.id(), new Part(part.snapshot(), whole));
        }
    }

    /** Takes all snapshots first, so that they are close together in time. */
    private void copyAll(boolean internal) throws IOException {
        List<JsonObject> listed = list(internal);
        BackupCalls.forEach(
                listed,
                one ->
                        snapshot(
                                one.getString("name"),
                                one.getLong("id"),
                                previous.get(one.getLong("id"))));
        List<Part> found =
                listed.stream()
                        .map(one -> parts.get(one.getLong("id")))
                        .filter(Objects::nonNull)
                        .toList();
        long total =
                found.stream()
                        .mapToLong(part -> part.segments().stream().mapToLong(part::missing).sum())
                        .sum();
        try (var progress = new BackupProgress(streams, internal ? "groups" : "topics", total)) {
            BackupCalls.forEach(found, part -> copy(part, progress));
        }
    }

    private List<JsonObject> list(boolean internal) {
        var listed = new ArrayList<JsonObject>();
        JsonArray page = catalog(0).getJsonArray("partitions");
        while (!page.isEmpty()) {
            page.stream()
                    .map(JsonObject.class::cast)
                    .filter(one -> one.getBoolean("internal") == internal)
                    .forEach(listed::add);
            page =
                    catalog(page.getJsonObject(page.size() - 1).getLong("id"))
                            .getJsonArray("partitions");
        }
        return listed;
    }

    /**
     * Records the partition's current state, with the blocks of an earlier state that still apply.
     */
    private void snapshot(String name, long id, @Nullable Part earlier) {
        Reply reply =
                calls.ask(
                        new PinnedCommand(
                                id, 0, new BackupCommand.Snapshot(Partition.of(name).name())),
                        Set.of(ErrorCode.NO_TOPIC));
        if (!(reply instanceof Reply.Json json)) {
            parts.remove(id);
            if (!GROUP_STATE.matcher(name).matches()) {
                deleted.add(Partition.of(name).topic());
            }
            return;
        }
        var part = new Part(StateTable.parse(json), new TreeMap<>());
        for (Segment segment : part.segments()) {
            List<Block> blocks = earlier == null ? List.of() : earlier.blocksOf(segment);
            long count = Block.entriesIn(blocks);
            if (segment.isLost() && count > 0 && count == segment.count()) {
                segment.json().remove("lost");
            }
            if (segment.isLost()) {
                checkMayBeSkipped(part, segment, earlier);
            } else if (count > 0 && count <= segment.count()) {
                part.blocks().put(segment.number(), new ArrayList<>(blocks));
            }
        }
        parts.put(id, part);
    }

    private void checkMayBeSkipped(Part part, Segment segment, @Nullable Part earlier) {
        if (!skipsLost
                && (earlier == null
                        || earlier.segments().stream()
                                .noneMatch(
                                        one -> one.number() == segment.number() && one.isLost()))) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "the cluster has lost %s, so no new backup was made; add --skip-lost to back up everything else"
                            .formatted(part.describe(segment)));
        }
    }

    /**
     * If retention, a trim or a group's rollover removes a segment first, the copy continues from a
     * new snapshot.
     */
    private void copy(Part first, BackupProgress progress) throws IOException {
        Part part = first;
        for (int attempt = 1; part != null && !copySegments(part, progress); attempt++) {
            if (attempt == SNAPSHOTS_MAX) {
                throw new CliFailure(
                        ExitCode.REFUSED,
                        "the segments of %s are removed faster than they can be copied; let the topic keep more, and run the backup again"
                                .formatted(part.name()));
            }
            snapshot(part.name(), part.id(), part);
            part = parts.get(part.id());
        }
    }

    /** Returns false if the partition or one of its segments no longer exists. */
    private boolean copySegments(Part part, BackupProgress progress) throws IOException {
        for (Segment segment : part.segments()) {
            long missing = part.missing(segment);
            while (missing > 0) {
                var dump =
                        new BackupCommand.Dump(
                                Partition.of(part.name()).name(),
                                segment.number(),
                                segment.count() - missing,
                                READ_BYTES);
                if (!(calls.ask(
                                        new PinnedCommand(part.id(), 0, dump),
                                        Set.of(ErrorCode.NO_TOPIC, ErrorCode.GONE))
                                instanceof Reply.Batch batch)
                        || batch.entries().isEmpty()) {
                    return false;
                }
                Block block =
                        directory.append(
                                batch.entries()
                                        .subList(
                                                0,
                                                (int) Math.min(missing, batch.entries().size())));
                part.blocks()
                        .computeIfAbsent(segment.number(), number -> new ArrayList<>())
                        .add(block);
                missing -= block.entries();
                copiedBytes.addAndGet(block.bytes());
                progress.step(block.entries());
            }
        }
        return true;
    }

    /**
     * Makes the partitions agree where the cluster changed during the run. A topic that was deleted
     * is dropped with its groups. Any other gets the settings of partition 0, and the partitions
     * that were listed.
     */
    private void dropIncompleteTopics() {
        parts.values().removeIf(part -> deleted.contains(Partition.of(part.name()).topic()));
        var byTopic = new HashMap<String, List<Part>>();
        for (Part part : List.copyOf(parts.values())) {
            Partition partition = Partition.of(part.name());
            List<Part> topic =
                    byTopic.computeIfAbsent(partition.topic(), name -> new ArrayList<>());
            if (partition.index() == 0) {
                // Ids ascend, so anything here belongs to a deleted topic of the same name.
                topic.forEach(old -> parts.remove(old.id()));
                topic.clear();
            }
            topic.add(part);
        }
        for (List<Part> topic : byTopic.values()) {
            topic.forEach(
                    part ->
                            part.snapshot()
                                    .put("partitions", topic.size())
                                    .put(
                                            "settings",
                                            topic.get(0).snapshot().getJsonObject("settings")));
        }
        parts.values()
                .removeIf(
                        part -> {
                            Matcher group = GROUP_STATE.matcher(part.name());
                            return group.matches()
                                    && !parts.containsKey(Long.valueOf(group.group(1)));
                        });
    }

    /** Moves the blocks out of files that are mostly unused, so that those files can be deleted. */
    private void compact() throws IOException {
        List<List<Block>> segments =
                parts.values().stream().flatMap(part -> part.blocks().values().stream()).toList();
        var used = new HashMap<Integer, Long>();
        segments.forEach(
                blocks ->
                        blocks.forEach(
                                block ->
                                        used.merge(block.file(), (long) block.bytes(), Long::sum)));
        Map<Integer, Long> sparse = directory.fileSizes();
        sparse.entrySet()
                .removeIf(file -> 2 * used.getOrDefault(file.getKey(), 0L) >= file.getValue());
        for (List<Block> blocks : segments) {
            for (int i = 0; i < blocks.size(); i++) {
                if (sparse.containsKey(blocks.get(i).file())) {
                    blocks.set(i, moved(blocks.get(i)));
                }
            }
        }
    }

    private Block moved(Block block) throws IOException {
        try {
            return directory.append(directory.read(block));
        } catch (CliFailure damaged) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    damaged.getMessage() + "; delete that file and run the backup again");
        }
    }
}
