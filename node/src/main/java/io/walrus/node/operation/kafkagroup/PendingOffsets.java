package io.walrus.node.operation.kafkagroup;

import io.walrus.protocol.Partition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The offsets that wait for the outcome of their transactions. As in Kafka, the offset that was
 * sent last wins, whichever is committed last. Not thread-safe.
 */
final class PendingOffsets {

    /** What an offset is committed for. */
    record OffsetKey(String group, Partition partition) {
        static OffsetKey of(CommittedOffset offset) {
            return new OffsetKey(offset.group(), offset.partition());
        }
    }

    /** By transaction, in the order in which they were sent. */
    private final Map<OffsetKey, Map<Long, CommittedOffset>> byKey = new LinkedHashMap<>();

    private final Map<Long, Set<OffsetKey>> byTransaction = new LinkedHashMap<>();
    private final GroupTopics topics = new GroupTopics();
    private long bytes;

    /** Follows one record of the log, and returns the pending offsets that it commits. */
    List<CommittedOffset> apply(StateRecord record) {
        if (record instanceof StateRecord.Ended ended) {
            return end(ended);
        }
        if (record instanceof StateRecord.Pending pending) {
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
        bytes += OffsetsState.bytesOf(offset);
    }

    private List<CommittedOffset> end(StateRecord.Ended ended) {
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
        bytes -= OffsetsState.bytesOf(offset.get());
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

    boolean contains(OffsetKey key) {
        return byKey.containsKey(key);
    }

    Set<String> topicsOf(String group) {
        return topics.of(group);
    }

    Set<Long> transactions() {
        return Collections.unmodifiableSet(byTransaction.keySet());
    }

    long bytes() {
        return bytes;
    }

    /** Returns the records that rebuild these offsets, if they follow the committed ones. */
    List<StateRecord> records() {
        var records = new ArrayList<StateRecord>();
        for (Map<Long, CommittedOffset> all : byKey.values()) {
            all.forEach(
                    (transaction, offset) ->
                            records.add(new StateRecord.Pending(transaction, offset)));
        }
        return records;
    }
}
