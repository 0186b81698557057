package io.walrus.metadata.raft.membership;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.DrainNode;
import io.walrus.metadata.MetadataCommand.UndrainNode;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.lease.LeaseHolder;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Whether this boot of the node wants to be given nothing new, and that the cluster agrees with it.
 *
 * <p>Runs on the owning thread. Each new request is asked for anew, and again until it is answered:
 * what the state shows may be about to be changed by the command of an earlier request that has no
 * answer yet. Commands of one node are answered one after the other here, so the last answer
 * counts.
 */
public final class DrainRequest {

    private final LeaseHolder self;
    private final Supplier<ClusterMetadata> view;
    private final Executor executor;
    private final Function<MetadataCommand, CompletableFuture<Outcome>> propose;
    private CompletableFuture<Void> agreed = CompletableFuture.completedFuture(null);
    private boolean isDraining;
    private boolean underWay;

    public DrainRequest(
            LeaseHolder self,
            Supplier<ClusterMetadata> view,
            Executor executor,
            Function<MetadataCommand, CompletableFuture<Outcome>> propose) {
        this.self = self;
        this.view = view;
        this.executor = executor;
        this.propose = propose;
    }

    /** Completes when it is agreed; fails when another request comes first. */
    public CompletableFuture<Void> drain() {
        return request(true);
    }

    /** Likewise. */
    public CompletableFuture<Void> undrain() {
        return request(false);
    }

    public boolean isDraining() {
        return isDraining;
    }

    private CompletableFuture<Void> request(boolean toDrain) {
        if (toDrain != isDraining) {
            agreed.completeExceptionally(
                    new IllegalStateException("another request superseded this one"));
            agreed = new CompletableFuture<>();
            isDraining = toDrain;
        }
        tick();
        return agreed;
    }

    /** Once a heartbeat period, and after each answer. */
    public void tick() {
        if (underWay || agreed.isDone() || !isRegistered(view.get())) {
            return;
        }
        underWay = true;
        CompletableFuture<Void> asked = agreed;
        propose.apply(command())
                .whenCompleteAsync(
                        (outcome, failure) -> {
                            underWay = false;
                            if (failure == null && outcome.isApplied()) {
                                asked.complete(null);
                                tick();
                            }
                        },
                        executor);
    }

    /** An earlier boot's request ends with the registration of this one. */
    private boolean isRegistered(ClusterMetadata state) {
        return state.node(self.nodeId())
                .filter(node -> node.storeId().equals(self.storeId()) && node.boot() == self.boot())
                .isPresent();
    }

    private MetadataCommand command() {
        return isDraining
                ? new DrainNode(self.nodeId(), self.storeId(), self.boot())
                : new UndrainNode(self.nodeId(), self.storeId(), self.boot());
    }
}
