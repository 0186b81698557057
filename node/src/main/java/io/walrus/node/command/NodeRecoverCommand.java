package io.walrus.node.command;

import io.walrus.cli.command.Confirmation;
import io.walrus.metadata.codec.MetadataFormatException;
import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.node.options.NodeOption;
import io.walrus.node.options.OptionValues;
import io.walrus.node.storage.directory.ClusterRecovery;
import io.walrus.node.storage.directory.RecoverySummary;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus node recover}: turns the directory of a stopped node into a cluster of one. */
@Command(
        name = "recover",
        description = {
            "Turn a stopped node into a single-node cluster after a majority of the nodes has been"
                    + " permanently lost.",
            "Shows what may be missing before it changes anything, and keeps a copy of the old"
                    + " metadata. The other nodes can rejoin only with empty data directories."
        },
        sortOptions = false,
        mixinStandardHelpOptions = true)
final class NodeRecoverCommand implements Callable<Integer> {
    private static final int FAILED = 1;
    private static final int MISUSED = 2;

    @ParentCommand private NodeCommand node;
    @Spec private CommandSpec spec;

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description =
                    "Data directory of the surviving node (default: the same as for 'walrus"
                            + " node').")
    private @Nullable String dataDir;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "Configuration file from which to read the data directory.")
    private @Nullable Path config;

    @Option(
            names = "--dry-run",
            description = "Show what may be missing without changing anything.")
    private boolean isDryRun;

    @Option(
            names = "--adopt-objects",
            description =
                    "Let the recovered cluster delete the former cluster's objects in the object store when they expire. By default, it only reads them.")
    private boolean adoptsObjects;

    @Mixin private Confirmation confirmation;

    private final PrintStream out;
    private final PrintStream err;

    NodeRecoverCommand(PrintStream out, PrintStream err) {

        this.out = out;
        this.err = err;
    }

    @Override
    public Integer call() {
        Path directory;
        try {
            Map<NodeOption, Object> own =
                    dataDir == null ? Map.of() : Map.of(NodeOption.DATA_DIR, dataDir);
            directory = node.optionsWith(config, OptionValues.of(own)).directory();
        } catch (IllegalArgumentException | IOException badOption) {
            return end(MISUSED, String.valueOf(badOption.getMessage()));
        }
        try (ClusterRecovery recovery = ClusterRecovery.open(directory, adoptsObjects)) {
            return recover(recovery);
        } catch (MetadataStartException | MetadataFormatException refused) {
            return end(FAILED, String.valueOf(refused.getMessage()));
        } catch (IOException failed) {
            return end(FAILED, "cannot use " + directory + ": " + failed.getMessage());
        }
    }

    private int recover(ClusterRecovery recovery) throws IOException {
        out.print(RecoverySummary.of(recovery));
        out.flush();
        if (isDryRun) {
            return end(0, "this was a dry run, so nothing was changed");
        }
        confirmation.require(
                spec, "permanently gives up the other nodes, and recovers the cluster as shown");
        Path setAside = recovery.apply();
        out.printf(
                "%nNode %d is now the only member of cluster %s.%n"
                        + "The old metadata is in %s.%n"
                        + "Start this node as usual. Then start new nodes with empty directories"
                        + " and --join.%n",
                recovery.member().nodeId(), recovery.plan().recovered().clusterId(), setAside);
        out.flush();
        return 0;
    }

    private int end(int exitCode, String message) {
        err.println("walrus node recover: " + message);
        return exitCode;
    }
}
