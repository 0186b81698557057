package io.walrus.it.simulation;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.codec.v2.LogEntryV2CodecFactory;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import com.alipay.sofa.jraft.option.RaftMetaStorageOptions;
import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.metadata.raft.replication.UnsureVoter;
import io.walrus.metadata.raft.storage.FileLogStorage;
import io.walrus.metadata.raft.storage.FileVoteStorage;
import io.walrus.metadata.raft.storage.SimulatedRaftDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The Raft log, the term and the vote of one run of a node, in the production storage. A run knows
 * only what it has read from those files or written to them.
 */
final class RaftReplica {

    /** Small, so that a run fills several files. */
    private static final int FILE_BYTES_MAX = 32 << 10;

    /** Entries have different sizes up to this one, so that frames cross sectors anywhere. */
    private static final int FILLER_BYTES_MAX = 700;

    private final int id;
    private final SimulatedRaftDisk disk;
    private final FileLogStorage log;
    private final FileVoteStorage votes;
    private RaftEntry last;
    private @Nullable UnsureVoter unsure;

    /**
     * Opens the files, as {@code RaftNode} does.
     *
     * @param known any entry of the cluster
     * @throws MetadataStartException if the storage refuses them
     */
    RaftReplica(int id, SimulatedRaftDisk disk, RaftEntry known) {
        this.id = id;
        this.disk = disk;
        this.log = new FileLogStorage(RaftFiles.LOG, FILE_BYTES_MAX, disk, RaftReplica::stop);
        this.votes = new FileVoteStorage(RaftFiles.VOTE, disk, RaftReplica::stop);
        votes.requireTerm(log.check());
        var options = new LogStorageOptions();
        options.setLogEntryCodecFactory(LogEntryV2CodecFactory.getInstance());
        require(log.init(options) && votes.init(new RaftMetaStorageOptions()));
        this.last = known.withNumber(0);
        for (long index = 1; index <= log.getLastLogIndex(); index++) {
            RaftEntry found = known.withNumber(log.getEntry(index).getData().duplicate().getInt());
            if (!found.previous().equals(last)) {
                throw new AssertionError("node %d has %s after %s".formatted(id, found, last));
            }
            last = found;
        }
        if (log.unsureMark().isSet()) {
            var voter = new UnsureVoter(Integer.toString(id), votes.getTerm());
            require(votes.setTermAndVotedFor(voter.firstSafeTerm(), PeerId.emptyPeer()));
            unsure = voter;
        }
    }

    private static void stop(Throwable failure) {
        throw new MetadataStartException(String.valueOf(failure.getMessage()), failure);
    }

    private static void require(boolean isStored) {
        if (!isStored) {
            throw new AssertionError("Raft's storage has refused a call");
        }
    }

    /** The last entry in the files. */
    RaftEntry last() {
        return last;
    }

    long term() {
        return votes.getTerm();
    }

    /** Moves to a term that another member has reached, unless this one is there already. */
    void meetTerm(long term) {
        if (term > term()) {
            require(votes.setTermAndVotedFor(term, PeerId.emptyPeer()));
        }
    }

    /** Applies Raft's rule that a candidate must be up to date, and the rule for unsure voters. */
    boolean supports(RaftReplica candidate, Set<Integer> voters) {
        return candidate.last.end().compareTo(last.end()) >= 0
                && (unsure == null || unsure.supports(candidate.last.end(), describe(voters)));
    }

    void vote(long term, RaftReplica candidate) {
        require(votes.setTermAndVotedFor(term, new PeerId("raft", candidate.id)));
    }

    /** Makes the files hold a leader's log, which may remove entries that conflict with it. */
    void store(RaftEntry leaderLast) {
        if (last.equals(leaderLast)) {
            return;
        }
        meetTerm(leaderLast.term);
        RaftEntry shared = last.sharedWith(leaderLast);
        require(log.truncateSuffix(shared.index));
        var entries = leaderLast.after(shared.index).stream().map(RaftReplica::encode).toList();
        require(log.appendEntries(entries) == entries.size());
        last = leaderLast;
    }

    /** Begins to store a leader's log, and stops after this many writes and syncs. */
    void storeUntilPowerCut(RaftEntry leaderLast, int changes) {
        disk.stopAfter(changes);
        try {
            store(leaderLast);
        } catch (SimulatedRaftDisk.Stopped expected) {
            // The caller cuts the power.
        }
    }

    private static LogEntry encode(RaftEntry entry) {
        byte[] data = new byte[Integer.BYTES + (int) (entry.number * 263L % FILLER_BYTES_MAX)];
        Arrays.fill(data, (byte) 'x');
        var encoded = new LogEntry(EntryType.ENTRY_TYPE_DATA);
        encoded.setId(new LogId(entry.index, entry.term));
        encoded.setData(ByteBuffer.wrap(data).putInt(0, entry.number));
        return encoded;
    }

    boolean isUnsure() {
        return unsure != null;
    }

    /** Asks another voter for its log, which moves both to the higher term. */
    void ask(RaftReplica other, Set<Integer> voters) {
        other.meetTerm(term());
        meetTerm(other.term());
        if (unsure != null) {
            unsure.heard(Integer.toString(other.id), other.term(), other.describe(voters));
        }
    }

    /** Clears the mark if the production rule allows it, and returns whether it did. */
    boolean becomeSure(Set<Integer> voters) {
        if (unsure == null || !unsure.isSure(describe(voters))) {
            return false;
        }
        try {
            log.unsureMark().clear();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        unsure = null;
        return true;
    }

    private UnsureVoter.Log describe(Set<Integer> voters) {
        return new UnsureVoter.Log(
                last.end(), voters.stream().map(String::valueOf).collect(Collectors.toSet()));
    }

    void close() {
        log.shutdown();
    }
}
