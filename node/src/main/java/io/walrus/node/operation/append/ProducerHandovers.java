package io.walrus.node.operation.append;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.routing.peer.PeerLinks;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.PendingSets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Admits numbered appends to the segments that this node leads, each once its {@link
 * ProducerHandover} allows it. Thread-safe; nothing blocks.
 */
final class ProducerHandovers implements ProducerHandover.Node {

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final int self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;
    private final Upgrades.Demand level;
    private final LongSupplier clockNanos;
    private final Consumer<String> flush;
    private final Map<String, ProducerHandover> byTopic = new ConcurrentHashMap<>();
    private final Set<String> incomplete = ConcurrentHashMap.newKeySet();
    private volatile long retriedNanos;

    /**
     * @param flush retries the waiting appends of a topic
     */
    ProducerHandovers(
            int self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            Upgrades.Demand level,
            LongSupplier clockNanos,
            Consumer<String> flush) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
        this.level = level;
        this.clockNanos = clockNanos;
        this.flush = flush;
        this.retriedNanos = clockNanos.getAsLong();
    }

    /**
     * Ordinary traffic must not end the chance to downgrade, so plain entries raise the feature
     * level only when their producer continues from one segment to the next, which the Java
     * client's never do. A client that names a segment resolves lost replies with FIND, so its
     * appends need not fail while an earlier segment is unread.
     */
    Admission admit(StoredSegment segment, AppendRequest request) {
        if (segment.number() == 1) {
            return Admission.GRANTED;
        }
        ProducerHandover handover = handoverOf(segment);
        Admission admission =
                handover.admit(
                        request.isRecords() && (request.segment() == 0 || request.isForwarded()));
        // The level of a cluster without replication also decides how its nodes leave.
        if (!handover.usesCheckpoints()
                && metadata.view().featureLevel() >= FeatureLevel.REPLICAS
                && admission instanceof Admission.Granted granted
                && granted.earlier().knows(request.first().producer())
                && level.recentRefusal().isEmpty()) {
            return new Admission.Later(level::request);
        }
        return admission;
    }

    private ProducerHandover handoverOf(StoredSegment segment) {
        boolean usesCheckpoints = level.isMet();
        ProducerHandover known = byTopic.get(segment.topic().name());
        if (known != null
                && known.segment().equals(segment)
                && known.usesCheckpoints() == usesCheckpoints) {
            return known;
        }
        // If two threads get here, the appends that waited for the replaced one are retried.
        var started = new ProducerHandover(segment, usesCheckpoints, metadata, this);
        byTopic.put(segment.topic().name(), started);
        return started;
    }

    /**
     * Runs a handover without waiting for a numbered append, if the only segment with producers
     * that the checkpoint can lack is about to be removed and has some.
     */
    CompletionStage<?> saveBefore(TopicMetadata topic, int before) {
        int lacking = topic.producers().map(ProducerCheckpoint::segment).orElse(0) + 1;
        Optional<SegmentMetadata> known =
                topic.segment(lacking).filter(segment -> segment.count().orElse(0) > 0);
        if (!level.isMet() || lacking >= before || known.isEmpty()) {
            return CompletableFuture.completedStage(false);
        }
        return producersOf(StoredSegment.of(topic, lacking), known.get())
                .thenCompose(
                        found ->
                                found.producers().isEmpty()
                                        ? CompletableFuture.completedStage(false)
                                        : checkpoint(topic));
    }

    /**
     * Brings the checkpoint up to the open segment, whichever node leads that. Completes with
     * whether it did.
     */
    CompletionStage<Boolean> checkpoint(TopicMetadata topic) {
        StoredSegment open = StoredSegment.of(topic, topic.lastSegment().number());
        return new ProducerHandover(open, true, metadata, this).round();
    }

    /** Tries again to read the segments that could not be read. Returns whether any remain. */
    boolean retryUnread() {
        if (incomplete.isEmpty() || nowNanos() - retriedNanos < RETRY_NANOS) {
            return !incomplete.isEmpty();
        }
        retriedNanos = nowNanos();
        for (String topic : PendingSets.takeAll(incomplete)) {
            ProducerHandover handover = byTopic.get(topic);
            if (handover != null && handover.isIncomplete()) {
                incomplete.add(topic);
                handover.proceed();
            }
        }
        return !incomplete.isEmpty();
    }

    /** Forgets the topic's handover if its segment is no longer open. */
    void forgetIfClosed(String topic) {
        byTopic.computeIfPresent(
                topic,
                (name, handover) -> handover.topicIn(metadata.view()).isEmpty() ? null : handover);
    }

    @Override
    public void ready(ProducerHandover handover) {
        String topic = handover.segment().topic().name();
        if (handover.isIncomplete()) {
            incomplete.add(topic);
        }
        flush.accept(topic);
    }

    /** The holder that is most likely to answer without reading the segment comes first. */
    @Override
    public CompletionStage<ProducerHistory> producersOf(
            StoredSegment segment, SegmentMetadata known) {
        int first =
                store.replicas().producers().isKnown(segment, known.count().orElseThrow())
                        ? self
                        : known.leaderNode();
        List<Integer> holders =
                known.holders(metadata.view()).stream()
                        .sorted(
                                Comparator.<Integer, Boolean>comparing(node -> node != first)
                                        .thenComparing(node -> node != self))
                        .toList();
        CompletionStage<ProducerHistory> found =
                CompletableFuture.failedStage(unanswered(segment, "no member has it"));
        for (int holder : holders) {
            found =
                    found.exceptionallyCompose(
                            failure ->
                                    ask(holder, segment, known)
                                            .thenApply(ProducerHistoryFormat::decode));
        }
        return found;
    }

    private CompletionStage<byte[]> ask(int holder, StoredSegment segment, SegmentMetadata known) {
        if (holder == self) {
            return store.replicas().producers().of(segment, known.count().orElseThrow());
        }
        Optional<NodeMetadata> node = metadata.view().node(holder);
        if (node.isEmpty()) {
            return CompletableFuture.failedStage(
                    unanswered(segment, "node " + holder + " has left"));
        }
        return AppendLinks.producers(peers, node.get(), segment);
    }

    static RefusedException unanswered(StoredSegment segment, String why) {
        return Reason.PEER_UNAVAILABLE.refusal("cannot read " + segment + ": " + why);
    }

    @Override
    public ClusterClock clock() {
        return store.clock();
    }

    @Override
    public long nowNanos() {
        return clockNanos.getAsLong();
    }
}
