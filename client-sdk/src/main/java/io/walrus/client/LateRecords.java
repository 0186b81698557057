package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds the records that a key's former partitions have after their recorded ends. They come from
 * clients that send no number of partitions, such as Kafka's producers.
 *
 * <p>Such a record can arrive after a snapshot, and yet come before the snapshot's offset. A read
 * that continues an earlier one therefore counts them again, and so does a condition. An instance
 * remembers how far it has counted in one topic, so that it reads only newer records. Thread-safe.
 */
final class LateRecords {
    /** Beyond this, the records are counted from the start again. */
    private static final int TALLIES_MAX = 1_000;

    /**
     * The late records before a position.
     *
     * @param unseen those of them that the read up to that position did not return
     */
    record Found(int count, List<Entry> unseen) {}

    private record Subject(String partition, Buffer key) {}

    /**
     * The late records of a key in one partition, up to an offset.
     *
     * @param newest at most a page of them
     */
    private record Tally(long nextOffset, int count, List<Entry> newest) {
        static Tally before(KeyRead.Range range) {
            return new Tally(range.from(), 0, List.of());
        }

        Tally plus(KeyRead.Part part) {
            return new Tally(
                    Math.max(nextOffset, part.nextOffset()),
                    count + part.entries().size(),
                    part.entries().isEmpty() ? newest : part.entries());
        }
    }

    private final Map<Subject, Tally> tallies = new ConcurrentHashMap<>();

    /**
     * Reads the ranges that may have late records. The result is empty if there are new ones, but
     * it is unclear which, or they exceed a page.
     */
    Future<Optional<Found>> find(
            KeyRequests requests, Buffer key, List<KeyRead.Range> ranges, KeyOffset position) {
        return new Search(requests, key, ranges, position).run();
    }

    private final class Search {
        private final KeyRequests requests;
        private final Buffer key;
        private final List<KeyRead.Range> ranges;
        private final KeyOffset position;

        Search(KeyRequests requests, Buffer key, List<KeyRead.Range> ranges, KeyOffset position) {
            this.requests = requests;
            this.key = key;
            this.ranges = ranges;
            this.position = position;
        }

        /**
         * A remembered tally may include records that have been trimmed since, so it only confirms
         * that there are no new ones.
         */
        Future<Optional<Found>> run() {
            List<Tally> remembered = ranges.stream().map(this::recall).toList();
            if (sumOf(remembered) == 0) {
                return recount();
            }
            return extend(remembered)
                    .map(LateRecords::sumOf)
                    .compose(
                            count ->
                                    position.hasCounted(count)
                                            ? Future.succeededFuture(noneUnseen(count))
                                            : recount());
        }

        private Future<Optional<Found>> recount() {
            return extend(ranges.stream().map(Tally::before).toList()).map(this::among);
        }

        private Future<List<Tally>> extend(List<Tally> starts) {
            var ends = new ArrayList<Tally>();
            Future<?> read = Future.succeededFuture();
            for (int at = 0; at < ranges.size(); at++) {
                KeyRead.Range range = ranges.get(at);
                Tally start = starts.get(at);
                read =
                        read.compose(done -> extend(start, range))
                                .recover(failure -> afterFailureIn(range, failure))
                                .map(end -> ends.add(remember(range, end)));
            }
            return read.map(ends);
        }

        private Future<Tally> extend(Tally tally, KeyRead.Range range) {
            return new KeyRead(requests, key, KeyQuery.PAGE_BYTES)
                    .read(range.startingAt(tally.nextOffset()))
                    .compose(
                            part ->
                                    part.isFull()
                                            ? extend(tally.plus(part), range)
                                            : Future.succeededFuture(tally.plus(part)));
        }

        /** There are fewer than before if some were trimmed. */
        private Optional<Found> among(List<Tally> all) {
            int count = sumOf(all);
            if (count == 0 || count < position.lateRecords() || position.hasCounted(count)) {
                return noneUnseen(count);
            }
            int unseen = count - position.lateRecords();
            return all.stream()
                    .filter(only -> only.count() == count && position.isCountExact())
                    .map(Tally::newest)
                    .filter(newest -> newest.size() >= unseen)
                    .map(newest -> newest.subList(newest.size() - unseen, newest.size()))
                    .map(entries -> new Found(count, entries))
                    .findAny();
        }

        private Tally recall(KeyRead.Range range) {
            Tally tally = tallies.get(new Subject(range.name(), key));
            return tally != null && tally.nextOffset() <= range.end() ? tally : Tally.before(range);
        }

        private Tally remember(KeyRead.Range range, Tally tally) {
            if (tally.count() == 0) {
                tallies.remove(new Subject(range.name(), key));
                return tally;
            }
            if (tallies.size() >= TALLIES_MAX) {
                tallies.clear();
            }
            tallies.put(
                    new Subject(range.name(), key.copy()),
                    new Tally(tally.nextOffset(), tally.count(), List.of()));
            return tally;
        }
    }

    /** A loss can leave a partition shorter than its recorded end. */
    private static Future<Tally> afterFailureIn(KeyRead.Range range, Throwable failure) {
        return WalrusClientException.hasCode(failure, ErrorCode.BAD_REQUEST)
                ? Future.succeededFuture(Tally.before(range))
                : Future.failedFuture(failure);
    }

    private static Optional<Found> noneUnseen(int count) {
        return Optional.of(new Found(count, List.of()));
    }

    private static int sumOf(List<Tally> tallies) {
        return tallies.stream().mapToInt(Tally::count).sum();
    }
}
