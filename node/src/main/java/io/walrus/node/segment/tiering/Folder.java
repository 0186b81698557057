package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CompactionCommand.PublishCompacted;
import io.walrus.metadata.CompactionState;
import io.walrus.metadata.FoldCommand.Fold;
import io.walrus.metadata.MergeUploaded;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.segment.compaction.UploadedSegments;
import io.walrus.node.segment.retention.FutureDates;
import io.walrus.node.storage.SetAsideCopies;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.JobRunner;
import io.walrus.node.task.Stages;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Folds runs of offloaded segments into one with a {@link Manifest}, so that the metadata does not
 * grow with the history. One live node does this for each partition. Segments that stay local are
 * folded when the cleaner merges their replicas.
 *
 * <p>A folded segment that is marked as missing is unfolded again. Readers wait for that, so every
 * node tries it. One that still has replicas is uploaded again instead.
 *
 * <p>Any thread may call; nothing blocks. Only the turns use the state of the partitions.
 */
final class Folder extends JobRunner implements UploadedSegments {

    private static final CompletionStage<Void> DONE = CompletableFuture.completedStage(null);

    /** An unfolded segment waits this many times as long as a small one waits for a merge. */
    private static final int UNFOLDED_AGE_FACTOR = 60;

    private static final long POLL_MILLIS_MIN = 1_000;

    /** The cleaner retries a failed merge within this time, unless that is no longer due. */
    private static final long MERGE_RETRY_MILLIS = 60_000;

    private final TieringNode node;
    private final Uploads uploads;
    private final OldSegments old;
    private final ToLongFunction<StoredTopic> pausedMillis;
    private final FutureDates futureDates;

    /** For each partition, when each generation that {@link #mayBeUnfolded} was first seen. */
    private final Map<String, Map<Long, Long>> partitions = new HashMap<>();

    Folder(
            TieringNode node,
            Uploads uploads,
            OldSegments old,
            ToLongFunction<StoredTopic> pausedMillis) {
        super(node.outcomesOf("folding or unfolding segments of", "a topic"), node::newBackoff);
        this.node = node;
        this.uploads = uploads;
        this.old = old;
        this.pausedMillis = pausedMillis;
        this.futureDates = new FutureDates(node.store().clock());
    }

    @Override
    protected boolean concerns(String partition) {
        return node.withObjects(partition).filter(this::mayHaveWork).isPresent();
    }

    @Override
    protected void forget(String partition) {
        partitions.remove(partition);
    }

    @Override
    public void monitor() {
        futureDates.keepOnly(node.view());
    }

    private boolean mayHaveWork(TopicMetadata topic) {
        return (topic.isTiered() && old.mayBeDueIn(topic))
                || (topic.compaction().isPresent() && !awaitingUnfolding(topic).isEmpty());
    }

    private static List<SegmentMetadata> awaitingUnfolding(TopicMetadata topic) {
        return withCopy(topic.segments(), RemoteCopy::awaitsUnfolding).stream()
                .filter(SegmentMetadata::isOffloaded)
                .toList();
    }

    /** Segments age, pauses end and nodes go down without any change of the metadata. */
    @Override
    protected CompletionStage<Long> takeTurn(String partition) {
        long pollMillis = Math.max(POLL_MILLIS_MIN, old.smallAgeMillis());
        TopicMetadata topic = node.view().topic(partition).orElse(null);
        if (topic == null) {
            return after(pollMillis);
        }
        Map<Long, Long> seenMillis = noteGenerations(topic);
        return topic.compaction().filter(CompactionState::isRunning).isPresent()
                ? postpone(pollMillis)
                : foldOrUnfold(topic, seenMillis).thenApply(done -> pollMillis);
    }

    /** Returns when each generation that may be an unfolded segment was first seen. */
    private Map<Long, Long> noteGenerations(TopicMetadata topic) {
        Map<Long, Long> seenMillis =
                partitions.computeIfAbsent(topic.name(), first -> new HashMap<>());
        Set<Long> generations =
                topic.segments().stream()
                        .filter(Folder::mayBeUnfolded)
                        .map(SegmentMetadata::generation)
                        .collect(Collectors.toSet());
        seenMillis.keySet().retainAll(generations);
        generations.forEach(one -> seenMillis.putIfAbsent(one, node.monotonicMillis()));
        return seenMillis;
    }

