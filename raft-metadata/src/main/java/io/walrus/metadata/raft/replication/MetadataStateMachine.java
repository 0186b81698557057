package io.walrus.metadata.raft.replication;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.error.RaftException;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Proposal;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.raft.replication.UnsureVoter.LogEnd;
import io.walrus.metadata.raft.storage.FileLogStorage;
import io.walrus.metadata.raft.storage.Shortage;
import io.walrus.metadata.raft.storage.StateFile;
import io.walrus.metadata.raft.transport.CommitNotices;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * Moves the state on by what is committed.
 *
 * <p>Called by the library's one applying thread; the volatile fields are for everybody. It never
 * throws into the library: a command that cannot be applied stops this member loudly, because going
 * on would make this node another one than its peers.
 */
public final class MetadataStateMachine extends StateMachineAdapter {
    private static final System.Logger LOG = System.getLogger(MetadataStateMachine.class.getName());

    private final PublishedView published;
    private final StateHashes hashes;
    private final LeaderContacts contacts;
    private final Executor snapshotWriter;
    private final Runnable onRoleChange;
    private final CommitNotices notices;
    private final Consumer<Throwable> onFailure;
    private final MetadataCodec codec = new MetadataCodec();
    private final StateFile stateFile = new StateFile();
    private volatile long leaderTerm = -1;
    private volatile LogEnd applied = new LogEnd(0, 0);
    private volatile long snapshotIndex;
    private volatile long snapshotVersion;
    private volatile Configuration members = new Configuration();

    public MetadataStateMachine(
            PublishedView published,
            StateHashes hashes,
            LeaderContacts contacts,
            Executor snapshotWriter,
            Runnable onRoleChange,
            CommitNotices notices,
            Consumer<Throwable> onFailure) {
        this.published = published;
        this.hashes = hashes;
        this.contacts = contacts;
        this.snapshotWriter = snapshotWriter;
        this.onRoleChange = onRoleChange;
        this.notices = notices;
        this.onFailure = onFailure;
    }

    /** The term this node leads in, or -1. */
    public long leaderTerm() {
        return leaderTerm;
    }

    public long appliedIndex() {
        return applied.index();
    }

    /** Returns whether the state has that store. */
    boolean hasRegistered(String storeId) {
        return published.view().nodes().values().stream()
                .anyMatch(node -> node.storeId().equals(storeId));
    }

    /** The last entry that has changed the state. */
    LogEnd applied() {
        return applied;
    }

    /** The number of commands, or of entries if that is larger, that a restart would replay. */
    public long sinceSnapshot() {
        return Math.max(
                appliedIndex() - snapshotIndex, published.view().version() - snapshotVersion);
    }

    /** The newest committed membership this node knows of; empty at first. */
    Configuration members() {
        return members;
    }

    @Override
    public void onApply(Iterator entries) {
        ClusterMetadata state = published.view();
        try {
            while (entries.hasNext()) {
                // The library may hand a batch out twice after an error: what is applied stays
                // applied once.
                if (entries.getIndex() > appliedIndex()) {
                    if (leaderTerm >= 0) {
                        notices.committed(entries.getTerm(), entries.getIndex());
                    }
                    state = applyOne(state, entries);
                    applied = new LogEnd(entries.getTerm(), entries.getIndex());
                }
                entries.next();
            }
        } catch (RuntimeException | Error e) {
            LOG.log(
                    System.Logger.Level.ERROR,
                    "entry "
                            + entries.getIndex()
                            + " cannot be applied, so this member is stopping",
                    e);
            entries.setErrorAndRollback(1, new Status(RaftError.ESTATEMACHINE, String.valueOf(e)));
            onFailure.accept(e);
        }
    }

