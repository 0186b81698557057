package io.walrus.cli.backup;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.backup.BackupManifest.Part;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Reads the entries of the cluster that is being backed up. Each method returns nothing if the
 * partition or the segment no longer exists. Any thread may call.
 */
final class BackupSource {

    private static final int READ_BYTES = 512 << 10;
    private static final Set<ErrorCode> REMOVED = Set.of(ErrorCode.NO_TOPIC, ErrorCode.GONE);
    private static final Set<ErrorCode> REMOVED_OR_TOO_OLD =
            Set.of(ErrorCode.NO_TOPIC, ErrorCode.GONE, ErrorCode.NO_COMMAND);

    private final BackupCalls calls;
    private volatile boolean hasDigests = true;

    BackupSource(BackupCalls calls) {
        this.calls = calls;
    }

    /** Returns as many entries as one reply holds, up to the limit. */
    Optional<List<Buffer>> readSome(Part part, int segment, long offset, long countMax) {
        var dump = new BackupCommand.Dump(wireName(part), segment, offset, READ_BYTES);
        if (!(calls.ask(new PinnedCommand(part.id(), 0, dump), REMOVED)
                        instanceof Reply.Batch batch)
                || batch.entries().isEmpty()) {
            return Optional.empty();
        }
        // A block stores no offsets, so a restore would renumber the entries after a hole.
        long first = batch.nextOffset() - batch.entries().size();
        if (batch.nextSegment() != segment || first != offset) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "expected the entries of %s from %d:%d, but the node sent them from %d:%d, so no snapshot was made; run the backup with the nodes' version of walrus"
                            .formatted(part.name(), segment, offset, batch.nextSegment(), first));
        }
        return Optional.of(
                batch.entries().subList(0, (int) Math.min(countMax, batch.entries().size())));
    }

    /** Returns exactly this many entries, encoded as a block. */
    Optional<byte[]> read(Part part, int segment, long offset, int count) {
        var entries = new ArrayList<Buffer>();
        while (entries.size() < count) {
            Optional<List<Buffer>> more =
                    readSome(part, segment, offset + entries.size(), count - entries.size());
            if (more.isEmpty()) {
                return Optional.empty();
            }
            entries.addAll(more.get());
        }
        return Optional.of(BackupBlock.encode(entries));
    }

    /**
     * Returns whether the cluster has exactly the block's entries at that offset. A node that is
     * too old to compute their digest has to send them.
     */
    Optional<Boolean> holds(Part part, int segment, long offset, BackupBlock block) {
        if (hasDigests) {
            var digest = new BackupCommand.Digest(wireName(part), segment, offset, block.entries());
            Reply reply = calls.ask(new PinnedCommand(part.id(), 0, digest), REMOVED_OR_TOO_OLD);
            if (!(reply instanceof Reply.Err err)) {
                return Optional.of(
                        block.hash()
                                .equals(
                                        ServerConnection.json((Reply.Json) reply)
                                                .getString("sha256")));
            } else if (err.code() != ErrorCode.NO_COMMAND) {
                return Optional.empty();
            }
            hasDigests = false;
        }
        return read(part, segment, offset, block.entries()).map(block::matches);
    }

    private static String wireName(Part part) {
        return Partition.of(part.name()).name();
    }
}
