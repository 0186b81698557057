package io.walrus.it.simulation;

import io.walrus.metadata.Proposal;
import io.walrus.metadata.raft.replication.UnsureVoter.LogEnd;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An entry that some leader has appended. It knows its predecessor, so it also stands for the log
 * that ends with it. The files hold its number in place of its proposal, which saves the encoding.
 */
final class RaftEntry {

    final int number;
    final long index;
    final long term;

    /** Empty for an entry that changes nothing, such as the first one of a term. */
    final Optional<Proposal> proposal;

    private final @Nullable RaftEntry previous;

    /** The entries of all logs, by number. A copy of a cluster shares them with the original. */
    private final List<RaftEntry> all;

    private RaftEntry(
            @Nullable RaftEntry previous,
            long term,
            Optional<Proposal> proposal,
            List<RaftEntry> all) {
        this.number = all.size();
        this.index = previous == null ? 0 : previous.index + 1;
        this.term = term;
        this.proposal = proposal;
        this.previous = previous;
        this.all = all;
    }

    /** Returns the empty log of a new cluster. */
    static RaftEntry origin() {
        return register(new RaftEntry(null, 0, Optional.empty(), new ArrayList<>()));
    }

    RaftEntry append(long leaderTerm, Optional<Proposal> content) {
        return register(new RaftEntry(this, leaderTerm, content, all));
    }

    private static RaftEntry register(RaftEntry entry) {
        entry.all.add(entry);
        return entry;
    }

    /** Returns any entry of the same cluster. Number 0 is the empty log. */
    RaftEntry withNumber(int wanted) {
        return all.get(wanted);
    }

    RaftEntry previous() {
        return Objects.requireNonNull(previous, "the log is empty");
    }

    LogEnd end() {
        return new LogEnd(term, index);
    }

    /** Returns the last entry that both logs have. */
    RaftEntry sharedWith(RaftEntry other) {
        RaftEntry mine = this;
        RaftEntry theirs = other;
        while (!mine.equals(theirs)) {
            if (mine.index > theirs.index) {
                mine = mine.previous();
            } else {
                theirs = theirs.previous();
            }
        }
        return mine;
    }

    /** Returns the entries of this log after an index, oldest first. */
    List<RaftEntry> after(long earlier) {
        var entries = new ArrayDeque<RaftEntry>();
        for (RaftEntry entry = this; entry.index > earlier; entry = entry.previous()) {
            entries.addFirst(entry);
        }
        return List.copyOf(entries);
    }

    @Override
    public String toString() {
        return "entry %d of term %d".formatted(index, term);
    }
}
