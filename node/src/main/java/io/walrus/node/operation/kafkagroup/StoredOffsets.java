package io.walrus.node.operation.kafkagroup;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.CommittedOffset;
import io.walrus.internal.KafkaGroupFormat;
import io.walrus.internal.KafkaGroupRecord;
import io.walrus.internal.PendingOffsets;
import io.walrus.internal.PendingOffsets.OffsetKey;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.coordinator.Coordinator;
import io.walrus.node.operation.coordinator.StateLog;
import io.walrus.node.operation.transaction.participant.Enlistments;
import io.walrus.node.operation.transaction.participant.Participants;
import io.walrus.node.segment.Reason;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits.Usages;
import io.walrus.node.task.Shares;
import io.walrus.protocol.Partition;
import io.walrus.protocol.TransactionalProducer;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * One partition of the offsets topic during one term. A change takes effect in its state only once
 * it is stored. Any thread may call; the lock keeps the changes in order.
 *
 * <p>Each rollover moves the coordinator, so these segments ignore the size limits of the node.
 * They end at 32 MiB, or at three times the size of the snapshot if that is more. They may grow
 * further while the sessions of the loaded members can still expire.
 */
public final class StoredOffsets implements Coordinator {

    private final int index;
    private final OffsetsState state;
    private final StateLog log;
    private final KafkaPorts ports;
    private final StoredTopic topic;
    private final Enlistments enlistments;

    /** Unlike those of the state, these include the changes that are still being written. */
    private final PendingOffsets pending = new PendingOffsets(OffsetsState::bytesOf);

    /**
     * What markers have committed since {@link #takeCommitted}; at most one for each stored offset.
     */
    private final Map<OffsetKey, CommittedOffset> untaken = new LinkedHashMap<>();

    private CompletionStage<Void> applied = CompletableFuture.completedStage(null);

    private volatile long termMillisMin;

