package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Ticker;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

/**
 * Rolls over open segments with one replica as soon as their topic wants more, because each ack in
 * them comes from one disk. The metadata refuses a next segment with one replica, so this happens
 * once for each topic. Any thread; nothing blocks.
 */
public final class UnreplicatedSegments implements MaintainedPart {
    private static final int ROLLOVERS_MAX = 256;

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final Rollover rollover;
    private final Set<String> due = ConcurrentHashMap.newKeySet();
    private final AtomicInteger rolling = new AtomicInteger();
    private final Ticker ticker = new Ticker(this::proceed);

    public UnreplicatedSegments(LeaseHolder self, MetadataService metadata, Rollover rollover) {
        this.self = self;
        this.metadata = metadata;
        this.rollover = rollover;
    }

    /** Whether the topic wants several replicas and its last segment has one. */
    public static boolean hasOne(ClusterMetadata view, TopicMetadata topic) {
        return !topic.lastSegment().isReplicated() && view.replicasOf(topic) > 1;
    }

    /** Finds such segments among the changed topics. */
    @Override
    public void onChange(ViewChange change) {
        for (String topic : change.topics().orElseGet(change.view().topics()::keySet)) {
            ledHere(change.view(), topic).ifPresent(segment -> due.add(topic));
        }
        ticker.tick();
    }

    /** Continues while segments wait for their rollover. */
    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.FAST, ticker);
    }

    /** Starts the next few rollovers. */
    private boolean proceed() {
        for (String topic : due) {
            if (rolling.get() >= ROLLOVERS_MAX) {
                return true;
            }
            Optional<StoredSegment> segment = ledHere(metadata.view(), topic);
            if (segment.isEmpty()) {
                due.remove(topic);
            } else if (due.remove(topic)) {
                rolling.incrementAndGet();
                rollover.start(segment.get())
                        .whenComplete((done, failure) -> rolling.decrementAndGet());
            }
        }
        return !due.isEmpty();
    }

    private Optional<StoredSegment> ledHere(ClusterMetadata view, String name) {
        return view.topic(name)
                .filter(topic -> hasOne(view, topic) && self.opened(topic.lastSegment()))
                .map(topic -> StoredSegment.of(topic, topic.lastSegment().number()));
    }
}
