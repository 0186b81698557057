package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.TopicRecord;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** A Kafka consumer of one partition, which commits its position for a group of its own. */
final class KafkaReader {

    private static final int FINAL_STEPS_MAX = 200;

    final KafkaCommits commits;

    private final KafkaPartition partition;
    private final Timeline time;

    /** Is closed after an error, so that the consumer looks for the leader again. */
    private Optional<KafkaLink> leader = Optional.empty();

    /** The fetch session on that connection, and what it last knew of this consumer. */
    private FetchMetadata session = FetchMetadata.LEGACY;

    private long sessionPosition;
    private long sessionEnd;

    private long position;
    private boolean isAtEnd;

    /** The leader epoch of the record before the position; -1 if that is not known. */
    private int epoch = -1;

    /** The group has consumed, or found trimmed, everything before this offset. */
    private long consumedEnd;

    /** Takes effect at the next poll, since a fetch may be in flight. */
    private OptionalLong resumeAt = OptionalLong.empty();

    /** The position takes account of the writes that were lost before this moment. */
    private long positionMoment;

    KafkaReader(KafkaPartition partition, String group) {
        this.partition = partition;
        this.time = partition.time;
        this.commits = new KafkaCommits(partition, group);
    }

    /** Joins its group before it commits, and resumes at the committed offset after each join. */
    KafkaMember subscribe() {
        return commits.subscribe(offset -> resumeAt = OptionalLong.of(Math.max(0, offset)));
    }

    private void resume(long committed) {
        consumedEnd = Math.max(consumedEnd, position);
        partition.expect(
                committed <= consumedEnd,
                () ->
                        "a group resumes at %d, but has consumed only up to %d"
                                .formatted(committed, consumedEnd));
        resumeAt = OptionalLong.empty();
        position = committed;
        positionMoment = 0;
        epoch = -1;
    }

    /** Later records reuse the offsets of lost ones, so the consumer moves back to them. */
    private void rewindAfterLoss() {
        long firstLost = partition.firstLostSince(positionMoment);
        positionMoment = time.moment();
        if (firstLost < position) {
            consumedEnd = Math.max(consumedEnd, position);
            position = firstLost;
            epoch = -1;
        }
    }

    /** A reply to a request for offsets that were lost meanwhile is dropped. */
    private boolean isCurrent() {
        return partition.firstLostSince(positionMoment) >= position;
    }

    long position() {
        return position;
    }

    /** Fetches once, or first finds the leader and validates its position there. */
    Future<?> poll() {
        resumeAt.ifPresent(this::resume);
        rewindAfterLoss();
        if (leader.filter(KafkaLink::isOpen).isPresent()) {
            return fetch(leader.get());
        }
        return partition
                .connectToLeader()
                .compose(
                        found -> {
                            leader = found;
                            session =
                                    time.chance(0.7) ? FetchMetadata.INITIAL : FetchMetadata.LEGACY;
                            return found.filter(link -> epoch >= 0)
                                    .map(this::validate)
                                    .orElseGet(Future::succeededFuture);
                        });
    }

    Future<?> commit() {
        return commits.step(position);
    }

    /** Kafka's consumers rewind or fail if the epoch of their last record ends before it. */
    private Future<Void> validate(KafkaLink link) {
        var request = endOfEpoch(partition.topic, partition.index, epoch);
        return link.send(request, 4, OffsetForLeaderEpochResponseData.class)
                .onSuccess(reply -> reply.ifPresent(this::checkEndOfEpoch))
                .mapEmpty();
    }

    static OffsetForLeaderEpochRequestData endOfEpoch(String topic, int index, int epoch) {
        var wanted =
                new OffsetForLeaderEpochRequestData.OffsetForLeaderPartition()
                        .setPartition(index)
                        .setLeaderEpoch(epoch);
        var request = new OffsetForLeaderEpochRequestData();
        request.topics()
                .add(
                        new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic()
                                .setTopic(topic)
                                .setPartitions(List.of(wanted)));
        return request;
    }

    private void checkEndOfEpoch(OffsetForLeaderEpochResponseData reply) {
        long end = reply.topics().iterator().next().partitions().get(0).endOffset();
        partition.expect(
                end < 0 || end >= position || !isCurrent(),
                () ->
                        "epoch %d ends at %d, but a consumer has read it up to %d"
                                .formatted(epoch, end, position));
    }

    private Future<Void> fetch(KafkaLink link) {
        var wanted =
                new FetchRequestData.FetchPartition()
                        .setPartition(partition.index)
                        .setFetchOffset(position)
                        .setPartitionMaxBytes(time.oneOf(List.of(200, 1 << 20)));
        var request =
                new FetchRequestData()
                        .setMinBytes(time.oneOf(List.of(1, 300)))
                        .setMaxWaitMs(time.oneOf(List.of(0, 500)))
                        .setTopics(
                                List.of(
                                        new FetchRequestData.FetchTopic()
                                                .setTopic(partition.topic)
                                                .setPartitions(List.of(wanted))));
        request.setSessionId(session.sessionId()).setSessionEpoch(session.epoch());
        if (!session.isFull() && position == sessionPosition) {
            request.setTopics(List.of());
        }
        sessionPosition = position;
        BiConsumer<Long, TopicRecord> sink = partition.startFetch(link.nodeId);
        return link.send(request, 12, FetchResponseData.class)
                .compose(
                        reply ->
                                reply.isEmpty()
                                        ? Future.succeededFuture()
                                        : fetched(link, reply.get(), sink));
    }

