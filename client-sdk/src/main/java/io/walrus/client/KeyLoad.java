package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.PartitionGrowth.Stay;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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

    final TopicLayout layout;
    final KeyRequests requests;
    final Buffer key;
    final Stay current;
    final boolean mergesByTime;
    private final List<Stay> stays;

    KeyLoad(TopicLayout layout, KeyRequests requests, Buffer key) {
        this.layout = layout;
        this.requests = requests;
        this.key = key;
        this.stays = layout.staysOf(key);
        this.current = stays.get(stays.size() - 1);
        this.mergesByTime = stays.stream().anyMatch(Stay::runsIntoLaterStay);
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
        var walk =
                new KeyWalk(this, query.acceptsGaps(), query.pageBytes(), from.partitions() == 0);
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
        return findLate(left.get(0), recalled)
                .compose(
                        late ->
                                late.isPresent()
                                        ? walk.after(late.get()).from(left, from.offset())
                                        : Future.failedFuture(unclearLateRecords(from)));
    }

    /** Records that are merged by time form a single page, so an incomplete one must be empty. */
    private Future<Result> whole(KeyQuery query) {
        long pageBytes = mergesByTime ? KeyRead.NO_END : query.pageBytes();
        return new KeyWalk(this, query.acceptsGaps(), pageBytes, true)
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

    private Future<Optional<LateRecords.Found>> findLate(Stay stay, KeyOffset position) {
        return layout.lateRecords.find(
                requests, key, lateRangesBefore(stay, position.offset()), position);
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

    OptionalLong lateStartOf(Stay stay) {
        return mergesByTime || stay.returns() ? OptionalLong.empty() : stay.recordedEnd();
    }

    /**
     * Completes with whether a position certainly covers the key's former partitions. If it has a
     * number of partitions, that must be the current one, and a key that never moved needs no
     * request.
     */
    Future<Boolean> coversFormerPartitions(KeyOffset position) {
        if (position.partitions() > 0) {
            return findLate(current, position)
                    .map(late -> late.isPresent() && late.get().unseen().isEmpty());
        }
        return isAmbiguous(position.offset())
                ? Future.succeededFuture(false)
                : checkPlain(position.offset())
                        .map(former -> former.entries().isEmpty() && former.stop() == Stop.END);
    }

    String partition() {
        return layout.nameOf(current.partition());
    }

    /** Whether a client could have got this offset in a former partition. */
    boolean isAmbiguous(long offset) {
        return offset > 0
                && stays.stream().anyMatch(stay -> offset <= stay.recordedEnd().orElse(0));
    }

    /**
     * Looks for a record in the former partitions. For the offset 0, a removed one counts too, if
     * the ends are recorded.
     */
    private Future<Result> checkPlain(long offset) {
        List<Stay> route = route();
        List<Stay> former = route.subList(0, route.size() - 1);
        boolean acceptsGaps =
                offset > 0 || former.stream().anyMatch(stay -> stay.recordedEnd().isEmpty());
        return new KeyWalk(this, acceptsGaps, 1, true).from(former, 0);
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
                .forEach(index -> route.add(Stay.throughout(index, firstCount)));
        route.add(current);
        return route;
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
