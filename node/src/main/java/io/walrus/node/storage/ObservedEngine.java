package io.walrus.node.storage;

import io.walrus.node.task.OutOfMemory;
import io.walrus.wal.WalObserver;
import java.util.function.LongConsumer;

/** Forwards events of the log engine to the store's observer and disk watch, and counts bytes. */
final class ObservedEngine implements WalObserver {

    private final StorageObserver observer;
    private final DiskWatch disk;
    private final LongConsumer writtenBytes;
    private volatile boolean hasAppended;

    ObservedEngine(StorageObserver observer, DiskWatch disk, LongConsumer writtenBytes) {
        this.disk = disk;
        this.observer = observer;
        this.writtenBytes = writtenBytes;
    }

    @Override
    public void appended(String topic, int entries, long bytes) {
        disk.writing();
        writtenBytes.accept(bytes);
        if (!hasAppended && topic.startsWith(SegmentStreams.WRITTEN_PREFIX)) {
            hasAppended = true;
        }
    }

    /** Whether a segment has got entries since the previous call. */
    boolean takeHasAppended() {
        boolean result = hasAppended;
        hasAppended = false;
        return result;
    }

    @Override
    public void synced(long nanos) {
        disk.progressed();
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
