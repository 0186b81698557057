package io.walrus.node.commit;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.node.coordinator.Coordinator;
import io.walrus.node.coordinator.StateLog;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * One partition of the offsets topic during one term. A change takes effect in its state only once
 * it is stored. Any thread may call; the lock keeps the changes in order.
 *
 * <p>Each rollover moves the coordinator, so these segments ignore the size limits of the node.
 * They end at 32 MiB, or at three times the size of the snapshot if that is more.
 */
public final class StoredOffsets implements Coordinator {

    private final int index;
    private final OffsetsState state;
    private final StateLog log;
    private final KafkaPorts ports;
    private CompletionStage<Void> applied = CompletableFuture.completedStage(null);

    StoredOffsets(int index, OffsetsState state, StateLog log, KafkaPorts ports) {
        this.index = index;
        this.state = state;
        this.log = log;
        this.ports = ports;
    }

    /** Returns the number of this partition. */
    public int index() {
        return index;
    }

    /** Returns the state without the changes that are still being written. */
    public OffsetsState state() {
        return state;
    }

    /** Returns the term's log. Changes must go through {@link #write}. */
    public StateLog log() {
        return log;
    }

    /**
     * Writes a change after all earlier ones. Completes when it is replicated and {@link #state}
     * includes it. After a failure, the change may or may not be stored.
     */
    public CompletionStage<Void> write(List<StateRecord> change) {
        List<Buffer> entries = StateFormat.encode(change);
        CompletionStage<Void> done;
        synchronized (this) {
            CompletionStage<Void> stored = log.addAll(entries);
            // Two writes may report on different threads, but must be applied in order.
            applied = applied.thenCompose(before -> stored).thenRun(() -> state.apply(change));
            done = applied;
        }
        log.flush();
        return done;
    }

    /** Like {@link StateLog#confirmed}, but waits until {@link #state} has the earlier changes. */
    public synchronized CompletionStage<Void> confirmed() {
        return applied.thenRun(log::requireCoordinator);
    }

    @Override
    public List<Buffer> snapshot() {
        return StateFormat.encode(state.records());
    }

    /** No event reports that a node with a Kafka port is live again. */
    @Override
    public long tick() {
        return ports.areOnlyElsewhere() ? 0 : IDLE;
    }

    /** Rollovers rotate through the live nodes, so they reach one that has a Kafka port. */
    @Override
    public boolean wantsRollover() {
        return ports.areOnlyElsewhere() && ports.isAnyLive();
    }

    @Override
    public long stateBytes() {
        return state.bytes();
    }

    /** The Kafka ports of the cluster, as this node sees them. */
    record KafkaPorts(int self, MetadataService metadata, Supplier<Set<Integer>> liveNodes) {

        boolean areOnlyElsewhere() {
            ClusterMetadata view = metadata.view();
            return !view.kafkaAddresses().isEmpty() && view.kafkaAddress(self).isEmpty();
        }

        boolean isAnyLive() {
            ClusterMetadata view = metadata.view();
            return liveNodes.get().stream().anyMatch(id -> view.kafkaAddress(id).isPresent());
        }
    }
}
