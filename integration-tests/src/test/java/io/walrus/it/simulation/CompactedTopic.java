package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A compacted topic, with idempotent producers and every kind of reader. Some keys are overwritten
 * all the time. Others are written once and may be deleted once, so that no later record hides a
 * lost value or one that has returned.
 */
final class CompactedTopic {

    static final String TOPIC = "accounts";

    private static final int HOT_KEYS = 6;

    /** The cleaner begins no pass only to save fewer segments than this. */
    private static final int SEGMENTS_SPARE = 18;

    private static final int COMPACTION_MILLIS_MAX = 120_000;

    private final Clients clients;
    private final Cluster cluster;
    private final Timeline time;
    private final RecordClients partition;
    private final KeyedLog log;
    private final KeyedReaders readers;
    private final List<RecordProducer> producers = new ArrayList<>();
    private final List<String> coldKeys = new ArrayList<>();
    private final Set<StoredSegment> published = new HashSet<>();
    private final int lagMillis;
    private final int tombstoneMillis;
    private final ConfigCommand settings;
    private Optional<KafkaPartition> kafka = Optional.empty();
    private int records;

    CompactedTopic(Clients clients) {
        this.clients = clients;
        this.cluster = clients.cluster;
        this.time = clients.time;
        clients.insist(new RecordCommand.Partitions(TOPIC, 1));
        partition = new RecordClients(clients, TOPIC, 0);
        log = new KeyedLog(partition);
        readers = new KeyedReaders(partition, log);
        lagMillis = time.oneOf(List.of(0, 0, 2_500));
        tombstoneMillis = time.oneOf(List.of(0, 2_000, 6_000));
        settings =
                new ConfigCommand(
                        TOPIC,
                        Map.of(
                                TopicSettings.CLEANUP_POLICY,
                                "compact",
                                TopicSettings.TOMBSTONE_MILLIS,
                                String.valueOf(tombstoneMillis),
                                TopicSettings.COMPACTION_LAG_MILLIS_MIN,
                                String.valueOf(lagMillis),
                                TopicSettings.COMPACTION_LAG_MILLIS_MAX,
                                String.valueOf(lagMillis + time.oneOf(List.of(1_000, 5_000))),
                                TopicSettings.DIRTY_RATIO_MIN,
                                time.oneOf(List.of("0.01", "0.5"))));
    }

    /** Compaction begins as soon as the cluster has its feature level. */
    void start() {
        cluster.consensus.whenApplied(command -> checkPublished());
        clients.repeat(500, this::configure);
        produce(400, partition.nativeRoute(), true);
        // Compaction removes all records of a producer that pauses this long.
        produce(8_000, partition.nativeRoute(), false);
        clients.repeat(3_000, partition::roll);
        readers.start();
    }

    void useKafka(KafkaPorts ports) {
        var view = new KafkaPartition(partition, ports, Optional.of(log));
        kafka = Optional.of(view);
        produce(1_500, new KafkaWriter(view), false);
        KafkaReader reader = view.newReader();
        clients.repeat(time.oneOf(List.of(600, 4_000)), reader::poll);
    }

    /** The inputs are deleted once an output is published, so a majority must have it by then. */
    private void checkPublished() {
        TopicMetadata topic = partition.metadata();
        for (SegmentMetadata segment : topic.segments()) {
            StoredSegment stored = StoredSegment.of(topic, segment.number());
            if (segment.generation() > 0 && published.add(stored)) {
                long copies = segment.replicas().stream().filter(id -> mayHave(id, stored)).count();
                partition.expect(
                        copies > Setup.REPLICAS / 2,
                        () -> "%s was published with %d copies".formatted(stored, copies));
            }
        }
    }

    /** A stopped node cannot be asked, and a damaged disk may have lost its copy since. */
    private boolean mayHave(int nodeId, StoredSegment stored) {
        return cluster.damagedNodes.contains(nodeId)
                || cluster.machine(nodeId)
                        .listening()
                        .map(node -> node.store().packed().isPacked(stored))
                        .orElse(true);
    }

    private Future<?> configure() {
        return cluster.consensus.state().featureLevel() < FeatureLevel.RECOVERY
                        || TopicSettings.isCompactionEnabled(partition.metadata().settings())
                ? Future.succeededFuture()
                : clients.connect().send(settings);
    }

    private void produce(int pauseMillisMax, RecordProducer.Route route, boolean hasAllKinds) {
        RecordProducer producer =
                partition.newProducer(
                        route,
                        (id, sequence) ->
                                new RecordProducer.Batch(
                                        id,
                                        sequence,
                                        Stream.generate(() -> newRecord(hasAllKinds))
                                                .limit(time.between(1, 4))
                                                .toList()));
        producers.add(producer);
        clients.repeat(pauseMillisMax, producer::send);
    }

