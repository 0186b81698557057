package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.PartitionGrowth.Stay;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;

/**
 * One load of a key from a partitioned topic. The history consists of the key's {@linkplain Stay
 * stays}, and a condition in the current partition covers all of them.
 *
 * <p>A stay ends at the offset that its partition recorded when the topic grew. Clients that send
 * no number of partitions may still append {@link LateRecords} there, so the key's last stay in a
 * former partition is read up to that partition's end. Gaps and open transactions after the
 * recorded end do not affect the load.
 *
 * <p>Earlier releases recorded no ends. If such a growth has made a key return to a partition, its
 * partitions are read whole and merged by time.
 */
final class KeyLoad {
    /** Why a load has ended. */
    enum Stop {
        /** It has read the current partition up to its end, or up to an open transaction. */
        END,
        PAGE_FULL,
        /** An open transaction hides a part of a former partition. */
        FORMER_TRANSACTION
    }

    /**
     * A history, and what a later append needs to know about it.
     *
     * @param partition the name of the key's current partition
     * @param next how far the history was read
     * @param isPlain whether the topic offset alone tells any client that position
     */
    record Result(
            List<Entry> entries, String partition, KeyOffset next, boolean isPlain, Stop stop) {
        long nextOffset() {
            if (isPlain) {
                return next.offset();
            }
            return next.lateRecords() > 0 ? next.encode() : next.encodeUncounted();
        }
    }

    private final TopicLayout layout;
    private final KeyRequests requests;
    private final Buffer key;
    private final List<Stay> stays;
    private final Stay current;
    private final boolean mergesByTime;

    KeyLoad(TopicLayout layout, KeyRequests requests, Buffer key) {
        this.layout = layout;
        this.requests = requests;
        this.key = key;
        this.stays = layout.growth.staysOf(key);
        this.current = stays.get(stays.size() - 1);
        this.mergesByTime =
                stays.stream()
                        .anyMatch(
                                stay -> returnsAfter(stay) && layout.recordedEndOf(stay).isEmpty());
    }

    private boolean returnsAfter(Stay stay) {
        return stays.stream()
                .anyMatch(
                        later ->
                                later.partition() == stay.partition()
                                        && later.count() > stay.count());
    }

    /**
     * Reads from the start, or continues an earlier read unless its offset may belong to another
     * partition.
     *
     * @param recalled the position, with its number of partitions if this client remembers that
     */
    Future<Result> run(KeyQuery query, KeyOffset recalled) {
        KeyOffset from = query.position();
        if (from.equals(KeyOffset.START)) {
            return whole(query);
        }
        var walk = new Walk(query.acceptsGaps(), query.pageBytes(), from.partitions() == 0);
        if (recalled.partitions() == 0) {
            return checkPlain(from.offset())
                    .compose(
                            former ->
                                    former.entries().isEmpty() && !isAmbiguous(from.offset())
                                            ? walk.from(List.of(current), from.offset())
                                            : Future.failedFuture(foreignOffset(from)));
        }
        List<Stay> left =
                stays.stream().filter(stay -> stay.count() >= recalled.partitions()).toList();
        if (left.isEmpty() || (left.size() > 1 && !mayFollowKey(from, left))) {
            return Future.failedFuture(foreignOffset(from));
        }
        var reads = new KeyRead(requests, key, KeyRead.NO_END);
        return LateRecords.find(reads, lateRangesBefore(left.get(0), from.offset()), recalled)
                .compose(
                        late ->
                                late.isPresent()
                                        ? walk.after(late.get()).from(left, from.offset())
                                        : Future.failedFuture(unclearLateRecords(from)));
    }

    /** Records that are merged by time form a single page, so an incomplete one must be empty. */
    private Future<Result> whole(KeyQuery query) {
        long pageBytes = mergesByTime ? KeyRead.NO_END : query.pageBytes();
        return new Walk(query.acceptsGaps(), pageBytes, true)
                .from(route(), 0)
                .map(
                        read ->
                                mergesByTime && query.isPaged() && read.stop() != Stop.END
                                        ? new Result(
                                                List.of(),
                                                partition(),
                                                KeyOffset.START,
                                                true,
                                                read.stop())
                                        : read);
    }

