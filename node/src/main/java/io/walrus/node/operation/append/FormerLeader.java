package io.walrus.node.operation.append;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.LeaderPins;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Ticker;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Pins a partition on its leader (KPIN) while Kafka producers without idempotence may still take
 * this node for the leader.
 *
 * <p>If the partition returned, a batch from a producer that is about to hear of the first move
 * would look like one from a producer that has heard of both. The first must precede the producer's
 * batches on the other node, and the second must follow them. An idle connection may belong to
 * either.
 *
 * <p>Thread-safe.
 */
public final class FormerLeader implements MaintainedPart {

    /** By then, a producer has refreshed its metadata. The longest common interval is sarama's. */
    public static final long REFRESH_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);

    private static final int PIN_MILLIS = 5_000;
    private static final long RENEWAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    /** This node's pin on another one. */
    private record Pin(int leader, long firstNanos, long renewalNanos) {}

    private record Term(long partitionId, long epoch) {}

    private final int self;
    private final MetadataService metadata;
    private final LeaderPins pins;
    private final PeerLinks peers;
    private final Scheduler scheduler;
    private final Map<StoredTopic, Pin> sent = new ConcurrentHashMap<>();
    private final Map<String, Term> lastTerms = new ConcurrentHashMap<>();
    private final Ticker ticker = new Ticker(this::renewAll);

    public FormerLeader(
            int self,
            MetadataService metadata,
            LeaderPins pins,
            PeerLinks peers,
            Scheduler scheduler) {
        this.self = self;
        this.metadata = metadata;
        this.pins = pins;
        this.peers = peers;
        this.scheduler = scheduler;
    }

    /**
     * Returns the last epoch in which this node has led a partition since its start, or 0. A
     * producer turns to the nodes in the order of these epochs.
     */
    public long lastLedEpoch(TopicMetadata partition) {
        if (leaderOf(partition) == self) {
            return partition.lastSegment().epoch();
        }
        Term term = lastTerms.get(partition.name());
        return term != null && term.partitionId() == partition.id() ? term.epoch() : 0;
    }

    /** Notes a connection's first batch. One that ends before the next tick pins nothing. */
    public void onProducer(TopicMetadata partition) {
        long now = scheduler.nanoTime();
        if (leaderOf(partition) != self) {
            sent.putIfAbsent(StoredTopic.of(partition), new Pin(leaderOf(partition), now, now));
            ticker.request();
        }
    }

    @Override
    public void onChange(ViewChange change) {
        Map<String, TopicMetadata> topics = change.view().topics();
        if (change.topics().isEmpty()) {
            lastTerms.keySet().retainAll(topics.keySet());
        }
        for (String name : change.topics().orElseGet(topics::keySet)) {
            TopicMetadata partition = topics.get(name);
            if (partition == null) {
                lastTerms.remove(name);
            } else if (leaderOf(partition) == self) {
                lastTerms.put(name, new Term(partition.id(), partition.lastSegment().epoch()));
                sent.remove(StoredTopic.of(partition));
            } else {
                pinIfMoved(StoredTopic.of(partition), leaderOf(partition));
            }
        }
    }

    private void pinIfMoved(StoredTopic partition, int leader) {
        Pin pin = sent.get(partition);
        if ((pin == null || pin.leader() != leader) && pins.hasProducers(partition)) {
            long now = scheduler.nanoTime();
            sent.put(partition, new Pin(leader, now, now + RENEWAL_NANOS));
            send(partition, leader, PIN_MILLIS);
            ticker.request();
        }
    }

    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.SLOW, ticker);
    }

    private boolean renewAll() {
        sent.forEach(this::renew);
        return !sent.isEmpty();
    }

    /** A producer that never refreshes its metadata must not keep the load from balancing. */
    private void renew(StoredTopic partition, Pin pin) {
        long now = scheduler.nanoTime();
        if (!pins.hasProducers(partition) || partition.isDeletedIn(metadata.view())) {
            if (sent.remove(partition, pin)) {
                send(partition, pin.leader(), 0);
            }
        } else if (now - pin.renewalNanos() >= 0 && now - pin.firstNanos() < REFRESH_NANOS_MAX) {
            sent.replace(
                    partition, pin, new Pin(pin.leader(), pin.firstNanos(), now + RENEWAL_NANOS));
            send(partition, pin.leader(), PIN_MILLIS);
        }
    }

    /** A failure needs no handling, because a pin is renewed or expires. */
    private void send(StoredTopic partition, int leader, int millis) {
        ClusterMetadata view = metadata.view();
        NodeMetadata node = view.nodes().get(leader);
        if (node != null && view.featureLevel() >= FeatureLevel.INTEGRITY) {
            var _ = peers.pin(node, partition.name(), self, millis);
        }
    }

    /** The sender may have seen this node become the leader before this node has. */
    public void onPin(TopicMetadata partition, int sender, int millis) {
        int limitedMillis = Math.max(0, Math.min(millis, PIN_MILLIS));
        pins.pinFor(sender, StoredTopic.of(partition), limitedMillis, scheduler);
    }

    private static int leaderOf(TopicMetadata partition) {
        return partition.lastSegment().leaderNode();
    }
}
