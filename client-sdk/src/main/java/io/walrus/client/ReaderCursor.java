package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The named cursor of one reader: where it begins, and how far its entries were handed out. It is
 * moved only from where this reader has left it, so that whoever moves it meanwhile is not
 * overruled. One context; one commit is under way at a time.
 */
final class ReaderCursor {

    private record Write(Place next, Future<Void> done) {}

    private final WalrusClient client;
    private String topic;
    private final String name;
    private Place delivered;

    /**
     * The entries from the first unconfirmed one on. A pipe's back-pressure or {@link
     * TopicReader#UNCONFIRMED_MAX} bounds their number.
     */
    private final Deque<Write> writes = new ArrayDeque<>();

    /** Where it stands as far as this reader knows. */
    private Place committed;

    /**
     * The target of a commit whose outcome is unknown. That commit is repeated before any other is
     * sent, so this reader can only have left the cursor here or at {@link #committed}.
     */
    private @Nullable Place perhaps;

    private boolean passesUnconfirmed;
    private boolean isStored;
    private boolean serverSeeks = true;
    private Future<Void> underWay = Future.succeededFuture();

    /** The commit that has not started yet, which later callers share. */
    private @Nullable Future<Void> queuedCommit;

    ReaderCursor(WalrusClient client, String topic, String name) {
        this.client = client;
        this.topic = topic;
        this.name = name;
    }

    /** Where to begin. */
    Future<Place> load() {
        return client.cursors(topic)
                .map(all -> Optional.ofNullable(all.get(name)))
                .recover(ReaderCursor::noneIfNotAsked)
                .compose(
                        stored -> {
                            isStored = stored.isPresent();
                            return stored.map(Future::succeededFuture)
                                    .orElseGet(() -> client.cursor(topic, name));
                        })
                .onSuccess(
                        place -> {
                            delivered = place;
                            committed = place;
                        });
    }

    private static Future<Optional<Place>> noneIfNotAsked(Throwable failure) {
        return UnsupportedVerb.isCauseOf(failure)
                ? Future.succeededFuture(Optional.empty())
                : Future.failedFuture(failure);
    }

    /** Records that the handler has returned from the entry before that place. */
    void delivered(Place next) {
        delivered(next, null);
    }

    /** Likewise, but the entry counts only once this write and all earlier ones have succeeded. */
    void delivered(Place next, @Nullable Future<Void> write) {
        if (write == null && writes.isEmpty()) {
            delivered = next;
        } else {
            writes.add(new Write(next, write == null ? writes.removeLast().done() : write));
            passFinishedWrites();
        }
    }

    /** Returns the number of entries that the cursor may not pass yet. */
    int unconfirmed() {
        passFinishedWrites();
        return writes.size();
    }

    private void passFinishedWrites() {
        while (!writes.isEmpty() && writes.peek().done().succeeded()) {
            delivered = writes.remove().next();
        }
    }

    /** Stores the newest place behind the commit under way; nothing to store is done at once. */
    Future<Void> commit() {
        if (queuedCommit != null) {
            return queuedCommit;
        }
        Future<Void> previous = underWay;
        Promise<Void> done = Promise.promise();
        queuedCommit = done.future();
        underWay = done.future();
        previous.transform(
                        finished -> {
                            queuedCommit = null;
                            return afterUnknownCommit(this::commitNow);
                        })
                .onComplete(done);
        return done.future();
    }

    /**
     * Commits after the reader has ended, with or without the unconfirmed entries. A call without
     * them moves the cursor back if an earlier call has passed them.
     */
    Future<Void> commitAtEnd(boolean withUnconfirmed) {
        passesUnconfirmed = withUnconfirmed;
        return commit();
    }

    /** Completes when the requests so far have been answered. */
    Future<Void> idle() {
        return underWay;
    }

    /** Fails if the cursor does not stand where this reader has left it. */
    Future<Void> look() {
        // A request in flight checks the same, and a queue of checks would delay later commits.
        if (underWay.isComplete()) {
            underWay = afterUnknownCommit(this::lookNow);
        }
        return underWay;
    }

    /** Stops using the plain name, because the topic has several partitions. */
    void namePartition() {
        topic = Partition.of(topic).name();
    }

    private Future<Void> afterUnknownCommit(Supplier<Future<Void>> request) {
        return inPartition(() -> repeatUnknownCommit().compose(known -> request.get()));
    }

    /** Reading the cursor would not settle it, because the commit may still be on its way. */
    private Future<Void> repeatUnknownCommit() {
        return perhaps != null && serverSeeks
                ? move(perhaps).recover(this::forgetIfInvalid)
                : Future.succeededFuture();
    }

    /** A place that was lost with unsynced entries must not block the commits of later ones. */
    private Future<Void> forgetIfInvalid(Throwable failure) {
        if (!WalrusClientException.hasCode(failure, ErrorCode.BAD_REQUEST)
                || PartitionCounts.isPartitioned(failure)) {
            return Future.failedFuture(failure);
        }
        return client.cursor(topic, name).onSuccess(this::settleAt).mapEmpty();
    }

    private void settleAt(Place found) {
        if (found.equals(perhaps)) {
            standsAt(found);
        }
        perhaps = null;
    }

    /** If the topic has grown since the cursor was loaded, the cursor is that of partition 0. */
    private Future<Void> inPartition(Supplier<Future<Void>> request) {
        return request.get()
                .recover(
                        failure -> {
                            if (!PartitionCounts.isPartitioned(failure)) {
                                return Future.failedFuture(failure);
                            }
                            namePartition();
                            return request.get();
                        });
    }

    private Future<Void> lookNow() {
        // One that is not stored yet stands at the first entry kept, which may change.
        if (!isStored || !serverSeeks) {
            return Future.succeededFuture();
        }
        return client.cursor(topic, name)
                .compose(
                        place ->
                                place.equals(committed)
                                        ? Future.succeededFuture()
                                        : move(committed));
    }

    private Future<Void> commitNow() {
        passFinishedWrites();
        Place place = passesUnconfirmed && !writes.isEmpty() ? writes.getLast().next() : delivered;
        if (place == null || place.equals(committed)) {
            return Future.succeededFuture();
        }
        return serverSeeks ? move(place) : advance(place);
    }

    private Future<Void> move(Place to) {
        return client.seek(topic, name, committed, to)
                .onSuccess(done -> standsAt(to))
                .recover(failure -> onNotMoved(to, failure));
    }

    private Future<Void> onNotMoved(Place to, Throwable failure) {
        if (UnsupportedVerb.isCauseOf(failure)) {
            serverSeeks = false;
            return advance(to);
        }
        if (!WalrusClientException.hasCode(failure, ErrorCode.CURSOR_MOVED)) {
            noteOpenOutcome(to, failure);
            return Future.failedFuture(failure);
        }
        return client.cursor(topic, name)
                .compose(
                        place -> {
                            if (!isStored && place.equals(committed)) {
                                return advance(to);
                            }
                            if (place.equals(perhaps)) {
                                standsAt(place);
                                return Future.succeededFuture();
                            }
                            return Future.failedFuture(failure);
                        });
    }

    /** Forward from wherever it stands, and creates it. */
    private Future<Void> advance(Place to) {
        return client.commit(topic, name, to)
                .onSuccess(done -> standsAt(to))
                .onFailure(failure -> noteOpenOutcome(to, failure));
    }

    private void noteOpenOutcome(Place to, Throwable failure) {
        if (WalrusClientException.mayHaveHappened(failure)) {
            perhaps = to;
        }
    }

    private void standsAt(Place place) {
        committed = place;
        perhaps = null;
        isStored = true;
    }
}
