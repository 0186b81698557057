package io.walrus.node.storage.keys;

import io.walrus.protocol.Command;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.LongUnaryOperator;

/** Collects the {@link Candidates} of one key from adjacent runs. Not thread-safe. */
final class KeyLookup {
    private final long keyHash;
    private final LongUnaryOperator wantedEnd;
    private final NavigableSet<Long> offsets = new TreeSet<>();

    /** The topic offset up to which the runs have been searched. */
    private long end;

    KeyLookup(long keyHash, long from, LongUnaryOperator wantedEnd) {
        this.keyHash = keyHash;
        this.wantedEnd = wantedEnd;
        this.end = from;
    }

    /** Searches the next run. This blocks if the run is stored. */
    void search(RunStore store, KeyRun run) {
        long first = Postings.of(keyHash, end - run.base);
        store.visit(run, first, page -> collect(page, first, run.base));
        end = run.end;
    }

    /** Returns whether the next page may have more. */
    private boolean collect(Postings page, long first, long base) {
        long last = Postings.of(keyHash, Postings.SPAN_MAX);
        for (int at = page.countBelow(first); at < page.size(); at++) {
            if (page.get(at) > last || isFull()) {
                return false;
            }
            offsets.add(base + Postings.distanceOf(page.get(at)));
        }
        return true;
    }

    /** One reply could hold no more. */
    private boolean isFull() {
        return offsets.size() == Command.BATCH_ENTRIES_MAX;
    }

    boolean hasEnough() {
        return isFull()
                || (!offsets.isEmpty() && offsets.last() >= wantedEnd.applyAsLong(offsets.first()));
    }

    /**
     * @param nextBase where the index resumes after the last of the adjacent runs
     */
    Candidates result(long nextBase) {
        return hasEnough()
                ? new Candidates(offsets, offsets.last() + 1, offsets.last() + 1)
                : new Candidates(offsets, end, nextBase);
    }
}
