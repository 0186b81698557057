package io.walrus.node.operation.kafkagroup;

import static io.walrus.node.operation.coordinator.CoordinatorTopic.KAFKA_OFFSETS;

import io.walrus.internal.CommittedOffset;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.coordinator.CoordinatorRuntime;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.coordinator.StateLog;
import io.walrus.node.operation.coordinator.StateMachine;
import io.walrus.node.operation.coordinator.Terms;
import io.walrus.node.operation.transaction.participant.Participants;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.node.task.StateMemory;
import io.walrus.protocol.Partition;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The partitions of the offsets topic that this node coordinates: those whose open segment it
 * leads. Any thread may call; nothing blocks.
 */
public final class CommittedOffsets implements Participants.Kind {

    /** Each rollover interrupts the consumers, so terms are long. */
    private static final Terms.Limits LIMITS = new Terms.Limits(32 << 20, 1_000, 30_000);

    private final CoordinatorRuntime runtime;
    private final MetadataService metadata;
    private final StoredOffsets.KafkaPorts ports;
    private final Terms<StoredOffsets> terms;
    private final KafkaGroupReports reports;
    private final OffsetsEditor editor;
    private final Participants participants;

    public CommittedOffsets(
            CoordinatorRuntime runtime,
            int nodeId,
            MetadataService metadata,
            Supplier<Set<Integer>> liveNodes,
            Participants participants) {
        this.participants = participants;
        this.runtime = runtime;
        this.metadata = metadata;
        this.ports = new StoredOffsets.KafkaPorts(nodeId, metadata, liveNodes);
        // The Kafka listener limits each partition, because it also holds the members.
        this.terms = runtime.newTerms(LIMITS, StateMemory.unlimited());
        this.reports = new KafkaGroupReports(metadata::view);
        this.editor = new OffsetsEditor(metadata, ports);
        for (int index = 0; index < CoordinatorTopic.PARTITIONS; index++) {
            terms.keepLoaded(KAFKA_OFFSETS.nameOf(index), new Machine(index, ports, participants));
        }
    }

    /** Reports each partition that this node coordinates, now and later, at least once. */
    public void whenLoaded(Consumer<StoredOffsets> listener) {
        terms.whenLoaded(listener);
    }

    /** Returns whether this node leads the open segment of a partition of the offsets topic. */
    public boolean isLedHere(int index) {
        return KAFKA_OFFSETS
                .partition(metadata.view(), index)
                .filter(runtime::isLedHere)
                .isPresent();
    }

    /** Returns whether this node leads a partition and holds its lease at this moment. */
    public boolean hasLease(int index) {
        return KAFKA_OFFSETS
                .partition(metadata.view(), index)
                .filter(runtime::hasLease)
                .isPresent();
    }

    /** Returns the coordinator of a partition. Fails like {@link Terms#coordinator}. */
    public CompletionStage<StoredOffsets> stored(int index) {
        return KAFKA_OFFSETS
                .partition(metadata.view(), index)
                .map(own -> terms.coordinator(own, new Machine(index, ports, participants)))
                .orElseGet(() -> CompletableFuture.failedStage(unknownTopic()));
    }

    @Override
    public CompletionStage<?> end(TopicMetadata topic, InTransaction.Marker marker) {
        return terms.coordinator(topic, new Machine(topic.partition(), ports, participants))
                .thenCompose(stored -> stored.end(marker));
    }

    @Override
    public Stream<Participants.Pending> pending() {
        return loaded().flatMap(stored -> stored.pending().stream());
    }

    /** The error of a node whose view does not have the offsets topic. */
    public static RefusedException unknownTopic() {
        return Reason.STALE_VIEW.refusal(
                "this node does not know %s yet; try again".formatted(OffsetsTopic.NAME));
    }

    /**
     * Returns the offsets in {@code partition} of the groups in one partition of the offsets topic.
     * This works while the disk is full, because retention asks before it frees space.
     */
    public CompletionStage<List<CommittedOffset>> offsetsIn(int index, Partition partition) {
        return stored(index)
                .thenApply(
                        stored -> {
                            List<CommittedOffset> offsets = stored.state().offsetsIn(partition);
                            stored.log().requireCoordinator();
                            return withoutDeleted(offsets);
                        });
    }

    /**
     * Returns the offsets of all groups that this node coordinates, for the console and metrics.
     */
    public List<CommittedOffset> coordinatedHere() {
        return loaded().flatMap(stored -> withoutDeleted(stored.state().offsets()).stream())
                .toList();
    }

    /** Returns where the Kafka listener supplies the members of the groups. */
    public KafkaGroupReports reports() {
        return reports;
    }

    public OffsetsEditor editor() {
        return editor;
    }

    /** Describes the groups in one partition of the offsets topic. Fails like {@link #stored}. */
    public CompletionStage<List<KafkaGroup>> groupsIn(int index) {
        return stored(index).thenCompose(reports::of);
    }

    /** Describes all groups that this node coordinates. Never fails. */
    public CompletionStage<List<KafkaGroup>> groupsHere() {
        return loaded().map(reports::of)
                .reduce(
                        CompletableFuture.completedStage(List.of()),
                        (some, more) ->
                                some.thenCombine(
                                        more,
                                        (a, b) -> Stream.concat(a.stream(), b.stream()).toList()));
    }

    private List<CommittedOffset> withoutDeleted(List<CommittedOffset> offsets) {
        ClusterMetadata view = metadata.view();
        return offsets.stream().filter(offset -> !OffsetsState.isDeleted(offset, view)).toList();
    }

    private Stream<StoredOffsets> loaded() {
        return IntStream.range(0, CoordinatorTopic.PARTITIONS)
                .boxed()
                .flatMap(index -> terms.loaded(KAFKA_OFFSETS.nameOf(index)).stream());
    }

    private record Machine(int index, StoredOffsets.KafkaPorts ports, Participants participants)
            implements StateMachine<OffsetsState, StoredOffsets> {

        @Override
        public String owner() {
            return "the Kafka groups in " + KAFKA_OFFSETS.nameOf(index);
        }

        @Override
        public String acceptLoss() {
            return "'walrus cluster accept-loss'";
        }

        @Override
        public String resetAdvice() {
            return "To start again without the committed offsets of any Kafka group, run 'walrus topic delete %s --yes'"
                    .formatted(OffsetsTopic.NAME);
        }

        @Override
        public Replay<OffsetsState> newReplay() {
            return new OffsetsState.Replay();
        }

        @Override
        public CompletionStage<StoredOffsets> start(Loaded<OffsetsState> loaded, StateLog log) {
            return CompletableFuture.completedStage(
                    new StoredOffsets(
                            loaded.topic(),
                            loaded.state().orElseGet(OffsetsState::new),
                            log,
                            ports,
                            participants));
        }
    }
}