    /** Applies the proposals of one entry in order, and publishes them as one change. */
    private ClusterMetadata applyOne(ClusterMetadata before, Iterator entries) {
        AppliedClosure closure = entries.done() instanceof AppliedClosure waiting ? waiting : null;
        List<Proposal> proposals =
                closure != null
                        ? closure.proposals()
                        : codec.decodeProposals(FileLogStorage.bytesOf(entries.getData()));
        List<Outcome> outcomes = new ArrayList<>(proposals.size());
        Set<String> topics = new HashSet<>();
        boolean isWhole = false;
        ClusterMetadata state = before;
        for (Proposal proposal : proposals) {
            ClusterMetadata.Transition step = state.apply(proposal);
            Optional<Set<String>> changed =
                    ViewChange.of(state, proposal.command(), step.next()).topics();
            changed.ifPresent(topics::addAll);
            isWhole |= changed.isEmpty();
            outcomes.add(step.outcome());
            state = step.next();
            hashLater(state);
        }
        published.publish(new ViewChange(state, isWhole ? Optional.empty() : Optional.of(topics)));
        if (closure != null) {
            closure.applied(outcomes);
        }
        return state;
    }

    /**
     * Of a big state that takes longer than a thousand commands, and it is a value: it can wait.
     */
    private void hashLater(ClusterMetadata state) {
        if (!StateHashes.isDue(state)) {
            return;
        }
        try {
            snapshotWriter.execute(() -> hashes.see(state));
        } catch (RejectedExecutionException e) {
            LOG.log(
                    System.Logger.Level.DEBUG,
                    "Not hashing the state, because this member is stopped");
        }
    }

    @Override
    public void onSnapshotSave(SnapshotWriter writer, Closure done) {
        ClusterMetadata captured = published.view();
        long index = appliedIndex();
        snapshotWriter.execute(
                () -> {
                    Status status = Status.OK();
                    try {
                        stateFile.write(Path.of(writer.getPath(), StateFile.NAME), captured);
                        if (!writer.addFile(StateFile.NAME)) {
                            status =
                                    new Status(
                                            RaftError.EIO,
                                            "cannot add the state file to the snapshot");
                        }
                        snapshotIndex = index;
                        snapshotVersion = captured.version();
                    } catch (IOException | RuntimeException e) {
                        status = failedSnapshot(e);
                    }
                    done.run(status);
                });
    }

    /** The library stops at EIO; a shortage is reported to the caller, and tried again later. */
    private static Status failedSnapshot(Exception e) {
        boolean isShort = e instanceof IOException refused && Shortage.caused(refused);
        if (!isShort) {
            LOG.log(System.Logger.Level.ERROR, "saving a snapshot failed", e);
        }
        return new Status(
                isShort ? RaftError.EAGAIN : RaftError.EIO, "saving a snapshot failed: " + e);
    }

    @Override
    public boolean onSnapshotLoad(SnapshotReader reader) {
        try {
            ClusterMetadata loaded = stateFile.read(Path.of(reader.getPath(), StateFile.NAME));
            SnapshotMeta meta = reader.load();
            published.publish(loaded);
            applied = new LogEnd(meta.getLastIncludedTerm(), meta.getLastIncludedIndex());
            snapshotIndex = applied.index();
            snapshotVersion = loaded.version();
            return true;
        } catch (IOException | RuntimeException e) {
            LOG.log(
                    System.Logger.Level.ERROR,
                    "a snapshot cannot be loaded, so this member is stopping",
                    e);
            onFailure.accept(e);
            return false;
        }
    }

    @Override
    public void onLeaderStart(long term) {
        leaderTerm = term;
        onRoleChange.run();
    }

    @Override
    public void onLeaderStop(Status status) {
        endLeadership();
        onRoleChange.run();
    }

    @Override
    public void onConfigurationCommitted(Configuration committed) {
        members = committed;
    }

    @Override
    public void onError(RaftException failure) {
        endLeadership();
        onFailure.accept(failure);
    }

    /** Noted first: who sees that this node does not lead also sees until when it did. */
    private void endLeadership() {
        long led = leaderTerm;
        if (led >= 0) {
            contacts.note(led);
        }
        leaderTerm = -1;
    }
}
