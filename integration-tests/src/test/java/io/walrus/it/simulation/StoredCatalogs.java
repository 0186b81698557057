package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.walrus.cli.backup.BackupCommands;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.RangeReader;
import io.walrus.internal.store.StoreException;
import io.walrus.node.command.store.AttachPlan;
import io.walrus.node.command.store.AttachRun;
import io.walrus.node.command.store.StoreAccess;
import io.walrus.node.command.store.StoreContents;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Runs the classes behind {@code walrus store list} and {@code attach} on a simulated store. */
final class StoredCatalogs implements ObjectStore {
    static final String LOCATION = "s3://simulated/walrus";

    private static final int ATTEMPTS_MAX = 100;

    private final SimulatedStore store;

    StoredCatalogs(SimulatedStore store) {
        this.store = store;
    }

    StoreContents contents() {
        try {
            return StoreContents.read(access());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    AttachPlan plan(Optional<String> owner, Map<String, String> names) {
        try {
            return AttachPlan.read(access(), owner, names);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private StoreAccess access() {
        return new StoreAccess(LOCATION, this, Runnable::run);
    }

    /** Returns the catalog of the first partition of a cluster's topic. */
    Optional<PartitionCatalog> of(String owner, String topic) {
        return contents().clusters().stream()
                .filter(cluster -> cluster.name().equals(owner))
                .flatMap(cluster -> cluster.topics().stream())
                .flatMap(history -> history.partitions().values().stream())
                .filter(catalog -> catalog.topic().name().equals(topic))
                .findFirst();
    }

    /** Starts the requests of {@code walrus store attach}. */
    static Future<Boolean> attach(Clients target, AttachPlan plan) {
        return attach(target, plan, UnaryOperator.identity());
    }

    /** Likewise, but sends them through a fault. */
    static Future<Boolean> attach(
            Clients target, AttachPlan plan, UnaryOperator<Function<Command, Reply>> fault) {
        return BlockingClient.start(
                target,
                link -> {
                    new AttachRun(plan, fault.apply(retrying(link))).run();
                    return true;
                });
    }

    /** Repeats each request through a failover, as the command does. */
    static Function<Command, Reply> retrying(BackupCommands.Connection link) {
        return command -> {
            for (int attempts = 1; ; attempts++) {
                Reply reply = link.ask(command);
                if (attempts == ATTEMPTS_MAX
                        || !(reply instanceof Reply.Err err)
                        || !(err.code().mayRetry() || err.code().mayHaveHappened())) {
                    return reply;
                }
                link.pause(100);
            }
        };
    }

    @Override
    public <T> T read(String key, long position, int length, RangeReader<T> reader)
            throws IOException {
        byte[] bytes =
                store.stored(key)
                        .filter(stored -> !store.isLost(key))
                        .orElseThrow(() -> new StoreException(StoreException.Kind.NOT_FOUND, key));
        byte[] range =
                Arrays.copyOfRange(
                        bytes, (int) position, (int) Math.min(bytes.length, position + length));
        return reader.read(new ByteArrayInputStream(range), range.length);
    }

    @Override
    public List<Item> list(String prefix) {
        return store.keys().stream()
                .filter(key -> key.startsWith(prefix) && !store.isLost(key))
                .flatMap(
                        key -> store.stored(key).map(bytes -> new Item(key, bytes.length)).stream())
                .toList();
    }

    @Override
    public Upload create(String key) {
        throw new AssertionError("the command creates " + key);
    }

    @Override
    public void replace(String key, byte[] bytes) {
        throw new AssertionError("the command replaces " + key);
    }

    @Override
    public void delete(String key) {
        throw new AssertionError("the command deletes " + key);
    }

    @Override
    public void close() {}
}
