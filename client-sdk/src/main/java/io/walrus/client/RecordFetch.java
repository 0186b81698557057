package io.walrus.client;

import io.vertx.core.Future;
import io.walrus.protocol.ErrorCode;
import java.util.Optional;

/**
 * Fetches one entry with its whole record. FETCH returns only a payload, whereas a read passes
 * removed entries and the end of the segment. FETCH therefore decides the result unless a read
 * finds an entry at the exact place.
 */
record RecordFetch(VerbClient client, String topic) {

    Future<Optional<Entry>> at(Place place) {
        return readAt(place)
                .compose(
                        read -> read.isPresent() ? Future.succeededFuture(read) : fetch(place),
                        // The read may have failed in a later segment, which FETCH does not need.
                        failure ->
                                WalrusClientException.hasCode(failure, ErrorCode.NO_LEADER)
                                        ? fetch(place)
                                        : Future.failedFuture(failure));
    }

    private Future<Optional<Entry>> fetch(Place place) {
        return client.fetchPayload(topic, place.segment(), place.offset())
                .compose(this::withRecord);
    }

    private Future<Optional<Entry>> withRecord(Optional<Entry> fetched) {
        return fetched.isEmpty()
                ? Future.succeededFuture(fetched)
                : readAt(fetched.get().place()).map(read -> read.or(() -> fetched));
    }

    private Future<Optional<Entry>> readAt(Place place) {
        return client.readConsecutive(topic, place, 1)
                .map(batch -> batch.entries().stream().findFirst())
                .map(first -> first.filter(entry -> entry.place().equals(place)))
                .recover(RecordFetch::emptyIfUnreadable);
    }

    /** Only FETCH works on a node without records, or in a segment that was given up unsealed. */
    private static Future<Optional<Entry>> emptyIfUnreadable(Throwable failure) {
        return UnsupportedVerb.isCauseOf(failure)
                        || UnsupportedVerb.mayHaveConfusedTransport(failure)
                        || WalrusClientException.hasCode(failure, ErrorCode.GONE)
                ? Future.succeededFuture(Optional.empty())
                : Future.failedFuture(failure);
    }
}
