package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.PartitionTargets.Target;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.internal.Fields;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The records of one append, and the requests that store them in their partitions. */
final class RecordBatch {

    private static final Comparator<Target> BY_INDEX =
            Comparator.comparingInt(target -> target.partition().index());

    private static final String NO_RECORDS =
            "this node does not support records; upgrade every node, or append at most 2,000 values without keys, headers, times or nulls, and without a tracingPolicy, which adds headers";

    private final String topic;
    private final List<TopicRecord> records;
    private final long bytes;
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
        long sum = 0;
        for (int i = 0; i < this.records.size(); i++) {
            sum += bytesOf(this.records.get(i));
        }
        this.bytes = sum;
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
        return bytes;
    }

    /** Appends all records under the name as it was given. */
    Future<List<RecordPlace>> appendWhole() {
        if (places != null && Arrays.stream(places).anyMatch(Objects::nonNull)) {
            // The topic was recreated with one partition while the other records were being routed
            // again.
            return appendSplit(new PartitionTargets(topic, 1), true);
        }
        return append(
                topic,
                records,
                Fields.NONE,
                first -> new Consecutive(Partition.of(topic), first, records.size()));
    }

    /**
     * Appends the only record.
     *
     * @param targets null to use the name as it was given
     */
    Future<RecordPlace> appendOnly(@Nullable PartitionTargets targets, boolean isChecked) {
        if (targets == null) {
            return append(
                    topic,
                    records,
                    Fields.NONE,
                    place -> new RecordPlace(Partition.of(topic), place));
        }
        Target target = targets.of(KeyedEntry.keyOf(records.get(0)), bytes);
        return append(
                target.name(),
                records,
                isChecked ? targets.fence : Fields.NONE,
                place -> new RecordPlace(target.partition(), place));
    }

    /** Appends all records if the partition ends at this offset, and returns its new end. */
    Future<Long> appendIfAt(long expectedOffset) {
        List<Buffer> entries = entriesOf(records, RecordFormat::encode);
        return sendOrExplain(
                new RecordCommand.AppendIf(topic, 0, 0, 0, expectedOffset, entries),
                "a node runs an earlier release, which does not support conditional appends; nothing was stored, upgrade every node",
                first -> expectedOffset + entries.size());
    }

    /**
     * Appends all records if the key of the first is unchanged, and returns the offset after them.
     *
     * @param partitions the number by which the partition was chosen, or 0 if the caller named it
     */
    Future<Long> appendIfUnchanged(String partition, int partitions, long sinceOffset) {
        List<Buffer> entries = entriesOf(records, RecordFormat::encode);
        return sendOrExplain(
                new RecordCommand.AppendIfUnchanged(
                        partition, 0, 0, 0, partitions, sinceOffset, entries),
                "a node runs an earlier release, which does not support conditions on a key; nothing was stored, upgrade every node",
                first -> first.offset() + entries.size());
    }

    /**
     * Appends each record to its partition. Those without a key stay together. It may be repeated
     * after a refusal of the number of partitions.
     *
     * @param isChecked whether the leaders should check that number
     */
    Future<List<RecordPlace>> appendSplit(PartitionTargets targets, boolean isChecked) {
        @Nullable RecordPlace[] stored = places == null ? new RecordPlace[records.size()] : places;
        places = stored;
        Fields fence = isChecked ? targets.fence : Fields.NONE;
        var parts = new ArrayList<Future<?>>();
        split(targets, stored)
                .forEach((target, some) -> parts.add(appendPart(target, some, fence, stored)));
        return Contexts.onCaller(
                Future.join(parts)
                        .transform(
                                all ->
                                        all.succeeded()
                                                ? Future.succeededFuture(List.of(stored))
                                                : Future.failedFuture(failureOf(parts, stored))));
    }

    private Map<Target, List<Integer>> split(
            PartitionTargets targets, @Nullable RecordPlace[] stored) {
        var indexes = new TreeMap<Target, List<Integer>>(BY_INDEX);
        Target withoutKey = null;
        for (int i = 0; i < records.size(); i++) {
            if (stored[i] != null) {
                continue;
            }
            Buffer key = KeyedEntry.keyOf(records.get(i));
            Target target = key == null && withoutKey != null ? withoutKey : targets.of(key, bytes);
            withoutKey = key == null ? target : withoutKey;
            indexes.computeIfAbsent(target, first -> new ArrayList<>()).add(i);
        }
        return indexes;
    }

    private Future<?> appendPart(
            Target target, List<Integer> indexes, Fields fence, @Nullable RecordPlace[] stored) {
        return append(
                target.name(),
                indexes.stream().map(records::get).toList(),
                fence,
                first -> {
                    var consecutive = new Consecutive(target.partition(), first, indexes.size());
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
    private <T> Future<T> append(
            String name, List<TopicRecord> some, Fields fence, Function<Place, T> result) {
        boolean isPlain = some.size() <= Command.BATCH_ENTRIES_MAX;
        for (int i = 0; isPlain && i < some.size(); i++) {
            isPlain = some.get(i).isPlain();
        }
        if (isPlain) {
            return send.apply(new Command.AppendBatch(name, entriesOf(some, TopicRecord::payload)))
                    .map(result);
        }
        var append = new RecordCommand.Append(name, 0, 0, 0, entriesOf(some, RecordFormat::encode));
        return sendOrExplain(fence.on(append), NO_RECORDS, result);
    }

    private static List<Buffer> entriesOf(
            List<TopicRecord> some, Function<TopicRecord, Buffer> encode) {
        return some.size() == 1
                ? List.of(encode.apply(some.get(0)))
                : some.stream().map(encode).toList();
    }

    private <T> Future<T> sendOrExplain(
            Command.OnTopic command, String ifUnsupported, Function<Place, T> result) {
        return send.apply(command)
                .transform(
                        answer ->
                                answer.succeeded()
                                        ? Future.succeededFuture(result.apply(answer.result()))
                                        : Future.failedFuture(
                                                explained(command, answer.cause(), ifUnsupported)));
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