    /** Late records become a part of a later stay if the key returns to their partition. */
    private boolean mayFollowKey(KeyOffset from, List<Stay> left) {
        List<Integer> visited =
                stays.subList(0, stays.size() - left.size() + 1).stream()
                        .map(Stay::partition)
                        .toList();
        boolean returns = left.stream().skip(1).map(Stay::partition).anyMatch(visited::contains);
        return from.isCounted() && !mergesByTime && (from.lateRecords() == 0 || !returns);
    }

    private List<KeyRead.Range> lateRangesBefore(Stay position, long offset) {
        return stays.stream()
                .filter(stay -> stay.count() <= position.count() && lateStartOf(stay).isPresent())
                .map(
                        stay ->
                                new KeyRead.Range(
                                        layout.nameOf(stay.partition()),
                                        lateStartOf(stay).orElseThrow(),
                                        stay.equals(position) ? offset : KeyRead.NO_END,
                                        0,
                                        layout.idOf(stay.partition()),
                                        0))
                .toList();
    }

    private OptionalLong lateStartOf(Stay stay) {
        return mergesByTime || returnsAfter(stay)
                ? OptionalLong.empty()
                : layout.recordedEndOf(stay);
    }

    /**
     * Completes with whether an offset without a number of partitions certainly covers the key's
     * former partitions.
     */
    Future<Boolean> coversFormerPartitions(long offset) {
        return isAmbiguous(offset)
                ? Future.succeededFuture(false)
                : checkPlain(offset)
                        .map(former -> former.entries().isEmpty() && former.stop() == Stop.END);
    }

    String partition() {
        return layout.nameOf(current.partition());
    }

    /** Whether a client could have got this offset in a former partition. */
    private boolean isAmbiguous(long offset) {
        return offset > 0
                && stays.stream().anyMatch(stay -> offset <= layout.recordedEndOf(stay).orElse(0));
    }

    /**
     * Looks for a record in the former partitions. For the offset 0, a removed one counts too, if
     * the ends are recorded.
     */
    private Future<Result> checkPlain(long offset) {
        List<Stay> route = route();
        List<Stay> former = route.subList(0, route.size() - 1);
        boolean acceptsGaps =
                offset > 0
                        || former.stream().anyMatch(stay -> layout.recordedEndOf(stay).isEmpty());
        return new Walk(acceptsGaps, 1, true).from(former, 0);
    }

    /** Returns the stays that a whole load reads. */
    private List<Stay> route() {
        if (!mergesByTime) {
            return stays;
        }
        var route = new ArrayList<Stay>();
        int firstCount = layout.growth.counts().get(0);
        stays.stream()
                .map(Stay::partition)
                .distinct()
                .filter(index -> index != current.partition())
                .forEach(index -> route.add(new Stay(index, firstCount, 0)));
        route.add(current);
        return route;
    }

    /** Reads stays one after the other. */
    private final class Walk {
        private final boolean acceptsGaps;
        private final KeyRead reads;
        private final List<List<Entry>> parts = new ArrayList<>();
        private final List<Future<Void>> agedFences = new ArrayList<>();
        private boolean isPlain;
        private int lateRecords;
        private Stop stop = Stop.END;
        private KeyOffset next = KeyOffset.START;

        Walk(boolean acceptsGaps, long pageBytes, boolean mayBePlain) {
            this.acceptsGaps = acceptsGaps;
            this.reads = new KeyRead(requests, key, pageBytes);
            this.isPlain = mayBePlain;
        }

        Walk after(LateRecords late) {
            lateRecords = late.count();
            parts.add(late.unseen());
            isPlain &= late.unseen().isEmpty();
            return this;
        }

        Future<Result> from(List<Stay> route, long offset) {
            Future<?> read = Future.succeededFuture();
            for (Stay stay : route) {
                long from = stay.equals(route.get(0)) ? offset : startOf(stay);
                read =
                        read.compose(
                                done -> continues() ? read(stay, from) : Future.succeededFuture());
            }
            return read.compose(done -> join());
        }

        /** Records that are merged by time have no point at which to cut them. */
        private boolean continues() {
            return stop == Stop.END || (mergesByTime && stop == Stop.FORMER_TRANSACTION);
        }

        private long startOf(Stay stay) {
            return stays.stream()
                    .filter(
                            earlier ->
                                    !mergesByTime
                                            && earlier.partition() == stay.partition()
                                            && earlier.count() < stay.count())
                    .mapToLong(earlier -> layout.recordedEndOf(earlier).orElseThrow())
                    .max()
                    .orElse(0);
        }

