package io.walrus.node.segment.compaction;

import static io.walrus.node.segment.compaction.SegmentScanner.DONE;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.CompactionCommand;
import io.walrus.metadata.CompactionCommand.BeginCompaction;
import io.walrus.metadata.CompactionCommand.BeginRenumbering;
import io.walrus.metadata.CompactionCommand.EndCompaction;
import io.walrus.metadata.CompactionCommand.InUse;
import io.walrus.metadata.CompactionCommand.PublishCompacted;
import io.walrus.metadata.PartLimit;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.compaction.CompactionPlan.Work;
import io.walrus.node.segment.compaction.MergePlan.Input;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.PackedWriter;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.MemoryPlan.Fraction;
import io.walrus.node.task.Pace;
import io.walrus.node.task.Reservation;
import io.walrus.report.Usage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongPredicate;

/**
 * Carries out a plan under one generation. The metadata fences the pass, and each node deletes the
 * replaced inputs and the abandoned outputs when its view shows them, so a pass may stop anywhere.
 *
 * <p>One step runs at a time, mostly on storage workers. Other threads read the volatile fields.
 */
final class CompactionPass {

    private static final System.Logger LOG = System.getLogger(CompactionPass.class.getName());

    /** The batch of a step, and the blocks of the writer. */
    private static final long BUFFER_BYTES = 3L * SegmentScanner.STEP_BYTES_MAX;

    /** A small budget must not turn a pass into thousands of scans. */
    private static final long WORKING_BYTES_MIN = 1 << 20;

    private final CleanerNode node;
    private final CleanerOptions options;
    private final CompactionPlan plan;
    private final StoredTopic topic;
    private final long generation;
    private final SegmentScanner scanner;
    private final Reservation memory;

    /** The memory for the bits and the map. */
    private final long workingBytes;

    private final long startMillis;
    private volatile long progressMillis;
    private volatile long readBytes;
    private volatile long removedRecords;
    private volatile boolean isStopped;
    private Map<Integer, Usage.Size> inputUsage = Map.of();
    private int inputCount;
    private int outputCount;

    CompactionPass(CleanerNode node, CleanerOptions options, Pace pace, CompactionPlan plan) {
        this.node = node;
        this.options = options;
        this.plan = plan;
        this.topic = StoredTopic.of(plan.facts().topic());
        this.generation = plan.facts().passes().generation() + 1;
        this.scanner = new SegmentScanner(topic, node, pace, this::afterStep);
        this.memory = node.memory().newReservation();
        this.workingBytes =
                Math.max(WORKING_BYTES_MIN, Fraction.COMPACTION.of(node.memory()) - BUFFER_BYTES);
        this.startMillis = nowMillis();
        this.progressMillis = startMillis;
    }

    /** Ends a pass without progress, so that every node deletes its unpublished output. */
    static CompletionStage<Void> abandon(CleanerNode node, StoredTopic topic, long generation) {
        return end(node, topic, generation, 0, List.of(InUse.EVERYTHING));
    }

    CompletionStage<Void> run() {
        return memory.closeAfter(
                () ->
                        propose(node, new BeginCompaction(topic.name(), topic.id(), generation))
                                .thenCompose(begun -> compactOrAbandon()));
    }

    /** Releases the memory, and makes the next step fail. */
    void stop() {
        isStopped = true;
        memory.close();
    }

    StoredTopic topic() {
        return topic;
    }

    boolean isRepair() {
        return plan.work() == Work.REPAIR;
    }

    long idleMillis() {
        return nowMillis() - progressMillis;
    }

    /** Returns the records and bytes so far, without a count of passes. */
    CleanerReport report() {
        return new CleanerReport(0, 0, removedRecords, readBytes);
    }

    private CompletionStage<Void> compactOrAbandon() {
        return DONE.thenRun(this::requireSameLosses)
                .thenCompose(checked -> node.sizes().usage(plan.facts().topic()))
                .thenAccept(usage -> inputUsage = usage.segments())
                .thenCompose(
                        measured ->
                                plan.isMergeOnly()
                                        ? mergeOld()
                                        : scanner.forEach(stretches(), this::compact))
                .thenCompose(compacted -> prepareRenumbering())
                .thenCompose(inUse -> end(node, topic, generation, plan.cleanedOffset(), inUse))
                .thenRun(this::log)
                .exceptionallyCompose(
                        failure ->
                                isStopped
                                        ? CompletableFuture.failedStage(failure)
                                        : failAfter(abandon(node, topic, generation), failure));
    }

