package io.walrus.node.storage.keys;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.storage.engine.Saturation;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.DescriptionCache;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.FailingWork;
import io.walrus.node.task.JobRunner;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Ticker;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the offsets at which a key may have records. An ordinary read of them decides.
 *
 * <p>A read by key scans the ranges that the index lacks, and adds all keys that it has seen. A
 * partition that no client reads by key therefore has no index, and a lost or damaged part is
 * rebuilt by the next read. Such a scan stops at an open transaction, so an indexed range never
 * gains a record.
 *
 * <p>Each partition has a small log-structured merge tree of {@link KeyRun}s. They hold topic
 * offsets, which compression, merging, compaction and offloading all preserve. Any thread may call;
 * only the constructor blocks.
 */
public final class KeyIndex implements MaintainedPart {
    private static final System.Logger LOG = System.getLogger(KeyIndex.class.getName());

    /** The most that one request for a copy of a run returns. */
    private static final int COPY_BYTES_MAX = 256 << 10;

    /**
     * Where the index does its work, when that work has to wait, and who learns of its failures.
     */
    public record Host(
            Executor workers,
            Scheduler scheduler,
            ClusterClock clock,
            FailingWork failing,
            Supplier<Optional<WriteFault>> fault,
            Saturation saturation) {}

    /**
     * Some entries of a stored run.
     *
     * @param number identifies the run on its node
     */
    public record RunPart(long number, List<byte[]> entries) {}

    /** Calls {@link #readRun} on another node. */
    public interface RunSource {
        CompletionStage<Optional<RunPart>> read(long number, long firstEntry);
    }

    private record ScanStart(long topicId, long offset) {}

    private final RunStore store;
    private final RunSizes sizes;
    private final Host host;
    private final RunWriter writer;
    private final Map<StoredTopic, PartitionRuns> partitions = new ConcurrentHashMap<>();
    private final Map<ScanStart, CompletionStage<?>> scans = new ConcurrentHashMap<>();
    private volatile @Nullable ClusterMetadata latest;

    public KeyIndex(Wal wal, DescriptionCache cache, int blockBytes, Host host) {
        this.store = new RunStore(wal, cache);
        this.sizes = new RunSizes(blockBytes);
        this.host = host;
        this.writer = new RunWriter(store, host);
        for (String stream : wal.topics()) {
            SegmentStreams.indexedIn(stream).ifPresent(topic -> open(topic, stream));
        }
    }

    private void open(StoredTopic topic, String stream) {
        store.open(stream)
                .ifPresentOrElse(
                        runsOf(topic, PartitionRuns.UNKNOWN_DROPS)::addStored,
                        () -> writer.deleteLater(stream));
    }

    /**
     * Looks a key up from a topic offset on.
     *
     * @param wantedEnd given the first candidate, returns the offset after which one more is enough
     */
    public CompletionStage<Candidates> find(
            TopicMetadata view, long keyHash, long from, LongUnaryOperator wantedEnd) {
        PartitionRuns partition = partitions.get(StoredTopic.of(view));
        if (partition == null || isDiskHanging()) {
            return CompletableFuture.completedStage(Candidates.withoutIndex(from, Long.MAX_VALUE));
        }
        follow(partition, view);
        PartitionRuns.Chain chain = partition.chainFrom(view, from);
        var lookup = new KeyLookup(keyHash, from, wantedEnd);
        Executor thread =
                chain.runs().stream().anyMatch(KeyRun::isStored) ? host.workers() : Runnable::run;
        return CompletableFuture.supplyAsync(() -> search(partition, chain, lookup), thread)
                .thenCompose(
                        found ->
                                found.isPresent()
                                        ? CompletableFuture.completedStage(found.get())
                                        : find(view, keyHash, from, wantedEnd));
    }