    private CompletionStage<Void> foldOrUnfold(TopicMetadata topic, Map<Long, Long> seenMillis) {
        List<SegmentMetadata> marked = awaitingUnfolding(topic);
        if (!marked.isEmpty()) {
            return unfold(topic, marked.get(0));
        }
        return isResponsibleFor(topic)
                ? Stages.inOrder(runsOf(topic, seenMillis), run -> fold(topic, run))
                : DONE;
    }

    /** The leader would change with each rollover, and two nodes would then fold the same runs. */
    private boolean isResponsibleFor(TopicMetadata topic) {
        List<Integer> live = node.liveNodes().get().stream().sorted().toList();
        return live.isEmpty()
                ? node.isFirstLive()
                : live.get(Math.floorMod(topic.name().hashCode(), live.size()))
                        == node.self().nodeId();
    }

    private List<List<SegmentMetadata>> runsOf(TopicMetadata topic, Map<Long, Long> seenMillis) {
        ClusterClock clock = node.store().clock();
        if (!clock.isConfirmed()) {
            return List.of();
        }
        ClusterMetadata view = node.view();
        var sizes = new HashMap<Integer, SegmentSize>();
        topic.segments()
                .forEach(one -> one.size().ifPresent(size -> sizes.put(one.number(), size)));
        int firstLacking = ProducerHistory.firstLackingIn(topic);
        return old.foldsOf(
                topic,
                view.retentionOf(topic),
                futureDates.corrected(topic, sizes),
                segment ->
                        Fold.accepts(topic, segment)
                                && fitsManifest(topic, segment)
                                && !awaitsReaders(segment, seenMillis)
                                && (segment.generation() > 0 || segment.number() < firstLacking),
                clock.earliestMillis());
    }

    private static boolean fitsManifest(TopicMetadata topic, SegmentMetadata segment) {
        return segment.isSealedEmpty()
                ? !SetAsideCopies.isCountedAsEmpty(segment)
                : Fold.copyOf(topic, segment).aborted().size() <= Manifest.ABORTED_MAX;
    }

    /** A rewrite would be wasted if the manifest cannot be written, or an offload follows soon. */
    @Override
    public Predicate<SegmentMetadata> mergeableIn(TopicMetadata topic) {
        if (!uploads.mayWrite(node.view()) || node.store().remote().problem().isPresent()) {
            return segment -> false;
        }
        int first = LocalRetention.firstStaying(topic, node.store().clock().earliestMillis());
        return segment ->
                segment.number() >= first
                        && MergeUploaded.accepts(topic, segment)
                        && fitsManifest(topic, segment);
    }

    @Override
    public CompletionStage<Void> publish(
            TopicMetadata topic, List<SegmentMetadata> run, PublishCompacted merge) {
        long endMillis = node.monotonicMillis() + MERGE_RETRY_MILLIS;
        BooleanSupplier isWanted =
                () ->
                        uploads.pause().isFailing()
                                && node.monotonicMillis() < endMillis
                                && mayFold(topic, run);
        return outcomes.attempt(
                topic.name() + " during a merge",
                topic.name(),
                isWanted,
                () -> foldWith(topic, run, merge));
    }

    private CompletionStage<Void> foldWith(
            TopicMetadata topic, List<SegmentMetadata> run, PublishCompacted merge) {
        return manifestsOf(topic, run)
                .thenCompose(
                        folded ->
                                upload(topic, run, folded, fold -> new MergeUploaded(merge, fold)));
    }

    /** Folding before a reader has marked the bad piece would only lead to the next unfolding. */
    private boolean awaitsReaders(SegmentMetadata segment, Map<Long, Long> seenMillis) {
        long now = node.monotonicMillis();
        return mayBeUnfolded(segment)
                && now - seenMillis.getOrDefault(segment.generation(), now)
                        < UNFOLDED_AGE_FACTOR * old.smallAgeMillis();
    }

