package io.walrus.node.kafka.data;

import io.vertx.core.Future;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.kafka.api.Brokers;
import io.walrus.node.kafka.api.KafkaRequest;
import io.walrus.node.kafka.api.KafkaServices;
import io.walrus.node.read.TopicOffsets;
import io.walrus.node.storage.EntryHeader;
import io.walrus.node.storage.ReadResult;
import io.walrus.node.storage.RecordSink;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.task.NodeMemory;
import io.walrus.protocol.RecordFormat;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Finds the first record whose producer timestamp is at or after a time, or is the latest.
 *
 * <p>Producer timestamps are in no order, so the search reads the entries. It starts at the append
 * time before which no record can be dated that late, and skips the sealed segments whose latest
 * timestamp it remembers from an earlier search. Any thread may call; the lock guards that memory.
 *
 * <p>A lookup of the maximum timestamp scans the partition. A node remembers the result for each
 * sealed segment until it restarts.
 *
 * <p>{@code offsetsForTimes} scans the entries from {@code message.timestamp.after.max.ms} before
 * the given time. It is slower than Kafka's index, and it can miss a native record whose timestamp
 * lies further ahead.
 */
final class TimestampSearch {

    private static final int SEGMENTS_REMEMBERED_MAX = 10_000;

    /** One read occupies a storage worker for at most this many bytes. */
    private static final int READ_BYTES = 1 << 20;

    /** A record that was found. */
    record Found(long topicOffset, long timestampMillis, int leaderEpoch) {}

    private final KafkaServices services;
    private final Map<StoredSegment, Long> latestBySegment = new LinkedHashMap<>();

    TimestampSearch(KafkaServices services) {
        this.services = services;
    }

    /**
     * Searches a partition.
     *
     * @param end the topic offset at which the search ends
     * @return empty if no record is that late
     */
    CompletionStage<Optional<Found>> find(
            TopicMetadata partition, long end, long timestampMillis, KafkaRequest request) {
        long earliestAppend =
                Math.max(
                        0,
                        timestampMillis
                                - TopicSettings.timestampAfterMillisMax(partition.settings()));
        CompletionStage<CursorPosition> start =
                services.dataPlane()
                        .placeAt(StoredTopic.of(partition), earliestAppend)
                        .recover(
                                refused ->
                                        Future.failedFuture(
                                                Errors.NOT_LEADER_OR_FOLLOWER.exception()))
                        .toCompletionStage();
        return start.thenCompose(
                place -> {
                    long from =
                            TopicOffsets.baseOf(partition, place.segment())
                                            .orElseThrow(Errors.NOT_LEADER_OR_FOLLOWER::exception)
                                    + place.offset();
                    var scan =
                            new Scan(
                                    partition,
                                    Math.max(from, TopicOffsets.startOf(partition)),
                                    end,
                                    timestampMillis,
                                    request);
                    return scan.start();
                });
    }

    /**
     * Finds the first record with the latest timestamp. One scan finds that timestamp, and the
     * second continues from the place where the first one met it.
     *
     * @return empty if no record has a timestamp
     */
    CompletionStage<Optional<Found>> findLatest(
            TopicMetadata partition, long end, KafkaRequest request) {
        var all =
                new Scan(partition, TopicOffsets.startOf(partition), end, Long.MAX_VALUE, request);
        return all.start()
                .thenCompose(
                        found ->
                                found.isPresent() || all.peakMillis < 0
                                        ? CompletableFuture.completedStage(found)
                                        : new Scan(
                                                        partition,
                                                        all.peakFrom,
                                                        end,
                                                        all.peakMillis,
                                                        request)
                                                .start());
    }

    private synchronized long rememberedLatest(StoredSegment segment) {
        return latestBySegment.getOrDefault(segment, Long.MAX_VALUE);
    }

    private synchronized void remember(StoredSegment segment, long latestMillis) {
        latestBySegment.put(segment, latestMillis);
        if (latestBySegment.size() > SEGMENTS_REMEMBERED_MAX) {
            latestBySegment.remove(latestBySegment.keySet().iterator().next());
        }
    }

    private static long timestampOf(ByteBuffer record, int start, long appendedMillis) {
        if ((record.get(start) & RecordFormat.TIMESTAMP) != 0) {
            return RecordFormat.timeAt(record, start + 1);
        }
        long negative = NegativeTimestamps.read(record, start);
        return negative < 0 ? negative : appendedMillis;
    }

