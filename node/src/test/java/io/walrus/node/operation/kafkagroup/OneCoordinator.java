package io.walrus.node.operation.kafkagroup;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.operation.coordinator.CoordinatorNode;
import io.walrus.node.operation.coordinator.CoordinatorRuntime;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.transaction.participant.Participants;
import io.walrus.node.routing.AppendListener;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.segment.read.ReadBatches;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.node.task.ManualScheduler;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.TransactionalProducer;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Node 1 of two, which leads every topic. Only the disk, the network and the clock are replaced.
 */
public final class OneCoordinator implements CoordinatorNode, Participants.Coordinators {

    public final FakeMetadata metadata = new FakeMetadata();
    public final ManualScheduler scheduler = new ManualScheduler();
    final CoordinatorRuntime runtime =
            new CoordinatorRuntime(new LeaseHolder(1, "store-1", 1), metadata, this, scheduler);
    public final CommittedOffsets offsets =
            new CommittedOffsets(
                    runtime,
                    1,
                    metadata,
                    () -> Set.of(1, 2),
                    new Participants(metadata, () -> this, this::sync, scheduler));

    public volatile boolean hasLease = true;

    /**
     * The number of further entries that are stored. A write that exceeds it gets {@link #error}.
     */
    public volatile int entriesLeft = Integer.MAX_VALUE;

    public volatile ErrorCode error = ErrorCode.UNKNOWN;
    boolean isUnreadable;
    public final Set<SegmentId> rollOvers = ConcurrentHashMap.newKeySet();

    private final Map<StoredSegment, List<Buffer>> segments = new ConcurrentHashMap<>();

    public OneCoordinator() {
        apply(new MetadataCommand.FoundCluster("cluster", 1, 1));
        for (int id = 1; id <= 2; id++) {
            var node = new NodeMetadata(id, "h:" + id, "h", id, "store-" + id, 1);
            apply(new MetadataCommand.RegisterNode(node, ""));
        }
        create(OffsetsTopic.NAME, CoordinatorTopic.PARTITIONS);
    }

    public void apply(MetadataCommand command) {
        ClusterMetadata before = metadata.view();
        Outcome outcome = metadata.apply(command);
        if (!outcome.isApplied()) {
            throw new AssertionError(outcome);
        }
        runtime.onChange(ViewChange.of(before, command, metadata.view()));
    }

    public long create(String name, int partitions) {
        apply(
                new PartitionCommand.CreatePartitionedTopic(
                        name,
                        Collections.nCopies(partitions, Placement.single(1)),
                        0,
                        Optional.empty(),
                        new TreeMap<>()));
        return topic(name).id();
    }

    public void delete(String name) {
        apply(new MetadataCommand.DeleteTopic(name, topic(name).id()));
    }

    public TopicMetadata topic(String name) {
        return metadata.view().topic(name).orElseThrow();
    }

    TopicMetadata own(int index) {
        return CoordinatorTopic.KAFKA_OFFSETS.partition(metadata.view(), index).orElseThrow();
    }

    public List<Buffer> openSegment(int index) {
        return segment(StoredSegment.of(own(index), own(index).lastSegment().number()));
    }

    private List<Buffer> segment(StoredSegment segment) {
        return segments.computeIfAbsent(segment, key -> new CopyOnWriteArrayList<>());
    }

    /** Seals the open segment of a partition of the offsets topic with all that it holds. */
    public void roll(int index, int nextLeader) {
        TopicMetadata own = own(index);
        SegmentMetadata last = own.lastSegment();
        apply(
                new MetadataCommand.RollOver(
                        new SegmentId(own.name(), last.number()),
                        last.epoch(),
                        last.leaderStore(),
                        openSegment(index).size(),
                        own.cursor(),
                        Placement.single(nextLeader)));
    }

    @Override
    public synchronized void append(String name, AppendRequest request, AppendListener listener) {
        var target = StoredSegment.of(topic(name), request.segment());
        if (!leads(target)) {
            listener.settled(
                    request.count(), new AppendResult.Failed(ErrorCode.NO_LEADER, "refused"));
            return;
        }
        AppendResult result = new AppendResult.Stored(target.id(), segment(target).size());
        for (ByteBuffer payload : request.payloads()) {
            if (entriesLeft == 0) {
                result = new AppendResult.Failed(error, "failed");
                break;
            }
            var bytes = new byte[payload.remaining()];
            payload.duplicate().get(bytes);
            segment(target).add(Buffer.buffer(bytes));
            entriesLeft = entriesLeft - 1;
        }
        listener.settled(request.count(), result);
    }

    @Override
    public CompletionStage<Void> sync() {
        return CompletableFuture.completedStage(null);
    }

    @Override
    public CompletionStage<Void> awaitClockCheck() {
        return CompletableFuture.completedStage(null);
    }

    @Override
    public CompletionStage<Void> rollOver(SegmentId segment) {
        rollOvers.add(segment);
        return new CompletableFuture<>();
    }

    @Override
    public boolean leads(StoredSegment own) {
        return hasLease
                && own.knownIn(metadata.view())
                        .filter(known -> known.state() == SegmentState.OPEN)
                        .isPresent();
    }

    /** Returns two entries at a time, so that loading takes several reads. */
    @Override
    public CompletionStage<ReadBatch> payloads(
            StoredSegment segment, long offset, int entriesMax, int bytesMax) {
        List<Buffer> all = isUnreadable ? List.of() : segment(segment);
        return CompletableFuture.completedStage(
                ReadBatches.consecutive(
                        new CursorPosition(segment.number(), offset),
                        all.stream().skip(offset).limit(Math.min(2, entriesMax)).toList()));
    }

    /** A transaction has the number of its producer. */
    @Override
    public CompletionStage<Long> enlist(
            TransactionalProducer producer, StoredTopic topic, boolean joins) {
        return CompletableFuture.completedStage(producer.producerId());
    }

    @Override
    public CompletionStage<List<Long>> unknownAmong(List<Long> transactions) {
        return CompletableFuture.completedStage(List.of());
    }

    /** Delivers a marker to a partition of the offsets topic. */
    public CompletableFuture<?> end(int index, long transaction, boolean commits) {
        return offsets.end(own(index), new InTransaction.Marker(transaction, commits))
                .toCompletableFuture();
    }
}
