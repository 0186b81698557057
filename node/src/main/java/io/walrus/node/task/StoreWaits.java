package io.walrus.node.task;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The requests that wait for the object store on a connection that answers in order. Thread-safe.
 */
public final class StoreWaits {

    private final Set<CompletableFuture<Boolean>> waits = ConcurrentHashMap.newKeySet();
    private final Runnable whenAdded;

    /**
     * @param whenAdded has the connection check whether other requests are already delayed
     */
    public StoreWaits(Runnable whenAdded) {
        this.whenAdded = whenAdded;
    }

    /** Implements {@link Requester#awaitStore}. */
    public CompletionStage<Boolean> add(CompletionStage<Void> download) {
        var wait = new CompletableFuture<Boolean>();
        waits.add(wait);
        Stages.onSuccess(download, ended -> end(wait, true));
        whenAdded.run();
        return wait;
    }

    public boolean isEmpty() {
        return waits.isEmpty();
    }

    /** Ends all waits. Their downloads continue. */
    public void giveWay() {
        List.copyOf(waits).forEach(wait -> end(wait, false));
    }

    @SuppressWarnings("CollectionUndefinedEquality") // Waits are compared by identity.
    private void end(CompletableFuture<Boolean> wait, boolean resumes) {
        waits.remove(wait);
        wait.complete(resumes);
    }
}
