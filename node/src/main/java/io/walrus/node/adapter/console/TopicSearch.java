package io.walrus.node.adapter.console;

import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.observe.page.TopicPages;
import io.walrus.report.PartitionStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Collects one page of matching entries from all partitions of a topic, newest first.
 *
 * <p>A round scans up to {@value #OPEN_MAX} partitions backwards at the same time, and merges their
 * matches. When a partition is finished, the next one takes its place. The positions of the open
 * partitions fit in an address, so the node keeps no state between pages. The steps run one after
 * the other.
 */
final class TopicSearch {

    static final int OPEN_MAX = 64;

    /** Further rounds pass over partitions that are nearly empty. */
    private static final int ROUNDS_MAX = 4;

    /** The first unopened partition, followed by {@code _PARTITION-OFFSET} for each open one. */
    private static final Pattern POSITION =
            Pattern.compile("[0-9]{1,5}(_[0-9]{1,5}-[0-9]{1,18}){0," + OPEN_MAX + "}");

    private static final long AT_END = Long.MAX_VALUE;

    /** The matches of one partition in one round, and the offset at which its scan has stopped. */
    private record Found(
            TopicMetadata partition, Deque<Browse.Entry> newestFirst, EntryScan scan) {}

    record Match(Browse.Entry entry, int partition) {}

    record Result(
            long topicId,
            int partitions,
            long scanned,
            int partitionsLeft,
            Optional<String> next,
            List<Match> entries) {}

    private final ClusterQuery query;
    private final List<TopicMetadata> partitions;
    private final TextSearch search;
    private final List<Match> entries = new ArrayList<>();

    /** The offset before which each open partition continues. */
    private final SortedMap<Integer, Long> open = new TreeMap<>();

    private int firstUnopened;
    private long scanned;

    /**
     * @param position the {@code next} of the previous page, or "0" to start at the newest entries
     * @throws RequestRefused if this topic has no such position
     */
    TopicSearch(
            ClusterQuery query,
            List<TopicMetadata> partitions,
            TextSearch search,
            String position) {
        this.query = query;
        this.partitions = partitions;
        this.search = search;
        require(POSITION.matcher(position).matches());
        String[] parts = position.split("[_-]", -1);
        firstUnopened = Integer.parseInt(parts[0]);
        for (int i = 1; i < parts.length; i += 2) {
            open.put(Integer.parseInt(parts[i]), Long.parseLong(parts[i + 1]));
        }
        require(
                firstUnopened <= partitions.size()
                        && (open.isEmpty() || open.lastKey() < firstUnopened));
    }

    private static void require(boolean isValid) {
        if (!isValid) {
            throw new RequestRefused(
                    400,
                    "next: expected the value that the previous page of this topic returned; omit"
                            + " it to start at the newest entries");
        }
    }

    CompletionStage<Result> run() {
        return round(1);
    }

    private CompletionStage<Result> round(int number) {
        while (open.size() < OPEN_MAX && firstUnopened < partitions.size()) {
            open.put(firstUnopened++, AT_END);
        }
        List<TopicMetadata> some = open.keySet().stream().map(partitions::get).toList();
        return query.each(some, partition -> TopicPages.statusOf(query, partition))
                .thenCompose(ends -> scan(some, ends))
                .thenCompose(
                        found -> {
                            merge(found);
                            return open.isEmpty()
                                            && firstUnopened < partitions.size()
                                            && entries.size() < EntryScan.ENTRIES_MAX
                                            && number < ROUNDS_MAX
                                            && !query.hasProblems()
                                    ? round(number + 1)
                                    : CompletableFuture.completedStage(page());
                        });
    }

    /** Without its leader, a partition's sealed entries can still be read from other replicas. */
    private CompletionStage<List<Found>> scan(
            List<TopicMetadata> some, List<Optional<PartitionStatus>> ends) {
        if (ends.contains(Optional.<PartitionStatus>empty())) {
            query.extend();
        }
        for (int i = 0; i < some.size(); i++) {
            long end = TopicPages.stableEndOf(some.get(i), ends.get(i));
            open.merge(some.get(i).partition(), end, Math::min);
        }
        open.entrySet().removeIf(at -> at.getValue() <= partitions.get(at.getKey()).startOffset());
        int shares = open.size();
        return query.each(
                List.copyOf(open.entrySet()),
                at -> {
                    TopicMetadata partition = partitions.get(at.getKey());
                    var scan =
                            new EntryScan(
                                    query,
                                    partition,
                                    search,
                                    at.getValue(),
                                    partition.startOffset(),
                                    shares);
                    return scan.collect().thenApply(matches -> new Found(partition, matches, scan));
                });
    }

    /** Takes the newest matches. A partition with matches left over continues at the first one. */
    private void merge(List<Found> found) {
        Comparator<Found> byTime =
                Comparator.comparingLong(one -> one.newestFirst().getFirst().appendedMillis());
        while (entries.size() < EntryScan.ENTRIES_MAX) {
            Optional<Found> newest =
                    found.stream().filter(one -> !one.newestFirst().isEmpty()).max(byTime);
            if (newest.isEmpty()) {
                break;
            }
            Browse.Entry entry = newest.get().newestFirst().removeFirst();
            entries.add(new Match(entry, newest.get().partition().partition()));
        }
        for (Found one : found) {
            int index = one.partition().partition();
            long before =
                    one.newestFirst().isEmpty()
                            ? one.scan().position()
                            : one.newestFirst().getFirst().topicOffset().orElseThrow() + 1;
            scanned += one.scan().scannedEntries() - (before - one.scan().position());
            if (before > one.partition().startOffset()) {
                open.put(index, before);
            } else {
                open.remove(index);
            }
        }
    }

    private Result page() {
        int left = open.size() + partitions.size() - firstUnopened;
        String next =
                open.entrySet().stream()
                        .map(at -> "_" + at.getKey() + "-" + at.getValue())
                        .collect(Collectors.joining("", String.valueOf(firstUnopened), ""));
        return new Result(
                partitions.get(0).id(),
                partitions.size(),
                Math.max(0, scanned),
                left,
                left > 0 ? Optional.of(next) : Optional.empty(),
                entries);
    }
}
