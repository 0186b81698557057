package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Partition;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;

/**
 * Reads on from a place: by {@code READR} or {@code READ}, and on servers without either entry by
 * entry, asking the topic's state at the end of a segment whether it is sealed there. One context.
 */
final class BatchSource {

    private final VerbClient client;
    private String topic;
    private final int bytesMax;
    private boolean serverReadsBatches = true;
    private boolean serverWaits = true;

    BatchSource(VerbClient client, String topic, int bytesMax) {
        this.client = client;
        this.topic = topic;
        this.bytesMax = bytesMax;
    }

    /** Stops using the plain name, because the topic has several partitions. */
    void namePartition() {
        topic = Partition.of(topic).name();
    }

    /** Returns the number of partitions of the whole topic. */
    Future<Integer> partitions() {
        return client.partitions(topic);
    }

    /** What is there from that place on; an unmoved place says that nothing is. */
    Future<EntryBatch> readFrom(Place place) {
        if (!serverReadsBatches) {
            return fetchFrom(place);
        }
        return orElse(
                client.readRecords(topic, place, bytesMax),
                () -> {
                    serverReadsBatches = false;
                    return fetchFrom(place);
                });
    }

    /**
     * How many entries between these two places nobody will read any more, because the topic keeps
     * a part only; 0 on servers that keep everything.
     *
     * @param from where a reader stood
     * @param next where it was sent to
     */
    Future<Long> missedBetween(Place from, Place next) {
        if (from.segment() == next.segment()) {
            return Future.succeededFuture(next.offset() - from.offset());
        }
        return client.state(topic)
                .map(
                        state -> {
                            long entries = next.offset();
                            for (int at = from.segment(); at < next.segment(); at++) {
                                long read = at == from.segment() ? from.offset() : 0;
                                entries += Math.max(0, count(state, at) - read);
                            }
                            return entries;
                        });
    }

    private static long count(JsonObject state, int segment) {
        String key = Integer.toString(segment);
        return state.getJsonObject("removed_segments", new JsonObject())
                .getLong(
                        key,
                        state.getJsonObject("sealed_segments", new JsonObject()).getLong(key, 0L));
    }

    /** Where a reader with these options begins. */
    Future<Place> start(TopicReaderOptions options) {
        if (options.getStartTime().isEmpty() && options.getStartOffset().isPresent()) {
            return client.locate(topic, options.getStartOffset().getAsLong());
        }
        return options.getStartTime()
                .map(
                        time ->
                                time.equals(Instant.MAX)
                                        ? client.end(topic)
                                        : client.placeAt(topic, time))
                .orElseGet(
                        () ->
                                Future.succeededFuture(
                                        options.getStarts()
                                                .getOrDefault(
                                                        Partition.of(topic).index(),
                                                        options.getStart())));
    }

    /** False once the server has said that it has no WAIT. */
    boolean canWait() {
        return serverWaits;
    }

    /** As {@link #readFrom}, once there may be more at that place or the time is up. */
    Future<EntryBatch> waitAndReadFrom(Place place, int timeoutMillis) {
        return orElse(
                serverReadsBatches
                        ? client.waitAndRead(topic, place, bytesMax, timeoutMillis)
                        : client.waitFor(topic, place, timeoutMillis)
                                .compose(ready -> fetchFrom(place)),
                () -> {
                    serverWaits = false;
                    return readFrom(place);
                });
    }

    /** What the server answers, or the other way where it does not know the verb. */
    private static <T> Future<T> orElse(Future<T> asked, Supplier<Future<T>> otherWay) {
        return asked.recover(
                failure ->
                        UnsupportedVerb.isCauseOf(failure)
                                ? otherWay.get()
                                : Future.failedFuture(failure));
    }

    private Future<EntryBatch> fetchFrom(Place place) {
        return client.fetch(topic, place.segment(), place.offset())
                .compose(
                        found ->
                                found.map(
                                                entry ->
                                                        Future.succeededFuture(
                                                                new EntryBatch(
                                                                        List.of(entry),
                                                                        new Place(
                                                                                place.segment(),
                                                                                entry
                                                                                        .nextOffset()))))
                                        .orElseGet(() -> afterTheLast(place)));
    }

    private Future<EntryBatch> afterTheLast(Place place) {
        return client.state(topic).map(state -> new EntryBatch(List.of(), nextPlace(state, place)));
    }

    private static Place nextPlace(JsonObject state, Place place) {
        JsonObject sealed = state.getJsonObject("sealed_segments", new JsonObject());
        Long count = sealed.getLong(Integer.toString(place.segment()));
        boolean isReadToItsEnd = count != null && place.offset() >= count;
        return isReadToItsEnd ? new Place(place.segment() + 1, 0) : place;
    }
}
