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
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.retention.DueTopics;
import io.walrus.node.segment.retention.FutureDates;
import io.walrus.node.segment.retention.Readers;
import io.walrus.node.segment.retention.RetentionPlan;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.OutOfMemory;
import io.walrus.node.task.Pauses;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Throttle;
import io.walrus.node.task.Ticker;
import io.walrus.node.task.TopicFailure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Compacts the partitions that fall to this node, one at a time, and merges the {@link OldSegments}
 * of those without compaction. It also runs their {@link Repairs}. A partition falls to the first
 * live holder of its oldest segment, so its cleaner does not move at each rollover.
 *
 * <p>A partition is checked when its metadata changes or its deadline passes, and costs nothing in
 * between. Any thread may call; nothing blocks.
 */
public final class Cleaner implements MaintainedPart {

    private static final long RETRY_MILLIS_MIN = 500;
    private static final long RETRY_MILLIS_MAX = 30_000;
    private static final long STUCK_MILLIS = 60_000;

    /** Another node's pass is given this long, plus the time for its bytes at a slow rate. */
    private static final long PATIENCE_MILLIS = 10_000;

    private static final long PATIENCE_BYTES_PER_MILLI = 8 << 10;

    private static final CompletionStage<Long> AFTER_A_CHANGE =
            CompletableFuture.completedStage(Long.MAX_VALUE);

    /** The attempts that have failed in a row. The times are monotonic. */
    private record Failing(
            long sinceMillis, long retryMillis, long pauseMillis, String cause, FailureLog log) {

        Failing(String partition, long sinceMillis) {
            this(sinceMillis, 0, 0, "", new FailureLog(() -> "compacting " + partition));
        }
    }

    /**
     * A running pass, with the partition's cleaner and the monotonic time when it was first seen.
     */
    private record SeenPass(long generation, int cleaner, long sinceMillis) {}

    private final CleanerNode node;
    private final CleanerOptions options;
    private final ClusterClock clock;
    private final Throttle throttle;
    private final FutureDates futureDates;
    private final Repairs repairs;
    private final Map<String, SeenPass> seenPasses = new ConcurrentHashMap<>();
    private final DueTopics due = new DueTopics();
    private final Ticker ticker = new Ticker(this::tick);
    private final SerialTask rounds = new SerialTask(this::checkNext);
    private final Map<String, Failing> failing = new ConcurrentSkipListMap<>();

    /** No pass of a partition begins while it is paused. */
    private final Map<StoredTopic, Pauses> paused = new ConcurrentHashMap<>();

    /** The due partitions that have not had their turn yet; used by one round at a time. */
    private Iterator<String> turn = Collections.emptyIterator();

    /** The current pass, and the sum of the earlier ones. Guarded by this. */
    private @Nullable CompactionPass running;

    private CleanerReport finished = CleanerReport.NONE;

    private volatile Set<Integer> knownLive = Set.of();
    private volatile boolean isStopped;

    public Cleaner(CleanerNode node, CleanerOptions options) {
        this.node = node;
        this.options = options;
        this.clock = node.store().clock();
        this.throttle = new Throttle(node.scheduler(), options.bytesPerSecond());
        this.futureDates = new FutureDates(clock);
        this.repairs = new Repairs(node);
    }

    /** Has the next tick check the changed partitions that may need a pass. */
    @Override
    public void onChange(ViewChange change) {
        ClusterMetadata view = node.metadata().view();
        for (String name : change.topics().orElseGet(() -> view.topics().keySet())) {
            seenPasses.compute(name, (same, before) -> passOf(view, name, before));
            if (view.topic(name).filter(this::needsCheck).isPresent()) {
                due.add(name);
                ticker.request();
            } else {
                due.remove(name);
                failing.remove(name);
            }
        }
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
        for (String name : repairs.refresh()) {
            due.add(name);
            ticker.request();
        }
        Set<Integer> live = node.liveNodes().get();
        if (!live.equals(knownLive)) {
            knownLive = Set.copyOf(live);
            if (due.wakeAll()) {
                ticker.request();
            }
        }
    }