        private Future<Void> read(Stay stay, long from) {
            if (stay.equals(current)) {
                return reads.read(rangeOf(stay, from))
                        .map(part -> add(stay, part, false))
                        .mapEmpty();
            }
            return layout.fenceOf(stay, requests)
                    .compose(
                            fence ->
                                    reads.read(rangeOf(stay, from))
                                            .compose(part -> addFormer(stay, fence, part)));
        }

        private KeyRead.Range rangeOf(Stay stay, long from) {
            long recorded = layout.recordedEndOf(stay).orElse(KeyRead.NO_END);
            return new KeyRead.Range(
                    layout.nameOf(stay.partition()),
                    from,
                    returnsAfter(stay) ? recorded : KeyRead.NO_END,
                    acceptsGaps ? 0 : recorded,
                    layout.isChecked ? layout.idOf(stay.partition()) : 0,
                    layout.isChecked && stay.equals(current) ? stay.count() : 0);
        }

        /** A loss can leave a partition shorter than its recorded end. */
        private Future<Void> addFormer(Stay stay, TopicLayout.Fence fence, KeyRead.Part part) {
            if (!part.entries().isEmpty()) {
                isPlain = false;
                agedFences.add(fence.aged());
            }
            long lateStart = lateStartOf(stay).orElse(KeyRead.NO_END);
            lateRecords +=
                    (int)
                            part.entries().stream()
                                    .filter(one -> one.topicOffset() >= lateStart)
                                    .count();
            Future<Boolean> isHidden =
                    part.isFull() || part.nextOffset() >= fence.end()
                            ? Future.succeededFuture(false)
                            : requests.endOf(layout.nameOf(stay.partition()))
                                    .map(end -> part.nextOffset() < end);
            return isHidden.map(hidden -> add(stay, part, hidden)).mapEmpty();
        }

        /**
         * A position in a former partition has an old number of partitions, so no append can build
         * on it.
         */
        private Stop add(Stay stay, KeyRead.Part part, boolean isHidden) {
            parts.add(part.entries());
            if (stop == Stop.END) {
                next = new KeyOffset(part.nextOffset(), stay.count(), lateRecords);
                stop =
                        part.isFull()
                                ? Stop.PAGE_FULL
                                : isHidden ? Stop.FORMER_TRANSACTION : Stop.END;
            }
            return stop;
        }

        private Future<Result> join() {
            List<Entry> all =
                    mergesByTime
                            ? mergedByTime(parts)
                            : parts.stream().flatMap(List::stream).toList();
            var result =
                    new Result(
                            all,
                            partition(),
                            next,
                            isPlain && stop == Stop.END && !isAmbiguous(next.offset()),
                            stop);
            boolean hasJustMoved =
                    !all.isEmpty() && all.get(all.size() - 1).partition() != current.partition();
            return hasJustMoved
                    ? Future.all(agedFences).map(result)
                    : Future.succeededFuture(result);
        }
    }

    /** Unlike sorting, this keeps the order within a partition whose leaders' clocks differed. */
    private static List<Entry> mergedByTime(List<List<Entry>> parts) {
        var left = new ArrayList<Deque<Entry>>();
        parts.forEach(part -> left.add(new ArrayDeque<>(part)));
        var merged = new ArrayList<Entry>();
        for (left.removeIf(Deque::isEmpty); !left.isEmpty(); left.removeIf(Deque::isEmpty)) {
            merged.add(
                    Collections.min(
                                    left,
                                    Comparator.comparingLong(
                                            part -> part.getFirst().stored().appendedMillis()))
                            .removeFirst());
        }
        return merged;
    }

    private WalrusClientException unclearLateRecords(KeyOffset from) {
        return WalrusClientException.notSent(
                WalrusClientException.Kind.INVALID,
                "offset %s of %s may not cover the records that reached the key's former partition after partitions were added; discard the snapshot, and read the key from offset 0, with readKeyPage if its history is long"
                        .formatted(from.offset(), partition()),
                null);
    }

    private WalrusClientException foreignOffset(KeyOffset from) {
        return WalrusClientException.notSent(
                WalrusClientException.Kind.INVALID,
                "expected an offset of %s, but %s may belong to the partition that the key had before partitions were added; discard the snapshot, and read the key from offset 0, with readKeyPage if its history is long"
                        .formatted(partition(), from.offset()),
                null);
    }
}
