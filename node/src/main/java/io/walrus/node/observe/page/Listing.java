package io.walrus.node.observe.page;

import io.walrus.report.ReportJson.Inline;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/**
 * Selects one page of a list. Only the rows on that page are fetched from other nodes, unless the
 * list is sorted by lag.
 *
 * @param search text that a row's names must contain, in any case; empty matches every row
 * @param page the page's number, starting at 1; a number beyond the end selects the last page
 * @param isByLag whether the rows with the largest lag come first, in a list that has lags
 */
public record Listing(String search, int page, boolean isByLag) {

    static final int ROWS_PER_PAGE = 25;

    /** Limits the partitions that the rows of one page add up, and with them its requests. */
    static final int PARTITIONS_PER_PAGE_MAX = 5_000;

    /** The rows of one page, out of {@code total} of which {@code matches} contain the text. */
    public record Page<R>(int total, int matches, int page, int pages, int pageSize, List<R> rows)
            implements Inline {
        private <S> Page<S> withRows(List<S> others) {
            return new Page<>(total, matches, page, pages, pageSize, others);
        }
    }

    public Listing {
        search = search.strip().toLowerCase(Locale.ROOT);
    }

    /**
     * Fetches the selected rows.
     *
     * @param names returns the text that is searched
     * @param row fetches one row, asking at most the given number of partitions
     */
    <T, R> CompletionStage<Page<R>> fetch(
            ClusterQuery query,
            List<T> all,
            Function<T, String> names,
            BiFunction<T, Integer, CompletionStage<R>> row) {
        Page<T> selected = pageOf(all.size(), matches(all, names));
        List<T> items = selected.rows();
        return query.each(items, item -> row.apply(item, PARTITIONS_PER_PAGE_MAX / items.size()))
                .thenApply(selected::withRows);
    }

    /**
     * Likewise, for a list that can be sorted by lag. That order needs every matching row. Equal
     * lags keep their order, and unknown ones come last.
     *
     * @param partitions returns the number of partitions that a row adds up
     */
    <T, R> CompletionStage<Page<R>> fetch(
            ClusterQuery query,
            List<T> all,
            Function<T, String> names,
            BiFunction<T, Integer, CompletionStage<R>> row,
            ToIntFunction<T> partitions,
            Function<R, Optional<Long>> lag) {
        if (!isByLag) {
            return fetch(query, all, names, row);
        }
        var rows = new ArrayList<R>();
        CompletionStage<Void> fetched = CompletableFuture.completedStage(null);
        for (List<T> batch : batches(matches(all, names), partitions)) {
            fetched =
                    fetched.thenCompose(
                                    earlier ->
                                            query.each(
                                                    batch,
                                                    item ->
                                                            row.apply(
                                                                    item, PARTITIONS_PER_PAGE_MAX)))
                            .thenAccept(rows::addAll);
        }
        Comparator<R> largestFirst = Comparator.comparingLong(one -> -lag.apply(one).orElse(-1L));
        return fetched.thenApply(
                done -> pageOf(all.size(), rows.stream().sorted(largestFirst).toList()));
    }

    /** A batch has no more requests pending than a page in the order of names. */
    private static <T> List<List<T>> batches(List<T> items, ToIntFunction<T> partitions) {
        var batches = new ArrayList<List<T>>();
        int free = 0;
        for (T item : items) {
            int needed = Math.max(1, partitions.applyAsInt(item));
            if (needed > free) {
                batches.add(new ArrayList<>());
                free = PARTITIONS_PER_PAGE_MAX;
            }
            batches.get(batches.size() - 1).add(item);
            free -= needed;
        }
        return batches;
    }

    private <T> List<T> matches(List<T> all, Function<T, String> names) {
        return all.stream()
                .filter(item -> names.apply(item).toLowerCase(Locale.ROOT).contains(search))
                .toList();
    }

    private <T> Page<T> pageOf(int total, List<T> matches) {
        int pages = Math.max(1, (matches.size() + ROWS_PER_PAGE - 1) / ROWS_PER_PAGE);
        int shown = Math.min(page, pages);
        List<T> rows =
                matches.subList(
                        (shown - 1) * ROWS_PER_PAGE,
                        Math.min(matches.size(), shown * ROWS_PER_PAGE));
        return new Page<>(total, matches.size(), shown, pages, ROWS_PER_PAGE, rows);
    }

    /** Returns the first partitions of a topic, and records a problem if that leaves some out. */
    static <T> List<T> first(int max, List<T> partitions, String of, ClusterQuery query) {
        if (partitions.size() <= max) {
            return partitions;
        }
        query.problem(
                "The totals of %s cover only %,d of its %,d partitions."
                        .formatted(of, max, partitions.size()));
        return partitions.subList(0, max);
    }
}
