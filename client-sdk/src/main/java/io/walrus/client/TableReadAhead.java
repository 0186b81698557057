package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import io.walrus.report.PartitionStatus;
import io.walrus.report.ReportJson;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Reads the committed records of one partition that an open transaction keeps from a table's
 * reader. It is confined to the view's context.
 *
 * <p>Waiting for that transaction would deadlock if it waits for the table. A table can take the
 * records out of order instead, because the highest offset of each key wins.
 */
final class TableReadAhead {

    private static final int READ_BYTES = 256 << 10;

    /** The table that gets the records. */
    interface Owner {
        /** Returns false if the table cannot take the entry now. */
        boolean applyAhead(Entry entry);

        /** Fails if the topic was deleted, so that its name may belong to another one. */
        Future<?> checkTopic();

        <T> Future<T> retried(Supplier<Future<T>> request);
    }

    /**
     * The committed records before a topic offset.
     *
     * @param open the first topic offset of each transaction that is left out, by its number
     */
    private record Snapshot(long end, Map<Long, Long> open) {

        static Snapshot of(Reply reply) {
            PartitionStatus status = ReportJson.read(VerbClient.json(reply), PartitionStatus.class);
            var open = new HashMap<Long, Long>();
            status.open().forEach(one -> open.put(one.transaction(), one.offset()));
            return new Snapshot(status.end(), open);
        }

        /** The first offset at which a later snapshot may have a record that this one lacks. */
        long firstDifference(Snapshot later) {
            return open.entrySet().stream()
                    .filter(one -> !later.open.containsKey(one.getKey()))
                    .mapToLong(Map.Entry::getValue)
                    .reduce(end, Math::min);
        }
    }

    private final VerbClient client;
    private final String partition;
    private final Owner table;
    private Snapshot applied = new Snapshot(0, Map.of());

    TableReadAhead(VerbClient client, String partition, Owner table) {
        this.client = client;
        this.partition = partition;
        this.table = table;
    }

    /**
     * Applies what is committed by now, unless a node is too old for that. The previous call must
     * have completed.
     *
     * @param followed the topic offset before which the table has everything
     */
    Future<Void> run(long followed) {
        return table.retried(client.attempts(new TransactionCommand.Check(partition)))
                .map(Snapshot::of)
                .compose(wanted -> apply(wanted, followed).onSuccess(done -> applied = wanted))
                .recover(
                        failure ->
                                UnsupportedVerb.isCauseOf(failure)
                                        ? Future.succeededFuture()
                                        : Future.failedFuture(failure));
    }

    private Future<Void> apply(Snapshot wanted, long followed) {
        long from = Math.max(followed, applied.firstDifference(wanted));
        if (from >= wanted.end()) {
            return Future.succeededFuture();
        }
        Future<Place> start = locate(from);
        Future<Place> end = locate(wanted.end());
        return Future.all(start, end)
                .compose(found -> new Pass(wanted, end.result()).start(start.result()));
    }

    /** A read passes removed entries, so any place among them will do. */
    private Future<Place> locate(long offset) {
        return table.retried(() -> client.locate(partition, offset))
                .recover(
                        failure ->
                                WalrusClientException.hasCode(failure, ErrorCode.GONE)
                                        ? Future.succeededFuture(Place.FIRST)
                                        : Future.failedFuture(failure));
    }

    /** The reads for one snapshot. One that makes no progress is retried for a minute. */
    private final class Pass {
        private final Snapshot wanted;
        private final Place end;
        private final Promise<Void> done = Promise.promise();

        Pass(Snapshot wanted, Place end) {
            this.wanted = wanted;
            this.end = end;
        }

        Future<Void> start(Place from) {
            continueAt(from);
            return done.future();
        }

        private void continueAt(Place from) {
            if (from.compareTo(end) >= 0) {
                done.complete();
            } else {
                table.retried(() -> read(from)).onComplete(this::continueAt, done::fail);
            }
        }

        private Future<Place> read(Place from) {
            var read = new PlacedRead(partition, from.segment(), from.offset(), READ_BYTES);
            return client.readPast(read, wanted.open().keySet())
                    .compose(batch -> table.checkTopic().map(same -> applyAll(batch)))
                    .compose(next -> next.equals(from) ? stalled() : Future.succeededFuture(next));
        }

        /** Returns the place of the first entry that was not applied. */
        private Place applyAll(EntryBatch batch) {
            for (Entry entry : batch.entries()) {
                if (entry.place().compareTo(end) >= 0 || !table.applyAhead(entry)) {
                    return entry.place();
                }
            }
            return batch.next();
        }

        private Future<Place> stalled() {
            return Future.failedFuture(
                    WalrusClientException.notSent(
                            Kind.TIMED_OUT,
                            "the table of %s has made no progress for a minute, because it is paused or a commit has not reached the partition; see 'walrus transaction list'"
                                    .formatted(partition),
                            null));
        }
    }
}
