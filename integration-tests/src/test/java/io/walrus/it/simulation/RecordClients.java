package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The producers and readers of the records in one partition. They check that every batch is stored
 * once, whole and in order, and that topic offsets are dense and never change.
 */
final class RecordClients {

    /** More than an ordinary frame of the log, or an ordinary request, can hold. */
    private static final int LARGE_BATCH = Command.BATCH_ENTRIES_MAX + 100;

    private record Seen(CursorPosition place, TopicRecord record) {}

    final Clients clients;

    /**
     * Appends pass through a connection's handling of names; other requests use the stored name.
     */
    final String wireName;

    final String topic;

    private final Timeline time;
    private final List<RecordProducer> producers = new ArrayList<>();
    private final List<RecordProducer.Batch> unnumbered = new ArrayList<>();

    /** What any reader has seen so far, by topic offset. */
    private final NavigableMap<Long, Seen> seen = new TreeMap<>();

    private CursorPosition tail = CursorPosition.START;
    private int batchesUntilLarge;

    /** The highest offsets that a TRIM has asked for, and that one has confirmed. */
    private long trimAsked;

    private long trimConfirmed;

    RecordClients(Clients clients, String name, int partition) {
        this.clients = clients;
        this.time = clients.time;
        this.wireName = name + "@" + partition;
        this.topic = new Partition(name, partition).storedName();
        this.batchesUntilLarge = time.chance(0.15) ? time.between(1, 40) : 0;
    }

    RecordProducer newProducer() {
        return newProducer(nativeRoute());
    }

    RecordProducer.Route nativeRoute() {
        return () -> {
            Clients.Session session = clients.connect();
            return Future.succeededFuture(batch -> session.send(batch.request(wireName)));
        };
    }

    RecordProducer newProducer(RecordProducer.Route route) {
        return newProducer(
                route,
                (id, sequence) -> new RecordProducer.Batch("p" + id, id, sequence, batchSize()));
    }

    RecordProducer newProducer(RecordProducer.Route route, RecordProducer.Source source) {
        producers.add(new RecordProducer(this, producers.size() + 1, route, source));
        return producers.get(producers.size() - 1);
    }

    int batchSize() {
        // Single records are frequent, because a node joins them.
        return --batchesUntilLarge == 0 ? LARGE_BATCH : Math.max(1, time.between(-1, 3));
    }

    /** A batch to send once. Whatever the reply, it must be stored completely or not at all. */
    RecordProducer.Batch newUnnumbered() {
        var batch = new RecordProducer.Batch("u" + unnumbered.size(), 0, 0, batchSize());
        unnumbered.add(batch);
        return batch;
    }

    Future<?> appendUnnumbered() {
        RecordProducer.Batch batch = newUnnumbered();
        return clients.connect()
                .send(batch.request(wireName))
                .onSuccess(
                        reply -> {
                            if (reply instanceof Reply.Place place) {
                                batch.place = new CursorPosition(place.segment(), place.offset());
                            }
                        });
    }

    /** Follows the partition with READR. */
    Future<?> follow() {
        return clients.connect()
                .send(readFrom(tail))
                .onSuccess(
                        reply -> {
                            if (reply instanceof Reply.Batch batch) {
                                note(batch);
                                tail = new CursorPosition(batch.nextSegment(), batch.nextOffset());
                            }
                        });
    }

    private RecordCommand.Read readFrom(CursorPosition place) {
        return new RecordCommand.Read(topic, place.segment(), place.offset(), 1 << 20);
    }

    private List<StoredRecord> note(Reply.Batch batch) {
        List<StoredRecord> records = batch.entries().stream().map(StoredRecord::decode).toList();
        long offset = batch.nextOffset() - records.size();
        for (StoredRecord stored : records) {
            var now = new Seen(new CursorPosition(batch.nextSegment(), offset++), stored.record());
            if (stored.topicOffset() != StoredRecord.NO_OFFSET) {
                note(stored.topicOffset(), now);
            }
        }
        return records;
    }

    private void note(long offset, Seen now) {
        Seen before = seen.get(offset);
        if (before == null || isLost(before.place())) {
            seen.put(offset, now);
        } else {
            expect(
                    before.equals(now) || isLost(now.place()),
                    () -> "offset %d was %s, and is now %s".formatted(offset, before, now));
        }
    }

    boolean isLost(CursorPosition place) {
        return clients.lost.hasEntry(topic, place);
    }

    boolean isLost(TopicRecord record) {
        return clients.lost.hasRecord(topic, record);
    }

    /** Returns where a batch was acknowledged, unless it was lost there. */
    @Nullable CursorPosition promisedPlaceOf(RecordProducer.Batch batch) {
        return batch.place == null || isLost(batch.place) ? null : batch.place;
    }

    private Optional<Map.Entry<Long, Seen>> anySeen() {
        return seen.isEmpty()
                ? Optional.empty()
                : Optional.ofNullable(seen.ceilingEntry(time.random().nextLong(seen.lastKey() + 1)))
                        .filter(entry -> !isLost(entry.getValue().place()));
    }

    /** LOCATE must agree with READR, on every node and at any time. */
    Future<?> locate() {
        Optional<Map.Entry<Long, Seen>> entry = anySeen();
        if (entry.isEmpty()) {
            return Future.succeededFuture();
        }
        var locate = new RecordCommand.Locate(topic, entry.get().getKey());
        CursorPosition place = entry.get().getValue().place();
        return clients.connect()
                .send(locate)
                .onSuccess(
                        reply ->
                                expect(
                                        isLost(place) || agrees(reply, locate.topicOffset(), place),
                                        () ->
                                                "%s was answered with %s instead of %s"
                                                        .formatted(locate, reply, place)));
    }

