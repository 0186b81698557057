package io.walrus.node.operation.append;

import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TransactionChange;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.metadata.TransactionCheckpoint.Open;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.operation.transaction.participant.Enlistments;
import io.walrus.node.operation.transaction.participant.Participants;
import io.walrus.node.routing.AppendListener;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.ProducerEpoch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.node.storage.producer.InTransaction.Enlisted;
import io.walrus.node.storage.producer.InTransaction.Marker;
import io.walrus.node.storage.producer.SegmentTransactions;
import io.walrus.node.task.PendingSets;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import io.walrus.protocol.TransactionalProducer;
import io.walrus.report.PartitionStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The partitions that this node leads, as participants of transactions. Any thread may call;
 * nothing blocks.
 */
public final class PartitionTransactions implements Participants.Kind {

    /** Appends to a segment that this node leads. */
    @FunctionalInterface
    interface Appends {
        void submit(String topic, AppendRequest request, AppendListener listener);
    }

    /**
     * A partition at one moment.
     *
     * @param count the number of entries in its last segment
     * @param checkpoint covers those entries too; empty if the partition has had no transactions
     */
    public record Cut(
            TopicMetadata topic, long count, Optional<TransactionCheckpoint> checkpoint) {}

    private record Led(StoredSegment segment, Enlistments enlistments, RecentMarkers markers) {}

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final Participants participants;
    private final Handovers handovers;
    private final SummaryLinks summaries;
    private final Appends appends;
    private final Map<String, Led> led = new ConcurrentHashMap<>();
    private final Set<String> failedHandovers = ConcurrentHashMap.newKeySet();
    private final Ticker ticker = new Ticker(this::retryHandovers);

