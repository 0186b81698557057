package io.walrus.node.command.store;

import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.internal.backup.ClusterCatalog;
import io.walrus.internal.backup.RestoreRequest;
import io.walrus.internal.backup.RestoreStep;
import io.walrus.metadata.RemoteCopy;
import io.walrus.node.storage.remote.AttachedStores;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.PartitionCatalog.Row;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;

/**
 * One run of {@code walrus store attach}. It is a restore of single topics that loads no entries,
 * so all topics appear together or not at all. The catalogs may change between two runs, so a run
 * starts an interrupted one over instead of resuming it.
 */
public final class AttachRun {
    /** Keeps a step well below the limits of a frame and of a metadata command. */
    private static final int STEP_WEIGHT_MAX = 5_000;

    /** A row takes about as much room as this many parts or aborted transactions. */
    private static final int ROW_WEIGHT = 25;

    private final Function<Command, Reply> cluster;
    private final List<String> names;
    private final List<PartitionCatalog> partitions;
    private final List<Integer> relativeIds;
    private final int featureLevel;
    private final String id;

    /**
     * @param cluster sends a request, and retries it through a failover
     */
    public AttachRun(AttachPlan plan, Function<Command, Reply> cluster) {
        this.cluster = cluster;
        this.names = List.copyOf(plan.topics().keySet());
        this.partitions = plan.partitions();
        this.relativeIds = plan.relativeIds();
        this.featureLevel = plan.featureLevel();
        this.id =
                "attach/"
                        + UUID.nameUUIDFromBytes(
                                (plan.cluster() + names).getBytes(StandardCharsets.UTF_8));
    }

    /** Blocks until the topics exist, or fails the command. */
    public void run() {
        checkAccess();
        checkLevel();
        if (firstReservedId().isPresent()) {
            call(request(new RestoreStep.Abort()));
        }
        begin();
        long firstId =
                firstReservedId()
                        .orElseThrow(() -> refused("another command has aborted this one"));
        try {
            for (int at = 0; at < partitions.size(); at++) {
                stage(partitions.get(at), firstId + relativeIds.get(at));
            }
            finish(firstId);
        } catch (CliFailure failure) {
            throw new CliFailure(
                    failure.exitCode(),
                    failure.getMessage()
                            + (tryAbort()
                                    ? ""
                                    : ". Run the same command again, or free the names with 'walrus restore --abort'"));
        }
    }

    /** Has the node check its feature level, and its access to each owner's objects. */
    private void checkAccess() {
        var samples = new TreeMap<String, String>();
        try {
            partitions.stream()
                    .flatMap(PartitionCatalog::copies)
                    .map(RemoteCopy::object)
                    .forEach(
                            copy ->
                                    samples.put(
                                            AttachedStores.check(copy.key()).owner(), copy.key()));
        } catch (IllegalArgumentException invalid) {
            throw refused(String.valueOf(invalid.getMessage()));
        }
        call(request(new RestoreStep.Reach(List.copyOf(samples.values()))));
    }

    /** The node checks only the level that every attach needs. */
    private void checkLevel() {
        ClusterCatalog target = stateAfter(Long.MAX_VALUE);
        if (!target.hasLevel(featureLevel)) {
            throw refused(
                    target.describeLackOf(
                            featureLevel,
                            "leaving an unfinished transaction out of a merged or compacted segment"));
        }
    }

    private void begin() {
        var step =
                new RestoreStep.BeginTopics(
                        Collections.max(relativeIds) + 1, RestoreStep.Features.NONE, names);
        Reply reply = cluster.apply(request(step));
        if (reply instanceof Reply.Err err) {
            String advice =
                    err.code() == ErrorCode.BAD_REQUEST
                            ? ". Use --as if a name is taken, or 'walrus restore --abort' to abandon another restore"
                            : "";
            throw refused(ServerConnection.refused(err).getMessage() + advice);
        }
    }

    /** Each step repeats the last row of the one before, and so replaces its open segment. */
    private void stage(PartitionCatalog partition, long partitionId) {
        List<Row> rows = partition.rows();
        int end = 0;
        do {
            int first = Math.max(0, end - 1);
            for (int weight = 0; end < rows.size() && weight < STEP_WEIGHT_MAX; end++) {
                weight += weightOf(rows.get(end));
            }
            try {
                byte[] catalog = partition.withRows(rows.subList(first, end)).encode();
                call(request(RestoreStep.Attach.of(partitionId, catalog)));
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        } while (end < rows.size());
    }

    private static int weightOf(Row row) {
        return ROW_WEIGHT
                + row.compacted().map(merged -> merged.parts().size()).orElse(0)
                + row.copy().map(copy -> copy.aborted().size()).orElse(0);
    }

    /** A repeated request is refused if the first one succeeded, so the cluster's state decides. */
    private void finish(long firstId) {
        long gaps =
                partitions.stream().flatMap(one -> one.rows().stream()).filter(Row::isGap).count();
        var step = new RestoreStep.Finish(partitions.size(), Math.toIntExact(gaps));
        if (cluster.apply(request(step)) instanceof Reply.Err err
                && !stateAfter(firstId - 1).startsWith(firstId)) {
            throw ServerConnection.refused(err);
        }
    }

    private boolean tryAbort() {
        try {
            call(request(new RestoreStep.Abort()));
            return true;
        } catch (CliFailure unreachable) {
            return false;
        }
    }

    private Optional<Long> firstReservedId() {
        return stateAfter(Long.MAX_VALUE).firstIdOf(id);
    }

    private ClusterCatalog stateAfter(long partitionId) {
        return ServerConnection.report(
                call(new BackupCommand.Catalog(partitionId)), ClusterCatalog.class);
    }

    private Command request(RestoreStep step) {
        return new RestoreRequest(id, step).toCommand();
    }

    private Reply call(Command command) {
        Reply reply = cluster.apply(command);
        if (reply instanceof Reply.Err err) {
            throw ServerConnection.refused(err);
        }
        return reply;
    }

    private static CliFailure refused(String message) {
        return new CliFailure(ExitCode.REFUSED, message);
    }
}
