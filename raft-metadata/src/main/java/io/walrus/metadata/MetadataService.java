package io.walrus.metadata;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Reads and changes the metadata that the cluster agrees on, and reports its changes. */
public interface MetadataService {

    /**
     * Returns the latest state that this node has applied.
     *
     * <p>This method is thread-safe and does not block. The state may lag behind other nodes, but
     * it never moves backwards while the service runs. Everything in it is committed on a majority.
     */
    ClusterMetadata view();

    /**
     * Asks the cluster to apply a command. Any node can call this method, which forwards the
     * command to the leader.
     *
     * <p>This method is thread-safe. The stage always completes normally within the proposal
     * timeout, on a service thread that must not be blocked. {@link Outcome.Applied} means that the
     * command is durable on a majority and visible in this node's {@link #view()}. {@link
     * Outcome.Refused} means that it will never take effect, and {@link Outcome.Unknown} that it
     * may have taken effect. Concurrent proposals are not ordered, even from one node; if order
     * matters, wait for each outcome before proposing the next command.
     */
    CompletionStage<Outcome> propose(MetadataCommand command);

    /**
     * Brings this node's view up to date. When the stage completes with true, {@link #view()}
     * includes everything that was committed before this call, whichever node proposed it.
     *
     * <p>This method is thread-safe. The stage completes normally within the proposal timeout, on a
     * service thread that must not be blocked. False means that no leader was reached in time, so
     * the view may still be stale.
     */
    CompletionStage<Boolean> catchUp();

    /**
     * Calls the listener with the latest state after every change. Calls are made one at a time and
     * in order, and one call may cover several changes. Changes made before the subscription are
     * not reported.
     *
     * <p>The listener runs on a service thread and must not block. Close the subscription to stop
     * the calls.
     */
    Subscription onChange(Consumer<ViewChange> listener);

    /**
     * Stops new segments from being assigned to this node until {@link #undrain()} is called or the
     * node restarts. The request is retried until the cluster commits it. When the stage completes,
     * {@link #view()} includes every segment assigned to this node. The stage fails if {@link
     * #undrain()} is called first, or if this service is not a member of a cluster, which is the
     * default. It never completes if the member is closed first.
     */
    default CompletionStage<Void> drain() {
        return CompletableFuture.failedStage(new IllegalStateException("not in a cluster"));
    }

    /**
     * Allows new segments to be assigned to this node again. The stage completes and fails as
     * described for {@link #drain()}.
     */
    default CompletionStage<Void> undrain() {
        return CompletableFuture.failedStage(new IllegalStateException("not in a cluster"));
    }

    /**
     * A registered listener. {@link #close()} unregisters it, does not block, and is idempotent.
     */
    interface Subscription extends AutoCloseable {
        @Override
        void close();
    }
}
