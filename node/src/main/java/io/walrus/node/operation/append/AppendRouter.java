package io.walrus.node.operation.append;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.operation.transaction.participant.Participants;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.peer.ForwardedAppend;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.routing.AppendListener;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.AppendPipeline;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.PendingSets;
import io.walrus.node.task.Ticker;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Sends appends to the leader of their topic's open segment, which is this node or another one.
 *
 * <p>Appends of clients, of other nodes and of clients that mean one segment only have separate
 * queues, since each kind waits for something else. Any thread; nothing blocks.
 */
public final class AppendRouter implements MaintainedPart {

    /** A marker waits this long for its segment's writer, and is then sent again. */
    private static final long MARKER_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Each transactional producer has its own queues, so that its wait for the coordinator delays
     * neither other appends nor the markers that the coordinator is waiting for.
     *
     * @param producerId -1 for the markers
     */
    private record Sender(String topic, long producerId, boolean isForwarded) {}

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;
    private final Waiters waiters;
    private final LongSupplier clockNanos;
    private final Upgrades.Demand recordsLevel;
    private final Handovers handovers;
    private final ProducerLimits producerLimits;
    private final AppendQueues<String> fromClients;
    private final AppendQueues<String> fromNodes;
    private final AppendQueues<String> forOneSegment;
    private final List<AppendQueues<String>> all;
    private final AppendQueues<Sender> transactional;
    private final KeylessAppends keyless = new KeylessAppends();
    private final LongAdder submitted = new LongAdder();
    private final Growths growths;
    private final PartitionTransactions transactions;
    private final Ticker ticker = new Ticker(this::tick);

    /**
     * Runs while this node's disk hangs, and answers the appends that have waited too long for it.
     */
    private final Ticker hangTicker = new Ticker(this::abandonIfDiskHangs);

    /** Deleted topics whose queues were still in use. */
    private final Set<String> deleted = ConcurrentHashMap.newKeySet();

    public AppendRouter(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            Waiters waiters,
            Participants participants,
            LongSupplier clockNanos) {
        this.waiters = waiters;
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
        this.clockNanos = clockNanos;
        this.recordsLevel =
                new Upgrades.Demand(
                        metadata,
                        FeatureLevel.RECORDS,
                        clockNanos,
                        () -> waiters.signalAll(Waiters.Event.LEADER));
        this.growths = new Growths(clockNanos, () -> waiters.signalAll(Waiters.Event.LEADER));
        var summaries = new SummaryLinks(self.nodeId(), metadata, store, peers);
        this.handovers =
                new Handovers(
                        metadata,
                        store,
                        summaries,
                        recordsLevel,
                        clockNanos,
                        topic -> {
                            ticker.request();
                            flush(topic);
                        });
        this.producerLimits = new ProducerLimits(self, metadata, store, handovers);
        Function<String, AppendQueue> newQueue =
                topic -> new AppendQueue(topic, new TopicRouting(topic), waiters, clockNanos);
        this.fromClients = new AppendQueues<>(newQueue);
        this.fromNodes = new AppendQueues<>(newQueue);
        this.forOneSegment = new AppendQueues<>(newQueue);
        this.all = List.of(fromNodes, fromClients, forOneSegment);
        this.transactional = new AppendQueues<>(sender -> newQueue.apply(sender.topic()));
        this.transactions =
                new PartitionTransactions(
                        self,
                        metadata,
                        store,
                        handovers,
                        summaries,
                        participants,
                        (topic, marker, listener) ->
                                submit(
                                        topic,
                                        marker,
                                        clockNanos.getAsLong() + MARKER_PATIENCE_NANOS,
                                        listener));
        participants.register(TopicKind.USER, transactions);
        store.disk().onChange(hangTicker::request);
    }

    /**
     * @param deadlineNanos until when the entries may wait for a leader
     * @param listener gets the result of every entry
     */
    public void submit(
            String topic, AppendRequest request, long deadlineNanos, AppendListener listener) {
        submitted.increment();
        keyless.check(topic, request);
        if (request.transaction() == null) {
            queuesFor(request).submit(topic, request, deadlineNanos, listener);
            return;
        }
        long producerId =
                request.transaction() instanceof InTransaction.Sent sent
                        ? sent.producer().producerId()
                        : -1;
        transactional.submit(
                new Sender(topic, producerId, request.isForwarded()),
                request,
                deadlineNanos,
                listener);
        ticker.request();
    }

