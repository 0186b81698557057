package io.walrus.cli;

import io.walrus.protocol.Command;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code walrus restore DIR}: fills an empty cluster from a backup. */
@CommandLine.Command(
        name = "restore",
        description = "Restore a backup into a running cluster that has no topics.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "The cluster may have any number of nodes. The backup is verified before anything changes, and its topics appear together at the end. If the restore is interrupted, run the same command again to resume it.",
            "",
            "A token needs the admin right on all topics."
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class RestoreBackupCommand implements Runnable {

    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(paramLabel = "DIR", description = "The directory that 'walrus backup' wrote.")
    private Path dir;

    @Override
    public void run() {
        WalrusCommand root = WalrusCommand.rootOf(spec);
        try (var directory = BackupDirectory.forReading(dir)) {
            BackupManifest manifest = directory.requireManifest();
            ServerConnection connection = root.connect(spec.commandLine(), server);
            FrameLimit limit = FrameLimit.of(connection.call(new Command.Hello()));
            try (var calls = new BackupCalls(connection.withLimit(limit))) {
                new RestoreRun(calls, limit, directory, manifest, root.streams()).run();
            }
            root.writeLine(
                    "Restored the backup of %s: %s."
                            .formatted(manifest.time(), manifest.summary()));
            CreateBackupCommand.warnOfLostSegments(root, manifest);
        } catch (IOException failure) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "cannot read %s: %s; run the same command again to resume"
                            .formatted(dir, BackupDirectory.reason(failure)));
        }
    }
}
