package io.walrus.node.storage.keys;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Writes the topic offsets {@code [base, end)} of adjacent runs as one stored run, in steps that
 * each block a storage worker briefly.
 */
final class RunMerge {
    private static final int STEP_PAGES = 512;

    /** Follows the last posting of an input, and is larger than any. */
    private static final long END = Long.MAX_VALUE;

    final List<KeyRun> inputs;
    final String stream;
    private final RunStore store;
    private final RunSizes sizes;
    private final long base;
    private final long end;
    private final List<Cursor> cursors = new ArrayList<>();

    /** The next posting of each input, counted from the base of the output. */
    private final long[] heads;

    private final Postings.Builder page = new Postings.Builder();
    private final Postings.Builder fences = new Postings.Builder();
    private final Postings.Builder groups = new Postings.Builder();
    private final @Nullable HashFilter filter;
    private int pageCount;
    private int postingCount;
    private @Nullable KeyRun reading;
    private @Nullable KeyRun output;

    RunMerge(RunStore store, RunSizes sizes, List<KeyRun> inputs, String stream) {
        this(store, sizes, inputs, inputs.get(0).base, inputs.get(inputs.size() - 1).end, stream);
    }

    RunMerge(
            RunStore store,
            RunSizes sizes,
            List<KeyRun> inputs,
            long base,
            long end,
            String stream) {
        this.store = store;
        this.sizes = sizes;
        this.inputs = inputs;
        this.stream = stream;
        this.base = base;
        this.end = end;
        this.heads = new long[inputs.size()];
        int postings = KeyRun.countOf(inputs);
        this.filter = postings <= sizes.filteredPostingsMax() ? new HashFilter(postings) : null;
    }

    /** Writes the next pages, and returns their bytes. */
    long step() {
        while (cursors.size() < inputs.size()) {
            var cursor = new Cursor(inputs.get(cursors.size()));
            heads[cursors.size()] = cursor.head();
            cursors.add(cursor);
        }
        var entries = new ArrayList<ByteBuffer>();
        while (hasPostings() && entries.size() < STEP_PAGES) {
            addPage(entries);
        }
        KeyRun written = hasPostings() ? null : addSummary(entries);
        long bytes = entries.stream().mapToLong(ByteBuffer::remaining).sum();
        store.append(stream, entries);
        if (written != null && filter != null) {
            store.keep(written, filter);
        }
        output = written;
        return bytes;
    }

    /** Returns the new run once the last step has succeeded. */
    Optional<KeyRun> output() {
        return Optional.ofNullable(output);
    }

    /** Returns the input that has made a step fail, or empty if the output has. */
    Optional<KeyRun> unreadableInput() {
        return Optional.ofNullable(reading);
    }

    private boolean hasPostings() {
        return heads[least()] != END;
    }

    private int least() {
        int least = 0;
        for (int other = 1; other < heads.length; other++) {
            least = heads[other] < heads[least] ? other : least;
        }
        return least;
    }

    private void addPage(List<ByteBuffer> entries) {
        int pageBytes = sizes.pageBytes();
        int next = least();
        if (fences.size() == 0) {
            groups.add(heads[next]);
        }
        fences.add(heads[next]);
        do {
            heads[next] = cursors.get(next).moveToPage(heads[next]);
            next = least();
        } while (heads[next] != END && page.encodedBytes() < pageBytes);
        entries.add(page.build().encoded());
        pageCount++;
        if (fences.size() == sizes.groupPages() || heads[next] == END) {
            entries.add(fences.build().encoded());
        }
    }

    private KeyRun addSummary(List<ByteBuffer> entries) {
        var pages = new RunPages(stream, pageCount, sizes.groupPages(), groups.build(), false);
        var run = new KeyRun(base, end, postingCount, pages);
        entries.add(RunPages.summaryOf(run));
        return run;
    }

    /** Reads an input's postings in order, and holds one of its pages at a time. */
    private final class Cursor {
        private final KeyRun run;
        private int nextPage;
        private @Nullable Postings current;
        private int index;

        Cursor(KeyRun run) {
            this.run = run;
        }

        long head() {
            for (Postings held = pageWithPosting(); held != null; held = pageWithPosting()) {
                long offset = run.base + Postings.distanceOf(held.get(index));
                if (base <= offset && offset < end) {
                    return held.get(index) + run.base - base;
                }
                index++;
            }
            return END;
        }

        private @Nullable Postings pageWithPosting() {
            if ((current == null || index == current.size())
                    && nextPage < RunStore.pageCountOf(run)) {
                reading = run;
                current = store.page(run, nextPage++);
                reading = null;
                index = 0;
            }
            return current == null || index == current.size() ? null : current;
        }

        /** Adds the head to the output's page, and returns the next one. */
        long moveToPage(long head) {
            if (filter != null) {
                filter.add(head);
            }
            page.add(head);
            postingCount++;
            index++;
            return head();
        }
    }
}
