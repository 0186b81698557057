package io.walrus.node.observe.status;

import io.walrus.client.OffsetRange;
import io.walrus.internal.CommittedOffset;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.operation.kafkagroup.KafkaGroup;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.SharedCalls;
import io.walrus.node.task.Stages;
import io.walrus.protocol.KafkaLag;
import io.walrus.protocol.Partition;
import io.walrus.protocol.ReadableEntries;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Collects the lag of the cursors in the partitions that this node leads, and of the Kafka groups
 * that it coordinates. Any thread may call, but an event loop should not ask for the Kafka groups,
 * because all their offsets are sorted.
 */
public final class ReaderLags {

    /**
     * How far a cursor is behind.
     *
     * @param topic the name of the topic, or of the partition if the topic has several
     * @param cursor its name, or {@link #SHARED}
     * @param segment with {@code offset}, the cursor's place
     */
    public record Cursor(String topic, String cursor, int segment, long offset, long lag) {}

    /** Counts the entries from a topic offset on, without the holes. */
    @FunctionalInterface
    public interface Counter {
        CompletionStage<Long> lag(
                TopicMetadata partition, ReadableEntries entries, long topicOffset);
    }

    /** The shared cursor's name, which no named cursor can have. */
    public static final String SHARED = "(shared)";

    /** Limits the cursors, and the pairs of a group and a topic, and with them the metrics. */
    static final int REPORTS_MAX = 1_000;

    /** Limits the partitions of all Kafka reports together; enough for the largest topic. */
    static final int PARTITIONS_MAX = Partition.COUNT_MAX;

    /** A partition without a leader must not hold up the page that would show the problem. */
    private static final long WAIT_MILLIS = 2_000;

    private static final int IN_FLIGHT_MAX = 256;

    private record Key(String group, String topic) {}

    /** A topic that a group reads, with the committed offsets by partition. */
    private record Subscription(
            Key key, List<TopicMetadata> partitions, Map<Integer, Long> committed) {}

    private final NodeStatus node;
    private final Supplier<List<CommittedOffset>> committed;
    private final Supplier<CompletionStage<List<KafkaGroup>>> groups;
    private final Function<StoredTopic, CompletionStage<OffsetRange>> offsets;
    private final Counter counter;
    private final ConcurrencyLimit requests = new ConcurrencyLimit(IN_FLIGHT_MAX);

    /** The unanswered requests for offsets by partition id, which concurrent reports share. */
    private final SharedCalls<Long, Optional<ReadableEntries>> asked = new SharedCalls<>();

    /**
     * @param committed the offsets of the Kafka groups that this node coordinates
     * @param groups those groups, which may read topics in which they have committed nothing
     * @param offsets asks a partition's leader for its offsets
     */
    public ReaderLags(
            NodeStatus node,
            Supplier<List<CommittedOffset>> committed,
            Supplier<CompletionStage<List<KafkaGroup>>> groups,
            Function<StoredTopic, CompletionStage<OffsetRange>> offsets,
            Counter counter) {
        this.node = node;
        this.committed = committed;
        this.groups = groups;
        this.offsets = offsets;
        this.counter = counter;
    }

    /** Every partition has a shared cursor, but it is a reader only once it has moved. */
    public static boolean isUsed(CursorPosition shared) {
        return !shared.equals(CursorPosition.START);
    }

    /** Returns the first cursors that are in use. Never fails, but omits what it cannot read. */
    public CompletionStage<List<Cursor>> cursors() {
        return collect(false);
    }

    /** Likewise, with the unused shared cursors, which programs expect from the HTTP API. */
    public CompletionStage<List<Cursor>> cursorsWithUnused() {
        return collect(true);
    }

    private CompletionStage<List<Cursor>> collect(boolean includesUnused) {
        int self = node.facts().nodeId();
        List<TopicMetadata> led =
                ClientTopics.partitions(node.view())
                        .filter(
                                partition ->
                                        partition
                                                .openSegment()
                                                .filter(open -> open.leaderNode() == self)
                                                .isPresent())
                        // Partitions without readers must not use up the limit.
                        .sorted(
                                Comparator.comparing(
                                        one -> !includesUnused && !hasKnownCursor(one)))
                        .limit(REPORTS_MAX)
                        .toList();
        return Stages.each(led, partition -> cursorsOf(partition, includesUnused))
                .thenApply(all -> all.stream().flatMap(List::stream).limit(REPORTS_MAX).toList());
    }

    private static boolean hasKnownCursor(TopicMetadata partition) {
        return isUsed(partition.cursor()) || !partition.namedCursors().isEmpty();
    }

    private CompletionStage<List<Cursor>> cursorsOf(
            TopicMetadata partition, boolean includesUnused) {
        return node.cursor(partition)
                .thenCombine(
                        namedCursors(partition),
                        (stored, named) -> cursors(partition, stored, named, includesUnused))
                .thenCompose(counted -> counted)
                .exceptionally(unknown -> List.of());
    }

    /** Falls back on the checkpoints while a coordinator does not answer. */
    private CompletionStage<Map<String, CursorPosition>> namedCursors(TopicMetadata partition) {
        return node.namedCursors(partition)
                .toCompletableFuture()
                .orTimeout(WAIT_MILLIS, TimeUnit.MILLISECONDS)
                .exceptionally(unknown -> partition.namedCursors());
    }

