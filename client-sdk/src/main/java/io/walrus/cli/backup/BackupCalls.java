package io.walrus.cli.backup;

import io.vertx.core.Future;
import io.vertx.core.json.DecodeException;
import io.walrus.cli.connection.FrameLimit;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.client.ClientMetrics;
import io.walrus.client.RetryPolicy;
import io.walrus.client.WalrusClientException;
import io.walrus.internal.ControlCharacters;
import io.walrus.internal.backup.ClusterCatalog;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Sends the requests of a backup or a restore. They are all repeatable, so each is retried through
 * a failover. Several threads share one connection, on which their requests are pipelined.
 */
final class BackupCalls implements AutoCloseable {

    /** The feature level of compressed backups, extended snapshots, users, ACLs and quotas. */
    static final int SAFEGUARDS_LEVEL = 10;

    /** The feature level at which a restore keeps the boundaries inside merged segments. */
    static final int OWNERSHIP_LEVEL = 11;

    /** The first feature level that a snapshot's partitions may ask for. */
    static final int INTEGRITY_LEVEL = 13;

    private static final int THREADS = 32;

    /** Work that may use the backup's files. */
    @FunctionalInterface
    interface Task<T> {
        void run(T item) throws IOException;
    }

    /** The connection and the clock. The cluster simulation replaces them. */
    interface Link extends RetryPolicy.Timer {
        Future<Reply> send(Command command);

        /** The number of threads that may call at once. */
        int threads();

        void close();
    }

    private record ServerLink(ServerConnection connection) implements Link {
        @Override
        public Future<Reply> send(Command command) {
            return connection.client().send(command);
        }

        @Override
        public Future<?> pause(long millis) {
            return connection.timer(millis);
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public int threads() {
            return THREADS;
        }

        @Override
        public void close() {
            connection.close();
        }
    }

    private final Link link;
    private final long pauseOwner = ThreadLocalRandom.current().nextLong(1L << 62, Long.MAX_VALUE);
    private volatile boolean wasInterrupted;

    /** Opens another connection to the same servers. */
    BackupCalls(ServerConnection connection, FrameLimit limit) {
        // If no request is in flight, the client reconnects without failing any.
        var disconnects =
                new ClientMetrics() {
                    @Override
                    public void connectionClosed() {
                        wasInterrupted = true;
                    }
                };
        this.link = new ServerLink(connection.withLimit(limit, disconnects));
    }

    BackupCalls(Link link) {
        this.link = link;
    }

    /** Returns the reply, or fails the command with its error. */
    Reply call(Command command) {
        return ask(command, Set.of());
    }

    /** Returns the cluster's state, without any partition. */
    ClusterCatalog catalog() {
        return catalogAfter(Long.MAX_VALUE);
    }

    ClusterCatalog catalogAfter(long partitionId) {
        return read(call(new BackupCommand.Catalog(partitionId)), ClusterCatalog.class);
    }

    /** Reads a reply, or fails the command if a key is missing or invalid. */
    static <R extends Record> R read(Reply reply, Class<R> type) {
        try {
            return ServerConnection.report(reply, type);
        } catch (DecodeException invalid) {
            throw CliFailure.refused(
                    "cannot read the node's reply (%s); run the command with the nodes' version of walrus"
                            .formatted(reasonOf(invalid)));
        }
    }

    static String reasonOf(DecodeException invalid) {
        return ControlCharacters.escape(
                String.valueOf(invalid.getMessage()).lines().findFirst().orElse(""));
    }

    /** Returns the name and id of every partition, in the order of their ids. */
    List<ClusterCatalog.Listed> partitions() {
        var all = new ArrayList<ClusterCatalog.Listed>();
        for (long afterId = 0; ; afterId = all.get(all.size() - 1).id()) {
            List<ClusterCatalog.Listed> page = catalogAfter(afterId).partitions();
            if (page.isEmpty()) {
                return all;
            }
            all.addAll(page);
        }
    }