    PartitionTransactions(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            Handovers handovers,
            SummaryLinks summaries,
            Participants participants,
            Appends appends) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.participants = participants;
        this.appends = appends;
        this.handovers = handovers;
        this.summaries = summaries;
    }

    /** Returns the producer's transaction, if the segment may store its records at once. */
    Optional<Enlisted> find(StoredSegment segment, TransactionalProducer producer) {
        Led known = led.get(segment.topic().name());
        return known != null && known.segment().equals(segment)
                ? known.enlistments().find(producer)
                : Optional.empty();
    }

    /** The handover comes first, because a former leader can store a marker until its seal. */
    CompletionStage<Enlisted> enlist(StoredSegment segment, InTransaction.Sent sent) {
        return afterHandover(segment)
                .thenCompose(topic -> enlistmentsOf(segment).enlist(sent.producer(), sent.joins()));
    }

    @Override
    public CompletionStage<?> end(TopicMetadata topic, Marker marker) {
        StoredSegment segment = lastOf(topic);
        return afterHandover(segment)
                .thenCompose(
                        current -> {
                            enlistmentsOf(segment).end(marker.transaction());
                            return appendOnce(segment, marker)
                                    .thenCombine(
                                            endEarlier(current, marker), (stored, ended) -> stored);
                        });
    }

    private CompletionStage<AppendResult> appendOnce(StoredSegment segment, Marker marker) {
        boolean isUnfinished =
                store.writers().transactions(segment).unfinished().stream()
                        .anyMatch(open -> open.transaction() == marker.transaction());
        return stateOf(segment)
                .markers()
                .appendOnce(marker, isUnfinished, () -> append(segment, marker));
    }

    private CompletionStage<AppendResult> append(StoredSegment segment, Marker marker) {
        var done = new CompletableFuture<AppendResult>();
        appends.submit(
                segment.topic().name(),
                AppendRequest.ofMarker(segment, marker),
                (count, result) -> {
                    if (result instanceof AppendResult.Failed failed) {
                        done.completeExceptionally(
                                new RefusedException(failed.code(), failed.message()));
                    } else {
                        done.complete(result);
                    }
                });
        return done;
    }

    /** The replicas of earlier segments cannot see the marker. */
    private CompletionStage<Void> endEarlier(TopicMetadata topic, Marker marker) {
        if (topic.transactions().orElseThrow().find(marker.transaction()).isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        var end =
                new TransactionChange.EndTransaction(
                        topic.name(), topic.id(), marker.transaction(), marker.commits());
        return Refusals.applied(metadata.propose(end), "try again");
    }

    @Override
    public Stream<Participants.Pending> pending() {
        return led.values().stream()
                .map(Led::segment)
                .flatMap(segment -> topicLedIn(segment).stream())
                .flatMap(
                        topic ->
                                openIn(cutOf(topic)).stream()
                                        .map(
                                                open ->
                                                        new Participants.Pending(
                                                                StoredTopic.of(topic),
                                                                open.transaction())));
    }

    /** Describes at least the acknowledged entries. Fails unless this node holds the lease. */
    public CompletionStage<Cut> cut(TopicMetadata topic) {
        StoredSegment segment = lastOf(topic);
        CompletionStage<TopicMetadata> ready =
                topic.transactions().isEmpty()
                        ? CompletableFuture.completedStage(topic)
                        : afterHandover(segment);
        return ready.thenCompose(
                current -> {
                    Cut cut = cutOf(current);
                    TopicMetadata after = requireLed(segment);
                    if (!store.writers().isTopicEnd(segment, after.epoch())) {
                        throw notLeader(segment);
                    }
                    boolean hasMissedFirst =
                            cut.checkpoint().isEmpty() && after.transactions().isPresent();
                    return hasMissedFirst ? cut(after) : CompletableFuture.completedStage(cut);
                });
    }

    private Cut cutOf(TopicMetadata topic) {
        SegmentTransactions.Prefix written = store.writers().transactions(lastOf(topic));
        return new Cut(
                topic,
                written.count(),
                topic.transactions()
                        .map(
                                known ->
                                        known.through(
                                                topic.lastSegment().number(),
                                                written.unfinished())));
    }

    /** Returns the last stable offset. Fails unless this node holds the lease. */
    public CompletionStage<PartitionStatus> status(TopicMetadata topic) {
        return cut(topic).thenApply(this::statusOf);
    }

    private PartitionStatus statusOf(Cut cut) {
        TopicMetadata topic = cut.topic();
        long base =
                topic.lastSegment()
                        .baseOffset()
                        .orElseThrow(() -> TopicOffsets.unknown(metadata.view(), topic));
        long start = topic.startOffset();
        long end = base + Math.min(cut.count(), store.reads().readableCount(lastOf(topic)));
        var open = new ArrayList<PartitionStatus.Open>();
        for (Open one : openIn(cut)) {
            ProducerEpoch producer = ProducerEpoch.unpack(one.producer());
            long offset = Math.max(start, TopicOffsets.offsetOf(topic, one.first()).orElse(start));
            open.add(
                    new PartitionStatus.Open(
                            one.transaction(), producer.id(), producer.epoch(), offset));
        }
        return new PartitionStatus(
                start, open.isEmpty() ? end : Math.min(end, open.get(0).offset()), end, open);
    }

    /** Answers another node's TXOPEN, which may know of the seal before this one. */
    public CompletionStage<List<Open>> unfinishedIn(TopicMetadata topic, int number) {
        StoredSegment segment = StoredSegment.of(topic, number);
        return number < topic.lastSegment().number()
                ? summaries.unfinishedIn(segment, true)
                : metadata.catchUp()
                        .thenCompose(isCurrent -> summaries.unfinishedIn(segment, true));
    }

    /**
     * Returns whether no leader can learn the partition's open transactions, because an earlier
     * segment than this one is unreadable. Any node can answer.
     */
    public CompletionStage<Boolean> isBlockedBefore(TopicMetadata topic, int number) {
        int source = topic.transactions().map(known -> known.segment() + 1).orElse(number);
        return source < number
                ? summaries.isUnreadable(StoredSegment.of(topic, source))
                : CompletableFuture.completedStage(false);
    }

    void onChange(ViewChange change) {
        if (change.topics().isEmpty()) {
            led.keySet().forEach(this::follow);
        }
        change.topics()
                .ifPresentOrElse(
                        names -> names.forEach(this::follow),
                        () -> change.view().topics().keySet().forEach(this::follow));
    }

    private void follow(String name) {
        led.computeIfPresent(
                name, (same, known) -> topicLedIn(known.segment()).isEmpty() ? null : known);
        TopicMetadata topic = metadata.view().topics().get(name);
        if (topic == null
                || topic.transactions().isEmpty()
                || topic.openSegment().filter(self::opened).isEmpty()) {
            return;
        }
        StoredSegment segment = lastOf(topic);
        Stages.onComplete(
                afterHandover(segment).thenApply(current -> enlistmentsOf(segment)),
                ready -> participants.checkLater(),
                failure -> {
                    failedHandovers.add(name);
                    ticker.request();
                });
    }

    /** Runs while a handover has to be tried again. */
    public Ticker ticker() {
        return ticker;
    }

    private boolean retryHandovers() {
        PendingSets.takeAll(failedHandovers).forEach(this::follow);
        return false;
    }

    /** Completes with a view of the topic in which the checkpoint covers all earlier segments. */
    private CompletionStage<TopicMetadata> afterHandover(StoredSegment segment) {
        return CompletableFuture.completedStage(segment)
                .thenCompose(same -> handovers.carryTransactions(requireLed(segment)))
                .thenApply(
                        done ->
                                topicLedIn(segment)
                                        .filter(Handovers::hasCarriedTransactions)
                                        .orElseThrow(() -> notLeader(segment)));
    }

    private Enlistments enlistmentsOf(StoredSegment segment) {
        return stateOf(segment).enlistments();
    }

    /** The view is checked inside the map's lock, so a segment never gets a second instance. */
    private Led stateOf(StoredSegment segment) {
        return led.compute(
                segment.topic().name(),
                (name, known) ->
                        known != null && known.segment().equals(segment)
                                ? known
                                : new Led(
                                        segment,
                                        participants.newEnlistments(
                                                StoredTopic.of(requireLed(segment))),
                                        new RecentMarkers()));
    }

    private TopicMetadata requireLed(StoredSegment segment) {
        return topicLedIn(segment).orElseThrow(() -> notLeader(segment));
    }

    private Optional<TopicMetadata> topicLedIn(StoredSegment segment) {
        return segment.topic()
                .knownIn(metadata.view())
                .filter(
                        topic ->
                                topic.lastSegment().number() == segment.number()
                                        && topic.openSegment().filter(self::opened).isPresent());
    }

    private static List<Open> openIn(Cut cut) {
        return cut.checkpoint().map(TransactionCheckpoint::open).orElse(List.of());
    }

    private static StoredSegment lastOf(TopicMetadata topic) {
        return StoredSegment.of(topic, topic.lastSegment().number());
    }

    private static RefusedException notLeader(StoredSegment segment) {
        return Reason.NOT_LEADER.refusal(
                "this node does not lead %s at the moment; try again".formatted(segment));
    }
}