    /** The appends that have reached this node. Its own retries do not count. */
    public long appendCount() {
        return submitted.sum();
    }

    public PartitionTransactions transactions() {
        return transactions;
    }

    private AppendQueues<String> queuesFor(AppendRequest request) {
        if (request.isForwarded()) {
            return fromNodes;
        }
        return request.isRetriedBySender() ? forOneSegment : fromClients;
    }

    /** A batch travels to the leader, and from there to each follower, in a single request. */
    private Admission admitRecords(AppendRequest request) {
        long bytesMax = peers.recordBytesMax();
        if (request.count() > RecordCommand.BATCH_RECORDS_MAX || request.bytes() > bytesMax) {
            return Admission.refused(
                    ErrorCode.TOO_LARGE,
                    "a batch must have at most %d records and %d bytes, got %d records and %d bytes; nothing was stored, send smaller batches"
                            .formatted(
                                    RecordCommand.BATCH_RECORDS_MAX,
                                    bytesMax,
                                    request.count(),
                                    request.bytes()));
        }
        if (request.first().sequence() > Long.MAX_VALUE - request.count()) {
            return Admission.refused(
                    ErrorCode.BAD_REQUEST,
                    "sequence numbers must be below 2^63 - 1, got %d records from %d; use a new producer id"
                            .formatted(request.count(), request.first().sequence()));
        }
        if (recordsLevel.isMet()) {
            return Admission.GRANTED;
        }
        return recordsLevel
                .recentRefusal()
                .map(AppendRouter::refuseRecords)
                .orElseGet(() -> new Admission.Later(recordsLevel::request));
    }

    private static Admission refuseRecords(Outcome.Refused tooOld) {
        return Admission.refused(
                ErrorCode.UNSUPPORTED,
                "records need feature level %d on every member, but the cluster has %s; nothing was stored"
                        .formatted(FeatureLevel.RECORDS, tooOld.found()));
    }

    private boolean abandonIfDiskHangs() {
        boolean hangs = store.writeFault().equals(Optional.of(WriteFault.DISK_HANGS));
        if (hangs) {
            String why =
                    "node %d cannot write, because %s, so the entries may or may not be stored"
                            .formatted(
                                    self.nodeId(), store.disk().reasonFor(WriteFault.DISK_HANGS));
            all.forEach(queues -> queues.abandonLate(why));
            transactional.abandonLate(why);
        }
        return hangs;
    }

    private void flush(String topic) {
        waiters.signal(Waiters.Event.LEADER, topic);
    }

    /** Hands over transactions, expires producers, and forgets the queues of deleted topics. */
    @Override
    public void onChange(ViewChange change) {
        keyless.onChange(change);
        growths.onChange(change);
        transactions.onChange(change);
        producerLimits.onChange(change);
        if (change.topics().isPresent()) {
            change.topics().get().forEach(this::forgetIfOver);
        } else {
            all.forEach(queues -> queues.keys().forEach(this::forgetIfOver));
        }
    }

    private void forgetIfOver(String topic) {
        handovers.forgetIfClosed(topic);
        if (metadata.view().topic(topic).isEmpty()) {
            for (AppendQueues<String> queues : all) {
                if (!queues.forget(topic)) {
                    deleted.add(topic);
                    ticker.request();
                }
            }
        }
    }

    /** Tries to bring the topic's producer checkpoint up to segments that will be removed. */
    public CompletionStage<?> saveProducersBefore(TopicMetadata topic, int before) {
        return handovers.saveBefore(topic, before);
    }

    /** Tries to bring the topic's producer checkpoint up to its open segment, on any node. */
    public CompletionStage<Boolean> checkpointProducers(TopicMetadata topic) {
        return handovers.checkpoint(topic);
    }

