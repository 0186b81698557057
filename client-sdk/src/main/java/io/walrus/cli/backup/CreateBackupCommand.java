package io.walrus.cli.backup;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.FrameLimit;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.internal.store.DirectoryStore;
import io.walrus.protocol.Command;
import io.walrus.protocol.FrameParser;
import io.walrus.text.ByteSize;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.NavigableSet;
import java.util.UUID;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code walrus backup DIR}: adds a snapshot of a running cluster to a directory or bucket, or
 * verifies the snapshots.
 */
@CommandLine.Command(
        name = "backup",
        description = "Back up the whole cluster into a directory or bucket, or verify a backup.",
        footer = {
            "",
            "Each run adds a snapshot of all topics with their entries, cursors, groups and settings, and of the cluster's ACLs and quotas. The cluster keeps running. Snapshots share their data, so a run copies only new entries. It never changes or deletes an earlier snapshot.",
            "",
            "A bucket's endpoint, region and credentials come from the AWS_* variables and profiles.",
            "",
            "A token needs the admin right on all topics. See also 'walrus snapshot' and 'walrus restore'."
        })
@SuppressWarnings("NullAway.Init")
public // picocli sets the fields.
final class CreateBackupCommand extends ServerCommand implements Runnable {

    @Parameters(
            paramLabel = "DIR",
            preprocessor = BucketArgument.class,
            description =
                    "A new or empty directory or s3://BUCKET/PREFIX, or one with earlier snapshots of this cluster.")
    private Path path;

    @Option(
            names = "--verify",
            description =
                    "Read and check all snapshots in DIR instead of making one. This needs no cluster.")
    private boolean verifies;

    @Option(
            names = "--skip-lost",
            description = "Make the backup even if the cluster has lost segments.")
    private boolean skipsLost;

    @Option(
            names = "--repair",
            description =
                    "Also read all earlier snapshots, and copy their damaged blocks from the cluster again. Compare every reused block with the cluster.")
    private boolean repairs;

    @Option(
            names = "--allow-other-cluster",
            description =
                    "Continue in a directory whose newest snapshot is of another cluster, as after a restore.")
    private boolean allowsOtherCluster;

    @Option(
            names = "--with-passwords",
            description =
                    "Include the users' password verifiers, so that they can log in after a restore. Anyone who can read the backup can then test guesses of the passwords.")
    private boolean withPasswords;

    @Override
    public void run() {
        String dir = BucketArgument.locationOf(spec(), path);
        for (String option :
                List.of("--skip-lost", "--repair", "--allow-other-cluster", "--with-passwords")) {
            if (verifies && spec().findOption(option).<Boolean>getValue()) {
                throw usageError(option + " cannot be used with --verify, which makes no backup");
            }
        }
        try {
            warnOfLostSegments(root(), verifies ? verify(root(), dir) : backUp(root(), dir));
        } catch (IOException failure) {
            throw CliFailure.refused(
                    verifies
                            ? "cannot read %s: %s".formatted(dir, DirectoryStore.reasonOf(failure))
                            : "cannot write the backup to %s: %s; any earlier snapshots there are still usable"
                                    .formatted(dir, DirectoryStore.reasonOf(failure)));
        }
    }

    private BackupManifest verify(WalrusCommand root, String dir) throws IOException {
        try (var location = BackupLocation.open(dir, root.streams());
                var directory = BackupDirectory.forReading(location)) {
            NavigableSet<Integer> numbers = directory.numbers();
            new BackupCheck(directory, root.streams()).verify(numbers);
            BackupManifest manifest = directory.snapshot(numbers.last());
            root.writeLine(
                    "The backup of %s is intact: %s."
                            .formatted(manifest.time(), manifest.summary()));
            if (numbers.size() > 1) {
                root.writeLine("All %,d snapshots are intact.".formatted(numbers.size()));
            }
            return manifest;
        }
    }

    private BackupManifest backUp(WalrusCommand root, String dir) throws IOException {
        ServerConnection connection = connect();
        connection.call(new Command.Hello());
        // A reply holds at least one whole batch, which may exceed the limit for requests.
        try (var location = BackupLocation.open(dir, root.streams());
                var directory = BackupDirectory.forWriting(location);
                var calls =
                        new BackupCalls(
                                connection,
                                new FrameLimit(FrameParser.FRAME_BYTES_MAX_CEILING, 0))) {
            var options =
                    new BackupRun.Options(skipsLost, repairs, allowsOtherCluster, withPasswords);
            var run = new BackupRun(calls, directory, root.streams(), options);
            BackupManifest manifest = run.run(UUID.randomUUID(), Instant.now());
            root.writeLine(
                    "Backed up %s (%s new)."
                            .formatted(
                                    manifest.summary(),
                                    ByteSize.text(directory.blocks().addedBytes())));
            root.writeLine("Saved as snapshot %d.".formatted(manifest.number()));
            manifest.policy().map(PolicyCopy::describeSaved).ifPresent(root::note);
            reportDamage(root, run.damagedSnapshots());
            return manifest;
        }
    }

    private void reportDamage(WalrusCommand root, List<Integer> damaged) {
        if (damaged.isEmpty()) {
            return;
        }
        String text =
                "the cluster does not have what is needed to repair %s; see 'walrus backup %s --verify' and 'walrus snapshot delete'"
                        .formatted(
                                BackupManifest.named(damaged),
                                BucketArgument.locationOf(spec(), path));
        if (repairs) {
            throw CliFailure.refused(text);
        }
        root.note("Warning: " + text + ".");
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
