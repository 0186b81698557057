package io.walrus.node.storage;

import io.walrus.node.task.OutOfMemory;
import io.walrus.wal.WalObserver;
import java.util.function.LongConsumer;

/** Forwards events of the log engine to the observer of the store, and counts what is written. */
final class ObservedEngine implements WalObserver {

    private final StorageObserver observer;
    private final LongConsumer writtenBytes;

    ObservedEngine(StorageObserver observer, LongConsumer writtenBytes) {
        this.observer = observer;
        this.writtenBytes = writtenBytes;
    }

    @Override
    public void appended(String topic, int entries, long bytes) {
        writtenBytes.accept(bytes);
    }

    @Override
    public void synced(long nanos) {
        observer.synced(nanos);
    }

    @Override
    public void failed(Throwable cause) {
        OutOfMemory.check(cause);
        observer.failed(cause);
    }
}
