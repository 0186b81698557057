package io.walrus.node.operation.append;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TransactionChange;
import io.walrus.metadata.TransactionCheckpoint.Open;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.ProducerMemory;
import io.walrus.node.storage.producer.ProducerTable;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.PendingSets;
import io.walrus.node.task.SharedCalls;
import io.walrus.protocol.ErrorCode;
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
import java.util.function.Predicate;

/**
 * Carries a partition's producers and open transactions into the segment that this node leads. Each
 * has a checkpoint in the metadata, and only the first segment after it has to be read.
 *
 * <p>The producers are carried when the first numbered append arrives, and their {@link
 * ProducerHandover} may pass a segment that it cannot read. Readers depend on the transactions, so
 * those are carried at once, and never past an unread segment.
 *
 * <p>Thread-safe; nothing blocks.
 */
final class Handovers implements ProducerHandover.Node {

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private record Led(ProducerHandover handover, ProducerMemory.Account memory) {}

    private final MetadataService metadata;
    private final SegmentStore store;
    private final SummaryLinks summaries;
    private final Upgrades.Demand level;
    private final LongSupplier clockNanos;
    private final Consumer<String> flush;
    private final Map<String, Led> byTopic = new ConcurrentHashMap<>();
    private final Set<String> incomplete = ConcurrentHashMap.newKeySet();
    private final SharedCalls<StoredSegment, Void> carrying = new SharedCalls<>();
    private volatile long retriedNanos;

    /**
     * @param flush retries the waiting appends of a topic
     */
    Handovers(
            MetadataService metadata,
            SegmentStore store,
            SummaryLinks summaries,
            Upgrades.Demand level,
            LongSupplier clockNanos,
            Consumer<String> flush) {
        this.metadata = metadata;
        this.store = store;
        this.summaries = summaries;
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
        Led led = handoverOf(segment);
        ProducerHandover handover = led.handover();
        Admission admission =
                handover.admit(
                        request.first().producer(),
                        request.isRecords() && (request.segment() == 0 || request.isForwarded()));
        led.memory().resize(handover.memoryBytes(), 0);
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

    private Led handoverOf(StoredSegment segment) {
        boolean usesCheckpoints = level.isMet();
        Led known = byTopic.get(segment.topic().name());
        if (known != null
                && known.handover().segment().equals(segment)
                && known.handover().usesCheckpoints() == usesCheckpoints) {
            return known;
        }
        // If two threads get here, the appends that waited for the replaced one are retried.
        var started =
                new Led(
                        new ProducerHandover(segment, usesCheckpoints, metadata, this),
                        store.producerMemory().newAccount());
        Led replaced = byTopic.put(segment.topic().name(), started);
        if (replaced != null) {
            replaced.memory().close();
        }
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
        return producersOf(StoredSegment.of(topic, lacking))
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

    /** Expires the producers in a checkpoint, and frees this node's copy until it is needed. */
    CompletionStage<?> shrink(
            StoredSegment open, ProducerCheckpoint checkpoint, ProducerTable table) {
        return new ProducerHandover(open, true, metadata, this)
                .shrink(checkpoint, table)
                .thenRun(() -> forgetIf(open.topic().name(), this::isInCheckpoint));
    }

    private boolean isInCheckpoint(ProducerHandover handover) {
        return handover.topicIn(metadata.view())
                .filter(topic -> ProducerHistory.headOf(topic).unread().isEmpty())
                .flatMap(TopicMetadata::producers)
                .filter(checkpoint -> checkpoint.segment() == handover.segment().number() - 1)
                .isPresent();
    }

    /** Tries again to read the segments that could not be read. Returns whether any remain. */
    boolean retryUnread() {
        if (incomplete.isEmpty() || nowNanos() - retriedNanos < RETRY_NANOS) {
            return !incomplete.isEmpty();
        }
        retriedNanos = nowNanos();
        for (String topic : PendingSets.takeAll(incomplete)) {
            Led led = byTopic.get(topic);
            if (led != null && led.handover().isIncomplete()) {
                incomplete.add(topic);
                led.handover().proceed();
            }
        }
        return !incomplete.isEmpty();
    }

    /** Forgets the topic's handover if its segment is no longer open. */
    void forgetIfClosed(String topic) {
        forgetIf(topic, handover -> handover.topicIn(metadata.view()).isEmpty());
    }

    private void forgetIf(String topic, Predicate<ProducerHandover> isUnneeded) {
        Led led = byTopic.get(topic);
        if (led != null && isUnneeded.test(led.handover()) && byTopic.remove(topic, led)) {
            led.memory().close();
        }
    }

    /** Whether the topic's last segment may take transactional entries. */
    static boolean hasCarriedTransactions(TopicMetadata topic) {
        return topic.transactions()
                .filter(known -> known.segment() == topic.lastSegment().number() - 1)
                .isPresent();
    }

    /** Makes one attempt, or joins the one that is running. */
    CompletionStage<Void> carryTransactions(TopicMetadata topic) {
        if (hasCarriedTransactions(topic)) {
            return CompletableFuture.completedStage(null);
        }
        StoredSegment last = StoredSegment.of(topic, topic.lastSegment().number());
        int source = topic.transactions().map(known -> known.segment() + 1).orElse(0);
        return carrying.run(last, () -> carry(topic, source, last.number() - 1));
    }

    private CompletionStage<Void> carry(TopicMetadata topic, int source, int through) {
        return unfinishedIn(topic, source)
                .thenApply(
                        unfinished ->
                                new TransactionChange.CarryTransactions(
                                        topic.name(), topic.id(), source, through, unfinished))
                .thenCompose(carry -> Refusals.applied(metadata.propose(carry), "try again"))
                .exceptionallyCompose(
                        failure -> CompletableFuture.failedStage(notYet(topic, failure)));
    }

    private CompletionStage<Optional<List<Open>>> unfinishedIn(TopicMetadata topic, int source) {
        if (source == 0) {
            return CompletableFuture.completedStage(Optional.of(List.of()));
        }
        if (topic.segment(source).filter(known -> !known.isGivenUp()).isEmpty()) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        return summaries
                .unfinishedIn(StoredSegment.of(topic, source), false)
                .thenApply(Optional::of);
    }

    private static RefusedException notYet(TopicMetadata topic, Throwable failure) {
        RefusedException cause = Refusals.from(failure);
        return cause.code() == ErrorCode.UNSUPPORTED
                ? cause
                : Reason.RECOVERING.refusal(
                        "the open transactions of %s are not known yet: %s"
                                .formatted(topic.name(), cause.message()));
    }

    @Override
    public void ready(ProducerHandover handover) {
        String topic = handover.segment().topic().name();
        if (handover.isIncomplete()) {
            incomplete.add(topic);
        }
        flush.accept(topic);
    }

    @Override
    public CompletionStage<ProducerHistory> producersOf(StoredSegment segment) {
        return summaries.producersOf(segment);
    }

    @Override
    public long extraBytesMax() {
        return store.producerMemory().extraRunBytesMax(metadata.view().topics().size());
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
