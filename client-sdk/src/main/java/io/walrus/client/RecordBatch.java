package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.internal.PartitionFence;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The records of one append, and the requests that store them in their partitions. */
final class RecordBatch {

    private final String topic;
    private final List<TopicRecord> records;
    private final Function<Command.OnTopic, Future<Place>> send;

    /** The records that {@link #appendSplit} has stored, which a repetition leaves out. */
    private @Nullable RecordPlace @Nullable [] places;

    /**
     * @param send sends an append, and returns the place of its first entry
     */
    RecordBatch(
            String topic,
            List<TopicRecord> records,
            Function<Command.OnTopic, Future<Place>> send) {
        if (records.isEmpty() || records.size() > RecordCommand.BATCH_RECORDS_MAX) {
            throw new IllegalArgumentException(
                    "an append must have 1 to %d records, got %d"
                            .formatted(RecordCommand.BATCH_RECORDS_MAX, records.size()));
        }
        this.topic = topic;
        this.records = List.copyOf(records);
        this.send = send;
    }

    /** Returns the approximate size of a record, in bytes. For a plain one, it is exact. */
    static long bytesOf(TopicRecord record) {
        long bytes = length(record.key()) + length(record.value());
        if (!record.isPlain()) {
            bytes += 2 * Long.BYTES;
            for (TopicRecord.Header header : record.headers()) {
                bytes += 2 + header.name().length() + length(header.value());
            }
        }
        return bytes;
    }

    long bytes() {
        long bytes = 0;
        for (TopicRecord record : records) {
            bytes += bytesOf(record);
        }
        return bytes;
    }

    /** Appends all records under the name as it was given. */
    Future<List<RecordPlace>> appendWhole() {
        if (places != null && Arrays.stream(places).anyMatch(Objects::nonNull)) {
            // The topic was recreated with one partition while the other records were being routed
            // again.
            return appendSplit(new PartitionCounts.Known(1, 0, new Partitioner(), null), true);
        }
        return append(topic, records, 0)
                .map(first -> new Consecutive(Partition.of(topic), first, records.size()));
    }

    /** Appends all records if the partition ends at this offset, and returns its new end. */
    Future<Long> appendIfAt(long expectedOffset) {
        List<Buffer> entries = records.stream().map(RecordFormat::encode).toList();
        return sendOrExplain(
                        new RecordCommand.AppendIf(topic, 0, 0, 0, expectedOffset, entries),
                        "a node runs an earlier release, which does not support conditional appends; nothing was stored, upgrade every node")
                .map(expectedOffset + entries.size());
    }

    /**
     * Appends all records if the key of the first is unchanged, and returns the offset after them.
     *
     * @param partitions the number by which the partition was chosen, or 0 if the caller named it
     */
    Future<Long> appendIfUnchanged(String partition, int partitions, long sinceOffset) {
        List<Buffer> entries = records.stream().map(RecordFormat::encode).toList();
        return sendOrExplain(
                        new RecordCommand.AppendIfUnchanged(
                                partition, 0, 0, 0, partitions, sinceOffset, entries),
                        "a node runs an earlier release, which does not support conditions on a key; nothing was stored, upgrade every node")
                .map(first -> first.offset() + entries.size());
    }

    /**
     * Appends each record to its partition. Those without a key stay together. It may be repeated
     * after a refusal of the number of partitions.
     *
     * @param isChecked whether the leaders should check that number
     */
    Future<List<RecordPlace>> appendSplit(PartitionCounts.Known known, boolean isChecked) {
        @Nullable RecordPlace[] stored = places == null ? new RecordPlace[records.size()] : places;
        places = stored;
        int routedBy = isChecked ? known.count() : 0;
        var parts = new ArrayList<Future<?>>();
        split(known, stored)
                .forEach(
                        (index, some) ->
                                parts.add(
                                        appendPart(
                                                new Partition(topic, index),
                                                some,
                                                routedBy,
                                                stored)));
        return Contexts.onCaller(
                Future.join(parts)
                        .transform(
                                all ->
                                        all.succeeded()
                                                ? Future.succeededFuture(List.of(stored))
                                                : Future.failedFuture(failureOf(parts, stored))));
    }

