package io.walrus.node.segment.compaction;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CompactionState;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.metadata.ViewChange;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.retention.FutureDates;
import io.walrus.node.segment.retention.Readers;
import io.walrus.node.segment.retention.RetentionPlan;
import io.walrus.node.storage.SetAsideCopies;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.FailingWork;
import io.walrus.node.task.JobOutcomes;
import io.walrus.node.task.JobRunner;
import io.walrus.node.task.Pace;
import io.walrus.node.task.Pauses;
import io.walrus.node.task.TopicFailure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Compacts the partitions that fall to this node, one at a time, and merges the {@link OldSegments}
 * of those without compaction. It also runs their {@link Repairs}. A partition falls to the first
 * live holder of its oldest segment, so its cleaner does not move at each rollover.
 *
 * <p>Any thread may call; nothing blocks.
 */
public final class Cleaner extends JobRunner {

    private static final long RETRY_MILLIS_MIN = 500;
    private static final long RETRY_MILLIS_MAX = 30_000;
    private static final long STUCK_MILLIS = 60_000;

    /** Another node's pass is given this long, plus the time for its bytes at a slow rate. */
    private static final long PATIENCE_MILLIS = 10_000;

    private static final long PATIENCE_BYTES_PER_MILLI = 8 << 10;

    private static final String ACTION = "compacting";

    /**
     * A running pass, with the partition's cleaner and the monotonic time when it was first seen.
     */
    private record SeenPass(long generation, int cleaner, long sinceMillis) {}

    private final CleanerNode node;
    private final CleanerOptions options;
    private final ClusterClock clock;
    private final Pace pace;
    private final FutureDates futureDates;
    private final Repairs repairs;
    private final Map<String, SeenPass> seenPasses = new ConcurrentHashMap<>();
    private final FailingWork failing;

    /** No pass of a partition begins while it is paused. */
    private final Map<StoredTopic, Pauses> paused = new ConcurrentHashMap<>();

    /** The current pass, and the sum of the earlier ones. Changed under the lock. */
    private volatile @Nullable CompactionPass running;

    private CleanerReport finished = CleanerReport.NONE;

    private volatile Set<Integer> knownLive = Set.of();

    public Cleaner(CleanerNode node, CleanerOptions options) {
        this(node, options, new FailingWork());
    }

    private Cleaner(CleanerNode node, CleanerOptions options, FailingWork failing) {
        super(
                new JobOutcomes(failing, node.store().clock(), ACTION, "a topic"),
                () -> new Backoff(node.store().clock(), RETRY_MILLIS_MIN, RETRY_MILLIS_MAX));
        this.failing = failing;
        this.node = node;
        this.options = options;
        this.clock = node.store().clock();
        this.pace = new Pace(Pace.Kind.COMPACTION, options.bytesPerSecond(), node.load());
        this.futureDates = new FutureDates(clock);
        this.repairs = new Repairs(node);
    }

    @Override
    public void onChange(ViewChange change) {
        ClusterMetadata view = node.metadata().view();
        for (String name : change.topics().orElseGet(() -> view.topics().keySet())) {
            seenPasses.compute(name, (same, before) -> passOf(view, name, before));
        }
        super.onChange(change);
    }

    @Override
    protected boolean concerns(String name) {
        return node.metadata().view().topic(name).filter(this::needsCheck).isPresent();
    }

    @Override
    protected boolean isWanted(String name) {
        ClusterMetadata view = node.metadata().view();
        return view.topic(name)
                .filter(this::needsCheck)
                .filter(
                        topic ->
                                cleanerOf(view, topic, node.liveNodes().get())
                                        == node.self().nodeId())
                .isPresent();
    }

    @Override
    protected long nowMillis() {
        return clock.earliestMillis();
    }

    private boolean needsCheck(TopicMetadata topic) {
        return mayBeDue(topic) || hasPass(topic) || repairs.next(topic).isPresent();
    }

    private @Nullable SeenPass passOf(
            ClusterMetadata view, String name, @Nullable SeenPass before) {
        TopicMetadata topic = view.topic(name).filter(Cleaner::hasPass).orElse(null);
        if (topic == null) {
            return null;
        }
        long generation = topic.compaction().orElseThrow().generation();
        return before != null && before.generation() == generation
                ? before
                : new SeenPass(
                        generation,
                        cleanerOf(view, topic, node.liveNodes().get()),
                        clock.monotonicMillis());
    }

