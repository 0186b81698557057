package io.walrus.client;

import io.vertx.core.Future;
import io.walrus.client.KeyLoad.Result;
import io.walrus.client.KeyLoad.Stop;
import io.walrus.internal.PartitionGrowth.Stay;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;

/** Reads some stays of a {@link KeyLoad} one after the other, and joins their records. */
final class KeyWalk {
    private final KeyLoad load;
    private final TopicLayout layout;
    private final boolean acceptsGaps;
    private final KeyRead reads;
    private final List<List<Entry>> parts = new ArrayList<>();
    private final List<Future<Void>> agedFences = new ArrayList<>();
    private boolean isPlain;
    private int lateRecords;
    private Stop stop = Stop.END;
    private KeyOffset next = KeyOffset.START;

    KeyWalk(KeyLoad load, boolean acceptsGaps, long pageBytes, boolean mayBePlain) {
        this.load = load;
        this.layout = load.layout;
        this.acceptsGaps = acceptsGaps;
        this.reads = new KeyRead(load.requests, load.key, pageBytes);
        this.isPlain = mayBePlain;
    }

    KeyWalk after(LateRecords.Found late) {
        lateRecords = late.count();
        parts.add(late.unseen());
        isPlain &= late.unseen().isEmpty();
        return this;
    }

    Future<Result> from(List<Stay> route, long offset) {
        Future<?> read = Future.succeededFuture();
        for (Stay stay : route) {
            long from = stay.equals(route.get(0)) ? offset : startOf(stay);
            read = read.compose(done -> continues() ? read(stay, from) : Future.succeededFuture());
        }
        return read.compose(done -> join());
    }

    /** Records that are merged by time have no point at which to cut them. */
    private boolean continues() {
        return stop == Stop.END || (load.mergesByTime && stop == Stop.FORMER_TRANSACTION);
    }

    private long startOf(Stay stay) {
        return load.mergesByTime ? 0 : stay.start();
    }

    private Future<Stop> read(Stay stay, long from) {
        if (stay.equals(load.current)) {
            return reads.read(rangeOf(stay, from)).map(part -> add(stay, part, false));
        }
        return layout.fenceOf(stay, load.requests)
                .compose(
                        fence ->
                                reads.read(rangeOf(stay, from))
                                        .compose(part -> addFormer(stay, fence, part)));
    }

    private KeyRead.Range rangeOf(Stay stay, long from) {
        return new KeyRead.Range(
                layout.nameOf(stay.partition()),
                from,
                stay.end(),
                acceptsGaps ? 0 : stay.recordedEnd().orElse(KeyRead.NO_END),
                layout.isChecked ? layout.idOf(stay.partition()) : 0,
                layout.isChecked && stay.equals(load.current) ? stay.count() : 0);
    }

    /** A loss can leave a partition shorter than its recorded end. */
    private Future<Stop> addFormer(Stay stay, TopicLayout.Fence fence, KeyRead.Part part) {
        if (!part.entries().isEmpty()) {
            isPlain = false;
            agedFences.add(fence.aged());
        }
        long lateStart = load.lateStartOf(stay).orElse(KeyRead.NO_END);
        lateRecords +=
                (int) part.entries().stream().filter(one -> one.topicOffset() >= lateStart).count();
        Future<Boolean> isHidden =
                part.isFull() || part.nextOffset() >= fence.end()
                        ? Future.succeededFuture(false)
                        : load.requests
                                .endOf(layout.nameOf(stay.partition()))
                                .map(end -> part.nextOffset() < end);
        return isHidden.map(hidden -> add(stay, part, hidden));
    }

    /**
     * A position in a former partition has an old number of partitions, so no append can build on
     * it.
     */
    private Stop add(Stay stay, KeyRead.Part part, boolean isHidden) {
        parts.add(part.entries());
        if (stop == Stop.END) {
            next = new KeyOffset(part.nextOffset(), stay.count(), lateRecords);
            stop = part.isFull() ? Stop.PAGE_FULL : isHidden ? Stop.FORMER_TRANSACTION : Stop.END;
        }
        return stop;
    }

    private Future<Result> join() {
        List<Entry> all =
                load.mergesByTime
                        ? mergedByTime(parts)
                        : parts.stream().flatMap(List::stream).toList();
        var result =
                new Result(
                        all,
                        load.partition(),
                        next,
                        isPlain && stop == Stop.END && !load.isAmbiguous(next.offset()),
                        stop);
        boolean hasJustMoved =
                !all.isEmpty() && all.get(all.size() - 1).partition() != load.current.partition();
        return hasJustMoved ? Future.all(agedFences).map(result) : Future.succeededFuture(result);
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
}
