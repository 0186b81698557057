package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.retention.FutureDates;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.JobRunner;
import io.walrus.protocol.internal.TopicOption;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Drops the replicas of uploaded segments that exceed their topic's local retention. A partition's
 * leader does this, one segment at a time, and only directly after a majority of the members has
 * seen the object and the leader has read all of it. The same applies to a segment whose last
 * replica has left the cluster, because that node deletes its copy if it returns.
 *
 * <p>As in Kafka, -1 sets no limit, and -2 stands for the topic's whole retention. That removes a
 * segment altogether, so neither value offloads anything. Any thread may call; nothing blocks.
 */
final class LocalRetention extends JobRunner {

    private static final System.Logger LOG = System.getLogger(LocalRetention.class.getName());

    private static final long RETRY_MILLIS = 2_000;

    /** The oldest segment that may be offloaded, or else the time until there is one. */
    private record Plan(Optional<SegmentMetadata> due, long waitMillis) {
        static Plan waiting(long millis) {
            return new Plan(Optional.empty(), millis);
        }
    }

    private final TieringNode node;
    private final Transfers transfers;
    private final WitnessLinks witnesses;
    private final CatalogWriter catalogs;
    private final Backoff pause;
    private final FutureDates futureDates;

    LocalRetention(
            TieringNode node, Transfers transfers, WitnessLinks witnesses, CatalogWriter catalogs) {
        super(node.outcomesOf("offloading a segment of", "a topic"), node::newBackoff);
        this.node = node;
        this.transfers = transfers.of(node);
        this.catalogs = catalogs;
        this.witnesses = witnesses;
        this.pause = node.newBackoff();
        this.futureDates = new FutureDates(node.store().clock());
    }

    @Override
    protected boolean concerns(String partition) {
        return node.hasStore() && planFor(node.view(), partition).waitMillis() != NEVER;
    }

    /** The leader changes at each rollover, often sooner than health would report a failure. */
    @Override
    protected BooleanSupplier whileUndone(String partition) {
        Optional<RemoteCopy> failed = dueCopyOf(partition);
        return () -> failed.isPresent() && failed.equals(dueCopyOf(partition));
    }

    private Optional<RemoteCopy> dueCopyOf(String partition) {
        ClusterMetadata view = node.view();
        return view.topic(partition)
                .flatMap(topic -> planFor(view, topic).due())
                .flatMap(SegmentMetadata::remote);
    }

    @Override
    protected long pauseMillis() {
        return pause.remainingMillis();
    }

    @Override
    public void monitor() {
        futureDates.keepOnly(node.view());
    }

    private Plan planFor(ClusterMetadata view, String partition) {
        return view.topic(partition)
                .filter(node::isResponsibleFor)
                .map(topic -> planFor(view, topic))
                .orElse(Plan.waiting(NEVER));
    }

    private Plan planFor(ClusterMetadata view, TopicMetadata topic) {
        return planForUnheld(view, topic).orElseGet(() -> planFor(topic));
    }

    private Plan planFor(TopicMetadata topic) {
        long millisMax = TopicOption.LOCAL_RETENTION_MILLIS.numberIn(topic.settings());
        long bytesMax = TopicOption.LOCAL_RETENTION_BYTES.numberIn(topic.settings());
        if (!topic.isTiered() || (millisMax < 0 && bytesMax < 0)) {
            return Plan.waiting(NEVER);
        }
        List<SegmentMetadata> local =
                topic.segments().stream()
                        .filter(row -> !row.isOffloaded() && !row.isGivenUp())
                        .dropWhile(row -> !row.isUploaded())
                        .toList();
        if (local.isEmpty()) {
            return Plan.waiting(NEVER);
        }
        // In an idle topic, no newer entries would ever push out an oversized segment.
        boolean exceedsBytes =
                bytesMax >= 0
                        && (bytesOf(topic, local.get(0)) > bytesMax
                                || local.stream()
                                                .skip(1)
                                                .mapToLong(row -> bytesOf(topic, row))
                                                .sum()
                                        >= bytesMax);
        long waitMillis = exceedsBytes ? 0 : millisUntilAge(topic, local.get(0), millisMax);
        return waitMillis == 0 ? new Plan(Optional.of(local.get(0)), 0) : Plan.waiting(waitMillis);
    }

    /** Returns the number of the oldest segment that is within half of each local limit. */
    static int firstStaying(TopicMetadata topic, long nowMillis) {
        long millisMax = TopicOption.LOCAL_RETENTION_MILLIS.numberIn(topic.settings());
        long bytesMax = TopicOption.LOCAL_RETENTION_BYTES.numberIn(topic.settings());
        long bytes = 0;
        for (int at = topic.segments().size() - 1; at >= 0; at--) {
            SegmentMetadata row = topic.segments().get(at);
            SegmentSize size = row.size().orElse(SegmentSize.EMPTY);
            bytes += size.bytes();
            boolean isOld =
                    size.newestMillis() > 0 && nowMillis - size.newestMillis() > millisMax / 2;
            if ((millisMax >= 0 && isOld) || (bytesMax >= 0 && bytes > bytesMax / 2)) {
                return row.lastNumber() + 1;
            }
        }
        return topic.firstSegment().number();
    }

