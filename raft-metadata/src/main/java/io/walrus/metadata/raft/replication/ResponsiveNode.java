package io.walrus.metadata.raft.replication;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.PeerId;
import io.walrus.metadata.raft.storage.FileVoteStorage;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * JRaft's node, with queries that return even if the disk hangs. JRaft holds its lock while it
 * writes a vote or reads an old entry, and its getters would wait for that lock without a limit.
 */
final class ResponsiveNode extends NodeImpl {
    private static final long LOCK_WAIT_MILLIS = 1_000;

    private final FileVoteStorage votes;

    /** Whether the last query timed out. If so, the next one does not wait. */
    private volatile boolean isStuck;

    ResponsiveNode(String group, PeerId self, FileVoteStorage votes) {
        super(group, self);
        this.votes = votes;
    }

    /** Calls a getter of this node. Returns nothing if it returns null or the lock is not free. */
    <T> Optional<T> query(Supplier<@Nullable T> getter) {
        if (votes.isWriting() || !tryLock()) {
            return Optional.empty();
        }
        try {
            return Optional.ofNullable(getter.get());
        } finally {
            readLock.unlock();
        }
    }

    private boolean tryLock() {
        try {
            boolean isLocked =
                    readLock.tryLock(isStuck ? 0 : LOCK_WAIT_MILLIS, TimeUnit.MILLISECONDS);
            isStuck = !isLocked;
            return isLocked;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return readLock.tryLock();
        }
    }
}
