package io.walrus.node.adapter.kafka.group;

import io.walrus.client.OffsetRange;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaRights;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.adapter.kafka.api.ShareSettings;
import io.walrus.node.adapter.kafka.data.OffsetQueries;
import io.walrus.node.operation.group.GroupOrigin;
import io.walrus.node.operation.group.GroupSettings;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.plane.WorkQueue;
import io.walrus.node.security.access.DeadLetterRights;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.Scheduler;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicName;
import io.walrus.report.GroupReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfig;

/**
 * The work queues behind one share group, as one request may use them. A change needs the rights of
 * the native command that makes it. Failures are Kafka's exceptions. Any thread may call.
 */
final class ShareQueues {
    /** Limits the calls that one request has in flight. */
    static final int CALLS_MAX = 16;

    /** The time that a worker has to ask for entries after it was woken. */
    private static final long WAKE_MILLIS = 250;

    private static final String BY_DURATION = "by_duration:";

    private final KafkaServices services;
    private final KafkaRequest request;
    private final KafkaRights rights;
    private final String group;
    private final DataPlane plane;

    ShareQueues(KafkaServices services, KafkaRequest request, String group) {
        this.services = services;
        this.request = request;
        this.rights = request.rights();
        this.group = group;
        this.plane = services.dataPlane();
    }

    /**
     * Returns the partitions in which each group has a queue, in the order of their topics and
     * indexes. It visits every topic.
     */
    static SortedMap<String, List<TopicMetadata>> partitionsByGroup(ClusterMetadata view) {
        var byGroup = new TreeMap<String, List<TopicMetadata>>();
        for (TopicMetadata topic : KafkaTopics.all(view)) {
            for (TopicMetadata partition : view.partitionsOf(topic.name())) {
                GroupTopic.namesIn(view, partition.id())
                        .forEach(
                                name ->
                                        byGroup.computeIfAbsent(name, first -> new ArrayList<>())
                                                .add(partition));
            }
        }
        return byGroup;
    }

    static List<TopicMetadata> partitionsOf(ClusterMetadata view, String group) {
        return KafkaTopics.all(view).stream()
                .flatMap(topic -> view.partitionsOf(topic.name()).stream())
                .filter(partition -> WorkQueue.find(view, partition, group).isPresent())
                .toList();
    }

    /**
     * Like {@link #partitionsOf}, but only of topics in which Kafka clients created every queue.
     */
    static List<TopicMetadata> createdByKafka(ClusterMetadata view, String group) {
        List<TopicMetadata> all = partitionsOf(view, group);
        Set<String> spared =
                all.stream()
                        .filter(one -> GroupOrigin.of(view, one, group) != GroupOrigin.KAFKA)
                        .map(TopicMetadata::topicName)
                        .collect(Collectors.toSet());
        return all.stream().filter(one -> !spared.contains(one.topicName())).toList();
    }

    static List<String> topicsOf(List<TopicMetadata> partitions) {
        return partitions.stream().map(TopicMetadata::topicName).distinct().toList();
    }

    /**
     * Runs a step for each partition. Those with index 0 go first, because later partitions inherit
     * their groups.
     */
    static CompletionStage<?> firstPartitionsFirst(
            List<TopicMetadata> partitions, Function<TopicMetadata, CompletionStage<Void>> step) {
        Map<Boolean, List<TopicMetadata>> areFirst =
                partitions.stream().collect(Collectors.partitioningBy(one -> one.partition() == 0));
        var limit = new ConcurrencyLimit(CALLS_MAX);
        return limit.each(areFirst.getOrDefault(true, List.of()), step)
                .thenCompose(done -> limit.each(areFirst.getOrDefault(false, List.of()), step));
    }

    /**
     * Creates a partition's queue if it is missing, and gives it the group's delivery limit if that
     * is set.
     */
    CompletionStage<Void> prepare(TopicMetadata partition, ShareSettings settings) {
        return translated(
                report(partition).thenCompose(found -> prepare(partition, settings, found)));
    }

    private CompletionStage<Void> prepare(
            TopicMetadata partition, ShareSettings settings, Optional<GroupReport> found) {
        if (found.isEmpty()) {
            return create(partition, settings, () -> startOf(partition, settings.start()));
        }
        return limitDeliveries(partition, settings, found.get())
                .thenCompose(limited -> markIfUnknown(partition, found.get()));
    }