    /** Call it periodically, because nodes go down and return without a change of the metadata. */
    @Override
    public void monitor() {
        paused.values().removeIf(all -> all.remainingMillis(clock.monotonicMillis()) == 0);
        futureDates.keepOnly(node.metadata().view());
        repairs.refresh().forEach(this::wake);
        Set<Integer> live = node.liveNodes().get();
        if (!live.equals(knownLive)) {
            knownLive = Set.copyOf(live);
            due.wakeAll();
            startRound();
        }
    }

    /** Begins no pass of a partition for this long. It replaces the owner's earlier pause. */
    public void pause(StoredTopic partition, long owner, long millis) {
        long until = clock.monotonicMillis() + millis;
        paused.compute(
                partition, (same, all) -> (all == null ? Pauses.NONE : all).with(owner, until));
        wake(partition.name());
    }

    /** Returns for how much longer a partition is paused. */
    public long pausedMillis(StoredTopic partition) {
        return paused.getOrDefault(partition, Pauses.NONE).remainingMillis(clock.monotonicMillis());
    }

    public synchronized CleanerReport report() {
        return running == null ? finished : finished.plus(running.report());
    }

    /** Returns the partitions whose passes have failed or made no progress for a minute. */
    public List<TopicFailure> stuck() {
        var stuck = new ArrayList<TopicFailure>();
        for (FailingWork.Failure one : failing.current()) {
            stuck.add(new TopicFailure(one.work().partition(), one.cause(), false));
        }
        CompactionPass pass = running;
        if (pass != null && pass.idleMillis() >= STUCK_MILLIS) {
            stuck.add(
                    new TopicFailure(
                            pass.topic().name(),
                            "the pass is waiting for a disk or another node",
                            false));
        }
        return stuck;
    }

    /** Ends the current pass, and begins no further one. */
    @Override
    public void stop() {
        super.stop();
        CompactionPass pass = running;
        if (pass != null) {
            pass.stop();
        }
    }

    /** Returns how many records a pass would examine now, if that metadata were in force. */
    public CompletionStage<Long> preview(ClusterMetadata view, TopicMetadata topic) {
        if (!isEnabled(topic)) {
            return CompletableFuture.completedStage(0L);
        }
        Set<Integer> live = node.liveNodes().get();
        return sizesOf(topic)
                .thenApply(sizes -> CompactionPlan.of(factsOf(view, topic, live, sizes)))
                .thenCompose(this::withinReaders)
                .thenApply(CompactionPlan::recordsToClean);
    }

    @Override
    protected CompletionStage<Long> takeTurn(String name) {
        ClusterMetadata view = node.metadata().view();
        Set<Integer> live = node.liveNodes().get();
        if (!live.equals(knownLive)) {
            // A node may be back before the next monitor(), which must notice that all the same.
            knownLive = Set.of();
        }
        TopicMetadata topic = view.topic(name).orElse(null);
        if (topic == null || cleanerOf(view, topic, live) != node.self().nodeId()) {
            return after(NEVER);
        }
        Optional<SegmentMetadata> damaged = repairs.next(topic);
        if (damaged.isPresent() && !hasPass(topic) && pausedMillis(StoredTopic.of(topic)) == 0) {
            return repair(view, topic, live, damaged.get());
        }
        if (hasPass(topic)) {
            return takeOver(topic, live);
        }
        if (!mayBeDue(topic)) {
            return after(NEVER);
        }
        long waitMillis = pausedMillis(StoredTopic.of(topic));
        if (waitMillis > 0 || !clock.isConfirmed()) {
            return postpone(Math.max(waitMillis, RETRY_MILLIS_MIN));
        }
        return sizesOf(topic)
                .thenApply(sizes -> CompactionPlan.of(factsOf(view, topic, live, sizes)))
                .thenCompose(
                        plan ->
                                plan.isDue()
                                        ? prepare(plan)
                                        : after(until(plan.nextCheckMillis())));
    }

