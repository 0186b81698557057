package io.walrus.node.storage.engine;

import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Throttle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Makes copies give way while appends use up the disk. Thread-safe. */
public final class Saturation {

    /** What repairs, moves and restores share meanwhile, so that they still end. */
    private static final long COPIED_BYTES_PER_SECOND = 8 << 20;

    private final SyncTimes syncs;
    private final Throttle copies;

    public Saturation(Scheduler scheduler, SyncTimes syncs) {
        this.syncs = syncs;
        this.copies = new Throttle(scheduler, COPIED_BYTES_PER_SECOND);
    }

    public boolean isSaturated() {
        return syncs.isSaturated();
    }

    /**
     * Completes when a copy may continue after these bytes. They do not count as appends, so a copy
     * never gives way to itself.
     */
    public CompletionStage<Void> afterCopying(long bytes) {
        syncs.copied(bytes);
        return isSaturated() ? copies.after(bytes) : CompletableFuture.completedStage(null);
    }
}
