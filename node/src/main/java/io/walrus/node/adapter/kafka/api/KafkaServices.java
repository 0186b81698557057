package io.walrus.node.adapter.kafka.api;

import io.walrus.metadata.MetadataService;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.node.adapter.spi.AdapterParts;
import io.walrus.node.adapter.spi.KafkaOptions;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.transaction.Transactions;
import io.walrus.node.storage.LogDirectory;
import io.walrus.node.storage.write.WriteGate;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SickNodes;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The parts of the node that handlers use. There is one instance per node.
 *
 * @param self this node's identity in leases and seals
 * @param gate reports whether this node holds the lease of a segment
 * @param groupThread runs the tasks of the group coordinator in order, one at a time
 * @param random the source of producer ids, which any thread may use
 */
public record KafkaServices(
        LeaseHolder self,
        AdapterParts plane,
        MetadataService metadata,
        Supplier<Set<Integer>> liveNodes,
        SickNodes sickNodes,
        Scheduler scheduler,
        NodeMemory memory,
        WriteGate gate,
        Supplier<RaftStatus> raft,
        LogDirectory directory,
        KafkaOptions options,
        KafkaTopics topics,
        Map<String, Brokers> brokersByListener,
        Executor groupThread,
        RandomGenerator random) {

    public int nodeId() {
        return self.nodeId();
    }

    /** Returns the brokers of the listener that a request has arrived on. */
    public Brokers brokers(KafkaRequest request) {
        return Objects.requireNonNull(brokersByListener.get(request.listener()));
    }

    public BrokerState state(KafkaRequest request) {
        return brokers(request).state(metadata.view());
    }

    public boolean isCutOff(KafkaRequest request) {
        return state(request) == BrokerState.CUT_OFF;
    }

    /** Catches up for a request that a stale view can also answer, before its connection closes. */
    public CompletionStage<Boolean> catchUpIfServing(KafkaRequest request) {
        return state(request).evictsClients()
                ? CompletableFuture.completedStage(false)
                : metadata.catchUp();
    }

    public DataPlane dataPlane() {
        return plane.dataPlane();
    }

    public Transactions transactions() {
        return plane.transactions();
    }
}
