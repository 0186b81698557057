package io.walrus.node.commit;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.append.AppendResult;
import io.walrus.node.group.CheckedEntries;
import io.walrus.node.group.FailedLoads;
import io.walrus.node.group.GroupLog;
import io.walrus.node.group.Groups;
import io.walrus.node.storage.AppendRequest;
import io.walrus.node.storage.Payloads;
import io.walrus.node.storage.ProducerSequence;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.task.Ticker;
import io.walrus.node.task.TopicFailure;
import io.walrus.protocol.Partition;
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
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The partitions of the offsets topic that this node coordinates: those whose open segment it
 * leads. Any thread may call; nothing blocks.
 */
public final class CommittedOffsets {

    /** Part of the stored format, because it determines where a group's state is. */
    public static final int PARTITIONS = 3;

    /** A segment stays open at least this long, so that a lasting failure creates few segments. */
    private static final long TERM_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);

    private static final long DISK_FULL_TERM_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** This node's time as the coordinator of a partition, which lasts for one segment. */
    private record Term(StoredSegment segment, long startNanos, CompletableFuture<OffsetsLog> log) {
        /** Ends the log, also if it is still loading. */
        void end() {
            log.minimalCompletionStage().thenAccept(OffsetsLog::end);
        }

        Optional<OffsetsLog> loaded() {
            return log.isDone() && !log.isCompletedExceptionally()
                    ? Optional.of(log.join())
                    : Optional.empty();
        }
    }

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final Groups.Node node;
    private final Supplier<Set<Integer>> liveNodes;
    private final LongSupplier clockNanos;
    private final Map<Integer, Term> terms = new ConcurrentHashMap<>();
    private final FailedLoads failedLoads;
    private final KafkaGroupReports reports;
    private final Ticker ticker = new Ticker(this::tick);
    private volatile Consumer<OffsetsLog> whenLoaded = log -> {};

    public CommittedOffsets(
            LeaseHolder self,
            MetadataService metadata,
            Groups.Node node,
            Supplier<Set<Integer>> liveNodes,
            LongSupplier clockNanos) {
        this.self = self;
        this.failedLoads = new FailedLoads(self);
        this.reports = new KafkaGroupReports(metadata::view);
        this.metadata = metadata;
        this.node = node;
        this.liveNodes = liveNodes;
        this.clockNanos = clockNanos;
    }

    /** Returns the partition of the offsets topic that stores a group. */
    public static int partitionOf(String group) {
        return Math.floorMod(group.hashCode(), PARTITIONS);
    }

    /** Returns a partition of the offsets topic, if it exists. */
    public static Optional<TopicMetadata> partition(ClusterMetadata view, int index) {
        return view.topic(new Partition(OffsetsTopic.NAME, index).storedName());
    }

    /** Reports each partition that this node coordinates, now and later, at least once. */
    public void whenLoaded(Consumer<OffsetsLog> listener) {
        whenLoaded = listener;
        terms.values().forEach(term -> term.loaded().ifPresent(listener));
    }

    /** Returns whether this node leads the open segment of a partition of the offsets topic. */
    public boolean isLedHere(int index) {
        return ledHere(metadata.view(), index).isPresent();
    }

    /** Returns whether this node leads a partition and holds its lease at this moment. */
    public boolean hasLease(int index) {
        return ledHere(metadata.view(), index)
                .filter(own -> node.leads(StoredSegment.of(own, own.lastSegment().number())))
                .isPresent();
    }

    /**
     * Returns the log of a partition, after loading its state if necessary. Fails with {@code
     * NO_LEADER} if another node coordinates it or it cannot be read yet.
     */
    public CompletionStage<OffsetsLog> log(int index) {
        return term(index)
                .map(Term::log)
                .orElseGet(() -> CompletableFuture.failedFuture(OffsetsLog.moved()));
    }

    /**
     * Returns the offsets in {@code partition} of the groups in one partition of the offsets topic.
     * This works while the disk is full, because retention asks before it frees space.
     */
    public CompletionStage<List<CommittedOffset>> offsetsIn(int index, Partition partition) {
        return log(index)
                .thenApply(
                        log -> {
                            List<CommittedOffset> offsets = log.state().offsetsIn(partition);
                            if (!log.isCoordinator()) {
                                throw OffsetsLog.moved();
                            }
                            return withoutDeleted(offsets);
                        });
    }

    /**
     * Returns the offsets of all groups that this node coordinates, for the console and metrics.
     */
    public List<CommittedOffset> coordinatedHere() {
        return terms.values().stream()
                .flatMap(term -> term.loaded().stream())
                .flatMap(log -> withoutDeleted(log.state().offsets()).stream())
                .toList();
    }

    /** Returns where the Kafka listener supplies the members of the groups. */
    public KafkaGroupReports reports() {
        return reports;
    }

    /** Describes the groups in one partition of the offsets topic. Fails like {@link #log}. */
    public CompletionStage<List<KafkaGroup>> groupsIn(int index) {
        return log(index).thenCompose(reports::of);
    }

    /** Describes all groups that this node coordinates. Never fails. */
    public CompletionStage<List<KafkaGroup>> groupsHere() {
        return terms.values().stream()
                .flatMap(term -> term.loaded().stream())
                .map(reports::of)
                .reduce(
                        CompletableFuture.completedStage(List.of()),
                        (some, more) ->
                                some.thenCombine(
                                        more,
                                        (a, b) -> Stream.concat(a.stream(), b.stream()).toList()));
    }

    private List<CommittedOffset> withoutDeleted(List<CommittedOffset> offsets) {
        ClusterMetadata view = metadata.view();
        return offsets.stream().filter(offset -> !offset.isDeletedIn(view)).toList();
    }

    /** Runs while a partition is loading or needs a rollover. */
    public Ticker ticker() {
        return ticker;
    }

    /** Has the next tick compare the terms with the metadata. */
    public void onChange(ViewChange change) {
        if (!terms.isEmpty() || partition(change.view(), 0).isPresent()) {
            ticker.request();
        }
    }

    /**
     * Takes over new segments, ends the terms of closed ones, and starts rollovers.
     *
     * @return whether a term needs another tick
     */
    public boolean tick() {
        boolean isPending = false;
        for (int index = 0; index < PARTITIONS; index++) {
            Optional<Term> term = term(index);
            term.filter(this::needsRollover).ifPresent(old -> node.rollOver(old.segment().id()));
            isPending |= term.filter(current -> !isSettled(current)).isPresent();
        }
        return isPending;
    }

    /** Only a write or a change of the metadata can make a settled term need a rollover. */
    private boolean isSettled(Term term) {
        ClusterMetadata view = metadata.view();
        return term.loaded().filter(log -> !log.isBroken() && !log.isLong()).isPresent()
                && (view.kafkaAddresses().isEmpty()
                        || view.kafkaAddress(self.nodeId()).isPresent());
    }

    private boolean needsRollover(Term term) {
        long ageNanos = clockNanos.getAsLong() - term.startNanos();
        return term.loaded()
                .filter(
                        log ->
                                ageNanos
                                        >= (log.isDiskFull()
                                                ? DISK_FULL_TERM_NANOS
                                                : TERM_NANOS_MIN))
                .filter(log -> log.isBroken() || log.isLong() || isBetterElsewhere())
                .isPresent();
    }

    /** Rollovers rotate through the live nodes, so they reach one that has a Kafka port. */
    private boolean isBetterElsewhere() {
        ClusterMetadata view = metadata.view();
        return view.kafkaAddress(self.nodeId()).isEmpty()
                && liveNodes.get().stream().anyMatch(id -> view.kafkaAddress(id).isPresent());
    }

    /** Returns the current term, and starts or ends one if the metadata requires it. */
    private Optional<Term> term(int index) {
        ClusterMetadata view;
        Optional<TopicMetadata> own;
        Term before;
        Term now;
        // The view is read under the lock. With an older view, a thread could start a second term
        // in a segment, whose snapshot would overwrite newer offsets.
        synchronized (terms) {
            view = metadata.view();
            own = ledHere(view, index);
            Optional<StoredSegment> open =
                    own.map(topic -> StoredSegment.of(topic, topic.lastSegment().number()));
            before = terms.get(index);
            if (before != null
                    && open.equals(Optional.of(before.segment()))
                    && !isDueForRetry(before)) {
                return Optional.of(before);
            }
            now =
                    open.map(
                                    segment ->
                                            new Term(
                                                    segment,
                                                    clockNanos.getAsLong(),
                                                    new CompletableFuture<>()))
                            .orElse(null);
            terms.compute(index, (key, old) -> now);
        }
        if (before != null) {
            before.end();
        }
        if (now != null) {
            load(index, view, own.orElseThrow(), now);
        }
        return Optional.ofNullable(now);
    }

    /** Attempts are spaced out, because each may read a whole segment. */
    private boolean isDueForRetry(Term term) {
        return term.log().isCompletedExceptionally()
                && clockNanos.getAsLong() - term.startNanos() >= TERM_NANOS_MIN / 5;
    }

    private Optional<TopicMetadata> ledHere(ClusterMetadata view, int index) {
        return partition(view, index)
                .filter(own -> own.openSegment().filter(self::opened).isPresent());
    }

    private void load(int index, ClusterMetadata view, TopicMetadata own, Term term) {
        var loader =
                new OffsetsLoader(
                        view, own, new CheckedEntries(node, metadata, StoredTopic.of(own)));
        CompletableFuture.completedStage(loader)
                .thenCompose(OffsetsLoader::load)
                .thenApply(loaded -> start(index, own, term.segment(), loaded))
                .whenComplete(
                        (log, failure) -> {
                            failedLoads.record(own, "the Kafka groups in " + own.name(), failure);
                            if (failure == null) {
                                log.ended().thenRun(ticker::request);
                                term.log().complete(log);
                                whenLoaded.accept(log);
                            } else {
                                term.log().completeExceptionally(failure);
                            }
                            ticker.request();
                        });
    }

    private OffsetsLog start(
            int index, TopicMetadata own, StoredSegment segment, OffsetsLoader.Loaded loaded) {
        // The source stays: the snapshot in the open segment is not safe until that is sealed.
        if (own.firstSegment().number() < loaded.source()) {
            metadata.propose(
                    new MetadataCommand.RemoveSegments(
                            own.name(),
                            own.id(),
                            loaded.source(),
                            metadata.view().retentionOf(own)));
        }
        return new OffsetsLog(
                index,
                loaded.state(),
                new GroupLog(entries -> append(segment, entries), ticker::request),
                () -> node.leads(segment));
    }

    private CompletionStage<AppendResult> append(StoredSegment segment, List<Buffer> entries) {
        var request =
                new AppendRequest(
                        entries.stream().map(Payloads::copyOf).toList(),
                        true,
                        true,
                        segment.number(),
                        ProducerSequence.NONE,
                        segment.topic().id());
        return Groups.append(node, segment.topic().name(), request);
    }

    /** The partitions that this node coordinates but cannot load. */
    public List<TopicFailure> failedLoads() {
        return failedLoads.lasting(metadata.view());
    }
}