    /** One search, which reads on one thread at a time. */
    private final class Scan implements RecordSink {
        private final CompletableFuture<Optional<Found>> result = new CompletableFuture<>();

        private final TopicMetadata partition;
        private final long end;
        private final long wantedMillis;
        private final KafkaRequest request;
        private long next;

        /** The segment that is being read. */
        private SegmentMetadata current;

        private long readBytes;

        /**
         * The latest timestamp in the current segment, and whether that was read from its start.
         */
        private long latestMillis = -1;

        private boolean isFromStart;

        /** The latest timestamp so far, and an offset at or before its first record. */
        private long peakMillis = -1;

        private long peakFrom;

        Scan(
                TopicMetadata partition,
                long from,
                long end,
                long wantedMillis,
                KafkaRequest request) {

            this.partition = partition;
            this.next = from;
            this.current = partition.firstSegment();
            this.end = end;
            this.wantedMillis = wantedMillis;
            this.request = request;
        }

        /** A read from another node arrives as one reply, which needs memory. */
        CompletionStage<Optional<Found>> start() {
            NodeMemory memory = services.memory();
            return request.awaitMemory(
                            memory.budget(NodeMemory.Use.REPLIES),
                            Math.max(READ_BYTES, memory.entryBytesMax()))
                    .thenCompose(
                            reserved ->
                                    reserved.closeAfter(
                                            () -> {
                                                step();
                                                return result;
                                            }));
        }

        void step() {
            while (next < end && request.isConnected()) {
                CursorPosition place = TopicOffsets.placeOf(partition, next).orElseThrow();
                SegmentMetadata segment = partition.segment(place.segment()).orElseThrow();
                long latest =
                        segment.isGivenUp()
                                ? -1
                                : rememberedLatest(StoredSegment.of(partition, segment.number()));
                // The latest record of a trimmed segment may be gone.
                boolean isTrimmedPeak =
                        place.offset() > 0 && latest > peakMillis && wantedMillis == Long.MAX_VALUE;
                if (segment.state() != SegmentState.SEALED
                        || latest >= wantedMillis
                        || isTrimmedPeak) {
                    read(place);
                    return;
                }
                notePeak(latest);
                next += segment.count().orElseThrow() - place.offset();
            }
            result.complete(Optional.empty());
        }

        private void notePeak(long millis) {
            if (millis > peakMillis) {
                peakMillis = millis;
                peakFrom = next;
            }
        }

        private void read(CursorPosition place) {
            long from = next;
            readBytes = 0;
            var unused =
                    services.plane()
                            .reads()
                            .read(partition, place, this)
                            .thenAccept(ended -> afterRead(from, ended))
                            .exceptionally(
                                    failure -> {
                                        result.completeExceptionally(failure);
                                        return null;
                                    });
        }

        private void afterRead(long from, ReadResult ended) {
            if (latestMillis >= wantedMillis) {
                result.complete(
                        Optional.of(new Found(next, latestMillis, Brokers.leaderEpoch(current))));
                return;
            }
            next = TopicOffsets.offsetOf(partition, ended.next()).orElse(from);
            if (next <= from) {
                throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
            }
            if (isFromStart && ended.stop() == ReadResult.Stop.END_OF_SEGMENT) {
                remember(StoredSegment.of(partition, current.number()), latestMillis);
            }
            request.eventLoop().execute(this::step);
        }

        @Override
        public void startSegment(SegmentMetadata segment) {
            current = segment;
            if (next <= segment.baseOffset().orElseThrow()) {
                latestMillis = -1;
                isFromStart = true;
            }
        }

        @Override
        public boolean offer(long offset, long appendedMillis, ByteBuffer stored) {
            if (readBytes >= READ_BYTES) {
                return false;
            }
            int start = EntryHeader.bodyStart(offset, stored);
            long millis =
                    EntryHeader.isRecord(stored)
                            ? timestampOf(stored, start, appendedMillis)
                            : appendedMillis;
            next = current.baseOffset().orElseThrow() + offset;
            latestMillis = Math.max(latestMillis, millis);
            notePeak(millis);
            readBytes += stored.limit() - start + Long.BYTES;
            return latestMillis < wantedMillis;
        }

        @Override
        public int bytesWanted() {
            return READ_BYTES;
        }
    }
}