    /** A segment that was merged before its upload looks the same. */
    private static boolean mayBeUnfolded(SegmentMetadata segment) {
        return segment.isMergeOnly()
                && segment.remote().filter(copy -> !copy.isManifest()).isPresent();
    }

    private CompletionStage<Void> fold(TopicMetadata topic, List<SegmentMetadata> run) {
        if (!mayFold(topic, run)) {
            return DONE;
        }
        return manifestsOf(topic, run)
                .thenCompose(
                        folded ->
                                mayFold(topic, run)
                                        ? upload(topic, run, folded, fold -> fold)
                                        : DONE);
    }

    /** Returns the manifests of the segments that are already folded, by number. */
    private CompletionStage<Map<Integer, Manifest>> manifestsOf(
            TopicMetadata topic, List<SegmentMetadata> run) {
        var manifests = new HashMap<Integer, Manifest>();
        return Stages.inOrder(
                        withCopy(run, RemoteCopy::isManifest),
                        input ->
                                manifestOf(topic, input)
                                        .thenAccept(one -> manifests.put(input.number(), one)))
                .thenApply(read -> manifests);
    }

    /** Spares the store a manifest that would be refused, and lets a backup finish. */
    private boolean mayFold(TopicMetadata planned, List<SegmentMetadata> run) {
        StoredTopic partition = StoredTopic.of(planned);
        return !isStopped()
                && pausedMillis.applyAsLong(partition) == 0
                && partition
                        .knownIn(node.view())
                        .filter(
                                now ->
                                        now.isTiered()
                                                && Collections.indexOfSubList(now.segments(), run)
                                                        >= 0)
                        .isPresent();
    }

    /** A manifest can have a mebibyte of JSON, so the store's threads encode it. */
    private CompletionStage<Void> upload(
            TopicMetadata topic,
            List<SegmentMetadata> run,
            Map<Integer, Manifest> folded,
            Function<Fold, MetadataCommand> publication) {
        StoredSegment first = StoredSegment.of(topic, run.get(0).number());
        int last = run.get(run.size() - 1).lastNumber();
        Function<byte[], CompletionStage<Boolean>> put =
                bytes ->
                        uploads.put(
                                first,
                                last,
                                bytes,
                                key -> publication.apply(Fold.of(topic, run, key, bytes.length)));
        return node.call(_ -> Manifest.of(topic, run, folded).encode())
                .thenCompose(put)
                .thenAccept(
                        isPublished -> {
                            if (!isPublished) {
                                throw Reason.CHANGED.refusal(
                                        "the upload of a manifest could not begin");
                            }
                        });
    }

    private CompletionStage<Void> unfold(TopicMetadata topic, SegmentMetadata segment) {
        var id = new SegmentId(topic.name(), segment.number());
        String key = segment.remote().orElseThrow().key();
        return manifestOf(topic, segment)
                .thenCompose(manifest -> node.apply(manifest.unfolding(id, key)));
    }

    private CompletionStage<Manifest> manifestOf(TopicMetadata topic, SegmentMetadata segment) {
        return ManifestSearch.readOrRebuild(node, segment)
                .thenCompose(
                        found ->
                                found.map(CompletableFuture::completedStage)
                                        .orElseGet(() -> markAndFail(topic, segment)));
    }

    /** {@link MissingObjects} takes over from here. */
    private CompletionStage<Manifest> markAndFail(TopicMetadata topic, SegmentMetadata segment) {
        var id = new SegmentId(topic.name(), segment.number());
        String key = segment.remote().orElseThrow().key();
        return (segment.isUploaded()
                        ? node.apply(new TieringCommand.MarkCopy(id, key, true))
                        : DONE)
                .thenApply(
                        marked -> {
                            throw Reason.CHANGED.refusal(
                                    "the manifest " + key + " is missing or damaged");
                        });
    }

    private static List<SegmentMetadata> withCopy(
            List<SegmentMetadata> segments, Predicate<RemoteCopy> matches) {
        return segments.stream().filter(one -> one.remote().filter(matches).isPresent()).toList();
    }
}
