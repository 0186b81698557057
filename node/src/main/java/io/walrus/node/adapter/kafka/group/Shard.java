package io.walrus.node.adapter.kafka.group;

import io.walrus.internal.CommittedOffset;
import io.walrus.internal.KafkaGroupRecord;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.PendingRestore;
import io.walrus.node.adapter.kafka.api.KafkaRights;
import io.walrus.node.adapter.kafka.api.KafkaTransactions;
import io.walrus.node.operation.kafkagroup.OffsetsState;
import io.walrus.node.operation.kafkagroup.StoredOffsets;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.EscapingLogger;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits.Usages;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.StateMemory;
import io.walrus.protocol.Partition;
import io.walrus.protocol.TransactionalProducer;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;

/**
 * Kafka's coordinator for one partition of the offsets topic, for as long as one {@link
 * StoredOffsets} lasts. Only the coordinator's thread may call, and stages complete on it.
 *
 * <p>A change takes effect in memory before it is stored, and every answer waits until the earlier
 * changes are stored. Nothing is ever rolled back: after a failed write, the shard is discarded.
 */
final class Shard {

    /** Makes Kafka's coordinator read its latest state. */
    static final long LATEST = Long.MAX_VALUE;

    private static final System.Logger LOG = EscapingLogger.named(Shard.class.getName());

    private static final long NO_PRODUCER_ID = -1;
    private static final short NO_PRODUCER_EPOCH = -1;

    /**
     * What the node determines for each of its shards.
     *
     * @param memory the heap that the groups of the shard with a given index may use
     * @param rebalanceDelayMillis how long an empty classic group waits for more members
     */
    record Settings(IntFunction<StateMemory> memory, int rebalanceDelayMillis) {}

    private final StoredOffsets offsets;
    private final Executor thread;
    private final ShardTasks tasks;
    private final GroupCoordinatorShard kafka;
    private final ShardMemory memory;
    private final ShareMembers shareMembers;
    private final Subscriptions subscriptions = new Subscriptions();
    private final IdentityHashMap<CompletableFuture<?>, Boolean> waiting = new IdentityHashMap<>();
    private final GroupSizes sizes = new GroupSizes();
    private TopicImage image;
    private boolean isUnloaded;

    private Shard(
            StoredOffsets offsets,
            TopicImage image,
            Executor thread,
            Scheduler scheduler,
            ClusterClock clock,
            Settings settings) {
        this.offsets = offsets;
        this.image = image;
        this.thread = thread;
        this.tasks = new ShardTasks(scheduler, clock, thread);
        this.kafka =
                ShardFactory.create(offsets, tasks, scheduler, settings.rebalanceDelayMillis());
        this.memory =
                new ShardMemory(
                        settings.memory().apply(offsets.index()),
                        offsets,
                        tasks,
                        kafka,
                        scheduler::nanoTime);
        this.shareMembers = new ShareMembers(scheduler, thread, subscriptions, memory);
    }

    /**
     * Rebuilds the groups from the stored state. If Kafka's coordinator rejects the membership of a
     * group, only that is dropped: its members join again and keep their offsets.
     */
    static Shard load(
            StoredOffsets offsets,
            TopicImage image,
            Executor thread,
            Scheduler scheduler,
            ClusterClock clock,
            Settings settings) {
        List<KafkaGroupRecord> records =
                offsets.state().records().stream()
                        .filter(record -> !(record instanceof KafkaGroupRecord.Config))
                        .filter(record -> !(record instanceof KafkaGroupRecord.Creator))
                        .filter(record -> !(record instanceof KafkaGroupRecord.Pending))
                        .toList();
        var rejected = new HashSet<String>();
        Shard shard;
        int rejectedBefore;
        do {
            rejectedBefore = rejected.size();
            shard = new Shard(offsets, image, thread, scheduler, clock, settings);
            shard.restore(records, rejected);
        } while (rejected.size() > rejectedBefore);

        List<KafkaGroupRecord> removals =
                records.stream()
                        .flatMap(record -> removal(record, image, rejected).stream())
                        .toList();
        if (!removals.isEmpty()) {
            offsets.write(removals);
        }
        shard.tasks.onResult(shard::afterTask);
        shard.kafka.onLoaded(image);
        // Loading restarts all sessions, and a classic group stores the removal of a dead member
        // only after the rebalance that follows.
        offsets.lastAtLeast(2 * shard.tasks.longestTimeoutMillis());
        shard.memory.measure();
        return shard;
    }

    /** Offsets must reach Kafka's coordinator even without requests, or they would never expire. */
    private void afterTask(CoordinatorResult<Void, CoordinatorRecord> result) {
        store(result);
        followMarkers();
    }

