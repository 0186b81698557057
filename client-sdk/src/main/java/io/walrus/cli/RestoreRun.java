package io.walrus.cli;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.BackupManifest.Block;
import io.walrus.cli.BackupManifest.Part;
import io.walrus.cli.BackupManifest.Segment;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * One run of {@code walrus restore}. It loads the segments, stages the partitions, and then has the
 * cluster publish all of them at once. Every step may be repeated, so a run after an interruption
 * starts again and skips the entries that the nodes already have.
 */
final class RestoreRun {

    /** Keeps a step well below the size limit of a metadata command. */
    private static final int STAGED_SEGMENTS_MAX = 500;

    /** Limits the memory that a node needs for one request. */
    private static final int LOADED_ENTRIES_MAX = 10_000;

    /** How often a segment may have to start over, because its replicas changed or failed. */
    private static final int REWINDS_MAX = 10;

    private final BackupCalls calls;
    private final FrameLimit limit;
    private final BackupDirectory directory;
    private final BackupManifest manifest;
    private final CliStreams streams;

    RestoreRun(
            BackupCalls calls,
            FrameLimit limit,
            BackupDirectory directory,
            BackupManifest manifest,
            CliStreams streams) {
        this.calls = calls;
        this.limit = limit;
        this.directory = directory;
        this.manifest = manifest;
        this.streams = streams;
    }

    void run() throws IOException {
        checkTarget(calls.json(new BackupCommand.Catalog(0)));
        checkFits(directory.verify(manifest, streams));
        calls.call(
                step(
                        "begin",
                        JsonObject.of(
                                "cluster",
                                manifest.cluster(),
                                "partitions",
                                manifest.partitions().size())));
        try {
            loadAll();
            BackupCalls.forEach(manifest.partitions(), this::stage);
            finish();
        } catch (CliFailure failure) {
            throw new CliFailure(
                    failure.exitCode(),
                    failure.getMessage()
                            + ". The restore is unfinished; run the same command again to resume it");
        }
    }