    /**
     * Health reports the damage itself, so a failure neither counts as a stall nor delays passes.
     */
    private CompletionStage<Long> repair(
            ClusterMetadata view, TopicMetadata topic, Set<Integer> live, SegmentMetadata damaged) {
        return sizesOf(topic)
                .thenApply(
                        sizes ->
                                CompactionPlan.toRepair(factsOf(view, topic, live, sizes), damaged))
                .thenCompose(this::run)
                .exceptionallyCompose(
                        failure -> {
                            repairs.failed(topic, damaged, failure);
                            return postpone(RETRY_MILLIS_MIN);
                        });
    }

    /**
     * Ends a pass that this node is not running. The role also moves when retention removes the
     * oldest segment, so a live predecessor may finish first.
     */
    private CompletionStage<Long> takeOver(TopicMetadata topic, Set<Integer> live) {
        long generation = topic.compaction().orElseThrow().generation();
        SeenPass seen = seenPasses.get(topic.name());
        if (seen != null
                && seen.cleaner() != node.self().nodeId()
                && live.contains(seen.cleaner())) {
            long bytes =
                    topic.segments().stream()
                            .mapToLong(one -> one.size().map(SegmentSize::bytes).orElse(0L))
                            .sum();
            long endMillis =
                    seen.sinceMillis() + PATIENCE_MILLIS + bytes / PATIENCE_BYTES_PER_MILLI;
            if (endMillis > clock.monotonicMillis()) {
                return postpone(endMillis - clock.monotonicMillis());
            }
        }
        return CompactionPass.abandon(node, StoredTopic.of(topic), generation)
                .thenCompose(ended -> postpone(NEVER));
    }

    /** Asks the readers and saves the producers only for a pass that is otherwise due. */
    private CompletionStage<Long> prepare(CompactionPlan plan) {
        return withinReaders(plan)
                .thenCompose(this::saveProducers)
                .thenCompose(
                        ready -> ready.isDue() ? run(ready) : after(CompactionPlan.POLL_MILLIS));
    }

    private CompletionStage<CompactionPlan> withinReaders(CompactionPlan plan) {
        return plan.facts().rule().unread() && !plan.isMergeOnly()
                ? node.readers()
                        .slowest(plan.facts().topic())
                        .thenApply(reader -> reader.map(Readers.Slowest::unread))
                        .thenApply(unread -> plan.keepingUnread(unread.stream().toList()))
                : CompletableFuture.completedStage(plan);
    }

    private CompletionStage<CompactionPlan> saveProducers(CompactionPlan plan) {
        TopicMetadata topic = plan.facts().topic();
        if (!plan.isDue()
                || plan.withinCheckpoint(topic).segments().size() == plan.segments().size()) {
            return CompletableFuture.completedStage(plan);
        }
        return node.checkpoint()
                .apply(topic)
                .thenApply(
                        isSaved -> {
                            CompactionPlan covered =
                                    plan.withinCheckpoint(
                                            StoredTopic.of(topic)
                                                    .knownIn(node.metadata().view())
                                                    .orElse(topic));
                            if (!isSaved && !covered.isDue()) {
                                throw Reason.RECOVERING.refusal(
                                        "the producers of its sealed segments could not be saved");
                            }
                            return covered;
                        });
    }

    private CompletionStage<Long> run(CompactionPlan plan) {
        int majority = node.metadata().view().replicasOf(plan.facts().topic()) / 2 + 1;
        int live = node.liveNodes().get().size();
        if (live < majority) {
            throw Reason.PEER_UNAVAILABLE.refusal(
                    "expected at least %d live nodes, found %d".formatted(majority, live));
        }
        var pass = new CompactionPass(node, options, pace, plan);
        synchronized (this) {
            running = pass;
        }
        // A pass measures its own progress, which stuck() reports.
        return outcomes.progress()
                .during(pass.run())
                .whenComplete((done, failure) -> ended(pass, failure))
                .thenApply(done -> NEVER);
    }

