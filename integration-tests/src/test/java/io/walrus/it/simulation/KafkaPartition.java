package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;

/**
 * One partition as its Kafka clients see it. It collects the offsets that they were told, and
 * compares them with each other and with what the {@link RecordClients} read in the end.
 */
final class KafkaPartition {

    /** A client pauses this long after it has failed to find a node. */
    static final int BACKOFF_MILLIS = 100;

    private static final List<String> LIBRARIES =
            List.of(
                    KafkaLink.JAVA,
                    KafkaLink.FRANZ_GO,
                    KafkaLink.SARAMA,
                    KafkaLink.LIBRDKAFKA,
                    "other");

    /** The offsets in {@code [from, end)}. */
    private record Gap(long from, long end) {}

    final RecordClients records;
    final KafkaPorts ports;
    final Timeline time;
    final String topic;
    final int index;

    private final NavigableMap<Long, TopicRecord> reported = new TreeMap<>();
    private final List<Gap> skipped = new ArrayList<>();
    private final List<KafkaReader> readers = new ArrayList<>();
    private final Optional<KeyedLog> compacted;
    private boolean isHealthy;

    KafkaPartition(RecordClients records, KafkaPorts ports) {
        this(records, ports, Optional.empty());
    }

    /**
     * @param compacted judges the records and holes that consumers find, instead of {@link #check}
     */
    KafkaPartition(RecordClients records, KafkaPorts ports, Optional<KeyedLog> compacted) {
        this.compacted = compacted;
        this.records = records;
        this.ports = ports;
        this.time = records.clients.time;
        TopicMetadata stored = records.metadata();
        this.topic = stored.topicName();
        this.index = stored.partition();
    }

    KafkaReader newReader() {
        readers.add(new KafkaReader(this, "group-%d-%d".formatted(index, readers.size())));
        return readers.get(readers.size() - 1);
    }

    KafkaLink connectToAny() {
        return connect(records.clients.cluster.anyMachine().id);
    }

    KafkaLink connect(int nodeId) {
        KafkaLink link = ports.connect(nodeId);
        return isHealthy ? link.expectingNoErrors() : link;
    }

    /** Declares that the run has no faults, so that no client may see an error. */
    void expectNoErrors() {
        isHealthy = true;
    }

    /** Asks any node for the leader, and connects to it. */
    Future<Optional<KafkaLink>> connectToLeader() {
        var request =
                new MetadataRequestData()
                        .setTopics(
                                List.of(
                                        new MetadataRequestData.MetadataRequestTopic()
                                                .setName(topic)));
        KafkaLink any = connectToAny();
        return any.send(request, 12, MetadataResponseData.class)
                .compose(reply -> redirect(any, reply.flatMap(this::leaderIn)))
                .map(found -> found.map(link -> link.as(time.oneOf(LIBRARIES))));
    }

    private Optional<Integer> leaderIn(MetadataResponseData reply) {
        return reply.topics().stream()
                .flatMap(found -> found.partitions().stream())
                .filter(partition -> partition.partitionIndex() == index)
                .map(partition -> partition.leaderId())
                .findFirst();
    }

    /** Closes a connection, and opens one to the node that its reply has named, if any. */
    Future<Optional<KafkaLink>> redirect(KafkaLink from, Optional<Integer> nodeId) {
        from.close();
        Optional<KafkaLink> link =
                nodeId.filter(id -> id > 0).map(this::connect).filter(KafkaLink::isOpen);
        return link.isPresent()
                ? Future.succeededFuture(link)
                : records.clients.sleep(BACKOFF_MILLIS).map(link);
    }

    /** Notes that a node has told a producer or a consumer the offset of a record. */
    void report(long offset, TopicRecord record) {
        TopicRecord before = reported.get(offset);
        if (before == null || records.isLost(before)) {
            reported.put(offset, record);
            return;
        }
        expect(
                before.equals(record) || records.isLost(record),
                () -> "offset %d was %s, and is now %s".formatted(offset, before, record));
    }

    /** Returns what notes the records in the reply to a fetch that is sent to a node now. */
    BiConsumer<Long, TopicRecord> startFetch(int nodeId) {
        long knownMillis = compacted.map(log -> log.knownMillis(nodeId)).orElse(0L);
        return (offset, record) -> {
            report(offset, record);
            compacted.ifPresent(
                    log ->
                            log.present(
                                    "Kafka's consumer on node " + nodeId,
                                    () -> offset,
                                    record,
                                    knownMillis));
        };
    }

    Optional<CursorPosition> placeOf(long offset) {
        return compacted.isPresent() ? compacted.get().placeOf(offset) : records.placeOf(offset);
    }

    /** The offset after the last record that a client has been told of. */
    long reportedEnd() {
        reported.values().removeIf(records::isLost);
        return reported.isEmpty() ? 0 : reported.lastKey() + 1;
    }

    /** See {@link LostWrites#firstOffsetSince}. */
    long firstLostSince(long moment) {
        return records.clients.lost.firstOffsetSince(records.topic, moment);
    }

    /** Notes that a consumer has passed over the offsets in {@code [from, end)}. */
    void skip(long from, long end) {
        skipped.add(new Gap(from, end));
        compacted.ifPresent(log -> log.gone("Kafka's consumer", () -> from, () -> end));
    }

    /** Once the faults are over, every consumer must reach the end and commit it. */
    void finish() {
        readers.forEach(KafkaReader::finish);
    }

    /** Call it after {@link RecordClients#check}, which reads the whole partition. */
    void check() {
        reported.tailMap(records.metadata().startOffset())
                .forEach(
                        (offset, record) -> {
                            Optional<TopicRecord> found = records.recordAt(offset);
                            expect(
                                    found.equals(Optional.of(record)) || records.isLost(record),
                                    () ->
                                            "%s was reported at offset %d, which holds %s"
                                                    .formatted(record, offset, found));
                        });
        for (Gap gap : skipped) {
            expect(
                    LongStream.range(gap.from(), gap.end())
                            .allMatch(offset -> records.recordAt(offset).isEmpty()),
                    () -> "a consumer skipped the records in " + gap);
        }
    }

    void expect(boolean isKept, Supplier<String> otherwise) {
        records.expect(isKept, () -> "on the Kafka port, " + otherwise.get());
    }
}
