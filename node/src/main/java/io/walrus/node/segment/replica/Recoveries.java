package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stalls;
import io.walrus.node.task.Ticker;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the recoveries that are this node's task. Hundreds run at once, so that they share requests,
 * syncs and Raft entries. Topics with waiting clients go first, and segments that probably cannot
 * be recovered yet go last. One timer serves all of them, and runs only while there are any.
 *
 * <p>Thread-safe; nothing blocks. The lock guards the queues and the runs.
 *
 * <p>A leader starts a recovery of its own segment after a restart, when its copy is damaged, or
 * when it has been unable to acknowledge for 1.5 seconds. It waits 5 seconds if its followers are
 * live and another node can replace them.
 *
 * <p>Plain appends need no recovery, so a large backlog gives way to them for a moment ({@link
 * RecoveryPause}).
 */
final class Recoveries {

    /** The maximum number of recent runs. Topics with waiting clients may use as many again. */
    static final int RUNS_MAX = 512;

    /** An older run is waiting for something, and no longer keeps others from starting. */
    private static final long RECENT_MILLIS = 1_000;

    private static final long TICK_MILLIS = 25;
    private static final int TICKS_PER_RETRY = 4;

    private final MetadataService metadata;
    private final ReplicaLinks links;
    private final SegmentStore store;
    private final Supplier<Set<Integer>> liveNodes;
    private final Stalls stalls;
    private final Ticker ticker;
    private final SerialTask starting = new SerialTask(this::startRuns);

    /** A segment is in at most one of these four sets, or is running. */
    private final Set<StoredSegment> urgent = new LinkedHashSet<>();

    private final Set<StoredSegment> ordinary = new LinkedHashSet<>();
    private final Set<StoredSegment> doubtful = new LinkedHashSet<>();
    private final Set<StoredSegment> failed = new LinkedHashSet<>();
    private final Map<StoredSegment, RecoveryRun> running = new LinkedHashMap<>();
    private final Set<StoredSegment> recent = new LinkedHashSet<>();

    /** When this node first saw each segment sealing, since a rollover moves its recovery. */
    private final Map<StoredSegment, Long> seenNanos = new ConcurrentHashMap<>();

    private final RecoveryPause pause = new RecoveryPause();
    private long ticks;
    private volatile boolean isStopped;

    Recoveries(
            MetadataService metadata,
            ReplicaLinks links,
            SegmentStore store,
            Supplier<Set<Integer>> liveNodes,
            Stalls stalls) {
        this.metadata = metadata;
        this.links = links;
        this.store = store;
        this.liveNodes = liveNodes;
        this.stalls = stalls;
        this.ticker = Ticker.started(links.scheduler(), TICK_MILLIS, this::tick);
    }

    /** Queues the topics' sealing segments, if recovering them is this node's task. */
    void add(Collection<TopicMetadata> topics) {
        topics.forEach(topic -> queue(topic, store.writers().isAwaited(topic.name())));
        starting.request();
    }

    /** Like {@link #add}, and moves them to the front because a client is waiting. */
    void hurry(String topic) {
        metadata.view().topic(topic).ifPresent(known -> queue(known, true));
        starting.request();
    }

    /** Notes that this node has begun to write a segment, perhaps after an interrupted one. */
    synchronized void onOpened(StoredSegment segment) {
        if (segment.number() > 1) {
            StoredSegment previous = segment.topic().segment(segment.number() - 1);
            if (ordinary.contains(previous) || doubtful.contains(previous)) {
                pause.extend();
            }
        }
    }

    /** Periodically: forgets the segments that no longer need a recovery. */
    void monitor() {
        seenNanos.keySet().removeIf(segment -> !RecoveryRun.isNeeded(segment, metadata.view()));
    }

    private long firstSeenNanos(StoredSegment segment) {
        return seenNanos.computeIfAbsent(segment, first -> links.scheduler().nanoTime());
    }

    /** Starts no further run. */
    void stop() {
        isStopped = true;
    }

    private void queue(TopicMetadata topic, boolean isUrgent) {
        if (isStopped) {
            return;
        }
        ClusterMetadata view = metadata.view();
        for (SegmentMetadata segment : topic.segments()) {
            if (segment.state() == SegmentState.SEALING
                    && segment.isReplicated()
                    && !segment.isLost(view)) {
                firstSeenNanos(StoredSegment.of(topic, segment.number()));
                if (!recovers(topic)) {
                    continue;
                }
                Set<StoredSegment> queue =
                        isUrgent ? urgent : hasLiveQuorum(view, segment) ? ordinary : doubtful;
                enqueue(StoredSegment.of(topic, segment.number()), queue, isUrgent);
                if (segment.holders(view).stream()
                                .filter(node -> node != segment.leaderNode())
                                .count()
                        < 2) {
                    // All of its entries may be on a single node until it is recovered.
                    endPause();
                }
                ticker.request();
            }
        }
    }

