package io.walrus.node.segment.retention;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Deletions;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.FailingWork;
import io.walrus.node.task.JobOutcomes;
import io.walrus.node.task.JobRunner;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Ticker;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/**
 * Applies the rules of the topics that this node leads, and seals their open segments by age, one
 * topic after the other. Any thread; nothing blocks.
 */
public final class RetentionMonitor extends JobRunner {

    private static final System.Logger LOG = System.getLogger(RetentionMonitor.class.getName());

    /** How long a disk must stay full before an oversized segment is removed to free it. */
    private static final long RESCUE_DELAY_MILLIS = 3_000;

    /** The pauses after removals delay the other topics, so they are limited, also in total. */
    private static final long PAUSE_MILLIS_MAX = 500;

    private static final long PASS_PAUSES_MILLIS_MAX = 30_000;

    /** A retry also waits for the next pass. A longer pause could let a disk fill up. */
    private static final long RETRY_MILLIS = 100;

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final TopicSizes sizes;
    private final Readers readers;
    private final Rollover rollover;
    private final SegmentRemoval removal;
    private final Deletions deletions;
    private final NodeSurvey survey;
    private final FutureDates futureDates;
    private final Scheduler scheduler;
    private final TrimmedSegments trimmed;

    /**
     * For each segment that is to be removed because of a full disk, the earliest time to do it.
     */
    private final Map<StoredSegment, Long> rescues = new ConcurrentHashMap<>();

    /** The cluster's rule at the last change of the metadata. */
    private volatile RetentionRule clusterRule = RetentionRule.EVERYTHING;

    public RetentionMonitor(
            LeaseHolder self,
            MetadataService metadata,
            TopicSizes sizes,
            Readers readers,
            Rollover rollover,
            SegmentRemoval removal,
            Deletions deletions,
            NodeSurvey survey,
            FailingWork failing,
            Scheduler scheduler) {
        super(
                new JobOutcomes(failing, survey.clock(), "removing old segments of", "a topic"),
                () -> new Backoff(survey.clock(), RETRY_MILLIS, RETRY_MILLIS));
        this.scheduler = scheduler;
        this.self = self;
        this.metadata = metadata;
        this.sizes = sizes;
        this.readers = readers;
        this.rollover = rollover;
        this.removal = removal;
        this.deletions = deletions;
        this.survey = survey;
        this.trimmed = new TrimmedSegments(self, metadata, sizes, rollover, removal, scheduler);
        this.futureDates = new FutureDates(survey.clock());
    }

    /**
     * Returns what a rule would remove from a topic that this node leads, if nothing were added.
     */
    public CompletionStage<RetentionPlan> preview(TopicMetadata topic, RetentionRule rule) {
        return slowest(topic, rule)
                .thenCombine(sizes.of(topic), (reader, known) -> facts(topic, rule, reader, known))
                .thenApply(RetentionPlan::preview);
    }

    private CompletionStage<Optional<Readers.Slowest>> slowest(
            TopicMetadata topic, RetentionRule rule) {
        return rule.unread()
                ? readers.slowest(topic)
                : CompletableFuture.completedStage(Optional.empty());
    }

    private RetentionPlan.Facts facts(
            TopicMetadata topic,
            RetentionRule rule,
            Optional<Readers.Slowest> reader,
            Map<Integer, SegmentSize> known) {
        ClusterMetadata view = metadata.view();
        // Below that level, a reader would take the removed holes for entries that it has missed.
        boolean removesHoles = view.featureLevel() >= FeatureLevel.SAFEGUARDS;
        return new RetentionPlan.Facts(
                view,
                topic,
                rule,
                futureDates.corrected(topic, known),
                reader.map(one -> removesHoles ? one.unread() : one.position()).stream().toList(),
                survey.fullDisks(),
                survey.clock().isConfirmed() ? survey.clock().earliestMillis() : 0,
                survey.clock().latestMillis());
    }