    private boolean agrees(Reply located, long offset, CursorPosition place) {
        return located instanceof Reply.Err err
                ? err.code() != ErrorCode.BAD_REQUEST
                        && (err.code() != ErrorCode.GONE || offset < trimAsked)
                : located.equals(new Reply.Place(place.segment(), place.offset()));
    }

    /**
     * Trims only what the checkpoint covers: a segment that is removed unread loses its producers.
     */
    Future<?> trim() {
        int covered =
                metadata()
                        .producers()
                        .filter(
                                known ->
                                        ProducerHistoryFormat.decode(known.bytes())
                                                .unread()
                                                .isEmpty())
                        .map(ProducerCheckpoint::segment)
                        .orElse(0);
        Optional<Long> offset =
                anySeen()
                        .filter(entry -> entry.getValue().place().segment() <= covered)
                        .map(Map.Entry::getKey);
        if (offset.isEmpty()) {
            return Future.succeededFuture();
        }
        trimAsked = Math.max(trimAsked, offset.get());
        return clients.connect()
                .send(new RecordCommand.Trim(topic, offset.get()))
                .onSuccess(
                        reply -> {
                            if (reply instanceof Reply.Ok) {
                                trimConfirmed = Math.max(trimConfirmed, offset.get());
                            }
                        });
    }

    Future<?> roll() {
        return clients.connect().send(new Command.Roll(topic));
    }

    /** Once the faults are over, a few resends must get every batch acknowledged. */
    void finish() {
        for (RecordProducer producer : producers) {
            for (int tries = 0; tries < 5 && !producer.isDone(); tries++) {
                clients.await(producer.resend());
            }
            if (!producer.isDone()) {
                time.fail("a producer of " + topic + " cannot append after all faults have ended");
            }
        }
    }

    /** Reads the whole partition, and compares it with what the clients were told. */
    void check() {
        long start = metadata().startOffset();
        expect(
                trimConfirmed <= start && start <= trimAsked,
                () ->
                        "it starts at %d after trims to between %d and %d"
                                .formatted(start, trimConfirmed, trimAsked));
        seen.values().removeIf(one -> isLost(one.place()));
        Map<Buffer, Seen> byKey = readAll(start);
        producers.forEach(RecordProducer::checkOrder);
        producers.forEach(producer -> producer.batches.forEach(batch -> check(batch, byKey)));
        unnumbered.forEach(batch -> check(batch, byKey));
    }

    private Map<Buffer, Seen> readAll(long start) {
        Map<Buffer, Seen> byKey = new HashMap<>();
        CursorPosition from = CursorPosition.START;
        while (true) {
            var batch = (Reply.Batch) clients.insist(readFrom(from));
            for (StoredRecord stored : note(batch)) {
                long expected = start + byKey.size();
                expect(
                        stored.topicOffset() == expected,
                        () ->
                                "expected offset %d, found %d"
                                        .formatted(expected, stored.topicOffset()));
                Buffer key = Objects.requireNonNull(stored.record().key());
                expect(
                        byKey.put(key, seen.get(stored.topicOffset())) == null,
                        () -> key + " is stored twice");
            }
            var next = new CursorPosition(batch.nextSegment(), batch.nextOffset());
            if (next.equals(from)) {
                expect(
                        seen.ceilingKey(start + byKey.size()) == null,
                        () -> "records that were read are gone");
                return byKey;
            }
            from = next;
        }
    }

    private void check(RecordProducer.Batch batch, Map<Buffer, Seen> byKey) {
        CursorPosition promised = promisedPlaceOf(batch);
        CursorPosition first = promised == null ? placeOf(batch, byKey) : promised;
        CursorPosition beginning = metadata().beginning();
        for (int i = 0; first != null && i < batch.records.size(); i++) {
            var place = new CursorPosition(first.segment(), first.offset() + i);
            TopicRecord record = batch.records.get(i);
            Seen expected = place.compareTo(beginning) < 0 ? null : new Seen(place, record);
            Seen found = byKey.get(record.key());
            expect(
                    Objects.equals(found, expected),
                    () ->
                            "expected %s of %s at %s, found %s"
                                    .formatted(record.key(), batch, place, found));
        }
    }

    /** Where a batch without an acknowledgement starts, judging by any record of it. */
    private static @Nullable CursorPosition placeOf(
            RecordProducer.Batch batch, Map<Buffer, Seen> byKey) {
        for (int i = 0; i < batch.records.size(); i++) {
            Seen found = byKey.get(batch.records.get(i).key());
            if (found != null) {
                return new CursorPosition(found.place().segment(), found.place().offset() - i);
            }
        }
        return null;
    }

    /** The record that has been read at a topic offset. */
    Optional<TopicRecord> recordAt(long offset) {
        return Optional.ofNullable(seen.get(offset)).map(Seen::record);
    }

    /** The topic offset at which the first record of a batch has been read. */
    OptionalLong offsetOf(RecordProducer.Batch batch) {
        return seen.entrySet().stream()
                .filter(entry -> entry.getValue().record().equals(batch.records.get(0)))
                .mapToLong(Map.Entry::getKey)
                .findFirst();
    }

    Optional<CursorPosition> placeOf(long offset) {
        return TopicOffsets.placeOf(metadata(), offset);
    }

    TopicMetadata metadata() {
        return clients.cluster.consensus.state().topic(topic).orElseThrow();
    }

    void expect(boolean isKept, Supplier<String> otherwise) {
        if (!isKept) {
            time.fail(topic + ": " + otherwise.get());
        }
    }
}