    /** Whether this node leads the topic or, if none does, is the live node with the lowest id. */
    private boolean recovers(TopicMetadata topic) {
        return topic.openSegment()
                        .map(SegmentMetadata::leaderNode)
                        .or(() -> liveNodes.get().stream().min(Integer::compare))
                        .orElse(0)
                == links.self();
    }

    private boolean hasLiveQuorum(ClusterMetadata view, SegmentMetadata segment) {
        return segment.liveHolders(view, liveNodes.get()).size() >= segment.answersNeeded();
    }

    private synchronized void enqueue(
            StoredSegment segment, Set<StoredSegment> queue, boolean isUrgent) {
        if (isUrgent) {
            ordinary.remove(segment);
            doubtful.remove(segment);
        }
        if (!running.containsKey(segment)
                && !failed.contains(segment)
                && !urgent.contains(segment)
                && !ordinary.contains(segment)
                && !doubtful.contains(segment)) {
            queue.add(segment);
            pause.extend();
        }
    }

    private synchronized void endPause() {
        pause.end();
    }

    private synchronized int backlog() {
        return ordinary.size() + doubtful.size();
    }

    private CompletionStage<?> startRuns() {
        for (Optional<StoredSegment> next = take(); next.isPresent(); next = take()) {
            start(next.get());
        }
        return CompletableFuture.completedStage(null);
    }

    private synchronized Optional<StoredSegment> take() {
        Set<StoredSegment> queue =
                !urgent.isEmpty() ? urgent : !ordinary.isEmpty() ? ordinary : doubtful;
        if (isStopped
                || queue.isEmpty()
                || (urgent.isEmpty() && pause.holds(backlog()))
                || recent.size() >= (urgent.isEmpty() ? 1 : 2) * RUNS_MAX) {
            return Optional.empty();
        }
        StoredSegment first = queue.iterator().next();
        queue.remove(first);
        return Optional.of(first);
    }

    private void start(StoredSegment segment) {
        ClusterMetadata view = metadata.view();
        if (!isNeeded(segment, view)) {
            return;
        }
        TopicMetadata topic = segment.topic().knownIn(view).orElseThrow();
        BooleanSupplier isOwn = () -> isNeeded(segment, metadata.view());
        Stalls.Work work = segment.track(stalls, Stalls.Kind.SEAL, isOwn);
        var run =
                new RecoveryRun(
                        metadata,
                        links,
                        store,
                        liveNodes,
                        topic,
                        segment.knownIn(view).orElseThrow(),
                        new RecoveryRun.Task(work, isOwn, firstSeenNanos(segment)));
        synchronized (this) {
            if (running.putIfAbsent(segment, run) != null) {
                return;
            }
            recent.add(segment);
        }
        ticker.request();
        run.begin().whenComplete((outcome, failure) -> ended(segment, work, outcome, failure));
    }

    private boolean isNeeded(StoredSegment segment, ClusterMetadata view) {
        return RecoveryRun.isNeeded(segment, view)
                && segment.topic().knownIn(view).filter(this::recovers).isPresent();
    }

    private void ended(
            StoredSegment segment, Stalls.Work work, Outcome outcome, @Nullable Throwable failure) {
        boolean isUnsealed = RecoveryRun.isNeeded(segment, metadata.view());
        if (isNeeded(segment, metadata.view())) {
            work.failed(Refusals.ofProposal(outcome, failure).message());
        }
        synchronized (this) {
            running.remove(segment);
            recent.remove(segment);
            if (isUnsealed) {
                failed.add(segment);
            }
        }
        starting.request();
    }

    private boolean tick() {
        runs().forEach(run -> run.tick(TICK_MILLIS));
        reorder();
        starting.request();
        return isPending();
    }

    private synchronized List<RecoveryRun> runs() {
        return new ArrayList<>(running.values());
    }

    private synchronized void reorder() {
        pause.tick(TICK_MILLIS, backlog());
        running.forEach(
                (segment, run) -> {
                    if (run.ageMillis() >= RECENT_MILLIS) {
                        recent.remove(segment);
                    }
                });
        if (++ticks % TICKS_PER_RETRY == 0) {
            doubtful.addAll(failed);
            failed.clear();
            promoteAwaited(ordinary);
            promoteAwaited(doubtful);
        }
    }

    private void promoteAwaited(Set<StoredSegment> queue) {
        List<StoredSegment> awaited =
                queue.stream()
                        .filter(segment -> store.writers().isAwaited(segment.topic().name()))
                        .toList();
        awaited.forEach(queue::remove);
        urgent.addAll(awaited);
    }

    private synchronized boolean isPending() {
        int queued = urgent.size() + ordinary.size() + doubtful.size() + failed.size();
        return !running.isEmpty() || (queued > 0 && !isStopped);
    }
}
