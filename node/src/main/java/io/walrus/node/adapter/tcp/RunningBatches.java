package io.walrus.node.adapter.tcp;

import io.walrus.protocol.Verb;
import java.util.function.IntSupplier;

/**
 * Counts the running batches of one session, and decides which batch may start beside them. Not
 * thread-safe.
 */
final class RunningBatches {
    private int count;

    /** These describe the batch that started last, even if it has ended. */
    private Verb.Group group = Verb.Group.READ_ONLY;

    private boolean areLoads;

    void add(RequestBatch batch) {
        group = batch.group;
        areLoads = batch.hasOnlyLoads();
        count++;
    }

    void removeOne() {
        count--;
    }

    int count() {
        return count;
    }

    boolean endedWithAppends() {
        return count == 0 && group == Verb.Group.APPEND;
    }

    /**
     * Many callers share a connection for their loads, which then arrive one by one. They overlap
     * as if they had arrived together.
     *
     * @param loads counts the loads that have started and are not answered
     */
    boolean admits(RequestBatch batch, IntSupplier loads) {
        return areLoads
                ? batch.hasOnlyLoads() && loads.getAsInt() + batch.size() <= RequestBatch.READS_MAX
                : RequestBatch.isPipelined(batch.group) && group == batch.group;
    }
}