    private void restore(List<KafkaGroupRecord> records, Set<String> rejected) {
        for (KafkaGroupRecord record : records) {
            try {
                if (removal(record, image, rejected).isEmpty()) {
                    replay(KafkaRecords.toKafka(record, image::idOf));
                }
            } catch (RuntimeException failure) {
                if (!(record instanceof KafkaGroupRecord.Membership)) {
                    throw failure;
                }
                rejected.add(record.group());
                LOG.log(
                        System.Logger.Level.WARNING,
                        "could not restore the members of Kafka group {0}, so they have to join again: {1}",
                        record.group(),
                        failure.toString());
            }
        }
    }

    /** A topic may have been deleted, and even created again, while no node was coordinating. */
    private static Optional<KafkaGroupRecord> removal(
            KafkaGroupRecord record, TopicImage image, Set<String> rejected) {
        if (record instanceof CommittedOffset commit
                && OffsetsState.isDeleted(commit, image.view())) {
            return Optional.of(
                    new KafkaGroupRecord.OffsetRemoved(commit.group(), commit.partition()));
        }
        if (record instanceof KafkaGroupRecord.Membership membership
                && rejected.contains(record.group())) {
            return Optional.of(
                    new KafkaGroupRecord.Membership(record.group(), membership.key(), null));
        }
        return Optional.empty();
    }

    GroupCoordinatorShard kafka() {
        return kafka;
    }

    ShardTasks tasks() {
        return tasks;
    }

    int index() {
        return offsets.index();
    }

    ShareMembers shareMembers() {
        return shareMembers;
    }

    ShardMemory memory() {
        return memory;
    }

    /** Adds the use of its limits. Any thread may call this method. */
    void measure(Usages usages) {
        usages.add(Limit.KAFKA_GROUP_MEMORY, memory.usedRatio());
        usages.add(Limit.KAFKA_GROUP_MEMBERS, (double) sizes.largest() / ShardFactory.MEMBERS_MAX);
    }

    OffsetsState stored() {
        return offsets.state();
    }

    TopicImage image() {
        return image;
    }

    Subscriptions subscriptions() {
        return subscriptions;
    }

    /**
     * Returns the topics that determine a token's rights on a group, for every API: those to which
     * its members subscribe, and those in which it has committed or pending offsets.
     */
    Set<String> topicsOf(String group) {
        Set<String> topics = offsets.state().topicsOf(group);
        topics.addAll(subscriptions.of(group));
        return topics;
    }

    boolean allows(KafkaRights rights, Operation operation, String group) {
        return rights.mayOnGroup(
                operation,
                group,
                () -> operation == Operation.DELETE ? withRestoredTopics(group) : topicsOf(group));
    }

    /** Deleting a group also deletes the offsets that a restore has added to it. */
    private Set<String> withRestoredTopics(String group) {
        Set<String> topics = topicsOf(group);
        topics.addAll(committedTopicsOf(group));
        return topics;
    }

    /** Includes the changes that are not stored yet. */
    List<String> committedTopicsOf(String group) {
        var all = new OffsetFetchRequestGroup().setGroupId(group).setTopics(null);
        return kafka.fetchOffsets(all, LATEST).topics().stream()
                .map(topic -> topic.name())
                .toList();
    }

    /**
     * Kafka's coordinator never sees a pending offset, because markers must also work on a node
     * without it. It learns here which ones they have committed.
     */
    void followMarkers() {
        for (CommittedOffset offset : offsets.takeCommitted()) {
            replay(KafkaRecords.toKafka(offset, image::idOf));
            removal(offset, image, Set.of())
                    .map(removed -> KafkaRecords.toKafka(removed, image::idOf))
                    .ifPresent(removed -> store(new CoordinatorResult<>(List.of(removed))));
        }
    }

    /** See {@link StoredOffsets#isStable}. */
    boolean isStable(String group, Partition partition) {
        return offsets.isStable(group, partition);
    }

    /** The time with which a commit is dated. */
    long currentTimeMillis() {
        return tasks.currentTimeMillis();
    }

    /** See {@link StoredOffsets#enlist}. */
    CompletionStage<InTransaction.Enlisted> enlist(TransactionalProducer producer, boolean joins) {
        return offsets.enlist(producer, joins)
                .handleAsync(
                        (enlisted, failure) -> {
                            if (isUnloaded) {
                                throw Errors.NOT_COORDINATOR.exception();
                            }
                            if (failure != null) {
                                throw KafkaTransactions.errorOfChange(Refusals.of(failure).code())
                                        .orElse(Errors.COORDINATOR_NOT_AVAILABLE)
                                        .exception();
                            }
                            return enlisted;
                        },
                        thread);
    }

    /** Stores offsets that take effect if a transaction commits. */
    CompletionStage<Void> storePending(
            InTransaction.Enlisted enlisted, List<CommittedOffset> pending) {
        return after(offsets.writePending(enlisted, pending), new CoordinatorResult<>(List.of()));
    }