    private CompletionStage<Void> limitDeliveries(
            TopicMetadata partition, ShareSettings settings, GroupReport queue) {
        int wanted = settings.deliveriesMax().orElse(queue.maxDeliveries());
        if (wanted == queue.maxDeliveries()) {
            return CompletableFuture.completedStage(null);
        }
        if (!rights.mayRead(partition.topicName())) {
            String topic = "topic " + partition.topicName();
            throw new TopicAuthorizationException(
                    rights.explain(
                            Operation.READ,
                            topic,
                            "changing the delivery limit of a queue needs the 'read' right on "
                                    + topic));
        }
        return setLimit(partition, queue, wanted);
    }

    /**
     * Passes a changed or removed {@code share.delivery.count.limit} on to the queues that have its
     * former value. Any other queue has a limit of its own, or gets the config from a member.
     */
    CompletionStage<?> replaceLimit(int former, OptionalInt next) {
        int wanted = next.orElse(ShareGroupConfig.SHARE_GROUP_DELIVERY_COUNT_LIMIT_DEFAULT);
        List<TopicMetadata> partitions = partitionsOf(services.metadata().view(), group);
        return translated(
                firstPartitionsFirst(partitions, one -> replaceLimit(one, former, wanted)));
    }

    private CompletionStage<Void> replaceLimit(TopicMetadata partition, int former, int wanted) {
        return report(partition)
                .thenCompose(
                        found ->
                                found.filter(queue -> queue.maxDeliveries() == former)
                                        .map(queue -> setLimit(partition, queue, wanted))
                                        .orElseGet(() -> CompletableFuture.completedStage(null)));
    }

    private CompletionStage<Void> setLimit(TopicMetadata partition, GroupReport queue, int limit) {
        return configure(
                partition,
                new GroupSettings(limit, queue.deadLetterTopic()),
                new CursorPosition(queue.segment(), queue.offset()));
    }

    /**
     * A queue of unknown origin counts as Kafka's once a share consumer uses it, unless it has
     * settings that only a native client can choose.
     */
    private CompletionStage<Void> markIfUnknown(TopicMetadata partition, GroupReport queue) {
        String topic = partition.topicName();
        boolean mayBeFromKafka =
                GroupOrigin.of(services.metadata().view(), partition, group) == GroupOrigin.UNKNOWN
                        && !queue.byKey()
                        && queue.deadLetterTopic().equals(DeadLetterRights.defaultOf(topic, group));
        return mayBeFromKafka && rights.mayRead(topic)
                ? mark(partition)
                : CompletableFuture.completedStage(null);
    }

    private CompletionStage<Void> mark(TopicMetadata partition) {
        return plane.queues().markAsKafka(StoredTopic.of(partition), group, rights.chargedUser());
    }

    private CompletionStage<Void> configure(
            TopicMetadata partition, GroupSettings settings, CursorPosition start) {
        return plane.queues()
                .configure(StoredTopic.of(partition), group, settings, start, rights.chargedUser());
    }

    private CompletionStage<CursorPosition> startOf(TopicMetadata partition, String reset) {
        StoredTopic stored = StoredTopic.of(partition);
        if (!reset.startsWith(BY_DURATION)) {
            return placeOf(stored, reset.equals("earliest") ? 0 : Long.MAX_VALUE);
        }
        long nowMillis = services.plane().clock().latestMillis();
        long seconds =
                Math.min(
                        nowMillis / 1_000,
                        Duration.parse(reset.substring(BY_DURATION.length())).toSeconds());
        return OffsetQueries.offsetAt(services, request, partition, nowMillis - 1_000 * seconds)
                .thenCompose(offset -> placeOf(stored, offset));
    }

    /** Returns the place of an offset, or of the nearest one that the partition has. */
    private CompletionStage<CursorPosition> placeOf(StoredTopic partition, long offset) {
        return plane.offsets(partition)
                .thenCompose(
                        range ->
                                plane.locate(
                                        partition,
                                        Math.max(range.start(), Math.min(range.end(), offset))));
    }