    private void ended(CompactionPass pass, @Nullable Throwable failure) {
        String name = pass.topic().name();
        if (failure != null && !pass.isRepair()) {
            // A pass that timed out was already stuck, and must not look healthy during its retry.
            long sinceMillis = clock.monotonicMillis() - pass.idleMillis();
            failing.failed(
                    new FailingWork.Work(ACTION, name, name),
                    failure,
                    sinceMillis,
                    () -> !isStopped() && isWanted(name));
        }
        int complete = failure == null ? 1 : 0;
        synchronized (this) {
            running = null;
            finished =
                    finished.plus(pass.report())
                            .plus(new CleanerReport(complete, 1 - complete, 0, 0));
        }
    }

    private CompletionStage<Map<Integer, SegmentSize>> sizesOf(TopicMetadata topic) {
        var sizes = new HashMap<Integer, SegmentSize>();
        for (SegmentMetadata segment : topic.segments()) {
            if (segment.size().isEmpty() && segment.records() > 0 && !segment.isGivenUp()) {
                return node.sizes().of(topic);
            }
            segment.size().ifPresent(size -> sizes.put(segment.number(), size));
        }
        return CompletableFuture.completedStage(sizes);
    }

    private CompactionPlan.Facts factsOf(
            ClusterMetadata view,
            TopicMetadata topic,
            Set<Integer> live,
            Map<Integer, SegmentSize> sizes) {
        boolean compacts = isEnabled(topic);
        CompactionState passes = futureDates.correctedPasses(topic);
        Set<Integer> ready = compacts ? live : readyToMerge(view, live, sizes);
        Predicate<SegmentMetadata> suitsTier =
                isUploading(topic)
                        ? node.uploaded().mergeableIn(topic)
                        : segment -> segment.remote().isEmpty();
        return new CompactionPlan.Facts(
                topic,
                view.retentionOf(topic),
                futureDates.corrected(topic, sizes),
                segment -> !segment.liveHolders(view, live).isEmpty(),
                segment ->
                        !segment.isGivenUp()
                                && suitsTier.test(segment)
                                && !SetAsideCopies.isCountedAsEmpty(segment)
                                && (compacts || ready.containsAll(segment.holders(view))),
                options.mergedBytesMax(),
                compacts ? Optional.empty() : Optional.of(options.old()),
                clock.earliestMillis(),
                passes);
    }

    /** A merge can wait, and frees no space. So it leaves nodes alone that have any trouble. */
    private Set<Integer> readyToMerge(
            ClusterMetadata view, Set<Integer> live, Map<Integer, SegmentSize> sizes) {
        long runBytesMax =
                Math.min(
                        options.old().bytesMax(),
                        sizes.values().stream().mapToLong(SegmentSize::bytes).sum()
                                / RetentionPlan.PARTS);
        var ready = new HashSet<>(live);
        ready.removeIf(view::isDraining);
        node.survey()
                .disks()
                .forEach(
                        (id, disk) -> {
                            if (disk.totalBytes() > 0 && disk.freeBytes() < 2 * runBytesMax) {
                                ready.remove(id);
                            }
                        });
        return ready;
    }

    /** Returns 0 if no holder is live. */
    private static int cleanerOf(ClusterMetadata view, TopicMetadata topic, Set<Integer> live) {
        return topic.segments().stream()
                .map(segment -> segment.liveHolders(view, live))
                .filter(holders -> !holders.isEmpty())
                .findFirst()
                .map(holders -> holders.get(0))
                .orElse(0);
    }

    private boolean mayBeDue(TopicMetadata topic) {
        int mergingLevel = isUploading(topic) ? FeatureLevel.RESILIENCE : FeatureLevel.SAFEGUARDS;
        return isEnabled(topic)
                || (options.old().mayBeDueIn(topic)
                        && !topic.isInternal()
                        && node.metadata().view().featureLevel() >= mergingLevel);
    }

    private boolean isUploading(TopicMetadata topic) {
        return topic.isTiered() && node.metadata().view().tiering().isPresent();
    }

    private boolean isEnabled(TopicMetadata topic) {
        return TopicSettings.isCompactionEnabled(topic.settings())
                && !topic.isInternal()
                && node.metadata().view().featureLevel() >= FeatureLevel.RECOVERY;
    }

    private static boolean hasPass(TopicMetadata topic) {
        return topic.compaction().filter(CompactionState::isRunning).isPresent();
    }
}
