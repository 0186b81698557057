package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CompactionState;
import io.walrus.metadata.FoldCommand.Fold;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.segment.retention.FutureDates;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Folds runs of offloaded segments into one with a {@link Manifest}, so that the metadata does not
 * grow with the history. One live node does this for each partition.
 *
 * <p>A folded segment that is marked as missing is unfolded again. Readers wait for that, so every
 * node tries it.
 *
 * <p>Any thread may call; nothing blocks. Only the rounds use the state of the partitions.
 */
final class Folder {

    private static final CompletionStage<Void> DONE = CompletableFuture.completedStage(null);

    /** An unfolded segment waits this many times as long as a small one waits for a merge. */
    private static final int UNFOLDED_AGE_FACTOR = 60;

    private static final long POLL_MILLIS_MIN = 1_000;

    /** What this node remembers of a partition while that may have work. */
    private final class Progress {
        final RetryPause retries = new RetryPause(node);

        /** When each generation that {@link #mayBeUnfolded} was first seen. */
        final Map<Long, Long> seenMillis = new HashMap<>();
    }

    private final TieringNode node;
    private final Uploads uploads;
    private final OldSegments old;
    private final ToLongFunction<StoredTopic> pausedMillis;
    private final PartitionTurns turns;
    private final FutureDates futureDates;
    private final SerialTask rounds = new SerialTask(this::takeNextTurn);
    private final JobOutcomes outcomes;
    private final Map<String, Progress> partitions = new HashMap<>();
    private volatile boolean isStopped;

    Folder(
            TieringNode node,
            Uploads uploads,
            OldSegments old,
            ToLongFunction<StoredTopic> pausedMillis) {
        this.node = node;
        this.uploads = uploads;
        this.old = old;
        this.pausedMillis = pausedMillis;
        this.turns = new PartitionTurns(node, rounds::request);
        this.outcomes = new JobOutcomes(node, "folding or unfolding segments of", "a topic");
        this.futureDates = new FutureDates(node.store().clock());
    }

    Ticker ticker() {
        return turns.ticker();
    }

    void onChange(ClusterMetadata view, String partition) {
        if (view.topic(partition).filter(this::mayHaveWork).isPresent()) {
            turns.after(partition, 0);
        }
    }

    void stop() {
        isStopped = true;
    }

    private boolean mayHaveWork(TopicMetadata topic) {
        return (topic.isTiered() && old.mayBeDueIn(topic))
                || (topic.compaction().isPresent()
                        && !withCopy(topic.segments(), RemoteCopy::awaitsUnfolding).isEmpty());
    }

    private CompletionStage<?> takeNextTurn() {
        String name = isStopped ? null : turns.next().orElse(null);
        if (name == null) {
            futureDates.keepOnly(node.view());
            return DONE;
        }
        rounds.request();
        TopicMetadata topic = node.view().topic(name).filter(this::mayHaveWork).orElse(null);
        if (topic == null) {
            partitions.remove(name);
            return DONE;
        }
        Progress progress = partitions.computeIfAbsent(name, first -> new Progress());
        return DONE.thenCompose(start -> takeTurn(topic, progress))
                .exceptionallyCompose(failure -> failed(topic, progress, failure))
                .thenRun(() -> turns.after(name, millisUntilNextTurn(progress)));
    }

    /** Segments age, pauses end and nodes go down without any change of the metadata. */
    private long millisUntilNextTurn(Progress progress) {
        long retryMillis = progress.retries.remainingMillis();
        return retryMillis > 0 ? retryMillis : Math.max(POLL_MILLIS_MIN, old.smallAgeMillis());
    }

