package io.walrus.node.adapter.kafka.group;

import io.walrus.internal.KafkaGroupRecord;
import io.walrus.internal.OffsetsChange;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.PendingRestore;
import io.walrus.metadata.ViewChange;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaRights;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.kafkagroup.CommittedOffsets;
import io.walrus.node.operation.kafkagroup.StoredOffsets;
import io.walrus.node.routing.FailingRequests;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.EscapingLogger;
import io.walrus.node.task.Limits.Usages;
import io.walrus.node.task.OutOfMemory;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.apache.kafka.common.errors.CoordinatorNotAvailableException;
import org.apache.kafka.common.errors.InvalidGroupIdException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link Shard} for each partition of the offsets topic that this node coordinates.
 *
 * <p>Any thread may call. The shards belong to one thread. Its queue is bounded by the number of
 * connections, since each has one such request in flight. Kafka's coordinator classes are not
 * loaded until this node has a group.
 *
 * <p>Committed offsets and group membership are stored in the hidden topic {@code
 * __group.0.kafka-offsets}, which is created for the first group with three partitions and the
 * cluster's default number of replicas. A commit is as durable as an acknowledged entry. The leader
 * of each partition coordinates its groups. When that node stops, fails or cannot write, the groups
 * move to another node, and their members keep their assignments. They also move after about 32 MiB
 * of changes, and away from a node that has no Kafka port.
 *
 * <p>A minority of wrong clocks cannot make offsets expire early.
 */
final class Coordinators implements AutoCloseable {

    private static final System.Logger LOG = EscapingLogger.named(Coordinators.class.getName());

    static final int GROUP_ID_LENGTH_MAX = OffsetsChange.GROUP_LENGTH_MAX;

    private static final List<String> PARTITION_NAMES =
            IntStream.range(0, CoordinatorTopic.PARTITIONS)
                    .mapToObj(CoordinatorTopic.KAFKA_OFFSETS::nameOf)
                    .toList();

    private final CommittedOffsets offsets;
    private final MetadataService metadata;
    private final KafkaTopics topics;
    private final Scheduler scheduler;
    private final Waiters waiters;
    private final ClusterClock clock;
    private final FailingRequests outcomes;
    private final Shard.Settings settings;
    private final Executor thread;
    private volatile boolean isClosed;

    private final Map<StoredOffsets, Shard> shards = new LinkedHashMap<>();

    /** A copy of the shards, for other threads. */
    private volatile List<Shard> published = List.of();

    private MetadataService.@Nullable Subscription changes;
    private @Nullable TopicImage image;

    Coordinators(
            CommittedOffsets offsets,
            MetadataService metadata,
            KafkaTopics topics,
            Scheduler scheduler,
            Waiters waiters,
            ClusterClock clock,
            FailingRequests outcomes,
            Executor thread,
            Shard.Settings settings) {
        this.offsets = offsets;
        this.metadata = metadata;
        this.topics = topics;
        this.scheduler = scheduler;
        this.waiters = waiters;
        this.clock = clock;
        this.outcomes = outcomes;
        this.settings = settings;
        this.thread = thread;
        offsets.reports().describeWith(stored -> read(stored, GroupDescriptions::of));
        offsets.reports().findTopicsWith(this::topicsOf);
        offsets.editor().storeWith(this::edit);
        // Sessions and offsets must expire even if no client asks for their groups.
        offsets.whenLoaded(
                stored -> {
                    if (!stored.state().isEmpty()) {
                        run(stored, shard -> CompletableFuture.completedStage(true));
                    }
                });
    }

    /**
     * Runs {@code work} on the coordinator's thread. Fails with the exception that Kafka uses if
     * this node cannot answer for the group, or if the client may not use it.
     */
    <T> CompletionStage<T> run(
            KafkaRequest request,
            Operation operation,
            String group,
            Function<Shard, CompletionStage<T>> work) {
        KafkaRights rights = request.rights();
        if (!rights.mayOnGroupId(operation, group)) {
            return CompletableFuture.failedStage(rights.refusalOnGroup(operation, group));
        }
        return runUnchecked(
                request.body().apiKey(),
                group,
                shard -> {
                    if (!shard.allows(rights, operation, group)) {
                        throw rights.refusalOnGroup(operation, group);
                    }
                    return work.apply(shard);
                });
    }