    private Map<Integer, List<Integer>> split(
            PartitionCounts.Known known, @Nullable RecordPlace[] stored) {
        var indexes = new HashMap<Integer, List<Integer>>();
        int withoutKey = -1;
        for (int i = 0; i < records.size(); i++) {
            if (stored[i] != null) {
                continue;
            }
            Buffer key = KeyedEntry.keyOf(records.get(i));
            if (key == null && withoutKey < 0) {
                withoutKey = known.sticky().withoutKey(bytes(), known.count());
            }
            int partition = key == null ? withoutKey : Partitioner.ofKey(key, known.count());
            indexes.computeIfAbsent(partition, first -> new ArrayList<>()).add(i);
        }
        return indexes;
    }

    private Future<?> appendPart(
            Partition partition,
            List<Integer> indexes,
            int routedBy,
            @Nullable RecordPlace[] stored) {
        return append(partition.name(), indexes.stream().map(records::get).toList(), routedBy)
                .map(
                        first -> {
                            var consecutive = new Consecutive(partition, first, indexes.size());
                            for (int i = 0; i < indexes.size(); i++) {
                                stored[indexes.get(i)] = consecutive.get(i);
                            }
                            return first;
                        });
    }

    /**
     * The router repeats the append if only the number of partitions was refused. For the caller,
     * repeating it is safe only if no part of it was stored.
     */
    private static Throwable failureOf(List<Future<?>> parts, @Nullable RecordPlace[] stored) {
        List<Throwable> failures =
                parts.stream().filter(Future::failed).map(Future::cause).toList();
        Throwable first =
                failures.stream()
                        .filter(one -> !PartitionCounts.isPartitioned(one))
                        .findFirst()
                        .orElse(null);
        if (first == null) {
            return failures.get(0);
        }
        boolean isPartial =
                Arrays.stream(stored).anyMatch(Objects::nonNull)
                        || (parts.size() > 1
                                && failures.stream()
                                        .anyMatch(
                                                one -> WalrusClientException.mayHaveHappened(one)));
        return isPartial && first instanceof WalrusClientException known
                ? WalrusClientException.partlyStored(known)
                : first;
    }

    /** Plain records use the verb that nodes of every release know. */
    private Future<Place> append(String name, List<TopicRecord> some, int routedBy) {
        boolean isPlain = some.size() <= Command.BATCH_ENTRIES_MAX;
        for (int i = 0; isPlain && i < some.size(); i++) {
            isPlain = some.get(i).isPlain();
        }
        var entries = new ArrayList<Buffer>(some.size());
        for (TopicRecord record : some) {
            entries.add(isPlain ? record.payload() : RecordFormat.encode(record));
        }
        if (isPlain) {
            return send.apply(new Command.AppendBatch(name, entries));
        }
        return sendOrExplain(
                PartitionFence.on(new RecordCommand.Append(name, 0, 0, 0, entries), routedBy),
                "this node does not support records; upgrade every node, or append at most 2,000 values without keys, headers, times or nulls, and without a tracingPolicy, which adds headers");
    }

    private Future<Place> sendOrExplain(Command.OnTopic command, String ifUnsupported) {
        return send.apply(command)
                .recover(
                        failure -> Future.failedFuture(explained(command, failure, ifUnsupported)));
    }

    private static Throwable explained(Command command, Throwable failure, String ifUnsupported) {
        return WalrusClientException.hasCode(failure, ErrorCode.NO_COMMAND)
                ? WalrusClientException.refused(
                        command, new Reply.Err(ErrorCode.UNSUPPORTED, ifUnsupported))
                : failure;
    }

    private static long length(@Nullable Buffer bytes) {
        return bytes == null ? 0 : bytes.length();
    }

    /** The places of records that are stored next to each other, computed on demand. */
    private static final class Consecutive extends AbstractList<RecordPlace> {
        private final Partition partition;
        private final Place first;
        private final int size;

        Consecutive(Partition partition, Place first, int size) {
            this.partition = partition;
            this.first = first;
            this.size = size;
        }

        @Override
        public RecordPlace get(int index) {
            return new RecordPlace(
                    partition,
                    new Place(first.segment(), first.offset() + Objects.checkIndex(index, size)));
        }

        @Override
        public int size() {
            return size;
        }
    }
}
