package io.walrus.node.observe.page;

import io.walrus.report.ReportJson.Inline;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Selects one page of a list. Only the rows on that page are fetched from other nodes.
 *
 * @param search text that a row's names must contain, in any case; empty matches every row
 * @param page the page's number, starting at 1; a number beyond the end selects the last page
 */
public record Listing(String search, int page) {

    static final int ROWS_PER_PAGE = 25;

    /** Limits the partitions that the rows of one page add up, and with them its requests. */
    static final int PARTITIONS_PER_PAGE_MAX = 5_000;

    /** The rows of one page, out of {@code total} of which {@code matches} contain the text. */
    public record Page<R>(int total, int matches, int page, int pages, int pageSize, List<R> rows)
            implements Inline {}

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
        List<T> matches =
                all.stream()
                        .filter(item -> names.apply(item).toLowerCase(Locale.ROOT).contains(search))
                        .toList();
        int pages = Math.max(1, (matches.size() + ROWS_PER_PAGE - 1) / ROWS_PER_PAGE);
        int shown = Math.min(page, pages);
        List<T> items =
                matches.subList(
                        (shown - 1) * ROWS_PER_PAGE,
                        Math.min(matches.size(), shown * ROWS_PER_PAGE));
        int found = matches.size();
        return query.each(items, item -> row.apply(item, PARTITIONS_PER_PAGE_MAX / items.size()))
                .thenApply(
                        rows -> new Page<>(all.size(), found, shown, pages, ROWS_PER_PAGE, rows));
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
