package io.walrus.internal;

import io.walrus.protocol.Partition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * The offsets that wait for the outcome of their transactions. As in Kafka, the offset that was
 * sent last wins, whichever is committed last. Not thread-safe.
 */
public final class PendingOffsets {

    /** What an offset is committed for. */
    public record OffsetKey(String group, Partition partition) {
        public static OffsetKey of(CommittedOffset offset) {
            return new OffsetKey(offset.group(), offset.partition());
        }
    }

    /** By transaction, in the order in which they were sent. */
    private final Map<OffsetKey, Map<Long, CommittedOffset>> byKey = new LinkedHashMap<>();

    private final Map<Long, Set<OffsetKey>> byTransaction = new LinkedHashMap<>();
    private final GroupTopics topics = new GroupTopics();
    private final ToLongFunction<CommittedOffset> heapBytes;
    private long bytes;

    /** Uses the given estimate of an offset's size for {@link #bytes}. */
    public PendingOffsets(ToLongFunction<CommittedOffset> heapBytes) {
        this.heapBytes = heapBytes;
    }

    /** Follows one record of the log, and returns the pending offsets that it commits. */
    public List<CommittedOffset> apply(KafkaGroupRecord record) {
        if (record instanceof KafkaGroupRecord.Ended ended) {
            return end(ended);
        }
        if (record instanceof KafkaGroupRecord.Pending pending) {
            add(pending.transaction(), pending.offset());
        } else if (record instanceof CommittedOffset offset && !byKey.isEmpty()) {
            OffsetKey key = OffsetKey.of(offset);
            transactionsAt(key).forEach(overtaken -> remove(overtaken, key));
        }
        return List.of();
    }

    private void add(long transaction, CommittedOffset offset) {
        OffsetKey key = OffsetKey.of(offset);
        remove(transaction, key);
        byKey.computeIfAbsent(key, absent -> new LinkedHashMap<>()).put(transaction, offset);
        byTransaction.computeIfAbsent(transaction, absent -> new LinkedHashSet<>()).add(key);
        topics.add(key.group(), key.partition().topic());
        bytes += heapBytes.applyAsLong(offset);
    }

    private List<CommittedOffset> end(KafkaGroupRecord.Ended ended) {
        long transaction = ended.transaction();
        var committed = new ArrayList<CommittedOffset>();
        for (OffsetKey key : List.copyOf(byTransaction.getOrDefault(transaction, Set.of()))) {
            if (ended.commits()) {
                transactionsAt(key).stream()
                        .takeWhile(other -> other != transaction)
                        .forEach(overtaken -> remove(overtaken, key));
                find(transaction, key).ifPresent(committed::add);
            }
            remove(transaction, key);
        }
        return committed;
    }

    private void remove(long transaction, OffsetKey key) {
        Optional<CommittedOffset> offset = find(transaction, key);
        if (offset.isEmpty()) {
            return;
        }
        topics.remove(key.group(), key.partition().topic());
        bytes -= heapBytes.applyAsLong(offset.get());
        byKey.computeIfPresent(
                key, (same, all) -> all.remove(transaction) != null && all.isEmpty() ? null : all);
        byTransaction.computeIfPresent(
                transaction, (same, all) -> all.remove(key) && all.isEmpty() ? null : all);
    }

    private Optional<CommittedOffset> find(long transaction, OffsetKey key) {
        return Optional.ofNullable(byKey.get(key)).map(all -> all.get(transaction));
    }

    private List<Long> transactionsAt(OffsetKey key) {
        return List.copyOf(byKey.getOrDefault(key, Map.of()).keySet());
    }

    public boolean contains(OffsetKey key) {
        return byKey.containsKey(key);
    }

    public Set<String> topicsOf(String group) {
        return topics.of(group);
    }

    public Set<Long> transactions() {
        return Collections.unmodifiableSet(byTransaction.keySet());
    }

    public long bytes() {
        return bytes;
    }

    /** Returns the records that rebuild these offsets, if they follow the committed ones. */
    public List<KafkaGroupRecord> records() {
        var records = new ArrayList<KafkaGroupRecord>();
        for (Map<Long, CommittedOffset> all : byKey.values()) {
            all.forEach(
                    (transaction, offset) ->
                            records.add(new KafkaGroupRecord.Pending(transaction, offset)));
        }
        return records;
    }
}
