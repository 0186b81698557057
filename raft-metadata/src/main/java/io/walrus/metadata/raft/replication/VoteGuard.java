package io.walrus.metadata.raft.replication;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.RaftMetaStorageOptions;
import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.metadata.raft.replication.UnsureVoter.Log;
import io.walrus.metadata.raft.replication.UnsureVoter.LogEnd;
import io.walrus.metadata.raft.storage.FileVoteStorage;
import io.walrus.metadata.raft.storage.UnsureMark;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a member out of elections while its log may lack entries that were confirmed under its
 * name. That is so in two cases:
 *
 * <ul>
 *   <li>Its log has lost its end. {@link UnsureVoter} decides what it may do.
 *   <li>It is a new store whose log does not have its registration yet. It may have inherited the
 *       name of a lost store, and a member that has been down still counts that name as a voter.
 * </ul>
 *
 * <p>Thread-safe. The lock guards the {@link UnsureVoter}, and is held during no I/O.
 */
final class VoteGuard {
    private final UnsureMark mark;
    private final BooleanSupplier isRegistered;
    private volatile @Nullable UnsureVoter unsure;
    private volatile boolean wasUnsure;

    /**
     * @param isRegistered whether this store's registration has reached it; may block
     */
    VoteGuard(UnsureMark mark, BooleanSupplier isRegistered) {
        this.mark = mark;
        this.isRegistered = isRegistered;
    }

    /** Call this after the log has been checked, and before JRaft reads the vote. Blocking. */
    void start(String self, FileVoteStorage votes) {
        if (!mark.isSet()) {
            return;
        }
        boolean isLoaded = votes.init(new RaftMetaStorageOptions());
        var voter = new UnsureVoter(self, votes.getTerm());
        if (!isLoaded || !votes.setTermAndVotedFor(voter.firstSafeTerm(), PeerId.emptyPeer())) {
            throw new MetadataStartException("cannot begin a new Raft term");
        }
        unsure = voter;
        wasUnsure = true;
    }

    boolean isUnsure() {
        return unsure != null;
    }

    boolean wasUnsureAtStart() {
        return wasUnsure;
    }

    boolean mayStand() {
        return !isUnsure() && isRegistered.getAsBoolean();
    }

    /**
     * @param own is asked only while this member is unsure
     */
    boolean mayVoteFor(LogEnd candidate, Supplier<Optional<Log>> own) {
        UnsureVoter voter = unsure;
        return (voter == null
                        || own.get().filter(log -> supports(voter, candidate, log)).isPresent())
                && isRegistered.getAsBoolean();
    }

    private synchronized boolean supports(UnsureVoter voter, LogEnd candidate, Log own) {
        return voter.supports(candidate, own);
    }

    synchronized void heard(String member, long term, Log log) {
        UnsureVoter voter = unsure;
        if (voter != null) {
            voter.heard(member, term, log);
        }
    }

    /** See {@link UnsureVoter#needed}; empty if this member is sure. */
    synchronized Set<String> needed(Log own) {
        UnsureVoter voter = unsure;
        return voter == null ? Set.of() : voter.needed(own);
    }

    /** Clears the mark if the synced log is known to be complete. Blocking. */
    void clearIfSure(Log synced) {
        if (isSure(synced)) {
            try {
                mark.clear();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            unsure = null;
        }
    }

    private synchronized boolean isSure(Log synced) {
        UnsureVoter voter = unsure;
        return voter != null && voter.isSure(synced);
    }
}