    private CompletionStage<Void> create(
            TopicMetadata partition,
            ShareSettings settings,
            Supplier<CompletionStage<CursorPosition>> start) {
        String topic = partition.topicName();
        String letters = DeadLetterRights.defaultOf(topic, group);
        if (!TopicName.isLegal(letters)) {
            throw new InvalidRequestException(
                    "the names of topic %s and group %s are too long for a dead-letter topic; create the queue with 'walrus group create --dead-letters'"
                            .formatted(topic, group));
        }
        int deliveriesMax =
                settings.deliveriesMax()
                        .orElse(ShareGroupConfig.SHARE_GROUP_DELIVERY_COUNT_LIMIT_DEFAULT);
        require(new GroupCommand.Set(topic, group, 1, 0, deliveriesMax, letters));
        DeadLetterRights.refusal(rights.gate(), services.metadata().view(), topic, group, letters)
                .ifPresent(
                        why -> {
                            throw new TopicAuthorizationException(why);
                        });
        var chosen = new GroupSettings(deliveriesMax, letters);
        return start.get()
                .thenCompose(place -> markIfStillMissing(partition).thenApply(marked -> place))
                .thenCompose(place -> configure(partition, chosen, place));
    }

    /** Finding the start can take seconds, in which a native client may create the queue. */
    private CompletionStage<Void> markIfStillMissing(TopicMetadata partition) {
        return report(partition).thenCompose(found -> markUnlessNative(partition, found));
    }

    private CompletionStage<Void> markUnlessNative(
            TopicMetadata partition, Optional<GroupReport> found) {
        if (found.isPresent()
                && GroupOrigin.of(services.metadata().view(), partition, group)
                        != GroupOrigin.KAFKA) {
            throw Errors.COORDINATOR_LOAD_IN_PROGRESS.exception(
                    "group %s of %s was created during the request; try again"
                            .formatted(group, partition.name()));
        }
        return mark(partition);
    }

    /** Makes a partition's queue continue at an offset, and creates it there if it is missing. */
    CompletionStage<Void> move(TopicMetadata partition, long offset, ShareSettings settings) {
        return translated(
                report(partition).thenCompose(found -> move(partition, offset, settings, found)));
    }

    private CompletionStage<Void> move(
            TopicMetadata partition,
            long offset,
            ShareSettings settings,
            Optional<GroupReport> found) {
        StoredTopic stored = StoredTopic.of(partition);
        if (found.isEmpty()) {
            return create(partition, settings, () -> placeOf(stored, offset));
        }
        require(new GroupCommand.Move(partition.topicName(), group, 1, 0));
        requireIdle(found.get());
        return placeOf(stored, offset)
                .thenCompose(place -> plane.queues().move(stored, group, place));
    }

    /**
     * Deletes the queues of some partitions, unless any of them is in use, or the client lacks the
     * right.
     */
    CompletionStage<?> delete(List<TopicMetadata> partitions) {
        return delete(partitions, () -> checkEach(partitions, this::requireIdleQueue));
    }

    /** Likewise, but a queue is also in use while a worker waits for its entries. */
    CompletionStage<?> deleteUnlessAwaited(List<TopicMetadata> partitions) {
        return delete(partitions, () -> requireNoWorkers(partitions));
    }

    private CompletionStage<?> delete(
            List<TopicMetadata> partitions, Supplier<CompletionStage<?>> requireUnused) {
        return translated(
                CompletableFuture.completedStage(partitions)
                        .thenAccept(this::requireRightToDelete)
                        .thenCompose(allowed -> requireUnused.get())
                        .thenCompose(_ -> firstPartitionsFirst(partitions, this::deleteQueue)));
    }

    private void requireRightToDelete(List<TopicMetadata> partitions) {
        topicsOf(partitions).forEach(topic -> require(new GroupCommand.Delete(topic, group)));
    }

    /**
     * Workers wait on any node, and the coordinator knows only how long ago one has asked it. They
     * are therefore woken. The pause before that separates their requests from those of consumers
     * that have just left.
     */
    private CompletionStage<?> requireNoWorkers(List<TopicMetadata> partitions) {
        Scheduler scheduler = services.scheduler();
        long startNanos = scheduler.nanoTime();
        return scheduler
                .delay(WAKE_MILLIS)
                .thenRun(() -> partitions.forEach(this::wakeWorkers))
                .thenCompose(woken -> scheduler.delay(WAKE_MILLIS))
                .thenCompose(over -> checkEach(partitions, one -> requireNoTake(one, startNanos)));
    }

    private void wakeWorkers(TopicMetadata partition) {
        plane.queues().wakeAllWorkers(StoredTopic.of(partition), group);
    }