    private void checkTarget(JsonObject catalog) {
        JsonArray existing = catalog.getJsonArray("partitions");
        if (!existing.isEmpty()) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "a restore requires a cluster without topics, but this one has the topic %s; nothing was changed"
                            .formatted(existing.getJsonObject(0).getString("name")));
        }
        String pending = catalog.getString("restoring");
        if (pending != null && !pending.equals(manifest.id())) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "the cluster has an unfinished restore of another backup; resume it with that backup, or start the nodes again with empty data directories");
        }
        if (pending != null) {
            streams.err().println("Resuming the unfinished restore.");
        }
    }

    private void checkFits(int entryBytes) {
        if (entryBytes > limit.batchBytesMax() + limit.marginBytes()) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "the backup has an entry of %d bytes, but the nodes accept requests of only %d; restart them with a higher frameBytesMax"
                            .formatted(entryBytes, limit.bytesMax()));
        }
    }

    private BackupCommand.Restore step(String step, JsonObject fields) {
        return new BackupCommand.Restore(
                fields.put("step", step).put("backup", manifest.id()).toBuffer());
    }

    private void loadAll() throws IOException {
        List<Map.Entry<Part, Segment>> segments =
                manifest.partitions().stream()
                        .flatMap(
                                part ->
                                        part.segments().stream()
                                                .filter(
                                                        segment ->
                                                                !part.blocksOf(segment).isEmpty())
                                                .map(segment -> Map.entry(part, segment)))
                        .toList();
        try (var progress =
                new BackupProgress(streams, "restore", Block.entriesIn(manifest.blocks()))) {
            BackupCalls.forEach(segments, one -> load(one.getKey(), one.getValue(), progress));
        }
    }

    /**
     * Each reply says where to continue, which is further on in a resumed restore and further back
     * after a failure.
     */
    private void load(Part part, Segment segment, BackupProgress progress) throws IOException {
        var reader = new SegmentCursor(part.blocksOf(segment));
        int replicas = part.snapshot().getJsonObject("settings").getInteger("replicas");
        long offset = 0;
        int rewinds = 0;
        while (offset < segment.count()) {
            JsonObject reply =
                    calls.json(
                            new BackupCommand.Load(
                                    part.name(),
                                    part.id(),
                                    replicas,
                                    segment.number(),
                                    segment.count(),
                                    offset,
                                    reader.batchAt(offset)));
            long stored = reply.getLong("stored");
            if (stored > segment.count() || (stored <= offset && ++rewinds > REWINDS_MAX)) {
                throw new CliFailure(
                        ExitCode.REFUSED,
                        "expected the nodes to store %d entries of %s, but they have %d; check 'walrus cluster health'"
                                .formatted(segment.count(), part.describe(segment), stored));
            }
            progress.step(stored - offset);
            offset = stored;
            segment.json()
                    .put("holders", reply.getJsonArray("holders"))
                    .put("size", reply.getJsonObject("size"));
        }
    }

    /** Reads the entries of one segment, and holds one block at a time. */
    private final class SegmentCursor {
        private final NavigableMap<Long, Block> byOffset = new TreeMap<>();
        private long loadedOffset = -1;
        private List<Buffer> loaded = List.of();

        SegmentCursor(List<Block> blocks) {
            long offset = 0;
            for (Block block : blocks) {
                byOffset.put(offset, block);
                offset += block.entries();
            }
        }

        /** Returns as many entries of one block as fit into a request, and at least one. */
        List<Buffer> batchAt(long offset) throws IOException {
            Map.Entry<Long, Block> block = Objects.requireNonNull(byOffset.floorEntry(offset));
            if (block.getKey() != loadedOffset) {
                loaded = directory.read(block.getValue());
                loadedOffset = block.getKey();
            }
            int from = (int) (offset - loadedOffset);
            int to = from;
            long bytes = 0;
            for (; to < loaded.size() && to - from < LOADED_ENTRIES_MAX; to++) {
                bytes += Integer.BYTES + loaded.get(to).length();
                if (to > from && bytes > limit.batchBytesMax()) {
                    break;
                }
            }
            return loaded.subList(from, to);
        }
    }

    /**
     * Each step starts with the last segment of the one before, which that step may have left open.
     */
    private void stage(Part part) {
        List<Segment> segments = part.segments();
        long baseOffset = part.snapshot().getLong("base_offset");
        for (int from = 0; from < segments.size(); from += STAGED_SEGMENTS_MAX) {
            List<Segment> some =
                    segments.subList(
                            from, Math.min(segments.size(), from + STAGED_SEGMENTS_MAX + 1));
            JsonObject snapshot =
                    new JsonObject(new LinkedHashMap<>(part.snapshot().getMap()))
                            .put("base_offset", baseOffset)
                            .put(
                                    "segments",
                                    new JsonArray(some.stream().map(Segment::json).toList()));
            calls.call(step("stage", JsonObject.of("snapshot", snapshot)));
            baseOffset += some.stream().limit(STAGED_SEGMENTS_MAX).mapToLong(Segment::count).sum();
        }
    }

    /** A repeated request is refused if the first one succeeded, so the cluster's state decides. */
    private void finish() {
        long lost =
                manifest.partitions().stream()
                        .flatMap(part -> part.segments().stream())
                        .filter(segment -> segment.isLost() && segment.count() > 0)
                        .count();
        Reply reply =
                calls.ask(
                        step(
                                "finish",
                                JsonObject.of(
                                        "partitions",
                                        manifest.partitions().size(),
                                        "lost_segments",
                                        lost)),
                        Set.of(ErrorCode.BAD_REQUEST));
        if (reply instanceof Reply.Err err
                && calls.json(new BackupCommand.Catalog(Long.MAX_VALUE)).containsKey("restoring")) {
            throw ServerConnection.refused(err);
        }
    }
}
