package io.walrus.cli;

import io.walrus.protocol.Command;
import io.walrus.protocol.FrameParser;
import io.walrus.text.ByteSize;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code walrus backup DIR}: copies a running cluster into a directory, or verifies such a copy.
 */
@CommandLine.Command(
        name = "backup",
        description = "Back up the whole cluster into a directory, or verify a backup.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "The backup has all topics with their entries, cursors, groups and settings. The cluster keeps running. Run the command again to bring the backup up to date: it copies only new entries, and drops those that the cluster has removed. The previous backup stays usable until the new one is complete.",
            "",
            "A token needs the admin right on all topics. See also 'walrus restore'."
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class CreateBackupCommand implements Runnable {

    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(
            paramLabel = "DIR",
            description =
                    "A new or empty directory, or one with an earlier backup of this cluster.")
    private Path dir;

    @Option(
            names = "--verify",
            description =
                    "Read and check the whole backup in DIR instead of making one. This needs no cluster.")
    private boolean verifies;

    @Option(
            names = "--skip-lost",
            description = "Make the backup even if the cluster has lost segments.")
    private boolean skipsLost;

    @Override
    public void run() {
        if (verifies && skipsLost) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(),
                    "--skip-lost cannot be used with --verify, which makes no backup");
        }
        WalrusCommand root = WalrusCommand.rootOf(spec);
        try {
            warnOfLostSegments(root, verifies ? verify(root) : backUp(root));
        } catch (IOException failure) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    verifies
                            ? "cannot read %s: %s".formatted(dir, BackupDirectory.reason(failure))
                            : "cannot write the backup to %s: %s; any earlier backup there is still usable"
                                    .formatted(dir, BackupDirectory.reason(failure)));
        }
    }

    private BackupManifest verify(WalrusCommand root) throws IOException {
        try (var directory = BackupDirectory.forReading(dir)) {
            BackupManifest manifest = directory.requireManifest();
            directory.verify(manifest, root.streams());
            root.writeLine(
                    "The backup of %s is intact: %s."
                            .formatted(manifest.time(), manifest.summary()));
            return manifest;
        }
    }

    private BackupManifest backUp(WalrusCommand root) throws IOException {
        ServerConnection connection = root.connect(spec.commandLine(), server);
        connection.call(new Command.Hello());
        // A reply holds at least one whole batch, which may exceed the limit for requests.
        try (var directory = BackupDirectory.forWriting(dir);
                var calls =
                        new BackupCalls(
                                connection.withLimit(
                                        new FrameLimit(FrameParser.FRAME_BYTES_MAX_CEILING, 0)))) {
            var run = new BackupRun(calls, directory, root.streams(), skipsLost);
            BackupManifest manifest = run.run();
            root.writeLine(
                    "Backed up %s (%s new)."
                            .formatted(manifest.summary(), ByteSize.text(run.copiedBytes())));
            return manifest;
        }
    }

    static void warnOfLostSegments(WalrusCommand root, BackupManifest manifest) {
        manifest.lostSegments()
                .forEach(
                        segment ->
                                root.note(
                                        "Warning: the backup lacks "
                                                + segment
                                                + ", which its cluster had lost."));
    }
}