    private TopicRecord newRecord(boolean hasAllKinds) {
        int kind = hasAllKinds ? time.between(1, 20) : 20;
        String value = "value-" + ++records + (hasAllKinds ? "" : BatchTraffic.PADDING);
        if (kind == 1) {
            return record(null, value);
        } else if (kind <= 5) {
            coldKeys.add("cold-" + records);
            return record("cold-" + records, value);
        } else if (kind <= 8 && !coldKeys.isEmpty()) {
            return record(coldKeys.remove(time.between(0, coldKeys.size() - 1)), null);
        }
        return record("hot-" + time.between(1, HOT_KEYS), time.chance(0.2) ? null : value);
    }

    /** The timestamp makes each record unique, even a tombstone. */
    private TopicRecord record(@Nullable String key, @Nullable String value) {
        return TopicRecord.of(value == null ? null : Buffer.buffer(value))
                .withKey(key == null ? null : Buffer.buffer(key))
                .withTimestamp(Instant.ofEpochMilli(records));
    }

    /** The places of the acknowledged batches, which a backup that starts now must have. */
    List<CursorPosition> acknowledged() {
        return batches().stream().flatMap(batch -> Stream.ofNullable(batch.place)).toList();
    }

    private List<RecordProducer.Batch> batches() {
        return producers.stream().flatMap(producer -> producer.batches.stream()).toList();
    }

    /** After all faults: completes the log, and waits until it is fully compacted. */
    void finish() {
        cluster.levels.upgrade(FeatureLevel.RECOVERY);
        clients.insist(settings);
        partition.finish();
        if (clients.lost.hasEntriesOf(TOPIC)) {
            // A resend stores a lost batch again, which must happen before the last pass.
            producers.forEach(producer -> clients.await(producer.resendAcknowledged()));
        }
        List<StoredRecord> survivors = awaitCompacted();
        producers.forEach(producer -> clients.await(producer.resendAcknowledged()));
        long end = endOf(clients, TOPIC);
        log.learn(batches(), end);
        log.checkTable("the topic", survivors, end);
        readers.finish(end);
        kafka.ifPresent(KafkaPartition::finish);
    }

    private List<StoredRecord> awaitCompacted() {
        long end = time.millis() + COMPACTION_MILLIS_MAX;
        while (true) {
            List<StoredRecord> found = List.copyOf(Backups.read(clients, TOPIC).values());
            Optional<String> flaw = obsoleteIn(found).or(this::tooManySegments);
            if (flaw.isEmpty()) {
                return found;
            } else if (time.millis() > end) {
                throw new AssertionError(
                        "%s is not compacted: it has %s; %s"
                                .formatted(TOPIC, flaw.get(), partition.metadata()));
            }
            time.runFor(1_500);
        }
    }

    private Optional<String> obsoleteIn(List<StoredRecord> found) {
        Set<Buffer> keys = new HashSet<>();
        return found.stream()
                .filter(stored -> stored.record().key() != null)
                .filter(
                        stored ->
                                !keys.add(stored.record().key()) || stored.record().value() == null)
                .findFirst()
                .map(StoredRecord::toString);
    }

    /** The number of segments must follow the size of the survivors, and not the history. */
    private Optional<String> tooManySegments() {
        List<SegmentMetadata> segments = partition.metadata().segments();
        long bytes =
                segments.stream()
                        .flatMap(one -> one.size().stream())
                        .mapToLong(SegmentSize::bytes)
                        .sum();
        return segments.size()
                        <= SEGMENTS_SPARE
                                + 4 * bytes / cluster.setup.rewriting().cleaning().mergedBytesMax()
                ? Optional.empty()
                : Optional.of("%d segments for %d bytes".formatted(segments.size(), bytes));
    }

    /** Checks a restored copy, which must reach beyond those places. Call it after finishing. */
    void checkRestored(Clients others, String name, List<CursorPosition> promised) {
        Collection<StoredRecord> records = Backups.read(others, name).values();
        // A snapshot keeps the records that the topic has lost since.
        long end =
                records.stream()
                        .filter(log::hasLost)
                        .mapToLong(StoredRecord::topicOffset)
                        .findFirst()
                        .orElseGet(() -> endOf(others, name));
        log.checkTable(
                "the restored " + name,
                records.stream().filter(one -> one.topicOffset() < end).toList(),
                end);
        partition.expect(
                promised.stream()
                        .allMatch(place -> partition.isLost(place) || log.offsetOf(place) < end),
                () ->
                        "the restored %s ends at %d, before one of %s"
                                .formatted(name, end, promised));
    }

    private static long endOf(Clients clients, String topic) {
        var offsets = (Reply.Json) clients.insist(new RecordCommand.Offsets(topic));
        return new JsonObject(offsets.text()).getLong("end");
    }

    void check() {
        producers.forEach(RecordProducer::checkOrder);
        log.check(lagMillis, tombstoneMillis);
    }
}
