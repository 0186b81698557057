package io.walrus.node.command.store;

import io.walrus.cli.CliStreams;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStores;
import io.walrus.internal.store.OutageRetries;
import io.walrus.node.storage.remote.AttachedStores;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * An object store that a command has opened, and the threads on which it reads.
 *
 * @param location the normalized location
 * @param objects also reads the keys that name another location
 */
public record StoreAccess(String location, ObjectStore objects, Executor threads) {
    static final String LOCATION =
            "The directory or s3://BUCKET/PREFIX that a cluster had as its --object-store, or a copy of it.";

    private static final int THREADS = 16;

    @FunctionalInterface
    interface Read<A, T> {
        T from(A argument) throws IOException;
    }

    /** Reads a location as the user has typed it, or fails the command. */
    static <T> T read(String typed, CliStreams streams, Read<StoreAccess, T> read) {
        String location;
        try {
            location = ObjectStores.normalize(typed);
        } catch (IllegalArgumentException invalid) {
            throw new CliFailure(ExitCode.USAGE, String.valueOf(invalid.getMessage()));
        }
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        var retries = new OutageRetries(streams.err()::println);
        var others = new AttachedStores(other -> ObjectStores.open(other, streams.environment()));
        try (ObjectStore store = ObjectStores.open(location, streams.environment(), retries)) {
            return read.from(new StoreAccess(location, others.beside(store), threads));
        } catch (IOException failure) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "cannot read %s: %s".formatted(location, DirectoryStore.reasonOf(failure)));
        } finally {
            threads.shutdownNow();
            others.close();
        }
    }

    /** Runs the reads in parallel, and returns their results in the order of the arguments. */
    <A, T> List<T> readEach(Collection<A> arguments, Read<A, T> read) throws IOException {
        List<CompletableFuture<T>> reads = arguments.stream().map(one -> start(one, read)).toList();
        try {
            return reads.stream().map(CompletableFuture::join).toList();
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw failed;
        }
    }

    private <A, T> CompletableFuture<T> start(A argument, Read<A, T> read) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return read.from(argument);
                    } catch (IOException failure) {
                        throw new CompletionException(failure);
                    }
                },
                threads);
    }
}
