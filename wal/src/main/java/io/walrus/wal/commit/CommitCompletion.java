package io.walrus.wal.commit;

import io.walrus.wal.WalException;
import io.walrus.wal.health.LogHealth;
import io.walrus.wal.stream.PendingCommit;
import java.util.function.Consumer;

/**
 * Completes a group of commits. If an error interrupts it, the log fails and the rest of the group
 * gets that failure, so that no caller waits for ever. Called by the engine thread that took the
 * group.
 */
final class CommitCompletion {

    private final LogHealth health;
    private final Consumer<PendingCommit> futures;

    /**
     * @param futures completes the futures of a group, oldest first; null for none
     */
    CommitCompletion(LogHealth health, Consumer<PendingCommit> futures) {
        this.health = health;
        this.futures = futures;
    }

    /**
     * Completes a group, oldest first.
     *
     * @param failed the failure for the whole group; null if it is durable
     * @param show makes one that is durable visible
     */
    void settle(PendingCommit oldest, WalException failed, Consumer<PendingCommit> show) {
        WalException heard = failed;
        PendingCommit firstTold = null;
        PendingCommit lastTold = null;
        for (PendingCommit at = oldest; at != null; ) {
            PendingCommit following = at.next;
            at.next = null;
            heard = heard == null ? shown(at, show) : heard;
            if (heard != null && (at.hasWaiter() || at.future() != null)) {
                health.reported();
            }
            at.settle(heard);
            if (at.future() != null) {
                if (lastTold == null) {
                    firstTold = at;
                } else {
                    lastTold.next = at;
                }
                lastTold = at;
            }
            at = following;
        }
        futures.accept(firstTold);
    }

    private WalException shown(PendingCommit durable, Consumer<PendingCommit> show) {
        if (durable.count == 0) {
            return null;
        }
        try {
            show.accept(durable);
            return null;
        } catch (RuntimeException | Error unexpected) {
            return health.fail(unexpected);
        }
    }
}
