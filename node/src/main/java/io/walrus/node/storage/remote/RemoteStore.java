package io.walrus.node.storage.remote;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.StoreException;
import io.walrus.metadata.ClusterMetadata;
import java.io.IOException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Runs a node's requests to the object store on threads of their own. Any thread may call; nothing
 * blocks.
 */
public final class RemoteStore {
    /** Each lane has its own threads, so that uploads and readers do not wait for each other. */
    public enum Lane {
        READS,
        BACKGROUND
    }

    /** Work that may block on the store. */
    @FunctionalInterface
    public interface Call<T> {
        T on(ObjectStore store) throws IOException;
    }

    /** Opens the store at a location, which may block. */
    @FunctionalInterface
    public interface Opener {
        ObjectStore open(String location) throws IOException;
    }

    /**
     * What the node, or a simulation, supplies.
     *
     * @param location the node's own option, or empty if it only follows the metadata
     */
    public record Setup(
            String location,
            Opener opener,
            Function<Lane, Executor> threads,
            Supplier<ClusterMetadata> view,
            RandomGenerator random) {}

    private volatile Optional<Setup> setup = Optional.empty();
    private volatile Optional<String> problem = Optional.empty();
    private final Map<String, ObjectStore> opened = new HashMap<>();

    public void connect(Setup supplied) {
        setup = Optional.of(supplied);
    }

    /** Returns the location that this node was started with. */
    public Optional<String> configured() {
        return setup.map(Setup::location).filter(location -> !location.isEmpty());
    }

    /** Returns a name that no other node or cluster chooses. */
    public String randomName() {
        return HexFormat.of().toHexDigits(setup.orElseThrow().random().nextLong());
    }

    /** Returns why the store cannot be used, if it cannot. */
    public Optional<String> problem() {
        return problem;
    }

    /** Runs work on the store that the metadata names. */
    public <T> CompletionStage<T> call(Lane lane, Call<T> call) {
        return CompletableFuture.supplyAsync(
                () -> run(call), setup.orElseThrow().threads().apply(lane));
    }

    private <T> T run(Call<T> call) {
        try {
            T result = call.on(store());
            problem = Optional.empty();
            return result;
        } catch (IOException failure) {
            if (!StoreException.is(StoreException.Kind.NOT_FOUND, failure)) {
                problem = Optional.ofNullable(failure.getMessage());
            }
            throw new CompletionException(failure);
        }
    }

    /** The lock guards the opened stores. */
    private synchronized ObjectStore store() throws IOException {
        String location = setup.orElseThrow().view().get().tiering().orElseThrow().location();
        ObjectStore store = opened.get(location);
        if (store == null) {
            store = setup.orElseThrow().opener().open(location);
            opened.put(location, store);
        }
        return store;
    }
}