    /** A segment that returns ends a running pass, but it may have returned just before. */
    private void requireSameLosses() {
        TopicMetadata now = current();
        for (SegmentMetadata planned : plan.segments()) {
            if (!now.isRemoved(planned.number())
                    && now.segment(planned.number())
                            .filter(one -> one.isGivenUp() == planned.isGivenUp())
                            .isEmpty()) {
                throw Reason.STALE_VIEW.refusal("segment " + planned.number() + " has changed");
            }
        }
    }

    /** Divides the segments so that the bits of each stretch take at most half of the memory. */
    private List<List<SegmentMetadata>> stretches() {
        long recordsMax = Math.min(1 << 30, workingBytes / 2 * Byte.SIZE);
        var stretches = new ArrayList<List<SegmentMetadata>>();
        long records = 0;
        for (SegmentMetadata segment : plan.segments()) {
            if (stretches.isEmpty() || records + segment.records() > recordsMax) {
                stretches.add(new ArrayList<>());
                records = 0;
            }
            stretches.get(stretches.size() - 1).add(segment);
            records += segment.records();
        }
        return stretches;
    }

    private CompletionStage<Void> mergeOld() {
        memory.resize(BUFFER_BYTES);
        return scanner.forEach(
                isRepair()
                        ? List.of(plan.segments())
                        : options.old().runsOf(plan.facts(), plan.segments().size()),
                run ->
                        rewrite(
                                run.stream().map(Input::unchanged).toList(),
                                new ObsoleteRecords(plan, run)));
    }

    private CompletionStage<Void> compact(List<SegmentMetadata> stretch) {
        var obsolete = new ObsoleteRecords(plan, stretch);

        boolean cleans = plan.work() == Work.CLEAN;
        return (cleans ? mark(obsolete) : DONE)
                .thenCompose(
                        marked -> {
                            memory.resize(BUFFER_BYTES + obsolete.memoryBytes());
                            return scanner.forEach(
                                    MergePlan.runsOf(plan.facts(), obsolete.inputs(), cleans),
                                    run -> rewrite(run, obsolete));
                        });
    }

    private CompletionStage<Void> mark(ObsoleteRecords obsolete) {
        var map = new KeyMap(options.keysMax());
        // No client knows this clock, and a simulation can repeat it.
        var hash = new KeyHash(node.scheduler().nanoTime(), node.self().storeId().hashCode());
        return obsolete.mark(
                scanner,
                hash,
                map,
                () -> {
                    map.limitTo(Math.max(workingBytes / 2, workingBytes - obsolete.memoryBytes()));
                    memory.resize(BUFFER_BYTES + obsolete.memoryBytes() + map.memoryBytes());
                });
    }

    /** Retention may remove segments more often than a pass can finish, so it must not end one. */
    private CompletionStage<Void> rewrite(List<Input> run, ObsoleteRecords obsolete) {
        return scanner.repeat(
                () -> {
                    List<Input> left =
                            run.stream()
                                    .dropWhile(one -> scanner.isRemoved(one.segment()))
                                    .toList();
                    if (!canBeRewritten(left.stream().map(Input::segment).toList())) {
                        return CompletableFuture.completedStage(false);
                    }
                    return replace(left, obsolete)
                            .thenApply(published -> false)
                            .exceptionallyCompose(
                                    failure ->
                                            scanner.isRemoved(left.get(0).segment())
                                                    ? CompletableFuture.completedStage(true)
                                                    : CompletableFuture.failedStage(failure));
                });
    }

    /** A manifest lists several segments, and begins with entries. */
    private static boolean canBeRewritten(List<SegmentMetadata> run) {
        return OldSegments.hasObjects(run)
                ? run.size() > 1 && !run.get(0).isSealedEmpty()
                : !run.stream().allMatch(SegmentMetadata::isSealedEmpty);
    }