    /**
     * Returns empty if a run was unreadable or has been replaced. It is then no longer in the
     * index.
     */
    private Optional<Candidates> search(
            PartitionRuns partition, PartitionRuns.Chain chain, KeyLookup lookup) {
        for (KeyRun run : chain.runs()) {
            try {
                lookup.search(store, run);
            } catch (WalException unreadable) {
                dropUnreadable(partition, run, unreadable);
                return Optional.empty();
            }
            if (lookup.hasEnough()) {
                break;
            }
        }
        return Optional.of(lookup.result(chain.nextBase()));
    }

    private void dropUnreadable(PartitionRuns partition, KeyRun run, WalException cause) {
        if (partition.drop(run) && StorageFailures.isDamage(cause)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "rebuilding a damaged part of the key index of %s: %s"
                            .formatted(partition.topic, cause.getMessage()));
        }
        writer.check(partition);
    }

    /**
     * Runs a scan from a topic offset, unless another read has got there first. In that case, it
     * completes with empty after that scan, so that many first loads build the index only once.
     */
    public <T> CompletionStage<Optional<T>> scanOnce(
            TopicMetadata view, long offset, Supplier<CompletionStage<T>> scan) {
        if (indexedEnd(view, offset) > offset) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        var start = new ScanStart(view.id(), offset);
        var ended = new CompletableFuture<Void>();
        CompletionStage<?> other = scans.putIfAbsent(start, ended);
        if (other != null) {
            return other.thenApply(done -> Optional.empty());
        }
        return CompletableFuture.completedStage(scan)
                .thenCompose(Supplier::get)
                .whenComplete(
                        (result, failure) -> {
                            scans.remove(start);
                            ended.complete(null);
                        })
                .thenApply(Optional::of);
    }

    /** Returns the first topic offset that the index lacks, from this one on. */
    public long indexedEnd(TopicMetadata view, long from) {
        PartitionRuns partition = partitions.get(StoredTopic.of(view));
        List<KeyRun> runs = partition == null ? List.of() : partition.chainFrom(view, from).runs();
        return runs.isEmpty() ? from : runs.get(runs.size() - 1).end;
    }

    /** Returns what collects the keys of a scan from a topic offset in this segment. */
    public ScannedKeys beginScan(SegmentMetadata segment, long from) {
        return new ScannedKeys(from, segment.state() == SegmentState.OPEN ? segment.number() : 0);
    }

    /**
     * Adds the keys of a scan that has reached this topic offset, and completes when the scan may
     * continue. It waits while the runs in memory are at their limit, and discards the keys only if
     * the disk stores none of those.
     *
     * @param isAtEnd whether the partition has nothing more to read yet
     */
    public CompletionStage<?> add(TopicMetadata view, ScannedKeys scan, long end, boolean isAtEnd) {
        boolean isAdded =
                (!isAtEnd || scan.bytes >= sizes.indexedBytesMin())
                        && end - scan.base <= Postings.SPAN_MAX;
        if (isAdded && store.unstoredBytes() >= unstoredBytesMax()) {
            CompletionStage<Boolean> flushed = writer.afterFlush();
            storeLargeRuns();
            return flushed.thenCompose(
                    isMoving ->
                            isMoving
                                    ? add(view, scan, end, isAtEnd).thenApply(added -> null)
                                    : CompletableFuture.completedStage(null));
        }
        PartitionRuns partition = isAdded ? runsOf(view) : partitions.get(StoredTopic.of(view));
        if (partition != null) {
            if (isAdded) {
                partition.add(scan, end);
            }
            if (partition.scanned(isAtEnd) || isAdded) {
                writer.check(partition);
            }
        }
        return CompletableFuture.completedStage(null);
    }

    private long unstoredBytesMax() {
        return Math.min(sizes.unstoredBytesMax(), store.pinnedBytesMax());
    }

    /**
     * A partition has up to two growing runs, so those that this leaves take at most half of the
     * limit.
     */
    private void storeLargeRuns() {
        long bytesMin = unstoredBytesMax() / 4 / Math.max(1, partitions.size());
        for (PartitionRuns partition : List.copyOf(partitions.values())) {
            if (partition.endGrowth(bytesMin)) {
                writer.check(partition);
            }
        }
    }

    /**
     * Reads the stored run with a topic offset, for another node. The result is empty if there is
     * no such run yet, or if it has been replaced.
     *
     * @param number that of the earlier parts, or 0
     */
    public CompletionStage<Optional<RunPart>> readRun(
            TopicMetadata view, long offset, long number, long firstEntry) {
        PartitionRuns partition = partitions.get(StoredTopic.of(view));
        if (partition == null || isDiskHanging()) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        follow(partition, view);
        Optional<String> stream =
                partition
                        .finalRunAt(offset)
                        .map(run -> run.pages)
                        .map(RunPages::stream)
                        .filter(name -> number == 0 || RunStore.numberOf(name) == number);
        writer.check(partition);
        return CompletableFuture.supplyAsync(
                () ->
                        stream.map(
                                name ->
                                        new RunPart(
                                                RunStore.numberOf(name),
                                                store.entries(name, firstEntry, COPY_BYTES_MAX))),
                host.workers());
    }

    /**
     * Copies the postings from a topic offset on, and completes with whether the source had any.
     */
    public CompletionStage<Boolean> copy(TopicMetadata view, long offset, RunSource source) {
        PartitionRuns partition = runsOf(view);
        var copy = new RunCopy(partition, store, sizes, host.workers(), offset);
        return copy.from(source)
                .thenCompose(
                        part ->
                                part.isEmpty()
                                        ? CompletableFuture.completedStage(false)
                                        : writer.add(partition, part.get())
                                                .thenApply(added -> true))
                .whenComplete((isCopied, failure) -> writer.deleteLater(copy.stream));
    }

    /** Returns the disk space of a partition's index on this node. */
    public long diskBytes(StoredTopic topic) {
        PartitionRuns partition = partitions.get(topic);
        return partition == null ? 0 : partition.all().stream().mapToLong(store::diskBytesOf).sum();
    }

    /** Returns the disk space of all indexes on this node. */
    public long diskBytes() {
        return partitions.keySet().stream().mapToLong(this::diskBytes).sum();
    }

    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        writer.jobs().forEach(job -> job.addTickers(tickers));
    }

    /** Confirms a segment's runs at its seal, because a later rewrite hides where it ended. */
    @Override
    public void onChange(ViewChange change) {
        latest = change.view();
        if (partitions.isEmpty()) {
            return;
        }
        for (String name : change.topics().orElseGet(() -> change.view().topics().keySet())) {
            change.view()
                    .topic(name)
                    .ifPresent(view -> follow(partitions.get(StoredTopic.of(view)), view));
        }
    }

    /**
     * A read that was in flight can add runs after its topic's deletion, so this looks for those
     * repeatedly.
     */
    @Override
    public void monitor() {
        ClusterMetadata view = latest;
        for (PartitionRuns partition : List.copyOf(partitions.values())) {
            if (view != null && partition.topic.isDeletedIn(view)) {
                forget(partition.topic);
            }
        }
    }

    /** Forgets a partition's index, and deletes its streams in the background. */
    public void forget(StoredTopic topic) {
        Optional.ofNullable(partitions.remove(topic)).ifPresent(PartitionRuns::dropAll);
    }

    @Override
    public void stop() {
        writer.jobs().forEach(JobRunner::stop);
    }

    /** A request does not wait for such a disk, because the other replicas can serve it. */
    private boolean isDiskHanging() {
        return host.fault().get().equals(Optional.of(WriteFault.DISK_HANGS));
    }

    private void follow(@Nullable PartitionRuns partition, TopicMetadata view) {
        if (partition != null && partition.follow(view)) {
            writer.check(partition);
        }
    }

    private PartitionRuns runsOf(TopicMetadata view) {
        return runsOf(StoredTopic.of(view), view.keys().indexDrops());
    }

    private PartitionRuns runsOf(StoredTopic topic, long drops) {
        return partitions.computeIfAbsent(
                topic, first -> new PartitionRuns(topic, drops, store, sizes, writer::deleteLater));
    }
}