    private CompletionStage<Void> takeTurn(TopicMetadata topic, Progress progress) {
        Set<Long> generations =
                topic.segments().stream()
                        .filter(Folder::mayBeUnfolded)
                        .map(SegmentMetadata::generation)
                        .collect(Collectors.toSet());
        progress.seenMillis.keySet().retainAll(generations);
        generations.forEach(one -> progress.seenMillis.putIfAbsent(one, node.monotonicMillis()));
        if (progress.retries.remainingMillis() > 0
                || topic.compaction().filter(CompactionState::isRunning).isPresent()) {
            return DONE;
        }
        List<SegmentMetadata> marked = withCopy(topic.segments(), RemoteCopy::awaitsUnfolding);
        CompletionStage<Void> work = DONE;
        if (!marked.isEmpty()) {
            work = unfold(topic, marked.get(0));
        } else if (isResponsibleFor(topic)) {
            work = oneByOne(runsOf(topic, progress), run -> fold(topic, run));
        }
        return work.thenRun(progress.retries::succeeded)
                .thenRun(() -> outcomes.succeeded(topic.name(), topic.name()));
    }

    /** The leader would change with each rollover, and two nodes would then fold the same runs. */
    private boolean isResponsibleFor(TopicMetadata topic) {
        List<Integer> live = node.liveNodes().get().stream().sorted().toList();
        return live.isEmpty()
                ? node.isFirstLive()
                : live.get(Math.floorMod(topic.name().hashCode(), live.size()))
                        == node.self().nodeId();
    }

    private List<List<SegmentMetadata>> runsOf(TopicMetadata topic, Progress progress) {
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
                        isFoldable(topic, segment)
                                && !awaitsReaders(segment, progress)
                                && (segment.generation() > 0 || segment.number() < firstLacking),
                clock.earliestMillis());
    }

    private static boolean isFoldable(TopicMetadata topic, SegmentMetadata segment) {
        return Fold.accepts(topic, segment)
                && (segment.isSealedEmpty()
                        ? !OldSegments.mayHaveUncountedEntries(segment)
                        : Fold.copyOf(topic, segment).aborted().size() <= Manifest.ABORTED_MAX);
    }

    /** Folding before a reader has marked the bad piece would only lead to the next unfolding. */
    private boolean awaitsReaders(SegmentMetadata segment, Progress progress) {
        long now = node.monotonicMillis();
        return mayBeUnfolded(segment)
                && now - progress.seenMillis.getOrDefault(segment.generation(), now)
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
        var manifests = new HashMap<Integer, Manifest>();
        return oneByOne(
                        withCopy(run, RemoteCopy::isManifest),
                        input ->
                                manifestOf(topic, input)
                                        .thenAccept(one -> manifests.put(input.number(), one)))
                .thenCompose(read -> mayFold(topic, run) ? publish(topic, run, manifests) : DONE);
    }

    /** Spares the store a manifest that would be refused, and lets a backup finish. */
    private boolean mayFold(TopicMetadata planned, List<SegmentMetadata> run) {
        StoredTopic partition = StoredTopic.of(planned);
        return pausedMillis.applyAsLong(partition) == 0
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
    private CompletionStage<Void> publish(
            TopicMetadata topic, List<SegmentMetadata> run, Map<Integer, Manifest> folded) {
        StoredSegment first = StoredSegment.of(topic, run.get(0).number());
        int last = run.get(run.size() - 1).lastNumber();
        return node.call(unused -> Manifest.of(topic, run, folded).encode())
                .thenCompose(
                        bytes ->
                                uploads.put(
                                        first,
                                        last,
                                        bytes,
                                        key -> Fold.of(topic, run, key, bytes.length)))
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

    private CompletionStage<Void> failed(
            TopicMetadata topic, Progress progress, Throwable failure) {
        String name = topic.name();
        outcomes.failed(
                name,
                name,
                () -> !isStopped && node.view().topic(name).filter(this::mayHaveWork).isPresent(),
                failure);
        progress.retries.failed();
        return DONE;
    }

    private <T> CompletionStage<Void> oneByOne(
            List<T> items, Function<T, CompletionStage<Void>> step) {
        Iterator<T> next = items.iterator();
        return Stages.repeat(
                () ->
                        !isStopped && next.hasNext()
                                ? step.apply(next.next()).thenApply(done -> true)
                                : CompletableFuture.completedStage(false));
    }

    private static List<SegmentMetadata> withCopy(
            List<SegmentMetadata> segments, Predicate<RemoteCopy> matches) {
        return segments.stream().filter(one -> one.remote().filter(matches).isPresent()).toList();
    }
}