    private CompletionStage<Void> requireNoTake(TopicMetadata partition, long sinceNanos) {
        long millis = TimeUnit.NANOSECONDS.toMillis(services.scheduler().nanoTime() - sinceNanos);
        return report(partition)
                .thenAccept(found -> found.ifPresent(queue -> requireIdleFor(queue, millis)));
    }

    private void requireIdleFor(GroupReport queue, long millis) {
        requireIdle(queue);
        if (Objects.requireNonNullElse(queue.lastTakeMillis(), Long.MAX_VALUE) < millis) {
            throw new GroupNotEmptyException(
                    "workers of group %s are waiting for records of %s; stop them first"
                            .formatted(group, queue.topic()));
        }
    }

    private static CompletionStage<?> checkEach(
            List<TopicMetadata> partitions, Function<TopicMetadata, CompletionStage<Void>> check) {
        return new ConcurrencyLimit(CALLS_MAX).each(partitions, check);
    }

    private CompletionStage<Void> requireIdleQueue(TopicMetadata partition) {
        return report(partition).thenAccept(found -> found.ifPresent(this::requireIdle));
    }

    private CompletionStage<Void> deleteQueue(TopicMetadata partition) {
        return unlessMissing(plane.queues().delete(StoredTopic.of(partition), group))
                .thenAccept(done -> {});
    }

    /** Native workers are not members, and a new coordinator does not know the consumers yet. */
    private void requireIdle(GroupReport queue) {
        if (queue.taken() > 0) {
            throw new GroupNotEmptyException(
                    "workers of group %s hold %d records of %s; stop them, and wait until the locks have expired"
                            .formatted(group, queue.taken(), queue.topic()));
        }
    }

    /** The offset of a queue's first unfinished record, and the number of such records. */
    record Progress(long offset, long lag) {}

    CompletionStage<Optional<Progress>> progress(TopicMetadata partition) {
        return translated(
                report(partition)
                        .thenCompose(
                                found ->
                                        found.isEmpty()
                                                ? CompletableFuture.completedStage(
                                                        Optional.<Progress>empty())
                                                : progress(StoredTopic.of(partition), found.get())
                                                        .thenApply(Optional::of)));
    }

    private CompletionStage<Progress> progress(StoredTopic partition, GroupReport queue) {
        return plane.offsetOf(partition, new CursorPosition(queue.segment(), queue.offset()))
                .exceptionallyCompose(
                        failure ->
                                Refusals.from(failure).code() == ErrorCode.GONE
                                        ? plane.offsets(partition).thenApply(OffsetRange::start)
                                        : CompletableFuture.failedStage(failure))
                .thenApply(
                        offset ->
                                new Progress(
                                        offset, queue.waiting() + queue.taken() + queue.overdue()));
    }

    private CompletionStage<Optional<GroupReport>> report(TopicMetadata partition) {
        return unlessMissing(plane.group(StoredTopic.of(partition), group));
    }

    private static <T> CompletionStage<Optional<T>> unlessMissing(CompletionStage<T> call) {
        return call.thenApply(Optional::ofNullable)
                .exceptionallyCompose(
                        failure ->
                                Refusals.from(failure).code() == ErrorCode.NO_GROUP
                                        ? CompletableFuture.completedStage(Optional.empty())
                                        : CompletableFuture.failedStage(failure));
    }

    private void require(GroupCommand command) {
        if (rights.gate().refusal(command).orElse(null) instanceof Reply.Err refusal) {
            throw new TopicAuthorizationException(refusal.message());
        }
    }

    private static <T> CompletionStage<T> translated(CompletionStage<T> call) {
        return call.exceptionallyCompose(
                failure ->
                        CompletableFuture.failedStage(
                                Errors.maybeUnwrapException(failure) instanceof ApiException refused
                                        ? refused
                                        : exceptionOf(Refusals.from(failure))));
    }

    private static ApiException exceptionOf(RefusedException refusal) {
        Errors error =
                switch (refusal.code()) {
                    case NO_TOPIC -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
                    case AT_LIMIT -> Errors.GROUP_MAX_SIZE_REACHED;
                    case BAD_REQUEST, UNSUPPORTED -> Errors.INVALID_REQUEST;
                    case GONE, DAMAGED, STORAGE_FULL, STORAGE_FAILED -> Errors.KAFKA_STORAGE_ERROR;
                    default -> Errors.COORDINATOR_NOT_AVAILABLE;
                };
        return error.exception(refusal.message());
    }
}
