package io.walrus.cli.backup;

import io.walrus.cli.backup.BackupManifest.Part;
import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.FrameLimit;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.internal.store.DirectoryStore;
import io.walrus.protocol.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus restore DIR}: fills an empty cluster from a snapshot, or adds topics from one. */
@CommandLine.Command(
        name = "restore",
        description = "Restore a whole backup into an empty cluster, or single topics into any.",
        footer = {
            "",
            "The cluster may have any number of nodes. The backup is verified before anything changes, and its topics appear together at the end. If the restore is interrupted, run the same command again to resume it.",
            "",
            "With --topic, the cluster stays in use, and no existing topic is changed. Such a topic has its entries, settings, cursors and groups, and the committed offsets of its Kafka groups. Earlier dead letters cannot be redriven.",
            "",
            "A token needs the admin right on all topics."
        })
@SuppressWarnings("NullAway.Init")
public // picocli sets the fields.
final class RestoreBackupCommand extends ServerCommand implements Runnable {

    @Parameters(
            arity = "0..1",
            paramLabel = "DIR",
            preprocessor = BucketArgument.class,
            description = "The directory or s3://BUCKET/PREFIX that 'walrus backup' wrote.")
    private @Nullable Path dir;

    @Option(
            names = "--snapshot",
            paramLabel = "N",
            description =
                    "The snapshot to restore. The default is the newest one, or with --topic the newest one that has the topics.")
    private @Nullable Integer number;

    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            description = "Restore only this topic. The option may be repeated.")
    private @Nullable List<String> topics;

    @Option(
            names = "--as",
            paramLabel = "NAME",
            description = "Give the topic a new name. This requires exactly one --topic.")
    private @Nullable String newName;

    @Option(
            names = "--keep-all",
            description =
                    "Turn retention off for the topics, so that an age limit does not remove their old entries at once. This requires --topic.")
    private boolean keepsAll;

    @Option(
            names = "--skip-access",
            description =
                    "Do not restore the users, ACLs and quotas. Only the cluster's own rules then protect the restored topics. --topic implies this.")
    private boolean skipsPolicy;

    @Option(
            names = "--skip-space-check",
            description = "Restore even if the nodes seem to have too little free disk space.")
    private boolean skipsSpaceCheck;

    @Option(
            names = "--abort",
            description =
                    "Abandon the cluster's unfinished restore, and delete what it has copied.")
    private boolean aborts;

    @Mixin private Confirmation confirmation;

    @Override
    public void run() {
        RestoredTopics chosen = chosenTopics();
        if (aborts) {
            abort(root());
        } else if (dir == null) {
            throw new CommandLine.MissingParameterException(
                    commandLine(),
                    spec().positionalParameters().get(0),
                    "Missing required parameter: 'DIR'");
        } else {
            restore(root(), dir, chosen);
        }
    }

    private RestoredTopics chosenTopics() {
        CommandLine command = commandLine();
        List<String> given = Objects.requireNonNullElse(topics, List.of());
        if (newName != null && given.size() != 1) {
            throw usageError("--as requires exactly one --topic, got " + given.size());
        }
        if (keepsAll && given.isEmpty()) {
            throw usageError("--keep-all requires --topic");
        }
        var names = new TreeMap<String, String>();
        for (String topic : given) {
            String name = WalrusCommand.topic(command, Objects.requireNonNullElse(newName, topic));
            if (BackupManifest.isInternal(name)) {
                throw usageError(name + " is reserved for the state of groups; use another name");
            }
            names.put(WalrusCommand.topic(command, topic), name);
        }
        return new RestoredTopics(names, keepsAll);
    }

    private void abort(WalrusCommand root) {
        confirmation.askAtPrompt(root, "deletes everything that an unfinished restore has copied");
        ServerConnection connection = connect();
        FrameLimit limit = FrameLimit.of(connection.call(new Command.Hello()));
        try (var calls = new BackupCalls(connection, limit)) {
            root.writeLine(
                    RestoreRun.abort(calls)
                            ? "Aborted the restore. The nodes delete what it had copied."
                            : "The cluster has no unfinished restore.");
        }
    }

    private void restore(WalrusCommand root, Path path, RestoredTopics chosen) {
        String from = BucketArgument.locationOf(spec(), path);
        try (var location = BackupLocation.open(from, root.streams());
                var directory = BackupDirectory.forReading(location)) {
            ServerConnection connection = connect();
            FrameLimit limit = FrameLimit.of(connection.call(new Command.Hello()));
            try (var calls = new BackupCalls(connection, limit)) {
                report(
                        root,
                        new RestoreRun(calls, limit, directory, chosen, root.streams())
                                .run(
                                        number == null
                                                ? OptionalInt.empty()
                                                : OptionalInt.of(number),
                                        skipsPolicy,
                                        skipsSpaceCheck),
                        chosen);
            }
        } catch (IOException failure) {
            throw CliFailure.refused(
                    "cannot read %s: %s; run the same command again to resume"
                            .formatted(from, DirectoryStore.reasonOf(failure)));
        }
    }

    private void report(WalrusCommand root, BackupManifest restored, RestoredTopics chosen) {
        if (chosen.isWholeCluster()) {
            root.writeLine(
                    "Restored the backup of %s: %s."
                            .formatted(restored.time(), restored.summary()));
        } else {
            root.writeLine(
                    "Restored %s from snapshot %d of %s: %s."
                            .formatted(
                                    String.join(", ", chosen.names().values()),
                                    restored.number(),
                                    restored.time(),
                                    restored.summary()));
            if (restored.partitions().stream().anyMatch(Part::isInternal)) {
                root.note("Dead letters from before the restore cannot be redriven.");
            }
        }
        CreateBackupCommand.warnOfLostSegments(root, restored);
    }
}
