package io.walrus.cli.backup;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.Subcommand;
import io.walrus.cli.input.DurationConverter;
import io.walrus.cli.input.Limits;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.internal.Policy;
import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.StoreException;
import io.walrus.internal.store.StoreException.Kind;
import io.walrus.text.ByteSize;
import io.walrus.text.JsonText;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code walrus snapshot}: lists and deletes the snapshots of a backup. These are not subcommands
 * of {@code walrus backup}, whose first argument may be any directory name.
 */
@CommandLine.Command(
        name = "snapshot",
        description = "List, prune and delete the snapshots of a backup.",
        subcommands = {
            SnapshotCommand.ListSnapshots.class,
            SnapshotCommand.Prune.class,
            SnapshotCommand.Delete.class,
            SnapshotCommand.Unlock.class
        })
@SuppressWarnings("NullAway.Init")
public // picocli sets the fields.
final class SnapshotCommand extends Subcommand.Parent {

    private static final String DIR =
            "The directory or s3://BUCKET/PREFIX that 'walrus backup' wrote.";

    @CommandLine.Command(
            name = "list",
            description = "List the snapshots, oldest first. This needs no cluster.")
    static final class ListSnapshots extends Subcommand implements Runnable {

        @Mixin private FormatOption output;

        @Parameters(paramLabel = "DIR", preprocessor = BucketArgument.class, description = DIR)
        private Path path;

        @Override
        public void run() {
            String dir = BucketArgument.locationOf(spec(), path);
            var json = new JsonArray();
            TextTable table =
                    new TextTable()
                            .numbers("SNAPSHOT")
                            .words("TIME")
                            .numbers("TOPICS")
                            .numbers("ENTRIES")
                            .numbers("SIZE");
            try (var location = BackupLocation.open(dir, root().streams());
                    var directory = BackupDirectory.forListing(location)) {
                for (int number : directory.numbers()) {
                    try {
                        add(number, directory.intactSnapshot(number), json, table);
                    } catch (StoreException failure) {
                        // Listing takes no lock, so the snapshot may have been pruned.
                        if (!StoreException.is(Kind.NOT_FOUND, failure)) {
                            throw failure;
                        }
                    }
                }
            } catch (IOException failure) {
                throw CliFailure.refused(
                        "cannot read %s: %s".formatted(dir, DirectoryStore.reasonOf(failure)));
            }
            root().writeLine(output.isJson() ? JsonText.encode(json) : table.text());
        }

        private static void add(
                int number, Optional<BackupManifest> found, JsonArray json, TextTable table) {
            var row = new JsonObject().put("snapshot", number).put("damaged", found.isEmpty());
            json.add(row);
            if (found.isEmpty()) {
                table.row(number, "damaged", "-", "-", "-");
                return;
            }
            BackupManifest one = found.get();
            row.put("time", one.time().toString())
                    .put("cluster_id", one.clusterId())
                    .put("topics", new JsonArray(List.copyOf(one.topics())))
                    .put("entries", one.entries())
                    .put("bytes", one.bytes());
            one.policy()
                    .map(policy -> policy.users().stream().map(Policy.User::name).toList())
                    .ifPresent(users -> row.put("users", new JsonArray(users)));
            table.row(
                    number,
                    one.time(),
                    one.topics().size(),
                    one.entries(),
                    ByteSize.text(one.bytes()));
        }
    }

    /** What the commands that delete snapshots have in common. */
    abstract static class Deletion extends Subcommand implements Runnable {

        @Parameters(
                index = "0",
                paramLabel = "DIR",
                preprocessor = BucketArgument.class,
                description = DIR)
        private Path path;

        @Option(names = "--dry-run", description = "Only show what would be deleted.")
        private boolean isDryRun;

        @Mixin private Confirmation confirmation;

        void checkOptions() {}

        abstract List<Integer> choose(PruneRun run) throws IOException;

        @Override
        public void run() {
            String dir = BucketArgument.locationOf(spec(), path);
            checkOptions();
            if (!isDryRun) {
                confirmation.requireOfScript(spec(), "permanently deletes snapshots");
            }
            try {
                delete(dir, !isDryRun && confirmation.asks(root()) ? confirmed(dir) : null);
            } catch (IOException failure) {
                throw CliFailure.refused(
                        "cannot prune %s: %s; the remaining snapshots are still usable"
                                .formatted(dir, DirectoryStore.reasonOf(failure)));
            }
        }

        /** Holds no lock while it waits for the answer, so that backups continue. */
        private List<Integer> confirmed(String dir) throws IOException {
            List<Integer> numbers;
            try (var location = BackupLocation.open(dir, root().streams());
                    var directory = BackupDirectory.forListing(location)) {
                numbers = choose(new PruneRun(directory, root().streams()));
            }
            if (!numbers.isEmpty()) {
                confirmation.require(
                        spec(),
                        "permanently deletes %s of %s"
                                .formatted(BackupManifest.named(numbers), dir));
            }
            return numbers;
        }