    private CompletionStage<Void> replace(List<Input> run, ObsoleteRecords obsolete) {
        requireRoomFor(run);
        List<SegmentMetadata> inputs = run.stream().map(Input::segment).toList();
        long count = inputs.stream().mapToLong(input -> input.count().orElseThrow()).sum();
        var output = new StoredSegment(topic, inputs.get(0).number(), generation);
        boolean compresses =
                !plan.isMergeOnly()
                        || TopicSettings.isCompressionEnabled(plan.facts().topic().settings());
        PackedWriter packed = node.store().packed().writer(output, count, compresses);
        boolean keepsHeaders =
                plan.isMergeOnly() || plan.facts().topic().transactions().isPresent();
        var writer = new RunWriter(inputs, obsolete, packed, keepsHeaders);
        var transactions = new RunTransactions(node, scanner, plan, inputs.get(0));
        return scanner.forEach(inputs, input -> copy(input, writer, transactions))
                .thenRun(() -> packed.describeRewritten(transactions.finish()))
                .thenCompose(copied -> node.store().onWorker(packed::finish))
                .exceptionallyCompose(failure -> failAfter(abort(packed), failure))
                .thenCompose(size -> publish(inputs, output, compacted(writer), size));
    }

    private CompletionStage<Void> copy(
            SegmentMetadata input, RunWriter writer, RunTransactions transactions) {
        return transactions
                .follow(input)
                .thenCompose(
                        isCommitted -> scanner.onWorker(() -> copy(input, writer, isCommitted)))
                .thenCompose(Function.identity());
    }

    private CompletionStage<Void> copy(
            SegmentMetadata input, RunWriter writer, LongPredicate isCommitted) {
        long storedBytes = inputUsage.getOrDefault(input.number(), Usage.Size.NONE).storedBytes();
        double share = (double) storedBytes / Math.max(1, plan.facts().size(input).bytes());
        var stored = new StoredSegment(topic, input.number(), input.generation());
        long from = isRepair() ? plan.facts().topic().trimmedOffsets(input, 0) : 0;
        return scanner.scan(
                input,
                from,
                writer.survivorsOf(input, share, node.store().packed().find(stored), isCommitted));
    }

    /** The original stays until the output is published, so a rewrite could fill the disk. */
    private void requireRoomFor(List<Input> run) {
        long bytes = run.stream().mapToLong(one -> MergePlan.bytesOf(plan.facts(), one)).sum();
        DiskUsage disk = node.survey().disks().get(node.self().nodeId());
        if (disk != null && disk.totalBytes() > 0 && disk.freeBytes() < bytes) {
            throw Reason.RECOVERING.refusal(
                    "node %d needs up to %d free bytes to rewrite segment %d, but has %d; free some disk space"
                            .formatted(
                                    node.self().nodeId(),
                                    bytes,
                                    run.get(0).segment().number(),
                                    disk.freeBytes()));
        }
    }

    private CompletionStage<?> abort(PackedWriter packed) {
        return node.store()
                .onWorker(
                        () -> {
                            packed.abort();
                            return true;
                        });
    }

    /** A resent batch is answered with its original offset, which is computed from its place. */
    private Compacted compacted(RunWriter writer) {
        return plan.isMergeOnly()
                ? writer.merged(generation)
                : writer.compacted(
                        generation,
                        ProducerHistory.checkpointOf(current()).segmentsOfLastBatches());
    }

    private CompletionStage<Void> publish(
            List<SegmentMetadata> inputs,
            StoredSegment output,
            Compacted compacted,
            SegmentSize size) {
        List<CompactionCommand.Input> replaced =
                inputs.stream().map(CompactionCommand.Input::of).toList();
        long records = inputs.stream().mapToLong(SegmentMetadata::records).sum();
        return node.replication()
                .replicate(output, size.entries())
                .thenApply(holders -> requireEnough(holders, inputs))
                .thenApply(
                        holders ->
                                new PublishCompacted(
                                        topic.name(),
                                        topic.id(),
                                        replaced,
                                        holders,
                                        compacted,
                                        size))
                .thenCompose(
                        command ->
                                OldSegments.hasObjects(inputs)
                                        ? node.uploaded().publish(current(), inputs, command)
                                        : propose(node, command))
                .thenRun(
                        () -> {
                            removedRecords =
                                    report().removedRecords() + records - compacted.records();
                            inputCount += inputs.size();
                            outputCount++;
                            progressMillis = nowMillis();
                        });
    }

