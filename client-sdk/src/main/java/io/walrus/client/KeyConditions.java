package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.TopicRecord;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Routes the reads of a key, and the appends with a condition on it.
 *
 * <p>An append is routed by the number of partitions under which its offset was read, and the
 * leader refuses it if the topic has grown since. This class remembers that number for its latest
 * offsets, unless they {@linkplain KeyOffset contain} it. Any other offset is accepted only if it
 * cannot belong to a former partition, and the key has no record there.
 *
 * <p>The leader cannot see a key's {@link LateRecords}, so the client looks for new ones before it
 * appends. It misses those that arrive between the two requests. Thread-safe.
 */
final class KeyConditions {
    private static final int OFFSETS_MAX = 10_000;
    private static final int CHECKS_MAX = 65_536;

    private record Returned(String topic, String key, long offset) {
        /** It is shorter than a digest, so that the two cannot be confused. */
        private static final int KEPT_KEY_BYTES_MAX = 32;

        /** Keys may be large, and many get the same offset, so a short hash would confuse them. */
        Returned(String topic, Buffer key, long offset) {
            this(
                    topic,
                    key.length() <= KEPT_KEY_BYTES_MAX
                            ? key.toString(StandardCharsets.ISO_8859_1)
                            : UUID.nameUUIDFromBytes(key.getBytes()).toString(),
                    offset);
        }
    }

    private final PartitionCounts counts;
    private final KeyRequests reads;
    private final KeyRequests checks;
    private final TopicLayouts layouts;

    /** The appends that wait for a check, or have done so. */
    private final Set<Future<?>> delayed = ConcurrentHashMap.newKeySet();

    /** Oldest first, and guarded by its own lock. */
    private final Map<Returned, KeyOffset> positions = new LinkedHashMap<>();

    /**
     * @param checks sends the requests that an append waits for, which must not wait for appends
     */
    KeyConditions(PartitionCounts counts, KeyRequests reads, KeyRequests checks) {
        this.counts = counts;
        this.reads = reads;
        this.checks = checks;
        this.layouts = new TopicLayouts(counts);
    }

    /** Checks the arguments of an append, and gives its key to the records that have none. */
    static List<TopicRecord> checked(Buffer key, long sinceOffset, List<TopicRecord> records) {
        Objects.requireNonNull(key, "key");
        if (sinceOffset < 0) {
            throw new IllegalArgumentException(
                    "sinceOffset must be at least 0, got " + sinceOffset);
        }
        List<TopicRecord> keyed =
                records.stream().map(one -> one.key() == null ? one.withKey(key) : one).toList();
        if (!keyed.isEmpty() && !key.equals(keyed.get(0).key())) {
            throw new IllegalArgumentException(
                    "the first record must have the key of the condition, but has another one");
        }
        return keyed;
    }

    /**
     * Reads a key.
     *
     * @param count the known number of partitions, which is 1 for the name of a partition
     */
    Future<KeyLoad.Result> load(KeyQuery query, int count) {
        int countMin =
                TopicName.hasPartition(query.topic())
                        ? 1
                        : Math.max(count, query.position().partitions());
        return (countMin == 1 ? loadFromOne(query) : loadPartitioned(query, countMin, 0))
                .map(
                        result -> {
                            if (result.isPlain() && !query.isPaged()) {
                                remember(query.topic(), query.key(), result.next());
                            }
                            return result;
                        });
    }

    /** A node refuses the plain name if the topic has grown. */
    private Future<KeyLoad.Result> loadFromOne(KeyQuery query) {
        KeyOffset from = query.position();
        long gapsFrom = query.acceptsGaps() ? 0 : KeyRead.NO_END;
        return new KeyRead(reads, query.key(), query.pageBytes())
                .read(
                        new KeyRead.Range(
                                query.topic(), from.offset(), KeyRead.NO_END, gapsFrom, 0, 0))
                .map(
                        part ->
                                new KeyLoad.Result(
                                        part.entries(),
                                        query.topic(),
                                        new KeyOffset(part.nextOffset(), 1, 0),
                                        true,
                                        part.isFull() ? KeyLoad.Stop.PAGE_FULL : KeyLoad.Stop.END));
    }

    private Future<KeyLoad.Result> loadPartitioned(KeyQuery query, int countMin, int tried) {
        Supplier<Future<KeyLoad.Result>> again =
                () ->
                        TopicLayouts.retry(
                                query.topic(),
                                tried,
                                reads,
                                next -> loadPartitioned(query, countMin, next));
        return layouts.cached(query.topic(), countMin, query.key(), reads)
                .compose(
                        layout -> {
                            KeyOffset recalled =
                                    recall(query.topic(), query.key(), query.position());
                            Future<KeyLoad.Result> loaded =
                                    new KeyLoad(layout, reads, query.key()).run(query, recalled);
                            return isCurrent(layout, loaded)
                                    .compose(isCurrent -> isCurrent ? loaded : again.get());
                        });
    }

