package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.tiering.ObjectPass.Target;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.EscapingLogger;
import io.walrus.node.task.Failures;
import io.walrus.node.task.JobOutcomes;
import io.walrus.node.task.SerialTask;
import io.walrus.report.ScrubReport;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Checks every object that the metadata refers to, whenever the first live node scrubs its disk. It
 * runs beside that scrub, so that an outage of the store delays only this one.
 *
 * <p>Any thread may call; nothing blocks. While a pass is running, only the steps change it.
 */
public final class ObjectScrub {
    private static final System.Logger LOG = EscapingLogger.named(ObjectScrub.class.getName());

    /** A pass reads as much in full as the scrub's rate allows in this time. */
    private static final double SAMPLE_SECONDS = 3_600;

    /** With the pauses between them, these attempts take half a minute. */
    private static final int ATTEMPTS_MAX = 6;

    private static final String SUBJECT = "the objects";
    private static final CompletionStage<Void> DONE = CompletableFuture.completedStage(null);

    private final TieringNode node;
    private final Transfers transfers;
    private final ObjectAudit audit;
    private final long sampleBytes;
    private final Backoff pause;
    private final JobOutcomes outcomes;
    private final SerialTask steps = new SerialTask(this::nextStep);
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong damagedObjects = new AtomicLong();

    private volatile Optional<ObjectPass> latest = Optional.empty();
    private volatile long startedMillis;

    /** The failed attempts in a row, not counting those before the end of an outage. */
    private int failures;

    public ObjectScrub(TieringNode parts, long bytesPerSecond) {
        this.node = parts.forJob();
        // The scrub must not use up the rate of the uploads.
        this.transfers = new Transfers(node);
        this.audit = new ObjectAudit(node, transfers, bytesPerSecond);
        this.sampleBytes = (long) (SAMPLE_SECONDS * (double) bytesPerSecond);
        this.pause = node.newBackoff();
        this.outcomes = node.outcomesOf("scrubbing", SUBJECT);
    }

    /** Takes the pass that was saved before a restart. Call it before any other method. */
    public void restore(Optional<ObjectPass> saved) {
        latest = saved;
    }

    /** Continues a restored pass, if that was running. */
    public void resume() {
        steps.request();
    }

    /**
     * Starts a pass, unless one is running or a live node has a lower id. A node need not be live
     * itself, or one that is briefly cut off would miss its turn. It visits all segments, so only a
     * worker may call it, one at a time.
     */
    public void start() {
        if (isRunning()) {
            return;
        }
        ClusterMetadata view = node.view();
        if ((view.tiering().isEmpty()
                        && view.topics().values().stream()
                                .noneMatch(TopicMetadata::hasAttachedSegments))
                || node.liveNodes().get().stream().anyMatch(id -> id < node.self().nodeId())) {
            latest = Optional.empty();
            return;
        }
        startedMillis = node.monotonicMillis();
        latest =
                Optional.of(
                        ObjectPass.start(
                                view, latest, node.store().clock().wallMillis(), sampleBytes));
        steps.request();
    }

    public void stop() {
        transfers.stop();
    }

    /** Returns the running pass, or else the last one. */
    public Optional<ObjectPass> latest() {
        return latest;
    }

    public Optional<ScrubReport.Store> report() {
        Optional<String> outage = node.store().remote().problem();
        return latest.map(
                        pass ->
                                pass.isRunning() && outage.isPresent()
                                        ? pass.delayed(outage.get())
                                        : pass)
                .map(ObjectPass::findings);
    }

    /** Returns how long this process has been running the current pass, or 0 if there is none. */
    public long runningMillis() {
        return isRunning() ? node.monotonicMillis() - startedMillis : 0;
    }

    /** Returns the size of the objects that this process has read in full. */
    public long bytes() {
        return bytes.get();
    }

    public long damagedObjects() {
        return damagedObjects.get();
    }

    private boolean isRunning() {
        return !transfers.isStopped() && latest.filter(ObjectPass::isRunning).isPresent();
    }

    private CompletionStage<?> nextStep() {
        if (!isRunning()) {
            return DONE;
        }
        ObjectPass pass = latest.orElseThrow();
        steps.request();
        return outcomes.watch(SUBJECT, "", () -> step(pass))
                .exceptionallyCompose(
                        failure -> {
                            outcomes.failed(SUBJECT, "", this::isRunning, failure);
                            return backOff();
                        });
    }

    private CompletionStage<Void> step(ObjectPass pass) {
        return node.store()
                .onWorker(() -> pass.next(node.view()))
                .thenCompose(next -> next.isPresent() ? visit(pass, next.get()) : finish(pass));
    }

    private CompletionStage<Void> visit(ObjectPass pass, Target target) {
        return outcomes.attempt(SUBJECT, "", this::isRunning, () -> audit.step(pass, target))
                .thenAccept(next -> advance(pass.findings(), next))
                .exceptionallyCompose(failure -> failed(pass, target, failure));
    }

    private void advance(ScrubReport.Store before, ObjectPass next) {
        failures = 0;
        pause.succeeded();
        bytes.addAndGet(next.findings().bytes() - before.bytes());
        if (next.findings().damagedObjects() > before.damagedObjects()) {
            damagedObjects.incrementAndGet();
            LOG.log(
                    System.Logger.Level.WARNING,
                    "the scrub found that the object {0} is missing or damaged",
                    next.findings().lastDamaged());
        }
        latest = Optional.of(next);
    }

    /**
     * The pass waits for the end of an outage. An object that a working store refuses, for example
     * because it was archived, must not keep the others from being checked.
     */
    private CompletionStage<Void> failed(ObjectPass pass, Target target, Throwable failure) {
        // Another cluster's store may never return, so the pass does not wait for it.
        CompletionStage<?> probe =
                target.copy().isAttached()
                        ? DONE
                        : node.read(RemoteStore.markerOf(node.tiering().owner()), 0, 1);
        return probe.handle((marker, outage) -> outage == null)
                .thenCompose(
                        isUp -> {
                            failures = isUp ? failures + 1 : 0;
                            return failures < ATTEMPTS_MAX
                                    ? backOff()
                                    : skip(pass, target, failure);
                        });
    }

    /** Until an attempt succeeds, each further object gets only one. */
    private CompletionStage<Void> skip(ObjectPass pass, Target target, Throwable failure) {
        String cause = target + ": " + Failures.describe(failure);
        latest = Optional.of(audit.after(pass.skipped(cause), target));
        pause.succeeded();
        return backOff();
    }

    private CompletionStage<Void> backOff() {
        return node.scheduler().delay(pause.failed());
    }

    private CompletionStage<Void> finish(ObjectPass pass) {
        failures = 0;
        audit.forget();
        outcomes.succeeded(SUBJECT, "");
        latest = Optional.of(pass.finished());
        ScrubReport.Store found = pass.findings();
        LOG.log(
                System.Logger.Level.INFO,
                "finished a scrub of the object store; objects checked: {0}, damaged: {1}, skipped: {2}",
                found.objects(),
                found.damagedObjects(),
                found.skippedObjects());
        return DONE;
    }
}