    /** Every node deletes the inputs, so a mere merge must not have fewer replicas than they do. */
    private List<Replica> requireEnough(List<Replica> holders, List<SegmentMetadata> inputs) {
        ClusterMetadata view = node.metadata().view();
        int needed =
                Math.min(
                        view.replicasOf(plan.facts().topic()),
                        inputs.stream()
                                .mapToInt(input -> input.holders(view).size())
                                .max()
                                .orElse(0));
        if (plan.isMergeOnly() && holders.size() < needed) {
            throw Reason.PEER_UNAVAILABLE.refusal(
                    "expected %d replicas of the merged segment, got %d"
                            .formatted(needed, holders.size()));
        }
        return holders;
    }

    /**
     * Readers are stopped only if all of them have just answered, and the pause would save parts.
     */
    private CompletionStage<List<InUse>> prepareRenumbering() {
        CompletionStage<List<InUse>> unchanged =
                CompletableFuture.completedStage(List.of(InUse.EVERYTHING));
        if (plan.isMergeOnly() || !PartLimit.wouldJoin(current(), List.of())) {
            return unchanged;
        }
        var stopReaders = new BeginRenumbering(topic.name(), topic.id(), generation);
        return placesInUse()
                .thenCompose(
                        inUse ->
                                PartLimit.wouldJoin(current(), inUse)
                                        ? propose(node, stopReaders)
                                                .thenCompose(stopped -> placesInUse())
                                        : unchanged);
    }

    private CompletionStage<List<InUse>> placesInUse() {
        return node.placesInUse()
                .apply(current())
                .exceptionally(unknown -> List.of(InUse.EVERYTHING));
    }

    private void afterStep(long bytes) {
        readBytes = report().readBytes() + bytes;
        progressMillis = nowMillis();
        current();
    }

    /** Returns the partition, or throws if this pass may no longer publish anything. */
    private TopicMetadata current() {
        return topic.knownIn(node.metadata().view())
                .filter(now -> !isStopped && suitsSettings(now))
                .filter(
                        now ->
                                now.compaction()
                                        .filter(one -> one.generation() == generation)
                                        .filter(one -> one.isRunning())
                                        .isPresent())
                .orElseThrow(() -> Reason.STALE_VIEW.refusal("the pass was cancelled"));
    }

    private boolean suitsSettings(TopicMetadata now) {
        return isRepair()
                || TopicSettings.isCompactionEnabled(now.settings()) != plan.isMergeOnly();
    }

    private void log() {
        if (isRepair()) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "repaired segment %d of %s by rewriting it"
                            .formatted(plan.segments().get(0).number(), topic.name()));
            return;
        }
        if (plan.isMergeOnly()) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "merged %d old segments of %s into %d in %d ms"
                            .formatted(
                                    inputCount,
                                    topic.name(),
                                    outputCount,
                                    nowMillis() - startMillis));
            return;
        }
        long records = plan.segments().stream().mapToLong(SegmentMetadata::records).sum();
        LOG.log(
                System.Logger.Level.INFO,
                "compacted %s in %d ms: removed %d of %d records, and rewrote %d of %d segments into %d"
                        .formatted(
                                topic.name(),
                                nowMillis() - startMillis,
                                removedRecords,
                                records,
                                inputCount,
                                plan.segments().size(),
                                outputCount));
    }

    private long nowMillis() {
        return node.store().clock().monotonicMillis();
    }

    private static CompletionStage<Void> end(
            CleanerNode node, StoredTopic topic, long generation, long offset, List<InUse> inUse) {
        long millis = node.store().clock().latestMillis();
        return propose(
                node,
                new EndCompaction(topic.name(), topic.id(), generation, offset, millis, inUse));
    }

    private static CompletionStage<Void> propose(CleanerNode node, CompactionCommand command) {
        return Refusals.applied(
                node.metadata().propose(command), "the step may have been recorded");
    }

    /** Fails with the given cause once the clean-up has ended, whatever its own outcome is. */
    private static <T> CompletionStage<T> failAfter(CompletionStage<?> cleanUp, Throwable cause) {
        return cleanUp.handle((done, failure) -> CompletableFuture.<T>failedStage(cause))
                .thenCompose(Function.identity());
    }
}
