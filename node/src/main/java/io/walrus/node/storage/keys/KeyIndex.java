package io.walrus.node.storage.keys;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.storage.engine.Saturation;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.DescriptionCache;
import io.walrus.node.task.MaintainedPart;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the offsets at which a key may have records. An ordinary read then decides, so only an
 * omitted offset could cause a wrong answer.
 *
 * <p>A read by key scans the ranges that the index lacks, and adds all keys that it has seen.
 * Nothing else feeds the index, so a partition that no client reads by key has none, and a lost or
 * damaged part is rebuilt by the next read. Such a scan stops at an open transaction, so an indexed
 * range never gains a record.
 *
 * <p>Each partition has a small log-structured merge tree of {@link KeyRun}s. They hold topic
 * offsets, which compression, merging, compaction and offloading all preserve. Any thread may call;
 * only the constructor blocks.
 */
public final class KeyIndex implements MaintainedPart {
    private static final System.Logger LOG = System.getLogger(KeyIndex.class.getName());

    /** As many as one reply can hold. */
    private static final int CANDIDATES_MAX = 2_000;

    /** Where the index does its blocking work, and when that work has to wait. */
    public record Disk(
            Executor workers, Supplier<Optional<WriteFault>> fault, Saturation saturation) {}

    private record ScanStart(long topicId, long offset) {}

    private final RunStore store;
    private final RunSizes sizes;
    private final Disk disk;
    private final RunWriter writer;
    private final Map<StoredTopic, PartitionRuns> partitions = new ConcurrentHashMap<>();
    private final Map<ScanStart, CompletionStage<?>> scans = new ConcurrentHashMap<>();
    private volatile @Nullable ClusterMetadata latest;

    public KeyIndex(Wal wal, DescriptionCache cache, int blockBytes, Disk disk) {
        this.store = new RunStore(wal, cache);
        this.sizes = new RunSizes(blockBytes);
        this.disk = disk;
        this.writer = new RunWriter(store, disk);
        for (String stream : wal.topics()) {
            SegmentStreams.indexedIn(stream).ifPresent(topic -> open(topic, stream));
        }
    }

    private void open(StoredTopic topic, String stream) {
        store.open(stream)
                .ifPresentOrElse(runsOf(topic)::addStored, () -> writer.deleteLater(stream));
    }

    /**
     * Looks a key up from a topic offset on.
     *
     * @param wantedEnd given the first candidate, returns the offset after which one more is enough
     */
    public CompletionStage<Candidates> find(
            TopicMetadata view, long keyHash, long from, LongUnaryOperator wantedEnd) {
        PartitionRuns partition = partitions.get(StoredTopic.of(view));
        // The other replicas can serve a scan while this disk hangs.
        if (partition == null || disk.fault().get().equals(Optional.of(WriteFault.DISK_HANGS))) {
            return CompletableFuture.completedStage(
                    new Candidates(new TreeSet<>(), from, Long.MAX_VALUE));
        }
        follow(partition, view);
        PartitionRuns.Chain chain = partition.chainFrom(view, from);
        Supplier<Optional<Candidates>> search =
                () -> search(partition, chain, keyHash, from, wantedEnd);
        Executor thread =
                chain.runs().stream().anyMatch(KeyRun::isStored) ? disk.workers() : Runnable::run;
        return CompletableFuture.supplyAsync(search, thread)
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
            PartitionRuns partition,
            PartitionRuns.Chain chain,
            long keyHash,
            long from,
            LongUnaryOperator wantedEnd) {
        var found = new TreeSet<Long>();
        long end = from;
        for (KeyRun run : chain.runs()) {
            try {
                collect(run, keyHash, end, found);
            } catch (WalException unreadable) {
                dropUnreadable(partition, run, unreadable);
                return Optional.empty();
            }
            if (found.size() == CANDIDATES_MAX
                    || (!found.isEmpty() && found.last() >= wantedEnd.applyAsLong(found.first()))) {
                return Optional.of(new Candidates(found, found.last() + 1, found.last() + 1));
            }
            end = run.end;
        }
        return Optional.of(new Candidates(found, end, chain.nextBase()));
    }

    private void collect(KeyRun run, long keyHash, long from, Set<Long> found) {
        RunStore.Cursor postings = store.seek(run, Postings.of(keyHash, from - run.base));
        long last = Postings.of(keyHash, Postings.SPAN_MAX);
        for (long next = postings.next();
                next <= last && found.size() < CANDIDATES_MAX;
                next = postings.next()) {
            found.add(run.base + Postings.distanceOf(next));
        }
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
        PartitionRuns partition = partitions.get(StoredTopic.of(view));
        if (partition != null && !partition.chainFrom(view, offset).runs().isEmpty()) {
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

    /**
     * Adds the keys of a scan that has reached this topic offset.
     *
     * @param isAtEnd whether the partition has nothing more to read yet
     */
    public void add(TopicMetadata view, ScannedKeys scan, long end, boolean isAtEnd) {
        if ((!isAtEnd || scan.bytes >= sizes.indexedBytesMin())
                && end - scan.base <= Postings.SPAN_MAX) {
            PartitionRuns partition = runsOf(StoredTopic.of(view));
            partition.add(scan, end);
            writer.check(partition);
        }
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
                partitions.remove(partition.topic);
                partition.dropAll();
            }
        }
        writer.resume();
    }

    @Override
    public void stop() {
        writer.stop();
    }

    private void follow(@Nullable PartitionRuns partition, TopicMetadata view) {
        if (partition != null && partition.follow(view)) {
            writer.check(partition);
        }
    }

    private PartitionRuns runsOf(StoredTopic topic) {
        return partitions.computeIfAbsent(
                topic, first -> new PartitionRuns(topic, store, sizes, writer::deleteLater));
    }
}
