package io.walrus.node.operation.routed;

import io.walrus.internal.CommittedOffset;
import io.walrus.internal.OffsetsChange;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.kafkagroup.CommittedOffsets;
import io.walrus.node.operation.kafkagroup.KafkaGroup;
import io.walrus.node.operation.kafkagroup.KafkaGroupSettings;
import io.walrus.node.operation.kafkagroup.OffsetsEditor;
import io.walrus.node.operation.kafkagroup.StoredOffsets;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.plane.KafkaGroupList;
import io.walrus.node.operation.plane.KafkaGroupStatus;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.PeerCall;
import io.walrus.node.routing.Router;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs operations on the coordinators of Kafka groups. {@link #commits} and {@link #readers} ask
 * the coordinator of each partition of the offsets topic. Such a call has a {@linkplain #selectorOf
 * selector} in place of a group id.
 */
public final class RoutedKafkaGroups {

    private final MetadataService metadata;
    private final CommittedOffsets offsets;
    private final Router router;
    private final DataPlane plane;
    private final LongSupplier clockMillis;

    public RoutedKafkaGroups(
            MetadataService metadata,
            CommittedOffsets offsets,
            Router router,
            DataPlane plane,
            LongSupplier clockMillis) {
        this.metadata = metadata;
        this.offsets = offsets;
        this.router = router;
        this.plane = plane;
        this.clockMillis = clockMillis;
    }

    /** Returns what directs a call to one partition of the offsets topic. 0 stands for all. */
    static long selectorOf(int offsetsPartition) {
        return offsetsPartition + 1L;
    }

    public void commits(TopicMetadata topic, Call<Map<String, Long>> call) {
        Partition partition = Partition.of(topic.name());
        gather(
                call,
                index -> offsets.offsetsIn(index, partition).thenApply(RoutedKafkaGroups::byGroup));
    }

    private static Map<String, Long> byGroup(List<CommittedOffset> all) {
        return byName(all.stream(), CommittedOffset::group, CommittedOffset::offset);
    }

    public void readers(TopicMetadata topic, Call<Map<String, KafkaGroupStatus>> call) {
        gather(call, index -> offsets.groupsIn(index).thenApply(all -> readersOf(topic, all)));
    }

    private static Map<String, KafkaGroupStatus> readersOf(
            TopicMetadata topic, List<KafkaGroup> all) {
        return byName(
                all.stream().filter(group -> group.topics().contains(topic.topicName())),
                KafkaGroup::name,
                KafkaGroupStatus::of);
    }

    public void groups(TopicMetadata own, Call<KafkaGroupList> call) {
        onCoordinator(
                own, call, index -> offsets.groupsIn(index).thenApply(RoutedKafkaGroups::listOf));
    }

    private static KafkaGroupList listOf(List<KafkaGroup> all) {
        return new KafkaGroupList(all.stream().map(KafkaGroupStatus::of).toList(), 0);
    }

    public void group(TopicMetadata own, String name, Call<Optional<KafkaGroupStatus>> call) {
        onCoordinator(
                own, call, index -> offsets.groupsIn(index).thenApply(all -> find(name, all)));
    }

    private static Optional<KafkaGroupStatus> find(String name, List<KafkaGroup> all) {
        return all.stream()
                .filter(group -> group.name().equals(name))
                .findFirst()
                .map(KafkaGroupStatus::of);
    }

    /** Passes an operator's change to the coordinator of its group. */
    public CompletionStage<Void> change(OffsetsChange change) {
        String name =
                CoordinatorTopic.KAFKA_OFFSETS.nameOf(CoordinatorTopic.indexOf(change.group()));
        PeerCall<Void> store = PeerCalls.storeKafkaOffsets(name, change);
        return Refusals.caughtUp(metadata)
                .thenCompose(current -> prepare(change))
                .thenCompose(isNew -> router.call(new StoredTopic(name, 0), store));
    }

    /** A topic may be restored into a cluster that has never had a Kafka group. */
    private CompletionStage<Boolean> prepare(OffsetsChange change) {
        OffsetsEditor.checkTopic(change, metadata.view());
        if (hasOffsetsTopic()) {
            return CompletableFuture.completedStage(false);
        }
        if (change.action() != OffsetsChange.Action.RESTORE) {
            throw OffsetsEditor.unknownGroup(change);
        }
        return plane.create(CoordinatorTopic.KAFKA_OFFSETS.newTopic(metadata.view()));
    }

    public void store(TopicMetadata own, OffsetsChange change, Call<Void> call) {
        Function<StoredOffsets, CompletionStage<Void>> apply =
                stored -> offsets.editor().apply(stored, change, clockMillis.getAsLong());
        onCoordinator(own, call, index -> offsets.stored(index).thenCompose(apply));
    }

    public void configured(TopicMetadata own, Call<List<String>> call) {
        onCoordinator(
                own, call, index -> offsets.stored(index).thenCompose(KafkaGroupSettings::list));
    }

    /** The change is evaluated on the coordinator, where it may refuse a malformed request. */
    public void configs(
            TopicMetadata own,
            Supplier<KafkaGroupSettings.Change> change,
            Call<KafkaGroupSettings> call) {
        Function<StoredOffsets, CompletionStage<KafkaGroupSettings>> apply =
                stored ->
                        KafkaGroupSettings.apply(change.get(), stored, offsets.reports(), metadata);
        onCoordinator(own, call, index -> offsets.stored(index).thenCompose(apply));
    }

    /**
     * @param here returns the groups in one partition of the offsets topic, on its coordinator
     */
    private <V> void gather(
            Call<Map<String, V>> call, IntFunction<CompletionStage<Map<String, V>>> here) {
        long part = call.coordinatorSelector();
        if (part > CoordinatorTopic.PARTITIONS) {
            call.refuse(
                    ErrorCode.BAD_REQUEST,
                    "expected a group id of at most %d with %s, got %d; use 0"
                            .formatted(CoordinatorTopic.PARTITIONS, call.request().verb(), part));
        } else if (part > 0) {
            CoordinatorTopic.KAFKA_OFFSETS
                    .partition(metadata.view(), (int) part - 1)
                    .ifPresentOrElse(
                            own -> onCoordinator(own, call, here),
                            () -> call.refuse(CommittedOffsets.unknownTopic()));
        } else if (hasOffsetsTopic()) {
            askAll(call);
        } else {
            // Another node may just have created the topic and acknowledged a commit.
            Stages.onSuccess(metadata.catchUp(), isUpToDate -> askAllIfAny(call, isUpToDate));
        }
    }

    private <V> void askAllIfAny(Call<Map<String, V>> call, boolean isUpToDate) {
        if (hasOffsetsTopic()) {
            askAll(call);
        } else if (isUpToDate) {
            call.complete(Map.of());
        } else {
            call.refuse(Refusals.noQuorum());
        }
    }

    private <T> void onCoordinator(
            TopicMetadata own, Call<T> call, IntFunction<CompletionStage<T>> here) {
        CoordinatorTopic.KAFKA_OFFSETS
                .mismatch(own)
                .ifPresentOrElse(
                        call::refuse, () -> call.onLeader(own, () -> here.apply(own.partition())));
    }

    private boolean hasOffsetsTopic() {
        return CoordinatorTopic.KAFKA_OFFSETS.existsIn(metadata.view());
    }

    /** Fails if any coordinator does, since retention relies on a complete answer. */
    private static <V> void askAll(Call<Map<String, V>> call) {
        var parts = new ArrayList<CompletionStage<Map<String, V>>>();
        for (int index = 0; index < CoordinatorTopic.PARTITIONS; index++) {
            parts.add(call.toCoordinator(selectorOf(index)));
        }
        call.finishWith(Stages.all(parts).thenApply(RoutedKafkaGroups::merge));
    }

    private static <V> Map<String, V> merge(List<Map<String, V>> parts) {
        var groups = new TreeMap<String, V>();
        parts.forEach(groups::putAll);
        return groups;
    }

    private static <T, V> Map<String, V> byName(
            Stream<T> groups, Function<T, String> name, Function<T, V> value) {
        return groups.collect(Collectors.toMap(name, value, (first, last) -> last, TreeMap::new));
    }
}