    /**
     * Runs a request that waits for other members, and fails it once its client may no longer read
     * the group. The member then stays until its session expires, as if it had disconnected.
     */
    <T> CompletionStage<T> runWhileAllowed(
            KafkaRequest request, String group, Function<Shard, CompletionStage<T>> work) {
        KafkaRights rights = request.rights();
        BooleanSupplier haveChanged = rights.watch();
        var answer = new CompletableFuture<T>();
        Function<Shard, CompletionStage<T>> watched =
                shard ->
                        rechecking(
                                work.apply(shard),
                                () -> !answer.isDone() && haveChanged.getAsBoolean(),
                                () -> failIfForbidden(shard, rights, group, answer));
        Stages.relay(run(request, Operation.READ, group, watched), answer);
        return answer;
    }

    /** Runs a check on the coordinator's thread while it is due, and once before the result. */
    private <T> CompletionStage<T> rechecking(
            CompletionStage<T> result, BooleanSupplier isDue, Runnable check) {
        Waiters.Waiter waiter = waiters.add(() -> thread.execute(check)).whenAbandoned(isDue);
        return result.whenComplete(
                (value, failure) -> {
                    waiter.cancel();
                    if (isDue.getAsBoolean()) {
                        check.run();
                    }
                });
    }

    private static void failIfForbidden(
            Shard shard, KafkaRights rights, String group, CompletableFuture<?> answer) {
        if (!shard.allows(rights, Operation.READ, group)) {
            answer.completeExceptionally(
                    rights.mustLogInAgain()
                            ? Errors.NOT_COORDINATOR.exception()
                            : rights.refusalOnGroup(Operation.READ, group));
        }
    }

    /**
     * Runs {@code work} on the coordinator's thread, and leaves the rights to the caller.
     *
     * @param api names the request in the health check, if it keeps failing
     */
    <T> CompletionStage<T> runUnchecked(
            ApiKeys api, String group, Function<Shard, CompletionStage<T>> work) {
        return group.length() > GROUP_ID_LENGTH_MAX
                ? CompletableFuture.failedStage(tooLong(group))
                : run(api, CoordinatorTopic.indexOf(group), work);
    }

    static InvalidGroupIdException tooLong(String group) {
        return new InvalidGroupIdException(
                "expected a group id of at most %d characters, got %d"
                        .formatted(GROUP_ID_LENGTH_MAX, group.length()));
    }

    /** Runs a ListGroups for each partition whose open segment this node leads. */
    <T> CompletionStage<List<T>> runAll(Function<Shard, CompletionStage<T>> work) {
        return Stages.each(
                IntStream.range(0, CoordinatorTopic.PARTITIONS)
                        .filter(offsets::isLedHere)
                        .boxed()
                        .toList(),
                index -> run(ApiKeys.LIST_GROUPS, index, work));
    }

    private <T> CompletionStage<T> run(
            ApiKeys api, int index, Function<Shard, CompletionStage<T>> work) {
        // The node that sent the client here may have created the topic a moment ago.
        CompletionStage<Boolean> known =
                CoordinatorTopic.KAFKA_OFFSETS.partition(metadata.view(), index).isPresent()
                        ? CompletableFuture.completedStage(true)
                        : metadata.catchUp();
        return known.thenCompose(isUpToDate -> offsets.stored(index))
                .exceptionally(
                        failure -> {
                            throw notLoaded(index, Refusals.of(failure));
                        })
                .thenCompose(stored -> run(stored, work))
                .whenComplete((result, failure) -> report(api, index, failure));
    }

    /**
     * A client is stuck only if the node that should coordinate its group cannot. Any other node
     * sends it on, and the other errors are part of the group protocol.
     */
    private void report(ApiKeys api, int index, @Nullable Throwable failure) {
        String partition = PARTITION_NAMES.get(index);
        if (failure == null || !isUnavailable(failure) || !offsets.isLedHere(index)) {
            outcomes.succeeded(partition, api.name);
            return;
        }
        // A JoinGroup waits for the other members, so the time before a failure does not count.
        outcomes.failed(
                partition,
                api.name,
                scheduler.nanoTime(),
                ErrorCode.NO_LEADER,
                "the group coordinator answers " + Errors.forException(failure));
    }

    private static boolean isUnavailable(Throwable failure) {
        return switch (Errors.forException(failure)) {
            case NOT_COORDINATOR,
                    COORDINATOR_LOAD_IN_PROGRESS,
                    COORDINATOR_NOT_AVAILABLE,
                    UNKNOWN_SERVER_ERROR ->
                    true;
            default -> false;
        };
    }