    /** Runs when a partition is due. */
    public Ticker ticker() {
        return ticker;
    }

    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.SLOW, ticker);
    }

    /** Begins no pass of a partition for this long. It replaces the owner's earlier pause. */
    public void pause(StoredTopic partition, long owner, long millis) {
        long until = clock.monotonicMillis() + millis;
        paused.compute(
                partition, (same, all) -> (all == null ? Pauses.NONE : all).with(owner, until));
        due.wake(partition.name());
        ticker.request();
    }

    /** Returns for how much longer a partition is paused. */
    public long pausedMillis(StoredTopic partition) {
        return paused.getOrDefault(partition, Pauses.NONE).remainingMillis(clock.monotonicMillis());
    }

    public synchronized CleanerReport report() {
        return running == null ? finished : finished.plus(running.report());
    }

    /** Returns the partitions whose passes have failed or made no progress for a minute. */
    public synchronized List<TopicFailure> stuck() {
        var stuck = new ArrayList<TopicFailure>();
        failing.forEach(
                (name, one) -> {
                    if (clock.monotonicMillis() - one.sinceMillis() >= STUCK_MILLIS
                            && node.metadata().view().topic(name).isPresent()) {
                        stuck.add(new TopicFailure(name, one.cause(), false));
                    }
                });
        if (running != null && running.idleMillis() >= STUCK_MILLIS) {
            stuck.add(
                    new TopicFailure(
                            running.topic().name(),
                            "the pass is waiting for a disk or another node",
                            false));
        }
        return stuck;
    }

    /** Ends the current pass, and begins no further one. */
    @Override
    public void stop() {
        CompactionPass pass;
        synchronized (this) {
            isStopped = true;
            pass = running;
        }
        if (pass != null) {
            pass.stop();
        }
    }

    private boolean tick() {
        rounds.request();
        return false;
    }

    private CompletionStage<?> checkNext() {
        if (!turn.hasNext()) {
            turn = due.at(clock.earliestMillis()).iterator();
        }
        if (isStopped || !turn.hasNext()) {
            setAlarm();
            return AFTER_A_CHANGE;
        }
        String name = turn.next();
        if (turn.hasNext()) {
            rounds.request();
        }
        due.remove(name);
        due.beginCheck(name);
        return SegmentScanner.DONE
                .thenCompose(start -> check(name))
                .exceptionally(failure -> failed(name, failure))
                .thenAccept(
                        nextMillis -> {
                            due.endCheck(name, nextMillis);
                            setAlarm();
                        });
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

    private void setAlarm() {
        long nextMillis = due.nextMillis();
        if (nextMillis < Long.MAX_VALUE) {
            ticker.requestAfter(nextMillis - clock.earliestMillis());
        }
    }

    /** Does what is due, and completes with the time of the next check. */
    private CompletionStage<Long> check(String name) {
        ClusterMetadata view = node.metadata().view();
        Set<Integer> live = node.liveNodes().get();
        if (!live.equals(knownLive)) {
            // A node may be back before the next monitor(), which must notice that all the same.
            knownLive = Set.of();
        }
        TopicMetadata topic = view.topic(name).orElse(null);
        if (topic == null || cleanerOf(view, topic, live) != node.self().nodeId()) {
            failing.remove(name);
            return AFTER_A_CHANGE;
        }
        Optional<SegmentMetadata> damaged = repairs.next(topic);
        if (damaged.isPresent() && !hasPass(topic) && pausedMillis(StoredTopic.of(topic)) == 0) {
            return repair(view, topic, live, damaged.get());
        }
        long waitMillis = retryMillisOf(name) - clock.monotonicMillis();
        if (waitMillis > 0) {
            return in(waitMillis);
        }
        if (hasPass(topic)) {
            return takeOver(topic, live);
        }
        if (!mayBeDue(topic)) {
            return AFTER_A_CHANGE;
        }
        waitMillis = pausedMillis(StoredTopic.of(topic));
        if (waitMillis > 0 || !clock.isConfirmed()) {
            return in(Math.max(waitMillis, RETRY_MILLIS_MIN));
        }
        return sizesOf(topic)
                .thenApply(sizes -> CompactionPlan.of(factsOf(view, topic, live, sizes)))
                .thenCompose(plan -> plan.isDue() ? prepare(plan) : rest(plan));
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
                            return in(RETRY_MILLIS_MIN);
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
                return in(endMillis - clock.monotonicMillis());
            }
        }
        return CompactionPass.abandon(node, StoredTopic.of(topic), generation)
                .thenCompose(ended -> AFTER_A_CHANGE);
    }

    private CompletionStage<Long> rest(CompactionPlan plan) {
        failing.remove(plan.facts().topic().name());
        return CompletableFuture.completedStage(plan.nextCheckMillis());
    }

    /** Asks the readers and saves the producers only for a pass that is otherwise due. */
    private CompletionStage<Long> prepare(CompactionPlan plan) {
        return withinReaders(plan)
                .thenCompose(this::saveProducers)
                .thenCompose(
                        ready ->
                                ready.isDue()
                                        ? run(ready)
                                        : rest(ready)
                                                .thenCompose(
                                                        later -> in(CompactionPlan.POLL_MILLIS)));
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
        var pass = new CompactionPass(node, options, throttle, plan);
        synchronized (this) {
            running = pass;
        }
        return pass.run()
                .whenComplete((done, failure) -> ended(pass, failure == null))
                .thenCompose(done -> AFTER_A_CHANGE);
    }

    private synchronized void ended(CompactionPass pass, boolean isComplete) {
        running = null;
        finished =
                finished.plus(pass.report())
                        .plus(new CleanerReport(isComplete ? 1 : 0, isComplete ? 0 : 1, 0, 0));
        String name = pass.topic().name();
        if (isComplete) {
            Optional.ofNullable(failing.remove(name)).ifPresent(before -> before.log().succeeded());
        } else if (!pass.isRepair()) {
            // A pass that timed out was already stuck, and must not look healthy during its retry.
            failing.putIfAbsent(
                    name, new Failing(name, clock.monotonicMillis() - pass.idleMillis()));
        }
    }

    /** Returns the time of the retry. */
    private long failed(String name, Throwable failure) {
        OutOfMemory.check(failure);
        if (isStopped || node.metadata().view().topic(name).isEmpty()) {
            return Long.MAX_VALUE;
        }
        long now = clock.monotonicMillis();
        String cause = Refusals.of(failure).message();
        Failing before = failing.getOrDefault(name, new Failing(name, now));
        long pause =
                Math.min(RETRY_MILLIS_MAX, Math.max(RETRY_MILLIS_MIN, 2 * before.pauseMillis()));
        failing.put(
                name, new Failing(before.sinceMillis(), now + pause, pause, cause, before.log()));
        before.log().failed(cause);
        return clock.earliestMillis() + pause;
    }

    private long retryMillisOf(String name) {
        Failing failed = failing.get(name);
        return failed == null ? 0 : failed.retryMillis();
    }

    private CompletionStage<Long> in(long millis) {
        return CompletableFuture.completedStage(clock.earliestMillis() + millis);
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
        Set<Integer> ready = compacts ? live : readyToMerge(view, live, sizes);
        return new CompactionPlan.Facts(
                topic,
                view.retentionOf(topic),
                futureDates.corrected(topic, sizes),
                segment -> !segment.liveHolders(view, live).isEmpty(),
                segment ->
                        !segment.isGivenUp()
                                && segment.remote().isEmpty()
                                && !OldSegments.mayHaveUncountedEntries(segment)
                                && (compacts || ready.containsAll(segment.holders(view))),
                options.mergedBytesMax(),
                compacts ? Optional.empty() : Optional.of(options.old()),
                clock.earliestMillis());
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
        return isEnabled(topic)
                || (options.old().mayBeDueIn(topic)
                        && !isFoldedInstead(topic)
                        && !topic.isInternal()
                        && node.metadata().view().featureLevel() >= FeatureLevel.SAFEGUARDS);
    }

    private boolean isFoldedInstead(TopicMetadata topic) {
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
