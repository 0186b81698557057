package io.walrus.node.operation.routed;

import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.internal.InternalCommands.RecordGrowth;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Ticker;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BiConsumer;

/**
 * Records where the partitions that this node leads have ended when their topic grew. Appends wait
 * for that, so all partitions do it at once. Any thread may call; nothing blocks.
 */
public final class GrowthEnds implements MaintainedPart {
    private final int nodeId;
    private final MetadataService metadata;
    private final RoutedOffsets offsets;
    private final Set<String> due = new ConcurrentSkipListSet<>();
    private final Set<String> running = ConcurrentHashMap.newKeySet();
    private final Ticker retries = new Ticker(this::retry);

    public GrowthEnds(int nodeId, MetadataService metadata, RoutedOffsets offsets) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.offsets = offsets;
    }

    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.FAST, retries);
    }

    @Override
    public void onChange(ViewChange change) {
        for (String name : change.topics().orElse(change.view().topics().keySet())) {
            if (change.view().topic(name).filter(this::isDue).isPresent()) {
                due.add(name);
                retries.request();
                record(name);
            }
        }
    }

    private boolean retry() {
        due.forEach(this::record);
        return !due.isEmpty();
    }

    /** The end has no topic offset while an earlier segment is being sealed. */
    private boolean isDue(TopicMetadata partition) {
        return partition.keys().pendingGrowth().isPresent()
                && partition
                        .openSegment()
                        .filter(
                                open ->
                                        open.leaderNode() == nodeId
                                                && open.baseOffset().isPresent())
                        .isPresent();
    }

    /** A failure leaves the end pending, and the next tick tries again. */
    private void record(String name) {
        // A change that comes after the view was read adds the name again.
        due.remove(name);
        Optional<TopicMetadata> found = metadata.view().topic(name).filter(this::isDue);
        if (found.isEmpty()) {
            return;
        }
        due.add(name);
        if (running.add(name)) {
            TopicMetadata partition = found.get();
            offsets.settledEnd(partition)
                    .thenApply(
                            end ->
                                    new RecordGrowth(
                                            name, partition.id(), partition.partitions(), end))
                    .thenCompose(metadata::propose)
                    .whenComplete((outcome, failure) -> running.remove(name));
        }
    }
}