    /** Returns whether this node leads a group's partition and holds its lease at this moment. */
    boolean hasLease(String group) {
        return offsets.hasLease(CoordinatorTopic.indexOf(group));
    }

    private ApiException notLoaded(int index, Reply.Err cause) {
        if (!offsets.hasLease(index)) {
            return Errors.NOT_COORDINATOR.exception();
        }
        return cause.code().mayRetry()
                ? new CoordinatorLoadInProgressException(cause.message())
                : new CoordinatorNotAvailableException(cause.message());
    }

    private <T> CompletionStage<T> run(
            StoredOffsets stored, Function<Shard, CompletionStage<T>> work) {
        return CompletableFuture.supplyAsync(() -> work.apply(shardOf(stored)), thread)
                .thenCompose(result -> result)
                .whenComplete((result, failure) -> logUnexpected(failure));
    }

    /** An empty partition must not make the node load Kafka's coordinator. */
    private CompletionStage<Set<String>> topicsOf(StoredOffsets stored, String group) {
        return stored.state().isEmpty()
                        && published.stream().noneMatch(one -> one.stored().equals(stored.state()))
                ? CompletableFuture.completedStage(Set.of())
                : read(stored, shard -> shard.topicsOf(group));
    }

    private <T> CompletionStage<T> read(StoredOffsets stored, Function<Shard, T> query) {
        return run(stored, query.andThen(CompletableFuture::completedStage));
    }

    private CompletionStage<Optional<RefusedException>> edit(
            StoredOffsets stored, OffsetsChange change, List<KafkaGroupRecord> records) {
        return run(stored, shard -> OperatorChanges.store(shard, stored, change, records))
                .exceptionally(
                        failure -> {
                            throw new RefusedException(
                                    ErrorCode.UNKNOWN,
                                    "the group's coordinator could not confirm the change; it is safe to repeat the request");
                        });
    }

    private Shard shardOf(StoredOffsets stored) {
        if (isClosed || stored.log().isBroken() || !stored.log().isCoordinator()) {
            throw Errors.NOT_COORDINATOR.exception();
        }
        Shard shard = shards.get(stored);
        if (shard == null) {
            shard = Shard.load(stored, image(), thread, scheduler, clock, settings);
            shards.put(stored, shard);
            published = List.copyOf(shards.values());
            stored.log().ended().thenRunAsync(() -> unload(stored), thread);
        }
        shard.followMarkers();
        return shard;
    }

    private void unload(StoredOffsets stored) {
        if (!isClosed) {
            Optional.ofNullable(shards.remove(stored)).ifPresent(Shard::unload);
            published = List.copyOf(shards.values());
        }
    }

    void measure(Usages usages) {
        published.forEach(shard -> shard.measure(usages));
    }

    private TopicImage image() {
        if (image == null) {
            changes = metadata.onChange(change -> thread.execute(() -> onChange(change)));
            image = new TopicImage(metadata.view(), topics);
        }
        return image;
    }

    private void onChange(ViewChange change) {
        if (isClosed || change.view().version() <= image().version()) {
            return;
        }
        Optional<PendingRestore> restore = image().view().restore();
        TopicImage.Delta delta = image().deltaTo(change);
        var next = new TopicImage(change.view(), topics);
        image = next;
        if (!delta.isEmpty()) {
            shards.values().forEach(shard -> shard.onTopicsChanged(delta, next));
        }
        if (restore.isPresent() && change.view().restore().isEmpty()) {
            shards.values().forEach(shard -> shard.onRestoreEnded(restore.get(), next));
        }
    }

    /** Kafka's own exceptions are answers for the client; anything else is a bug. */
    static void logUnexpected(@Nullable Throwable failure) {
        if (failure != null && Errors.forException(failure) == Errors.UNKNOWN_SERVER_ERROR) {
            OutOfMemory.check(failure);
            LOG.log(System.Logger.Level.ERROR, "an operation on a Kafka group failed", failure);
        }
    }

    @Override
    public void close() {
        if (isClosed) {
            return;
        }
        isClosed = true;
        offsets.whenLoaded(stored -> {});
        try {
            CompletableFuture.runAsync(this::unloadAll, thread)
                    .get(GroupThread.CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException failed) {
            LOG.log(System.Logger.Level.WARNING, "the Kafka groups did not stop cleanly", failed);
        }
    }

    private void unloadAll() {
        if (changes != null) {
            changes.close();
        }
        shards.values().forEach(Shard::unload);
        shards.clear();
    }
}
