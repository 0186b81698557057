package io.walrus.node.storage.remote;

import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.Tiering;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The requests for the objects of a {@link ClaimListing}, which need the marker of the given state
 * but no {@link Ownership}. Any thread may call; nothing blocks.
 */
public record ClaimObjects(RemoteStore remote, Tiering tiering) {
    private static final byte[] CONTENT =
            "Walrus uses this object to detect copies of a cluster.\n"
                    .getBytes(StandardCharsets.UTF_8);

    private interface Request {
        void send(ObjectStore store, String key) throws IOException;
    }

    public CompletionStage<ClaimListing> list() {
        var keys = new ArrayList<String>();
        return each(
                        ClaimListing.prefixesOf(tiering),
                        (store, prefix) -> store.list(prefix).forEach(item -> keys.add(item.key())))
                .thenApply(done -> new ClaimListing(tiering, List.copyOf(keys)));
    }

    public CompletionStage<Void> write(List<String> keys) {
        return each(keys, (store, key) -> store.replace(key, CONTENT));
    }

    public CompletionStage<Void> writeIfAbsent(List<String> keys) {
        return each(
                keys,
                (store, key) -> {
                    String prefix = key.substring(0, key.lastIndexOf('/') + 1);
                    if (store.list(prefix).stream().noneMatch(item -> item.key().equals(key))) {
                        store.replace(key, CONTENT);
                    }
                });
    }

    public CompletionStage<Void> delete(List<String> keys) {
        return each(keys, ObjectStore::delete);
    }

    private CompletionStage<Void> each(List<String> keys, Request request) {
        RemoteStore.Call<Boolean> all =
                store -> {
                    for (String key : keys) {
                        request.send(store, key);
                    }
                    return true;
                };
        return keys.isEmpty()
                ? CompletableFuture.completedStage(null)
                : remote.callWithoutOwnership(tiering, all).thenAccept(done -> {});
    }
}
