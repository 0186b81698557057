package io.walrus.node.commit;

import io.vertx.core.buffer.Buffer;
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
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.append.AppendListener;
import io.walrus.node.append.AppendResult;
import io.walrus.node.cursor.SharedCursor.ReadResult;
import io.walrus.node.group.EntrySource;
import io.walrus.node.group.Groups;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.AppendRequest;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.task.ManualScheduler;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.nio.ByteBuffer;
import java.util.ArrayList;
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
import java.util.function.Consumer;

/**
 * Node 1 of two, which leads every topic. Only the disk, the network and the clock are replaced.
 */
public final class OneCoordinator implements Groups.Node {

    public final FakeMetadata metadata = new FakeMetadata();
    public final ManualScheduler scheduler = new ManualScheduler();
    public final CommittedOffsets offsets;

    public volatile boolean hasLease = true;

    /**
     * The number of further entries that are stored. A write that exceeds it gets {@link #error}.
     */
    public volatile int entriesLeft = Integer.MAX_VALUE;

    public volatile ErrorCode error = ErrorCode.UNKNOWN;
    boolean isUnreadable;
    final List<SegmentId> rollOvers = new ArrayList<>();

    private final Map<StoredSegment, List<Buffer>> segments = new ConcurrentHashMap<>();

    public OneCoordinator() {
        apply(new MetadataCommand.FoundCluster("cluster", 1, 1));
        for (int id = 1; id <= 2; id++) {
            var node = new NodeMetadata(id, "h:" + id, "h", id, "store-" + id, 1);
            apply(new MetadataCommand.RegisterNode(node, ""));
        }
        create(OffsetsTopic.NAME, CommittedOffsets.PARTITIONS);
        offsets =
                new CommittedOffsets(
                        new LeaseHolder(1, "store-1", 1),
                        metadata,
                        this,
                        () -> Set.of(1, 2),
                        scheduler::nanoTime);
    }

    public void apply(MetadataCommand command) {
        Outcome outcome = metadata.apply(command);
        if (!outcome.isApplied()) {
            throw new AssertionError(outcome);
        }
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
        return CommittedOffsets.partition(metadata.view(), index).orElseThrow();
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
    public EntrySource entries(StoredTopic topic) {
        return (from, entriesMax, bytesMax) -> {
            List<Buffer> all = isUnreadable ? List.of() : segment(topic.segment(from.segment()));
            return CompletableFuture.completedStage(
                    new ReadResult(
                            from,
                            all.stream()
                                    .skip(from.offset())
                                    .limit(Math.min(2, entriesMax))
                                    .toList()));
        };
    }

    @Override
    public EntrySource records(StoredTopic topic) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Reply> ask(Command.OnTopic request) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void register(String topic, Consumer<Reply> answer) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Long> endOf(SegmentId segment) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Long> timeOf(SegmentId segment, long offset) {
        throw new UnsupportedOperationException();
    }
}
