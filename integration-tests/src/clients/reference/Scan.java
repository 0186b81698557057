import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.Utils;

/** Reads a partition to its end as a consumer does, so the boundaries of batches do not matter. */
final class Scan {

    private static final int BYTES_MAX = 8 << 20;

    /** A delivered record. The checksum covers its timestamp, value and headers. */
    record Row(long offset, long timestamp, String key, boolean isTombstone, int checksum) {
        @Override
        public String toString() {
            return "%d:%s=%s%08x".formatted(offset, key, isTombstone ? "null/" : "", checksum);
        }
    }

    final List<Row> rows = new ArrayList<>();

    /** The kinds of batch that some clients cannot handle. */
    final Set<String> oddBatches = new TreeSet<>();

    private final Topic topic;
    private final int partition;
    private final NavigableMap<Long, Integer> epochs = new TreeMap<>();
    private PartitionData reply;
    private long position;

    Scan(Topic topic, int partition, IsolationLevel isolation) {
        this(topic, partition, topic.start(partition), isolation, BYTES_MAX);
    }

    Scan(Topic topic, int partition, long offset, IsolationLevel isolation, int bytesMax) {
        this.topic = topic;
        this.partition = partition;
        this.position = offset;
        long before;
        do {
            before = position;
            reply =
                    Connections.poll(
                            () -> topic.fetch(partition, position, isolation, bytesMax),
                            data -> isFinal(data, isolation));
            consume();
        } while (position > before);
    }

    /** A Fetch that does not wait may be answered before its records were read. */
    private boolean isFinal(PartitionData data, IsolationLevel isolation) {
        long end =
                isolation == IsolationLevel.READ_COMMITTED
                        ? data.lastStableOffset()
                        : data.highWatermark();
        return data.errorCode() != 0 || FetchResponse.recordsSize(data) > 0 || position >= end;
    }

    boolean isStableBelowStart() {
        return reply.lastStableOffset() < reply.logStartOffset();
    }

    /**
     * Returns the record that a lookup by time, or of the maximum timestamp, has to find below an
     * offset.
     */
    Optional<Row> find(long timestamp, long end) {
        Stream<Row> visible = rows.stream().filter(row -> row.offset() < end);
        return timestamp == ListOffsetsRequest.MAX_TIMESTAMP
                ? visible.reduce((best, row) -> row.timestamp() > best.timestamp() ? row : best)
                : visible.filter(row -> row.timestamp() >= timestamp).findFirst();
    }

    String bounds() {
        return reply.errorCode() != 0
                ? Topic.nameOf(reply.errorCode())
                : "position %d, start %d, stable %d, end %d"
                        .formatted(
                                position,
                                reply.logStartOffset(),
                                reply.lastStableOffset(),
                                reply.highWatermark());
    }

    /** The latest record of each key, which does not depend on how far compaction has got. */
    Collection<Row> table() {
        var latest = new TreeMap<String, Row>();
        rows.forEach(row -> latest.put(row.key(), row));
        latest.values().removeIf(Row::isTombstone);
        return latest.values();
    }

    /** The values of leader epochs differ, so only the order that consumers rely on is compared. */
    String epochOrder() {
        Map<Long, Integer> earlier = topic.epochsRead.get(partition);
        var ends = new HashMap<Integer, Long>();
        int previous = -1;
        for (var read : epochs.entrySet()) {
            long offset = read.getKey();
            int epoch = read.getValue();
            int first = earlier.computeIfAbsent(offset, absent -> epoch);
            if (epoch < Math.max(previous, first)) {
                return "falls from %d to %d at offset %d"
                        .formatted(Math.max(previous, first), epoch, offset);
            }
            for (int known : List.of(first, epoch)) {
                if (ends.computeIfAbsent(known, absent -> topic.endOfEpoch(partition, known))
                        <= offset) {
                    return "epoch %d ends before its offset %d".formatted(known, offset);
                }
            }
            previous = epoch;
        }
        return "in order";
    }

    private void consume() {
        var aborted =
                new ArrayList<>(Objects.requireNonNullElse(reply.abortedTransactions(), List.of()));
        for (RecordBatch batch : FetchResponse.recordsOrFail(reply).batches()) {
            batch.ensureValid();
            Predicate<AbortedTransaction> includesBatch =
                    one ->
                            one.producerId() == batch.producerId()
                                    && one.firstOffset() <= batch.lastOffset();
            if (batch.isControlBatch()) {
                inspectControl(batch);
                aborted.removeIf(includesBatch);
            } else if (!batch.isTransactional() || aborted.stream().noneMatch(includesBatch)) {
                deliver(batch);
            }
            position = Math.max(position, batch.nextOffset());
        }
    }

    private void inspectControl(RecordBatch batch) {
        if (!batch.iterator().hasNext()) {
            oddBatches.add("control batch without a record");
        }
    }

    private void deliver(RecordBatch batch) {
        for (var record : batch) {
            if (record.offset() >= position) {
                int checksum =
                        Objects.hash(
                                record.timestamp(),
                                record.value(),
                                Arrays.hashCode(record.headers()));
                rows.add(
                        new Row(
                                record.offset(),
                                record.timestamp(),
                                Utils.utf8(record.key()),
                                !record.hasValue(),
                                checksum));
                epochs.put(record.offset(), batch.partitionLeaderEpoch());
            }
        }
    }
}