    /** Like {@link #call}, but returns the errors that the caller handles. */
    Reply ask(Command command, Set<ErrorCode> handled) {
        var attempts = new AtomicInteger();
        Supplier<Future<Reply>> attempt =
                () -> {
                    if (attempts.getAndIncrement() > 0) {
                        wasInterrupted = true;
                    }
                    return link.send(command);
                };
        Reply reply =
                ServerConnection.await(
                        RetryPolicy.REPEATABLE
                                .retry(link, attempt)
                                .recover(BackupCalls::asTimeout));
        if (!(reply instanceof Reply.Err err) || handled.contains(err.code())) {
            return reply;
        }
        if (err.code() == ErrorCode.NO_COMMAND) {
            throw CliFailure.refused(
                    "a node runs an earlier release, which has no backups; upgrade all nodes of the cluster");
        }
        throw ServerConnection.refused(err);
    }

    /** Makes one attempt, and returns any failure as an error. */
    Reply askOnce(Command command) {
        Reply reply =
                ServerConnection.await(
                        link.send(command)
                                .otherwise(
                                        failure ->
                                                new Reply.Err(
                                                        ErrorCode.UNKNOWN,
                                                        String.valueOf(failure.getMessage()))));
        if (reply instanceof Reply.Err && !isUnknownVerb(reply)) {
            wasInterrupted = true;
        }
        return reply;
    }

    /**
     * Starts, renews or ends this run's pause. Version 0.3.0 knows only anonymous pauses.
     *
     * @param send returns {@code NO_COMMAND} instead of failing
     */
    Reply pause(String topic, int millis, Function<Command.OnTopic, Reply> send) {
        var pause = new BackupCommand.Pause(topic, millis);
        Reply reply = send.apply(new BackupCommand.OwnedPause(pause, pauseOwner));
        return isUnknownVerb(reply) ? send.apply(pause) : reply;
    }

    private static boolean isUnknownVerb(Reply reply) {
        return reply instanceof Reply.Err err && err.code() == ErrorCode.NO_COMMAND;
    }

    void sleep(long millis) {
        ServerConnection.await(link.pause(millis));
    }

    /** A cluster that stops answering during a run fails it with the exit code of a refusal. */
    private static Future<Reply> asTimeout(Throwable failure) {
        return failure instanceof WalrusClientException known
                        && CliFailure.of(known).exitCode() == ExitCode.UNREACHABLE
                ? Future.succeededFuture(
                        new Reply.Err(
                                ErrorCode.TIMED_OUT,
                                String.valueOf(CliFailure.of(known).getMessage())))
                : Future.failedFuture(failure);
    }

    long nanoTime() {
        return link.nanoTime();
    }

    /** Whether a connection was lost or a request was repeated, as happens when a node restarts. */
    boolean wasInterrupted() {
        return wasInterrupted;
    }

    /**
     * Runs a task for each item, several at a time. After a failure it starts no more, and throws
     * once the running ones have ended.
     */
    <T> void forEach(List<T> items, Task<T> task) throws IOException {
        var next = new AtomicInteger();
        var failures = new ConcurrentLinkedQueue<Throwable>();
        Runnable worker =
                () -> {
                    try {
                        for (int at = next.getAndIncrement();
                                at < items.size() && failures.isEmpty();
                                at = next.getAndIncrement()) {
                            task.run(items.get(at));
                        }
                    } catch (IOException | RuntimeException | Error failure) {
                        failures.add(failure);
                    }
                };
        Executor threads = work -> new Thread(work, "walrus-backup").start();
        CompletableFuture.allOf(
                        Stream.generate(() -> CompletableFuture.runAsync(worker, threads))
                                .limit(Math.min(link.threads(), items.size()))
                                .toArray(CompletableFuture<?>[]::new))
                .join();
        Throwable first = failures.peek();
        if (first instanceof IOException failure) {
            throw failure;
        } else if (first instanceof RuntimeException failure) {
            throw failure;
        } else if (first instanceof Error failure) {
            throw failure;
        }
    }

    @Override
    public void close() {
        link.close();
    }
}