    private Future<Void> fetched(
            KafkaLink link, FetchResponseData reply, BiConsumer<Long, TopicRecord> sink) {
        if (!isCurrent()) {
            link.close();
            return Future.succeededFuture();
        }
        if (reply.errorCode() != Errors.NONE.code()) {
            partition.expect(
                    reply.errorCode() == Errors.FETCH_SESSION_ID_NOT_FOUND.code(),
                    () -> "a fetch in a session got " + reply);
            session = FetchMetadata.INITIAL;
            return Future.succeededFuture();
        }
        if (reply.sessionId() != FetchMetadata.INVALID_SESSION_ID) {
            session = new FetchMetadata(reply.sessionId(), session.epoch() + 1);
        }
        if (reply.responses().isEmpty()) {
            isAtEnd = position >= sessionEnd;
            return Future.succeededFuture();
        }
        FetchResponseData.PartitionData result = reply.responses().get(0).partitions().get(0);
        if (result.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
            return reset(link);
        }
        if (result.errorCode() != Errors.NONE.code()) {
            link.close();
            return partition.records.clients.sleep(KafkaPartition.BACKOFF_MILLIS);
        }
        for (RecordBatch batch : FetchResponse.recordsOrFail(result).batches()) {
            batch.ensureValid();
            advanceEpoch(batch.partitionLeaderEpoch());
            // librdkafka gets a marker in place of the last hole, and does not deliver it.
            if (!batch.isControlBatch()) {
                batch.forEach(
                        record -> {
                            skipTo(record.offset());
                            sink.accept(position++, decode(record));
                        });
            }
            // A batch may end with holes, or have nothing else.
            skipTo(batch.nextOffset());
        }
        partition.expect(
                result.highWatermark() >= position,
                () ->
                        "the partition ends at %d, but a consumer is at %d"
                                .formatted(result.highWatermark(), position));
        sessionEnd = result.highWatermark();
        isAtEnd = position >= sessionEnd;
        return Future.succeededFuture();
    }

    private void advanceEpoch(int next) {
        partition.expect(
                next >= epoch,
                () ->
                        "the leader epoch fell from %d to %d at offset %d"
                                .formatted(epoch, next, position));
        epoch = next;
    }

    private void skipTo(long offset) {
        partition.expect(
                offset >= position,
                () -> "a consumer at %d got offset %d".formatted(position, offset));
        if (offset > position) {
            partition.skip(position, offset);
        }
        position = offset;
    }

    /** Only a trim may take a consumer's position out of range. */
    private Future<Void> reset(KafkaLink link) {
        long start = partition.records.metadata().startOffset();
        partition.expect(
                position < start,
                () ->
                        "offset %d is out of range, but the partition starts at %d"
                                .formatted(position, start));
        var wanted =
                new ListOffsetsRequestData.ListOffsetsPartition()
                        .setPartitionIndex(partition.index)
                        .setTimestamp(ListOffsetsRequest.EARLIEST_TIMESTAMP);
        var request =
                new ListOffsetsRequestData()
                        .setTopics(
                                List.of(
                                        new ListOffsetsRequestData.ListOffsetsTopic()
                                                .setName(partition.topic)
                                                .setPartitions(List.of(wanted))));
        return link.send(request, 6, ListOffsetsResponseData.class)
                .onSuccess(
                        reply ->
                                reply.map(data -> data.topics().get(0).partitions().get(0).offset())
                                        .filter(earliest -> earliest >= 0)
                                        .ifPresent(this::resetTo))
                .mapEmpty();
    }

    private void resetTo(long earliest) {
        long start = partition.records.metadata().startOffset();
        partition.expect(
                earliest <= start,
                () ->
                        "the earliest offset is reported as %d instead of %d"
                                .formatted(earliest, start));
        position = earliest;
        epoch = -1;
    }

    /** Reads to the end, checks the last commit, and commits once more. */
    void finish() {
        isAtEnd = false;
        long reportedEnd = partition.reportedEnd();
        insist("reach the end", () -> poll().map(polled -> isAtEnd && position >= reportedEnd));
        insist("read its committed offset", commits::verify);
        insist("commit", () -> commits.commitAtEnd(position));
        leader.ifPresent(KafkaLink::close);
    }

    private void insist(String goal, Supplier<Future<Boolean>> attempt) {
        for (int step = 0; step < FINAL_STEPS_MAX; step++) {
            if (partition.records.clients.await(attempt.get())) {
                return;
            }
        }
        time.fail("a Kafka consumer cannot %s after all faults have ended".formatted(goal));
    }

    static TopicRecord decode(Record record) {
        TopicRecord read =
                TopicRecord.of(bufferOf(record.value()))
                        .withKey(bufferOf(record.key()))
                        .withTimestamp(Instant.ofEpochMilli(record.timestamp()));
        for (Header header : record.headers()) {
            read = read.withHeader(header.key(), Buffer.buffer(header.value()));
        }
        return read;
    }

    private static @Nullable Buffer bufferOf(@Nullable ByteBuffer bytes) {
        return bytes == null ? null : Buffer.buffer(Utils.toArray(bytes));
    }
}