    /**
     * The key's newest records may be in a new partition. If the reads do not check that, another
     * request does so beside them.
     */
    private Future<Boolean> isCurrent(TopicLayout layout, Future<?> loaded) {
        if (!layout.isChecked) {
            return layouts.confirm(layout, reads);
        }
        return loaded.transform(
                outcome -> {
                    if (outcome.succeeded()) {
                        layout.confirmedNanos = System.nanoTime();
                        return Future.succeededFuture(true);
                    }
                    if (counts.learnFrom(layout.topic, outcome.cause())) {
                        counts.forget(layout);
                        return Future.succeededFuture(false);
                    }
                    return layouts.confirm(layout, reads);
                });
    }

    /** Sends a batch, as a {@link PartitionRouter.Append}. */
    Future<Long> send(
            String topic,
            Buffer key,
            long sinceOffset,
            RecordBatch batch,
            PartitionCounts.@Nullable Known known) {
        if (TopicName.hasPartition(topic)) {
            return batch.appendIfUnchanged(topic, 0, sinceOffset);
        }
        if (known == null) {
            KeyOffset since = KeyOffset.decode(sinceOffset);
            // The offset of a grown topic makes the node name the number of partitions.
            return sendTo(
                    topic,
                    key,
                    new KeyOffset(since.partitions() == 1 ? since.offset() : sinceOffset, 1),
                    batch);
        }
        if (delayed.size() >= CHECKS_MAX) {
            return Future.failedFuture(
                    WalrusClientException.notSent(
                            WalrusClientException.Kind.OVERLOADED,
                            CHECKS_MAX
                                    + " conditional appends are already waiting for their partitions; wait for some to complete before sending more",
                            null));
        }
        KeyOffset since = recall(topic, key, KeyOffset.decode(sinceOffset));
        Future<Integer> routed =
                layouts.recent(topic, Math.max(known.count(), since.partitions()), key, checks)
                        .compose(layout -> countFor(layout, key, since));
        boolean isDelayed = !routed.isComplete();
        Future<Long> appended =
                Contexts.onCaller(routed)
                        .compose(
                                count ->
                                        sendTo(
                                                new Partition(topic, Partitioner.ofKey(key, count))
                                                        .name(),
                                                key,
                                                new KeyOffset(
                                                        since.offset(), count, since.lateRecords()),
                                                batch));
        if (isDelayed) {
            delayed.add(appended);
            appended.onComplete(done -> delayed.remove(appended));
        }
        return appended;
    }

    /** Completes once no append is still to be sent. */
    Future<?> drain() {
        return Future.join(List.copyOf(delayed)).otherwiseEmpty();
    }

    /** A writer that may not read the topic gets the check of the current partition alone. */
    private Future<Integer> countFor(TopicLayout layout, Buffer key, KeyOffset since) {
        int count = layout.growth.count();
        boolean hasGrown = layout.growth.counts().size() > 1;
        if (since.partitions() > 0 && (since.partitions() != count || !hasGrown)) {
            return Future.succeededFuture(Math.min(count, since.partitions()));
        }
        var load = new KeyLoad(layout, checks, key);
        return load.coversFormerPartitions(since)
                .recover(KeyConditions::coversAfter)
                .compose(
                        isValid ->
                                isValid
                                        ? Future.succeededFuture(count)
                                        : refuse(load.partition(), since.offset()));
    }

    private static Future<Boolean> coversAfter(Throwable failure) {
        if (WalrusClientException.hasCode(failure, ErrorCode.FORBIDDEN)) {
            return Future.succeededFuture(true);
        }
        return WalrusClientException.hasCode(failure, ErrorCode.GONE)
                ? Future.succeededFuture(false)
                : Future.failedFuture(failure);
    }

    private Future<Integer> refuse(String partition, long offset) {
        String why =
                "the key may have records in the partition that it had before partitions were added, which offset %s does not cover; nothing was stored, so read the key again, or name %s to check only that partition"
                        .formatted(offset, partition);
        return checks.endOf(partition)
                .compose(end -> Future.failedFuture(OffsetConflictException.of(why, offset, end)));
    }

    private Future<Long> sendTo(String name, Buffer key, KeyOffset since, RecordBatch batch) {
        String topic = Partition.of(name).topic();
        return batch.appendIfUnchanged(name, since.partitions(), since.offset())
                .map(
                        end -> {
                            remember(
                                    topic,
                                    key,
                                    new KeyOffset(end, since.partitions(), since.lateRecords()));
                            return end;
                        })
                .recover(failure -> afterLearningFrom(topic, failure));
    }

    private void remember(String topic, Buffer key, KeyOffset offset) {
        var returned = new Returned(topic, key, offset.offset());
        synchronized (positions) {
            positions.put(returned, offset);
            if (positions.size() > OFFSETS_MAX) {
                positions.remove(positions.keySet().iterator().next());
            }
        }
    }

    private KeyOffset recall(String topic, Buffer key, KeyOffset position) {
        if (position.partitions() > 0) {
            return position;
        }
        var returned = new Returned(topic, key, position.offset());
        synchronized (positions) {
            return positions.getOrDefault(returned, position);
        }
    }

    /** The caller's next read must find the key's new partition. */
    private Future<Long> afterLearningFrom(String topic, Throwable failure) {
        counts.forgetIfDeleted(topic, failure);
        return failure instanceof OffsetConflictException conflict && conflict.hasTopicGrown()
                ? counts.lookUp(topic).transform(counted -> Future.failedFuture(failure))
                : Future.failedFuture(failure);
    }
}