    private static Optional<Plan> planForUnheld(ClusterMetadata view, TopicMetadata topic) {
        return topic.segments().stream()
                .filter(
                        row ->
                                row.isUploaded()
                                        && !row.isOffloaded()
                                        && row.holders(view).isEmpty())
                .findFirst()
                .map(row -> new Plan(Optional.of(row), 0));
    }

    private long bytesOf(TopicMetadata topic, SegmentMetadata row) {
        return row.size()
                .map(SegmentSize::bytes)
                .orElseGet(
                        () ->
                                node.store()
                                        .packed()
                                        .storedBytes(StoredSegment.of(topic, row.number())));
    }

    private long millisUntilAge(TopicMetadata topic, SegmentMetadata row, long millisMax) {
        if (millisMax < 0) {
            return NEVER;
        }
        ClusterClock clock = node.store().clock();
        if (!clock.isConfirmed()) {
            return RETRY_MILLIS;
        }
        SegmentSize size = row.size().orElse(SegmentSize.EMPTY);
        if (size.newestMillis() > clock.earliestMillis()) {
            var sizes = new HashMap<Integer, SegmentSize>();
            topic.segments()
                    .forEach(one -> one.size().ifPresent(known -> sizes.put(one.number(), known)));
            size = futureDates.corrected(topic, sizes).getOrDefault(row.number(), size);
        }
        return Math.max(0, millisMax - Math.max(0, clock.earliestMillis() - size.newestMillis()));
    }

    @Override
    protected CompletionStage<Long> takeTurn(String partition) {
        return offloadIfDue(partition)
                .whenComplete(
                        (millis, failure) -> {
                            if (failure != null) {
                                pause.failed();
                            }
                        });
    }

    private CompletionStage<Long> offloadIfDue(String partition) {
        ClusterMetadata view = node.view();
        Plan plan = planFor(view, partition);
        if (plan.due().isEmpty()) {
            return after(plan.waitMillis());
        }
        SegmentMetadata row = plan.due().get();
        if (!node.mayWriteToStore()) {
            return after(RETRY_MILLIS);
        }
        if (!row.holders(view).isEmpty() && !isInCheckpoint(partition, row)) {
            return node.checkpoint()
                    .apply(view.topic(partition).orElseThrow())
                    .thenApply(isSaved -> isInCheckpoint(partition, row) ? 0 : RETRY_MILLIS);
        }
        if (catalogs.lacks(view, partition, row)) {
            return catalogs.hurry(partition);
        }
        return isIntact(row).thenCompose(isIntact -> decide(partition, row, isIntact));
    }

    /** Otherwise the next idempotent append would have to read the producers from the store. */
    private boolean isInCheckpoint(String partition, SegmentMetadata row) {
        return row.generation() > 0
                || node.view()
                        .topic(partition)
                        .filter(
                                topic ->
                                        !ProducerHistory.headOf(topic)
                                                .unread()
                                                .contains(row.number()))
                        .flatMap(TopicMetadata::producers)
                        .filter(checkpoint -> row.number() <= checkpoint.segment())
                        .isPresent();
    }

    /**
     * Returns whether the object is intact, and fails if it is but too few members can read it. In
     * that case only its end is read, so that the retries are cheap.
     */
    private CompletionStage<Boolean> isIntact(SegmentMetadata row) {

        return witnesses
                .isSeenByMajority(row.remote().orElseThrow())
                .thenCompose(isSeen -> isSeen ? isIntact(row, true) : refuseIfIntact(row));
    }

    /** A single mismatch may be a fault of the network, so it is confirmed. */
    private CompletionStage<Boolean> isIntact(SegmentMetadata row, boolean readsAll) {
        return transfers
                .isIntact(row, readsAll)
                .thenCompose(
                        isIntact ->
                                isIntact
                                        ? CompletableFuture.completedStage(true)
                                        : transfers.isIntact(row, true));
    }

    private CompletionStage<Boolean> refuseIfIntact(SegmentMetadata row) {
        String why =
                "a majority of the nodes must be able to read %s; check that they are up, and that all reach the same bucket or mount the same directory"
                        .formatted(row.remote().orElseThrow().key());
        return isIntact(row, false)
                .thenCompose(
                        isIntact ->
                                isIntact
                                        ? CompletableFuture.failedStage(
                                                Reason.PEER_UNAVAILABLE.refusal(why))
                                        : CompletableFuture.completedStage(false));
    }

    /** The segment or the settings may have changed while the object was being read. */
    private CompletionStage<Long> decide(String partition, SegmentMetadata row, boolean isIntact) {
        pause.succeeded();
        if (!planFor(node.view(), partition)
                .due()
                .flatMap(SegmentMetadata::remote)
                .equals(row.remote())) {
            return after(0L);
        }
        var id = new SegmentId(partition, row.number());
        String key = row.remote().orElseThrow().key();
        if (!isIntact) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "the object {0} of {1} is missing or damaged, and will be uploaded again",
                    key,
                    partition);
        }
        MetadataCommand command =
                isIntact
                        ? new TieringCommand.Offload(id, key)
                        : new TieringCommand.MarkCopy(id, key, true);
        return node.metadata()
                .propose(command)
                .thenApply(outcome -> outcome.isApplied() ? 0 : RETRY_MILLIS);
    }
}