    /** Starts a pass over the topics that are due. */
    @Override
    public void monitor() {
        futureDates.keepOnly(metadata.view());
        rescues.keySet()
                .removeIf(
                        segment ->
                                survey.fullDisks().isEmpty()
                                        || segment.isRemovedIn(metadata.view()));
        survey.refresh().whenComplete((checked, failure) -> startPass());
    }

    /** Has the next pass check the changed topics, if this node applies a rule to them. */
    @Override
    public void onChange(ViewChange change) {
        ClusterMetadata view = change.view();
        boolean hasNewRule = !clusterRule.equals(view.retention());
        clusterRule = view.retention();
        if (change.topics().isEmpty()) {
            survey.ticker().request();
        }
        super.onChange(hasNewRule ? ViewChange.whole(view) : change);
    }

    /** Has the next pass check a topic that has new entries. Cheap enough for every append. */
    public void onAppended(String topic) {
        due.wakeForAppend(topic);
    }

    /**
     * Every append makes its topic due, so {@link #monitor} starts the passes instead of a ticker.
     */
    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.SLOW, survey.ticker());
    }

    @Override
    public void onStart() {
        survey.ticker().tick();
    }

    /** Starts to remove the segments that a trim has emptied. */
    public void freeTrimmed(StoredTopic topic) {
        var unused = trimmed.free(topic);
    }

    /** The coordinators of groups remove the old segments of internal topics themselves. */
    private boolean isDue(TopicMetadata topic) {
        return !topic.isInternal()
                && (hasPlan(topic) || TrimmedSegments.hasAny(topic))
                && topic.openSegment().filter(self::opened).isPresent();
    }

    private boolean hasPlan(TopicMetadata topic) {
        return hasRule(topic) || RetentionPlan.sealsByAge(metadata.view(), topic);
    }

    private boolean hasRule(TopicMetadata topic) {
        return !metadata.view().retentionOf(topic).equals(RetentionRule.EVERYTHING);
    }

    private void startPass() {
        // A full disk concerns every topic.
        if (!survey.fullDisks().isEmpty()) {
            due.wakeAll();
        }
        startRound();
    }

    @Override
    protected boolean concerns(String name) {
        return metadata.view().topic(name).filter(this::isDue).isPresent();
    }

    @Override
    protected long nowMillis() {
        return survey.clock().latestMillis();
    }

    /** The rule is applied even if the trimmed segments cannot be removed. */
    @Override
    protected CompletionStage<Long> takeTurn(String name) {
        TopicMetadata topic = metadata.view().topic(name).orElse(null);
        if (topic == null) {
            return after(NEVER);
        }
        StoredTopic stored = StoredTopic.of(topic);
        CompletionStage<Void> freed = trimmed.free(stored);
        return freed.handle((done, failure) -> stored)
                .thenCompose(this::applyIfPlanned)
                .thenCombine(freed, (nextMillis, done) -> canFree(stored) ? 0 : nextMillis)
                .thenCompose(nextMillis -> pauseAfter(topic).thenApply(over -> until(nextMillis)));
    }

    private boolean canFree(StoredTopic topic) {
        return topic.knownIn(metadata.view()).filter(TrimmedSegments::canFree).isPresent();
    }

    /** Each removal is a Raft write, and removing faster than the files go frees no space. */
    private CompletionStage<Void> pauseAfter(TopicMetadata before) {
        int removed =
                StoredTopic.of(before)
                        .knownIn(metadata.view())
                        .map(now -> now.firstSegment().number() - before.firstSegment().number())
                        .orElse(0);
        if (removed == 0 || !survey.fullDisks().isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        long millisMax = Math.min(PAUSE_MILLIS_MAX, shareOfRound(PASS_PAUSES_MILLIS_MAX));
        return scheduler.delay(Math.min(millisMax, deletions.millisFor(removed)));
    }

    private CompletionStage<Long> applyIfPlanned(StoredTopic stored) {
        Optional<TopicMetadata> topic = stored.knownIn(metadata.view()).filter(this::hasPlan);
        return topic.map(this::apply)
                .orElseGet(() -> CompletableFuture.completedStage(Long.MAX_VALUE));
    }

    /** Completes with the time of the next check. */
    private CompletionStage<Long> apply(TopicMetadata topic) {
        RetentionRule rule = metadata.view().retentionOf(topic);
        return measure(topic, rule).thenCompose(known -> apply(topic, rule, known));
    }

    private CompletionStage<Long> apply(
            TopicMetadata topic, RetentionRule rule, Map<Integer, SegmentSize> known) {
        return slowest(topic, rule)
                .thenCompose(reader -> apply(facts(topic, rule, reader, known), reader));
    }

    /**
     * Without a limit, only the first entry of the open segment sets the time of the next check.
     */
    private CompletionStage<Map<Integer, SegmentSize>> measure(
            TopicMetadata topic, RetentionRule rule) {
        if (!rule.equals(RetentionRule.EVERYTHING)) {
            return sizes.of(topic);
        }
        return sizes.ofOpen(topic)
                .thenApply(
                        open -> {
                            if (!open.isEmpty() && !TieredSeal.dependsOnSize(topic.settings())) {
                                due.ignoreAppends(topic.name());
                            }
                            return open;
                        });
    }

    private CompletionStage<Long> apply(
            RetentionPlan.Facts facts, Optional<Readers.Slowest> reader) {
        TopicMetadata topic = facts.topic();
        RetentionPlan plan = RetentionPlan.of(facts);
        long nextMillis = RetentionPlan.nextCheckMillis(facts);
        if (plan.closesOpen()) {
            SegmentMetadata open = topic.lastSegment();
            CompletionStage<Void> sealed = rollover.start(StoredSegment.of(topic, open.number()));
            if (!survey.fullDisks().isEmpty()) {
                sealed.thenRun(this::startPass);
            }
        }
        if (!plan.removesAny() || plan.freesFullDisk() && !isRescueDue(topic)) {
            return CompletableFuture.completedStage(nextMillis);
        }
        var proposal =
                removal.removeBefore(
                        topic, plan.before(), facts.rule(), reader.map(Readers.Slowest::position));
        return Refusals.applied(proposal, "the segments may have been removed")
                .thenRun(() -> tell(topic, plan))
                .thenApply(removed -> nextMillis);
    }

    /** Ordinary removals may be freeing the disk at this moment. */
    private boolean isRescueDue(TopicMetadata topic) {
        long now = survey.clock().monotonicMillis();
        Long dueMillis =
                rescues.putIfAbsent(
                        StoredSegment.of(topic, topic.firstSegment().number()),
                        now + RESCUE_DELAY_MILLIS);
        if (dueMillis == null) {
            scheduler.schedule(RESCUE_DELAY_MILLIS, this::startPass);
        }
        return dueMillis != null && now >= dueMillis;
    }

    private void tell(TopicMetadata topic, RetentionPlan plan) {
        metadata.view().topic(topic.name()).ifPresent(this::tellMissed);
        LOG.log(
                plan.freesFullDisk() ? System.Logger.Level.WARNING : System.Logger.Level.INFO,
                "removed {0} segments of {1} with {2} entries; the topic now begins at segment {3}{4}",
                plan.segments(),
                topic.name(),
                plan.entries(),
                plan.before(),
                plan.freesFullDisk()
                        ? ". A disk is full and one segment exceeded the whole limit, so fewer entries remain than the rule allows"
                        : "");
    }

    private void tellMissed(TopicMetadata topic) {
        readers.positions(topic)
                .thenAccept(all -> all.forEach((name, place) -> tellMissed(topic, name, place)));
    }

    private static void tellMissed(TopicMetadata topic, String cursor, CursorPosition place) {
        long missed = topic.missedFrom(place);
        if (missed > 0) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "cursor {0} of {1} is at {2}, and retention removed {3} entries that it had not read",
                    cursor,
                    topic.name(),
                    place,
                    missed);
        }
    }
}
