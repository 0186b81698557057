package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.report.TopicState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Reads on from a place: in batches, and on servers that cannot do that entry by entry, asking the
 * topic's state at the end of a segment whether it is sealed there. One context.
 */
final class BatchSource {

    private final VerbClient client;
    private String topic;
    private final int bytesMax;
    private boolean serverReadsBatches = true;
    private boolean serverWaits = true;

    /**
     * A reader with ends is ordered by time. False once the server has said that it has no READT.
     */
    private boolean asksForTimes;

    BatchSource(VerbClient client, String topic, TopicReaderOptions options) {
        this.client = client;
        this.topic = topic;
        this.bytesMax = Math.min(options.getReadBytesMax(), FrameParser.FRAME_BYTES_MAX_CEILING);
        this.asksForTimes = !options.getEnds().isEmpty();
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
    Future<FoundEntries> readFrom(Place place) {
        if (!serverReadsBatches) {
            return fetchFrom(place);
        }
        return orElse(
                asksForTimes
                        ? client.readFrom(topic, place, bytesMax).compose(this::withTimes)
                        : client.readFrom(topic, place, bytesMax),
                () -> {
                    serverReadsBatches = false;
                    return fetchFrom(place);
                });
    }

    /** Returns the place of the next entry, or the place where the read has stopped. */
    Future<Place> firstEntryFrom(Place place) {
        return client.readRecords(topic, place, 1)
                .map(
                        batch ->
                                batch.entries().isEmpty()
                                        ? batch.next()
                                        : batch.entries().get(0).place());
    }

    /** A server without records reports the append times only in a request of their own. */
    private Future<FoundEntries> withTimes(FoundEntries found) {
        EntryBatch batch = found.batch();
        if (batch.entries().isEmpty() || batch.entries().get(0).stored().appendedMillis() >= 0) {
            return Future.succeededFuture(found);
        }
        Place first = batch.entries().get(0).place();
        var read = new Command.ReadTimed(topic, first.segment(), first.offset(), bytesMax);
        return client.send(read)
                .map(
                        reply -> {
                            if (reply instanceof Reply.Batch timed && !timed.entries().isEmpty()) {
                                return withTimes(batch, timed.entries());
                            }
                            if (reply instanceof Reply.Err err && err.code() != ErrorCode.GONE) {
                                Replies.acceptedOrUnsupported(read, err);
                                asksForTimes = false;
                            }
                            return found;
                        });
    }

    /** Keeps the entries that both replies have. Such a server has no holes. */
    private static FoundEntries withTimes(EntryBatch batch, List<Buffer> timed) {
        var entries = new ArrayList<Entry>();
        for (Entry entry :
                batch.entries().subList(0, Math.min(batch.entries().size(), timed.size()))) {
            var stored =
                    new StoredRecord(
                            timed.get(entries.size()).getLong(0),
                            StoredRecord.NO_OFFSET,
                            entry.record());
            entries.add(Entry.of(entry.segment(), entry.offset(), entry.partition(), stored));
        }
        Entry last = entries.get(entries.size() - 1);
        return FoundEntries.of(entries, new Place(last.segment(), last.nextOffset()));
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
        return client.topicState(topic)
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

    private static long count(TopicState state, int segment) {
        return state.removedSegments()
                .getOrDefault(segment, state.sealedSegments().getOrDefault(segment, 0L));
    }

    /** Where a reader with these options begins. */
    Future<Place> start(TopicReaderOptions options) {
        if (options.getStartTime().isEmpty() && options.getStartOffset().isPresent()) {
            return client.locate(topic, options.getStartOffset().getAsLong());
        }
        return options.getStartTime()
                .map(time -> client.placeAt(topic, time))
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
    Future<FoundEntries> waitAndReadFrom(Place place, int timeoutMillis) {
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

    private Future<FoundEntries> fetchFrom(Place place) {
        return client.fetchPayload(topic, place.segment(), place.offset())
                .compose(
                        found -> {
                            if (found.isEmpty()) {
                                return afterTheLast(place);
                            }
                            var next = new Place(place.segment(), found.get().nextOffset());
                            return Future.succeededFuture(
                                    FoundEntries.of(List.of(found.get()), next));
                        });
    }

    private Future<FoundEntries> afterTheLast(Place place) {
        return client.topicState(topic)
                .map(state -> FoundEntries.of(List.of(), nextPlace(state, place)));
    }

    private static Place nextPlace(TopicState state, Place place) {
        Long count = state.sealedSegments().get(place.segment());
        boolean isReadToItsEnd = count != null && place.offset() >= count;
        return isReadToItsEnd ? new Place(place.segment() + 1, 0) : place;
    }
}