    /** Applies and stores changes of offsets that Kafka's coordinator has not produced. */
    CompletionStage<Void> storeOffsets(List<KafkaGroupRecord> change) {
        change.stream()
                .map(record -> KafkaRecords.toKafka(record, image::idOf))
                .toList()
                .forEach(this::replay);
        return after(offsets.write(change), new CoordinatorResult<>(List.of()));
    }

    /** Returns what was read from the state, once that is stored and known to be current. */
    <T> CompletionStage<T> confirm(T answer) {
        return store(new CoordinatorResult<>(List.of(), answer));
    }

    /** Applies and stores the records of an operation, and then returns its response. */
    <T> CompletionStage<T> store(CoordinatorResult<T, CoordinatorRecord> result) {
        return after(result.records().isEmpty() ? offsets.confirmed() : write(result), result);
    }

    private <T> CompletionStage<T> after(
            CompletionStage<Void> stored, CoordinatorResult<T, CoordinatorRecord> result) {
        return stored.handleAsync(
                (done, failure) -> {
                    memory.measure();
                    if (offsets.log().isBroken()) {
                        unload();
                    }
                    CompletableFuture<Void> appended = isUnloaded ? null : result.appendFuture();
                    if (failure != null) {
                        if (appended != null) {
                            appended.completeExceptionally(Errors.NOT_COORDINATOR.exception());
                        }
                        throw Errors.NOT_COORDINATOR.exception();
                    }
                    if (appended != null) {
                        appended.complete(null);
                    }
                    return result.response();
                },
                thread);
    }

    private CompletionStage<Void> write(CoordinatorResult<?, CoordinatorRecord> result) {
        try {
            List<KafkaGroupRecord> change =
                    result.records().stream().map(KafkaRecords::toStored).toList();
            if (result.replayRecords()) {
                result.records().forEach(this::replay);
            } else {
                result.records().forEach(this::follow);
            }
            return offsets.write(change);
        } catch (RuntimeException failure) {
            // The state in memory may be half changed, so it is loaded again from the log.
            Coordinators.logUnexpected(failure);
            offsets.log().end();
            return CompletableFuture.failedStage(failure);
        }
    }

    /** The offset in the log matters only for pending offsets. */
    private void replay(CoordinatorRecord record) {
        kafka.replay(0, NO_PRODUCER_ID, NO_PRODUCER_EPOCH, record);
        follow(record);
    }

    private void follow(CoordinatorRecord record) {
        subscriptions.follow(record);
        sizes.follow(record);
    }

    /** Runs a JoinGroup or SyncGroup, whose response may wait for the other members. */
    <T> CompletionStage<T> await(
            Function<CompletableFuture<T>, CoordinatorResult<?, CoordinatorRecord>> operation) {
        var response = new CompletableFuture<T>();
        CoordinatorResult<?, CoordinatorRecord> result = operation.apply(response);
        waiting.put(response, true);
        store(result)
                .whenComplete(
                        (done, failure) -> {
                            if (failure != null) {
                                response.completeExceptionally(failure);
                            }
                        });
        return response.whenComplete((done, failure) -> waiting.remove(response));
    }

    void onTopicsChanged(TopicImage.Delta delta, TopicImage next) {
        if (isUnloaded) {
            return;
        }
        followMarkers();
        image = next;
        kafka.onMetadataUpdate(delta, next);
        List<GroupCoordinatorShard.DeletedTopic> deleted =
                delta.deletedTopicIds().stream()
                        .flatMap(id -> delta.image().topicMetadata(id).stream())
                        .map(
                                topic ->
                                        new GroupCoordinatorShard.DeletedTopic(
                                                topic.id(), topic.name()))
                        .toList();
        if (!deleted.isEmpty()) {
            store(kafka.onTopicsDeleted(deleted));
        }
    }

    /** Removes the offsets of an aborted restore, whose topics have never appeared in an image. */
    void onRestoreEnded(PendingRestore restore, TopicImage next) {
        List<CoordinatorRecord> removals =
                offsets.state().records().stream()
                        .filter(
                                record ->
                                        record instanceof CommittedOffset one
                                                && restore.reserves(one.topicId()))
                        .flatMap(record -> removal(record, next, Set.of()).stream())
                        .map(removed -> KafkaRecords.toKafka(removed, next::idOf))
                        .toList();
        if (!isUnloaded && !removals.isEmpty()) {
            store(new CoordinatorResult<>(removals));
        }
    }

    /** Sends the waiting members to the next coordinator. */
    void unload() {
        if (!isUnloaded) {
            isUnloaded = true;
            tasks.cancelAll();
            shareMembers.close();
            memory.close();
            List.copyOf(waiting.keySet())
                    .forEach(
                            response ->
                                    response.completeExceptionally(
                                            Errors.NOT_COORDINATOR.exception()));
        }
    }
}
