package io.walrus.node.storage.engine;

import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.task.OutOfMemory;
import io.walrus.wal.health.LossMark;
import io.walrus.wal.stream.TopicNaming;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Forwards events of the log engine to the store's observer and disk watch, and counts bytes. */
public final class ObservedEngine implements LossMark.Observer, TopicNaming.Observer {

    private final StorageObserver observer;
    private final DiskWatch disk;
    private final Optional<SyncTimes> syncs;
    private final LongConsumer writtenBytes;
    private final LongAdder appendedBytes = new LongAdder();
    private volatile @Nullable LossMark lossMark;
    private volatile @Nullable TopicNaming naming;

    /**
     * @param syncs empty if appends do not wait for syncs, so that their duration does not matter
     */
    public ObservedEngine(
            StorageObserver observer,
            DiskWatch disk,
            Optional<SyncTimes> syncs,
            LongConsumer writtenBytes) {
        this.disk = disk;
        this.syncs = syncs;
        this.observer = observer;
        this.writtenBytes = writtenBytes;
    }

    @Override
    public void opened(LossMark mark) {
        lossMark = mark;
    }

    @Override
    public void opened(TopicNaming access) {
        naming = access;
    }

    /** Labels and renames the log's streams; available once it is open. */
    public TopicNaming naming() {
        return Objects.requireNonNull(naming, "the log has not been opened with this observer");
    }

    /** Whether the log may have lost acknowledged writes; available once it is open. */
    public LossMark lossMark() {
        return Objects.requireNonNull(lossMark, "the log has not been opened with this observer");
    }

    @Override
    public void appended(String topic, int entries, long bytes) {
        disk.writing();
        if (syncs.isPresent()) {
            syncs.get().written(bytes);
        }
        writtenBytes.accept(bytes);
        if (topic.startsWith(SegmentStreams.WRITTEN_PREFIX)) {
            appendedBytes.add(bytes);
        }
    }

    /** The bytes that segments have got so far, without those of rewrites. */
    public long appendedBytes() {
        return appendedBytes.sum();
    }

    @Override
    public void synced(long nanos) {
        disk.synced(nanos);
        syncs.ifPresent(times -> times.synced(nanos));
        observer.synced(nanos);
    }

    @Override
    public void deleted(String topic) {
        disk.progressed();
    }

    @Override
    public void full(String topic) {
        disk.refused();
    }

    @Override
    public void failed(Throwable cause) {
        OutOfMemory.check(cause);
        disk.failed();
        observer.failed(cause);
    }
}