        private void delete(String dir, @Nullable List<Integer> confirmed) throws IOException {
            try (var location = BackupLocation.open(dir, root().streams());
                    var directory =
                            isDryRun
                                    ? BackupDirectory.forReading(location)
                                    : BackupDirectory.forPruning(location)) {
                var run = new PruneRun(directory, root().streams());
                List<Integer> numbers = confirmed == null ? choose(run) : confirmed;
                int kept = directory.numbers().size() - numbers.size();
                long freed = run.delete(numbers, isDryRun);
                String result =
                        isDryRun
                                ? "Would delete %s, keep %d and free %s."
                                : "Deleted %s, kept %d and freed %s.";
                root().writeLine(
                                result.formatted(
                                        BackupManifest.named(numbers), kept, ByteSize.text(freed)));
            }
        }
    }

    @CommandLine.Command(
            name = "prune",
            description = "Delete old snapshots, and the data that only they use.",
            footer = {
                "",
                "A snapshot is kept if either option keeps it. The newest one is always kept."
            })
    static final class Prune extends Deletion {

        @Option(
                names = "--keep-last",
                paramLabel = "N",
                description = "Keep the newest N snapshots.")
        private @Nullable Integer count;

        @Option(
                names = "--keep-within",
                paramLabel = "AGE",
                converter = DurationConverter.class,
                description = "Keep the snapshots that are at most this old, such as 30d.")
        private @Nullable Duration age;

        @Override
        void checkOptions() {
            if (count == null && age == null) {
                throw usageError(
                        "specify what to keep, with --keep-last N, --keep-within AGE or both");
            }
            Limits.checkIfGiven(commandLine(), "--keep-last", count, 1, Integer.MAX_VALUE);
            // Someone who types 30 means days, but a number alone is read as seconds.
            var typed = spec().findOption("--keep-within").originalStringValues();
            if (age != null && typed.get(typed.size() - 1).matches("[0-9]+")) {
                throw usageError(
                        "--keep-within requires a unit, such as 30d or 12h, got "
                                + typed.get(typed.size() - 1));
            }
        }

        @Override
        List<Integer> choose(PruneRun run) throws IOException {
            return run.expired(
                    Objects.requireNonNullElse(count, 1),
                    Objects.requireNonNullElse(age, Duration.ZERO),
                    Instant.now());
        }
    }

    @CommandLine.Command(
            name = "delete",
            description = "Delete the given snapshots, and the data that only they use.")
    static final class Delete extends Deletion {

        @Parameters(
                index = "1..*",
                arity = "1..*",
                paramLabel = "SNAPSHOT",
                description = "The numbers of the snapshots. At least one snapshot must remain.")
        private List<Integer> numbers;

        @Override
        List<Integer> choose(PruneRun run) {
            return numbers.stream().distinct().sorted().toList();
        }
    }

    @CommandLine.Command(
            name = "unlock",
            description = "List the locks of a backup in a bucket, or remove them.",
            footer = {
                "",
                "A command takes over an abandoned lock automatically, if that is listed as renewable. Remove a lock only if its process has ended. A prune that is still running could otherwise delete the data of a new snapshot."
            })
    static final class Unlock extends Subcommand implements Runnable {

        @Parameters(
                index = "0",
                paramLabel = "DIR",
                preprocessor = BucketArgument.class,
                description = DIR)
        private Path path;

        @Parameters(
                index = "1..*",
                arity = "0..*",
                paramLabel = "LOCK",
                description = "The locks to remove. Without any, the command only lists them.")
        private List<String> names = new ArrayList<>();

        @Mixin private Confirmation confirmation;

        @Override
        public void run() {
            String dir = BucketArgument.locationOf(spec(), path);
            try (var location = BackupLocation.open(dir, root().streams())) {
                location.checkExists();
                if (!(location instanceof BucketLocation bucket)) {
                    root().note(
                                    "The lock of a directory ends with its process, so there is nothing to remove.");
                } else if (names.isEmpty()) {
                    list(bucket.locks(), dir);
                } else {
                    confirmation.askAtPrompt(
                            root(),
                            "removes the locks, which can damage the backup if their processes are still running");
                    bucket.unlock(names);
                    root().writeLine("Removed " + String.join(", ", names) + ".");
                }
            } catch (IOException failure) {
                throw BackupLocation.refused(
                        "cannot unlock %s: %s", dir, DirectoryStore.reasonOf(failure));
            }
        }

        private void list(List<BucketLock> locks, String dir) throws IOException {
            for (BucketLock lock : locks) {
                lock.describe().ifPresent(root()::writeLine);
            }
            root().note(
                            locks.isEmpty()
                                    ? "The backup is not locked."
                                    : "Nothing was removed. If the process of a lock has ended, run 'walrus snapshot unlock %s LOCK'."
                                            .formatted(dir));
        }
    }
}