    /** Retries failed handovers, and forgets the queues of deleted topics once they are unused. */
    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.FAST, ticker);
        tickers.accept(Period.SLOW, hangTicker);
        tickers.accept(Period.SLOW, transactions.ticker());
    }

    private boolean tick() {
        boolean isPending = handovers.retryUnread();
        PendingSets.takeAll(deleted).forEach(this::forgetIfOver);
        transactional.keys().forEach(transactional::forget);
        return isPending || !transactional.keys().isEmpty();
    }

    /** The route of one topic, by the metadata that this node sees now. */
    private final class TopicRouting implements AppendQueue.Routing {
        private final String topic;
        private final OffsetsGate offsets = new OffsetsGate(clockNanos);
        private final GrowthGate growth = new GrowthGate(growths, clockNanos);

        private final EnlistmentGate enlistment;

        TopicRouting(String topic) {
            this.topic = topic;
            this.enlistment = new EnlistmentGate(transactions, () -> flush(topic));
        }

        @Override
        public Route route() {
            Optional<TopicMetadata> known = metadata.view().topic(topic);
            if (known.isEmpty()) {
                return new Route.NoTopic();
            }
            SegmentMetadata last = known.get().lastSegment();
            StoredSegment segment = StoredSegment.of(known.get(), last.number());
            if (last.state() != SegmentState.OPEN) {
                return new Route.Sealing(segment);
            }
            if (last.leaderNode() != self.nodeId()) {
                return new Route.Remote(segment, last.leaderNode());
            }
            return store.writers().isWritable(segment)
                    ? new Route.Local(segment, last.epoch())
                    : new Route.Opening(segment);
        }

        /** After a failure, the next tick or change of the topic tries again. */
        @Override
        public void open(StoredSegment segment) {
            store.writers()
                    .ensureWritable(segment)
                    .thenRun(
                            () -> {
                                if (store.writers().isWritable(segment)) {
                                    flush(topic);
                                }
                            });
        }

        @Override
        public Admission admit(AppendRequest request, Route route) {
            Admission admission = request.isRecords() ? admitRecords(request) : Admission.GRANTED;
            if (admission instanceof Admission.Granted
                    && (request.isRecords() || request.needsOffset())) {
                admission = admitByMetadata(request, route);
            }
            return admission instanceof Admission.Granted
                            && !request.first().isNone()
                            && route instanceof Route.Local local
                    ? admitNumbered(local.segment(), request)
                    : admission;
        }

        private Admission admitByMetadata(AppendRequest request, Route route) {
            ClusterMetadata view = metadata.view();
            TopicMetadata known = view.topics().get(topic);
            if (known == null) {
                return Admission.GRANTED;
            }
            Admission admission =
                    request.needsOffset() ? offsets.admit(view, known) : Admission.GRANTED;
            return admission instanceof Admission.Granted
                            && request.isRecords()
                            && route instanceof Route.Local
                    ? growth.admit(view, known, request)
                    : admission;
        }

        private Admission admitNumbered(StoredSegment segment, AppendRequest request) {
            Admission numbering =
                    producerLimits.admit(segment, request, handovers.admit(segment, request));
            return request.transaction() instanceof InTransaction.Sent sent
                    ? enlistment.admit(segment, sent, numbering)
                    : numbering;
        }

        @Override
        public Runnable appendLocally(
                StoredSegment segment,
                AppendRequest request,
                ProducerHistory earlier,
                AppendPipeline pipeline,
                Consumer<AppendOutcome> whenDone) {
            Consumer<AppendOutcome> listener =
                    request.isConditionalOnKey()
                            ? outcome -> whenDone.accept(withTopicOffset(outcome))
                            : whenDone;
            return store.writers().append(segment, request, earlier, pipeline, listener);
        }

        /** The sender needs the topic offset for its next condition. */
        private AppendOutcome withTopicOffset(AppendOutcome outcome) {
            if (!(outcome instanceof AppendOutcome.Appended stored)) {
                return outcome;
            }
            var place = new CursorPosition(stored.segment().number(), stored.firstOffset());
            OptionalLong offset =
                    metadata.view()
                            .topic(topic)
                            .map(known -> TopicOffsets.offsetOf(known, place))
                            .orElse(OptionalLong.empty());
            return offset.isPresent()
                    ? new AppendOutcome.Appended(
                            stored.segment(), offset.getAsLong(), stored.count(), stored.isRepeat())
                    : new AppendOutcome.Unknown(
                            "the records were stored, but their segment has been removed");
        }

        @Override
        public void forward(
                Route.Remote leader, AppendRequest request, Consumer<ForwardedAppend> whenDone) {
            Optional<NodeMetadata> node = metadata.view().node(leader.node());
            if (node.isEmpty()) {
                whenDone.accept(
                        AppendQueue.nothingDone(
                                request, "the leader is not a member of the cluster"));
                return;
            }
            AppendLinks.forward(peers, node.get(), leader.segment(), request, whenDone);
        }
    }
}
