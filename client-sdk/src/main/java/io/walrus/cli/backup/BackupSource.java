package io.walrus.cli.backup;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.backup.BackupManifest.Part;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.internal.backup.DigestReply;
import io.walrus.internal.backup.SavedPartition;
import io.walrus.internal.backup.SavedSegment;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.DumpedHoles;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.UsageCommand;
import io.walrus.report.Usage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Reads the entries of the cluster that is being backed up. Each method returns nothing if the
 * partition or that generation of the segment no longer exists. Any thread may call.
 */
final class BackupSource {

    static final int READ_BYTES = 512 << 10;

    private static final Set<ErrorCode> REMOVED = Set.of(ErrorCode.NO_TOPIC, ErrorCode.GONE);
    private static final Set<ErrorCode> REMOVED_OR_TOO_OLD =
            Set.of(ErrorCode.NO_TOPIC, ErrorCode.GONE, ErrorCode.NO_COMMAND);

    /** How long compaction stays paused after a run was killed. */
    private static final int PAUSE_MILLIS = 60_000;

    private static final long RENEWAL_NANOS = TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS / 4);

    private final BackupCalls calls;

    /** When the compaction of each paused partition was last paused, by id. */
    private final Map<Long, Long> pausedNanos = new ConcurrentHashMap<>();

    private volatile boolean hasDigests = true;

    /** Only a cluster in which every node knows SNAPX refuses SNAPSHOT. */
    private volatile boolean needsExtended;

    BackupSource(BackupCalls calls) {
        this.calls = calls;
    }

    /**
     * SNAPSHOT would list a merged segment as all its original ones, and a restore would undo the
     * merge.
     */
    void useExtendedSnapshots() {
        needsExtended = true;
    }

    /** Returns the current state of a partition. An earlier release knows only SNAPSHOT. */
    Optional<SavedPartition> snapshot(String name, long id) {
        String topic = Partition.of(name).name();
        Reply reply =
                needsExtended
                        ? calls.ask(
                                new PinnedCommand(id, 0, new BackupCommand.SnapshotExtended(topic)),
                                Set.of(ErrorCode.NO_TOPIC))
                        : calls.ask(
                                new PinnedCommand(id, 0, new BackupCommand.Snapshot(topic)),
                                Set.of(ErrorCode.NO_TOPIC, ErrorCode.UNSUPPORTED));
        if (reply instanceof Reply.Err err && err.code() == ErrorCode.UNSUPPORTED) {
            needsExtended = true;
            return snapshot(name, id);
        }
        return reply instanceof Reply.Json json
                ? Optional.of(BackupCalls.read(json, SavedPartition.class))
                : Optional.empty();
    }

    /** Returns the disk space of each segment, as far as the cluster reports it. */
    Map<Integer, Usage.Size> usage(Part part) {
        Reply reply = ask(part, new UsageCommand(wireName(part)), Set.of(ErrorCode.values()));
        return reply instanceof Reply.Json
                ? ServerConnection.report(reply, Usage.class).segments()
                : Map.of();
    }

    /** Keeps new compaction passes from starting for as long as the partition is being read. */
    void pauseCompaction(Part part) {
        pausedNanos.put(part.id(), calls.nanoTime());
        pause(part, PAUSE_MILLIS);
    }

    void resumeCompaction(Part part) {
        if (pausedNanos.remove(part.id()) != null) {
            pause(part, 0);
        }
    }

    private void pause(Part part, int millis) {
        calls.pause(wireName(part), millis, request -> ask(part, request, REMOVED_OR_TOO_OLD));
    }

    /** Returns as many entries and holes as one reply holds, from at most this many offsets. */
    Optional<List<Buffer>> readSome(Part part, SavedSegment segment, long offset, long spanMax) {
        var dump = new BackupCommand.Dump(wireName(part), segment.number(), offset, READ_BYTES);
        Command.OnTopic request =
                segment.isCompacted()
                        ? new BackupCommand.DumpCompacted(dump, segment.generation())
                        : dump;
        if (!(ask(part, request, REMOVED) instanceof Reply.Batch batch)
                || batch.entries().isEmpty()) {
            return Optional.empty();
        }
        // A block stores no offsets, so a restore would renumber the entries after an unmarked
        // hole.
        long first = batch.nextOffset() - DumpedHoles.spanOf(batch.entries());
        if (batch.nextSegment() != segment.number() || first != offset) {
            throw CliFailure.refused(
                    "expected the entries of %s from %s:%s, but the node sent them from %s:%s, so no snapshot was made; run the backup with the nodes' version of walrus"
                            .formatted(
                                    part.name(),
                                    segment.number(),
                                    offset,
                                    batch.nextSegment(),
                                    first));
        }
        return Optional.of(first(batch.entries(), spanMax));
    }

    /** Returns the entries and holes of the first offsets. */
    static List<Buffer> first(List<Buffer> dumped, long spanMax) {
        var first = new ArrayList<Buffer>();
        long left = spanMax;
        for (int at = 0; at < dumped.size() && left > 0; at++) {
            long span = DumpedHoles.spanOf(dumped.get(at));
            first.add(span > left ? DumpedHoles.of(left) : dumped.get(at));
            left -= span;
        }
        return first;
    }

    /** Returns the block's bytes, or nothing unless the cluster has exactly those at the offset. */
    Optional<byte[]> find(Part part, SavedSegment segment, long offset, BackupBlock block) {
        return read(part, segment, offset, block).filter(block::matches);
    }

    /** Reads the block's range, but stops once that has more entries than the block. */
    private Optional<byte[]> read(Part part, SavedSegment segment, long offset, BackupBlock block) {
        var dumped = new ArrayList<Buffer>();
        for (long span = 0; span < block.span() && dumped.size() <= 2 * block.entries(); ) {
            Optional<List<Buffer>> more =
                    readSome(part, segment, offset + span, block.span() - span);
            if (more.isEmpty()) {
                return Optional.empty();
            }
            dumped.addAll(more.get());
            span += DumpedHoles.spanOf(more.get());
        }
        return Optional.of(BackupBlock.encode(dumped));
    }

    /**
     * Returns whether the cluster has exactly the block's entries at that offset. A node that is
     * too old to compute their digest has to send them.
     */
    Optional<Boolean> holds(Part part, SavedSegment segment, long offset, BackupBlock block) {
        if (hasDigests) {
            var digest =
                    new BackupCommand.Digest(
                            wireName(part),
                            segment.number(),
                            segment.generation(),
                            offset,
                            block.span());
            Reply reply = ask(part, digest, REMOVED_OR_TOO_OLD);
            if (!(reply instanceof Reply.Err err)) {
                return Optional.of(
                        block.hash().equals(BackupCalls.read(reply, DigestReply.class).sha256()));
            } else if (err.code() != ErrorCode.NO_COMMAND) {
                return Optional.empty();
            }
            hasDigests = false;
        }
        return read(part, segment, offset, block).map(block::matches);
    }

    private Reply ask(Part part, Command.OnTopic request, Set<ErrorCode> handled) {
        Long paused = pausedNanos.get(part.id());
        if (paused != null && calls.nanoTime() - paused > RENEWAL_NANOS) {
            pauseCompaction(part);
        }
        return calls.ask(new PinnedCommand(part.id(), 0, request), handled);
    }

    private static String wireName(Part part) {
        return Partition.of(part.name()).name();
    }
}