    private CompletionStage<List<Cursor>> cursors(
            TopicMetadata partition,
            CursorPosition stored,
            Map<String, CursorPosition> named,
            boolean includesUnused) {
        ReadableEntries entries =
                TopicOffsets.readable(
                        partition, segment -> node.readableCount(partition, segment).orElse(0));
        var cursors = new ArrayList<CompletionStage<Cursor>>();
        CursorPosition shared =
                stored.compareTo(partition.cursor()) > 0 ? stored : partition.cursor();
        if (includesUnused || isUsed(shared)) {
            cursors.add(cursor(partition, entries, SHARED, shared));
        }
        named.forEach((name, at) -> cursors.add(cursor(partition, entries, name, at)));
        return Stages.all(cursors);
    }

    private CompletionStage<Cursor> cursor(
            TopicMetadata partition, ReadableEntries entries, String name, CursorPosition at) {
        String topic = ClientTopics.nameOf(partition);
        return lagAt(partition, entries, TopicOffsets.offsetIn(entries, partition, at))
                .thenApply(lag -> new Cursor(topic, name, at.segment(), at.offset(), lag));
    }

    private CompletionStage<Long> lagAt(
            TopicMetadata partition, ReadableEntries entries, long offset) {
        return counter.lag(partition, entries, offset)
                .exceptionally(notServing -> entries.lagAt(offset));
    }

    /** Returns the first Kafka groups by name, as far as the limits allow. Never fails. */
    public CompletionStage<List<KafkaLag>> kafkaGroups() {
        return groups.get()
                .toCompletableFuture()
                .completeOnTimeout(List.of(), WAIT_MILLIS, TimeUnit.MILLISECONDS)
                .thenApply(this::subscriptions)
                .thenCompose(this::lags);
    }

    /** A subscription is reported either with all its partitions or not at all. */
    private List<Subscription> subscriptions(List<KafkaGroup> described) {
        var all =
                new TreeMap<Key, Map<Integer, Long>>(
                        Comparator.comparing(Key::group).thenComparing(Key::topic));
        for (KafkaGroup group : described) {
            group.topics().forEach(topic -> all.put(new Key(group.name(), topic), new HashMap<>()));
        }
        for (CommittedOffset offset : committed.get()) {
            all.computeIfAbsent(
                            new Key(offset.group(), offset.partition().topic()),
                            key -> new HashMap<>())
                    .put(offset.partition().index(), offset.offset());
        }
        ClusterMetadata view = node.view();
        var shown = new ArrayList<Subscription>();
        int count = 0;
        for (Map.Entry<Key, Map<Integer, Long>> one : all.entrySet()) {
            String topic = one.getKey().topic();
            int partitions = view.topic(topic).map(TopicMetadata::partitions).orElse(0);
            if (partitions > 0
                    && shown.size() < REPORTS_MAX
                    && count + partitions <= PARTITIONS_MAX) {
                shown.add(new Subscription(one.getKey(), view.partitionsOf(topic), one.getValue()));
                count += partitions;
            }
        }
        return shown;
    }

    private CompletionStage<List<KafkaLag>> lags(List<Subscription> subscriptions) {
        var entries = new HashMap<Long, CompletableFuture<Optional<ReadableEntries>>>();
        for (Subscription subscription : subscriptions) {
            for (TopicMetadata partition : subscription.partitions()) {
                entries.computeIfAbsent(partition.id(), id -> entriesOf(partition));
            }
        }
        return Stages.all(entries.values())
                .toCompletableFuture()
                .thenApply(all -> true)
                .completeOnTimeout(false, WAIT_MILLIS, TimeUnit.MILLISECONDS)
                .thenApply(
                        isComplete -> subscriptions.stream().map(one -> lag(one, entries)).toList())
                .thenCompose(Stages::all);
    }

    private CompletableFuture<Optional<ReadableEntries>> entriesOf(TopicMetadata partition) {
        return asked.run(
                partition.id(),
                () ->
                        requests.run(() -> ask(partition))
                                .exceptionally(unknown -> Optional.empty()));
    }

    private CompletionStage<Optional<ReadableEntries>> ask(TopicMetadata partition) {
        return offsets.apply(StoredTopic.of(partition))
                .thenApply(range -> Optional.of(readable(partition, range)));
    }

    /** Combines a partition's metadata with the offsets that its leader reports. */
    public static ReadableEntries readable(TopicMetadata partition, OffsetRange offsets) {
        return TopicOffsets.readable(partition, unsealed -> 0)
                .withOffsets(offsets.start(), offsets.end());
    }

    private CompletionStage<KafkaLag> lag(
            Subscription subscription,
            Map<Long, CompletableFuture<Optional<ReadableEntries>>> entries) {
        var positions = new ArrayList<CompletionStage<KafkaLag.Position>>();
        for (TopicMetadata partition : subscription.partitions()) {
            Long offset = subscription.committed().get(partition.partition());
            OptionalLong at = offset == null ? OptionalLong.empty() : OptionalLong.of(offset);
            Optional<ReadableEntries> known =
                    Objects.requireNonNull(entries.get(partition.id())).getNow(Optional.empty());
            var position = KafkaLag.Position.of(partition.partition(), at, known);
            positions.add(
                    known.isEmpty()
                            ? CompletableFuture.completedStage(position)
                            : lagAt(partition, known.get(), at.orElse(0))
                                    .thenApply(position::withLag));
        }
        Key key = subscription.key();
        return Stages.all(positions)
                .thenApply(counted -> new KafkaLag(key.group(), key.topic(), counted));
    }
}