    StoredOffsets(
            TopicMetadata topic,
            OffsetsState state,
            StateLog log,
            KafkaPorts ports,
            Participants participants) {
        this.index = topic.partition();
        this.topic = StoredTopic.of(topic);
        this.state = state;
        this.log = log;
        this.ports = ports;
        this.enlistments = participants.newEnlistments(this.topic);
        state.pendingRecords().forEach(pending::apply);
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
    public CompletionStage<Void> write(List<KafkaGroupRecord> change) {
        return flushed(queue(change, false));
    }

    /**
     * Returns whose share a user's request counts towards, which is that of the group's creator.
     */
    public String chargedFor(String group, String user) {
        if (user.equals(Shares.EXEMPT)
                || ports.metadata().view().featureLevel() < FeatureLevel.OWNERSHIP) {
            return Shares.EXEMPT;
        }
        String creator = state.creatorOf(group);
        return creator.equals(Shares.EXEMPT) ? user : creator;
    }

    /**
     * Makes the {@linkplain #chargedFor charged user} the creator of a group that has none. Unlike
     * other changes, this takes effect at once. If it cannot be stored, the term ends.
     */
    public void recordCreator(String group, String user) {
        if (!user.equals(Shares.EXEMPT) && state.creatorOf(group).equals(Shares.EXEMPT)) {
            List<KafkaGroupRecord> change = List.of(new KafkaGroupRecord.Creator(group, user));
            state.apply(change);
            var _ = write(change);
        }
    }

    /** Returns the producer's transaction; see {@link Enlistments#enlist}. */
    public CompletionStage<InTransaction.Enlisted> enlist(
            TransactionalProducer producer, boolean joins) {
        return enlistments.enlist(producer, joins);
    }

    /**
     * Like {@link #write}, for a transaction's offsets, which are synced. Fails with {@code
     * NO_LEADER} after its marker.
     */
    public CompletionStage<Void> writePending(
            InTransaction.Enlisted enlisted, List<CommittedOffset> offsets) {
        List<KafkaGroupRecord> change =
                offsets.stream()
                        .<KafkaGroupRecord>map(
                                offset ->
                                        new KafkaGroupRecord.Pending(
                                                enlisted.transaction(), offset))
                        .toList();
        CompletionStage<Void> done;
        synchronized (this) {
            done =
                    enlisted.isOpen().getAsBoolean()
                            ? queue(change, true)
                            : CompletableFuture.failedStage(
                                    Reason.CHANGED.refusal(
                                            "the transaction has just ended; try again"));
        }
        return flushed(done);
    }

    /** See {@link Participants.Kind#end}. */
    CompletionStage<Void> end(InTransaction.Marker marker) {
        CompletionStage<Void> done;
        synchronized (this) {
            enlistments.end(marker.transaction());
            done =
                    pending.transactions().contains(marker.transaction())
                            ? queue(
                                    List.of(
                                            new KafkaGroupRecord.Ended(
                                                    marker.transaction(), marker.commits())),
                                    false)
                            : confirmed();
        }
        return flushed(done);
    }

    private synchronized CompletionStage<Void> queue(
            List<KafkaGroupRecord> wanted, boolean needsSync) {
        List<KafkaGroupRecord> change =
                wanted.stream().filter(record -> !isOutdated(record)).toList();
        for (KafkaGroupRecord record : change) {
            pending.apply(record).forEach(offset -> untaken.put(OffsetKey.of(offset), offset));
            if (record instanceof CommittedOffset offset) {
                untaken.remove(OffsetKey.of(offset));
            }
        }
        List<Buffer> records = KafkaGroupFormat.encode(change);
        CompletionStage<Void> stored = needsSync ? log.addSynced(records) : log.addAll(records);
        // Two writes may report on different threads, but must be applied in order.
        applied = applied.thenCompose(before -> stored).thenRun(() -> state.apply(change));
        return applied;
    }

    /** The expiry of an old offset must not remove the one that a marker has just committed. */
    private boolean isOutdated(KafkaGroupRecord record) {
        return record instanceof KafkaGroupRecord.OffsetRemoved removed
                && untaken.containsKey(new OffsetKey(removed.group(), removed.partition()));
    }

    private CompletionStage<Void> flushed(CompletionStage<Void> queued) {
        log.flush();
        return queued;
    }

    /**
     * Returns the offsets that markers have committed since the last call, and that no write has
     * replaced. The Kafka listener's copy of the state gets every other change before it is
     * written.
     */
    public synchronized List<CommittedOffset> takeCommitted() {
        List<CommittedOffset> taken = List.copyOf(untaken.values());
        untaken.clear();
        return taken;
    }

    /** Returns whether no transaction can change an offset, or has since {@link #takeCommitted}. */
    public synchronized boolean isStable(String group, Partition partition) {
        var key = new OffsetKey(group, partition);
        return !pending.contains(key) && !untaken.containsKey(key);
    }

    synchronized List<Participants.Pending> pending() {
        return pending.transactions().stream()
                .map(transaction -> new Participants.Pending(topic, transaction))
                .toList();
    }

    /** Like {@link StateLog#confirmed}, but waits until {@link #state} has the earlier changes. */
    public synchronized CompletionStage<Void> confirmed() {
        return applied.thenRun(log::requireCoordinator);
    }

    @Override
    public List<Buffer> snapshot() {
        return KafkaGroupFormat.encode(state.records());
    }

    /** No event reports that a node with a Kafka port is live again. */
    @Override
    public long tick() {
        return ports.areMoreElsewhere() ? 0 : IDLE;
    }

    /**
     * Rollovers rotate through the live nodes, so they reach one that more Kafka clients can
     * connect to.
     */
    @Override
    public boolean wantsRollover() {
        return ports.areMoreOnALiveNode();
    }

    @Override
    public void measure(Usages usages) {
        usages.add(
                Limit.KAFKA_GROUP_CONFIGS,
                (double) state.groupsWithConfigs().size() / KafkaGroupSettings.GROUPS_MAX);
    }

    /** Sets {@link #termMillisMin}, which only the Kafka listener knows. */
    public void lastAtLeast(long millis) {
        termMillisMin = millis;
    }

    @Override
    public long termMillisMin() {
        return termMillisMin;
    }

    @Override
    public long stateBytes() {
        return state.bytes();
    }

    /** The Kafka ports of the cluster, as this node sees them. */
    record KafkaPorts(int self, MetadataService metadata, Supplier<Set<Integer>> liveNodes) {

        boolean areMoreElsewhere() {
            return areMoreOnAny(metadata.view().nodes().keySet());
        }

        boolean areMoreOnALiveNode() {
            return areMoreElsewhere() && areMoreOnAny(liveNodes.get());
        }

        boolean isAnyLive() {
            return liveNodes.get().stream().anyMatch(id -> !listenersOf(id).isEmpty());
        }

        /** Only a proper superset counts, or two nodes would pass the groups back and forth. */
        private boolean areMoreOnAny(Set<Integer> nodes) {
            Set<String> own = listenersOf(self);
            return nodes.stream()
                    .map(this::listenersOf)
                    .anyMatch(other -> other.size() > own.size() && other.containsAll(own));
        }

        /** Returns the names of a node's listeners that have a Kafka port. */
        private Set<String> listenersOf(int node) {
            ClusterMetadata view = metadata.view();
            var names = new HashSet<>(view.listenersOf(node).keySet());
            names.removeIf(name -> view.addressesOf(node, name).kafka().isEmpty());
            view.kafkaAddress(node).ifPresent(ofDefault -> names.add(""));
            return names;
        }
    }
}
