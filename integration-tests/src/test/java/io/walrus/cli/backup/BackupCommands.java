package io.walrus.cli.backup;

import io.vertx.core.Future;
import io.walrus.cli.CliStreams;
import io.walrus.cli.connection.FrameLimit;
import io.walrus.cli.output.CliFailure;
import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/** Runs the classes behind the backup commands, with another connection and clock. */
public final class BackupCommands {

    /** Each call blocks until the simulation has answered it. */
    public interface Connection {
        Reply ask(Command command);

        void pause(long millis);

        long nanoTime();
    }

    /**
     * How a command has ended.
     *
     * @param snapshot the number of the snapshot that the command wrote or read, or 0 if it failed
     * @param messages its warnings and its error
     */
    public record Result(int snapshot, String messages) {
        public boolean isDone() {
            return snapshot > 0;
        }
    }

    private interface Work {
        int run(BackupLocation location, CliStreams streams) throws IOException;
    }

    private record OneThread(Connection connection) implements BackupCalls.Link {
        @Override
        public Future<Reply> send(Command command) {
            return Future.succeededFuture(connection.ask(command));
        }

        @Override
        public Future<?> pause(long millis) {
            connection.pause(millis);
            return Future.succeededFuture();
        }

        @Override
        public long nanoTime() {
            return connection.nanoTime();
        }

        @Override
        public int threads() {
            return 1;
        }

        @Override
        public void close() {}
    }

    private final ObjectStore store;

    public BackupCommands(Path dir) {
        this(new DirectoryStore(dir));
    }

    /**
     * Any store but a {@link DirectoryStore} is treated as a bucket. No command renews its lock, so
     * each takes over that of any other.
     */
    public BackupCommands(ObjectStore store) {
        this.store = store;
    }

    public Result backUp(Connection connection) {
        return backUp(connection, false);
    }

    public Result backUp(Connection connection, boolean skipsLost) {
        return run(
                (location, streams) -> {
                    try (var directory = BackupDirectory.forWriting(location)) {
                        var options = new BackupRun.Options(skipsLost, false, false, false);
                        return new BackupRun(calls(connection), directory, streams, options)
                                .run(new UUID(0, directory.nextNumber()), Instant.EPOCH)
                                .number();
                    }
                });
    }

    /**
     * Restores a snapshot.
     *
     * @param names the new name of each topic, or none for the whole cluster
     */
    public Result restore(Connection connection, int snapshot, Map<String, String> names) {
        return run(
                (location, streams) -> {
                    try (var directory = BackupDirectory.forReading(location)) {
                        var topics = new RestoredTopics(new TreeMap<>(names), false);
                        var limit = new FrameLimit(1 << 20, 0);
                        return new RestoreRun(calls(connection), limit, directory, topics, streams)
                                .run(OptionalInt.of(snapshot), false, false)
                                .number();
                    }
                });
    }

    public static boolean abortRestore(Connection connection) {
        return RestoreRun.abort(calls(connection));
    }

    /** Keeps the newest snapshots, and verifies them. */
    public Result prune(int keptCount) {
        Result pruned =
                run(
                        (location, streams) -> {
                            try (var directory = BackupDirectory.forPruning(location)) {
                                var prune = new PruneRun(directory, streams);
                                prune.delete(
                                        prune.expired(keptCount, Duration.ZERO, Instant.EPOCH),
                                        false);
                                return directory.numbers().last();
                            }
                        });
        return pruned.isDone() ? verify() : pruned;
    }

    public Result verify() {
        return run(
                (location, streams) -> {
                    try (var directory = BackupDirectory.forReading(location)) {
                        new BackupCheck(directory, streams).verify(directory.numbers());
                        return directory.numbers().last();
                    }
                });
    }

    static CliStreams streams(PrintStream err) {
        return new CliStreams(
                InputStream.nullInputStream(),
                OutputStream.nullOutputStream(),
                err,
                false,
                false,
                false,
                false,
                StandardCharsets.UTF_8,
                Path.of("never-written"));
    }

    private static BackupCalls calls(Connection connection) {
        return new BackupCalls(new OneThread(connection));
    }

    private Result run(Work work) {
        var messages = new ByteArrayOutputStream();
        var err = new PrintStream(messages, true, StandardCharsets.UTF_8);
        int snapshot = 0;
        try (var location =
                BackupLocation.of(store, store.toString(), streams(err), seconds -> {})) {
            snapshot = work.run(location, streams(err));
        } catch (CliFailure failure) {
            err.println(failure.getMessage());
        } catch (IOException failure) {
            if (store instanceof DirectoryStore) {
                throw new UncheckedIOException(failure);
            }
            err.println(failure.getMessage());
        }
        return new Result(snapshot, messages.toString(StandardCharsets.UTF_8));
    }
}
