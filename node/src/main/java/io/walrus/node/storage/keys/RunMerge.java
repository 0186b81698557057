package io.walrus.node.storage.keys;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Writes adjacent runs as one stored run, in steps that each block a storage worker briefly. */
final class RunMerge {
    private static final int STEP_PAGES = 128;

    final List<KeyRun> inputs;
    final KeyRun output;
    private final RunStore store;
    private final int pagePostings;
    private final List<RunStore.Cursor> cursors = new ArrayList<>();

    /** The next posting of each input, counted from the base of the output. */
    private final long[] heads;

    private final long[] fences;
    private int pages;
    private @Nullable KeyRun reading;

    RunMerge(RunStore store, List<KeyRun> inputs, String stream, int pagePostings) {
        KeyRun first = inputs.get(0);
        int count = inputs.stream().mapToInt(run -> run.postingCount).sum();
        this.store = store;
        this.inputs = inputs;
        this.output =
                new KeyRun(
                        first.base,
                        inputs.get(inputs.size() - 1).end,
                        count,
                        stream,
                        first.openSegment);
        this.pagePostings = pagePostings;
        this.heads = new long[inputs.size()];
        this.fences = new long[(count + pagePostings - 1) / pagePostings];
    }

    /** Writes the next pages, and returns their bytes. */
    long step() {
        var entries = new ArrayList<long[]>();
        if (cursors.isEmpty()) {
            entries.add(RunStore.headerOf(output));
            openInputs();
        }
        while (!isDone() && entries.size() < STEP_PAGES) {
            entries.add(nextPage());
        }
        if (isDone()) {
            entries.add(fences);
        }
        reading = null;
        store.append(output, entries);
        return entries.stream().mapToLong(entry -> entry.length).sum() * Long.BYTES;
    }

    /** Valid after the first step. */
    boolean isDone() {
        return pages == fences.length;
    }

    /** Returns the input that has made a step fail, or empty if the output has. */
    Optional<KeyRun> unreadableInput() {
        return Optional.ofNullable(reading);
    }

    private void openInputs() {
        for (KeyRun input : inputs) {
            reading = input;
            cursors.add(store.seek(input, Long.MIN_VALUE));
            advance(cursors.size() - 1);
        }
    }

    private long[] nextPage() {
        var page = new long[Math.min(pagePostings, output.postingCount - pages * pagePostings)];
        for (int at = 0; at < page.length; at++) {
            int least = 0;
            for (int other = 1; other < heads.length; other++) {
                least = heads[other] < heads[least] ? other : least;
            }
            page[at] = heads[least];
            advance(least);
        }
        fences[pages++] = page[0];
        return page;
    }

    private void advance(int input) {
        KeyRun run = inputs.get(input);
        reading = run;
        long posting = cursors.get(input).next();
        heads[input] = posting == RunStore.Cursor.END ? posting : posting + run.base - output.base;
    }
}
