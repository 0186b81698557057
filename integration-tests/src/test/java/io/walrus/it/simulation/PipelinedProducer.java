package io.walrus.it.simulation;

import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/**
 * A Kafka producer without idempotence that changes leaders as librdkafka does. It keeps a
 * connection to each node, and uses a new leader at once, whatever is in flight to the former one.
 * It resends nothing, so only a fault can explain two acknowledged batches that have changed
 * places.
 */
final class PipelinedProducer {

    private static final int IN_FLIGHT_MAX = 40;

    private record Stored(long offset, KafkaLink link, long sentMoment, boolean isCalm) {}

    private final KafkaPartition partition;
    private final KafkaWriter writer;
    private final Timeline time;
    private final String library;
    private final Map<Integer, KafkaLink> links;

    /** The acknowledged batches, by the order of sending. */
    private final NavigableMap<Integer, Stored> stored = new TreeMap<>();

    /** The batches that got no acknowledgement. */
    final List<RecordProducer.Batch> failed = new ArrayList<>();

    private int leader;
    private int leaderEpoch = -1;
    private int sentCount;
    private int inFlight;
    private int overlappingMoves;
    private boolean isCalm;

    PipelinedProducer(KafkaPartition partition, String library) {
        this(partition, library, new TreeMap<>());
    }

    private PipelinedProducer(
            KafkaPartition partition, String library, Map<Integer, KafkaLink> links) {
        this.links = links;
        this.partition = partition;
        this.writer = new KafkaWriter(partition);
        this.time = partition.time;
        this.library = library;
    }

    /** Returns the same client's writer for another partition, which shares its connections. */
    PipelinedProducer alsoTo(KafkaPartition other) {
        return new PipelinedProducer(other, library, links);
    }

    /** Declares that no fault follows, so that the order must also hold across connections. */
    void expectNoFaults() {
        isCalm = true;
    }

    /** Keeps sending and refreshing the metadata until the clients are stopped. */
    void start(int pauseMillisMax, int refreshMillisMax) {
        partition.records.clients.repeat(pauseMillisMax, this::sendBurst);
        partition.records.clients.repeat(refreshMillisMax, this::refresh);
    }

    /** Sends a few batches, and does not wait for their replies. */
    Future<?> sendBurst() {
        for (int left = time.between(1, 3); left > 0; left--) {
            if (leader > 0 && inFlight < IN_FLIGHT_MAX) {
                send();
            }
        }
        return Future.succeededFuture();
    }

    /** Sends this many bursts, one per millisecond. */
    void sendBursts(int count) {
        for (int burst = 0; burst < count; burst++) {
            var _ = sendBurst();
            time.runFor(1);
        }
    }

    private KafkaLink linkToLeader() {
        KafkaLink link = links.get(leader);
        if (link == null || !link.isOpen()) {
            link = partition.connect(leader).withLongTimeout().as(library);
            links.put(leader, link);
        }
        return link;
    }

    private void send() {
        KafkaLink link = linkToLeader();
        int number = sentCount++;
        var sent = new Stored(-1, link, time.moment(), isCalm);
        RecordProducer.Batch batch = partition.records.newUnnumbered();
        inFlight++;
        writer.send(link, batch, KafkaWriter.Numbers.NONE)
                .onSuccess(result -> onResult(number, batch, sent, result));
    }

    private void onResult(
            int number, RecordProducer.Batch batch, Stored sent, PartitionProduceResponse result) {
        inFlight--;
        follow(result.currentLeader().leaderId(), result.currentLeader().leaderEpoch());
        if (result.errorCode() == Errors.NONE.code()) {
            stored.put(
                    number,
                    new Stored(result.baseOffset(), sent.link(), sent.sentMoment(), sent.isCalm()));
        } else {
            failed.add(batch);
        }
    }

    /** Asks any node for the leader. */
    Future<?> refresh() {

        int asked = partition.records.clients.cluster.anyMachine().id;
        return partition
                .ports
                .call(asked, metadataRequest(), 12, MetadataResponseData.class)
                .onSuccess(this::follow);
    }

    /** Asks on the connection that carries the batches, as real clients may. */
    void askLeaderForMetadata() {
        linkToLeader()
                .send(metadataRequest(), 12, MetadataResponseData.class)
                .onSuccess(this::follow);
    }

    private MetadataRequestData metadataRequest() {
        var topic = new MetadataRequestData.MetadataRequestTopic().setName(partition.topic);
        return new MetadataRequestData().setTopics(List.of(topic));
    }

    private void follow(Optional<MetadataResponseData> reply) {
        reply.stream()
                .flatMap(data -> data.topics().stream())
                .flatMap(topic -> topic.partitions().stream())
                .filter(one -> one.partitionIndex() == partition.index)
                .forEach(one -> follow(one.leaderId(), one.leaderEpoch()));
    }

    private void follow(int nodeId, int epoch) {
        if (nodeId > 0 && epoch >= leaderEpoch) {
            overlappingMoves += nodeId != leader && inFlight > 0 ? 1 : 0;
            leader = nodeId;
            leaderEpoch = epoch;
        }
    }

    /** Uses this node from now on, as if it had just been named as the leader. */
    void turnTo(int nodeId) {
        follow(nodeId, leaderEpoch + 1);
    }

    /** Returns how often it has changed nodes with batches in flight. */
    int overlappingMoves() {
        return overlappingMoves;
    }

    boolean isIdle() {
        return inFlight == 0;
    }

    /** Closes the connections to former leaders, which must have nothing in flight. */
    void closeUnusedConnections() {
        links.values().stream().filter(link -> link.nodeId != leader).forEach(KafkaLink::close);
    }

    /** Waits for the last replies, disconnects, and checks the order. */
    void finish() {
        time.runUntil(this::isIdle, 60_000);
        links.values().forEach(KafkaLink::close);
        List<Stored> kept =
                stored.values().stream()
                        .filter(one -> one.offset() < partition.firstLostSince(one.sentMoment()))
                        .toList();
        for (int i = 1; i < kept.size(); i++) {
            Stored older = kept.get(i - 1);
            Stored newer = kept.get(i);
            boolean isPromised = older.isCalm() || older.link().equals(newer.link());
            partition.expect(
                    !isPromised || older.offset() < newer.offset(),
                    () ->
                            "a batch through node %d got offset %d, and the next one, through node %d, got %d"
                                    .formatted(
                                            older.link().nodeId,
                                            older.offset(),
                                            newer.link().nodeId,
                                            newer.offset()));
        }
    }

    /** Writes through a rollover and a drain of the leader. The faults must have ended. */
    void writeThroughDrain() {
        Clients clients = partition.records.clients;
        expectNoFaults();
        leaderEpoch = -1;
        clients.await(refresh());
        writeFor(100);
        var _ = partition.records.roll();
        writeFor(100);
        Node node = clients.cluster.leaderOf(partition.records.topic).running().orElseThrow();
        // The leader is far away, so that a batch for the next one can overtake.
        clients.cluster.network.impair(Network.CLIENTS, node.id(), new Network.Fault.Slow(120));
        node.drain();
        writeFor(400);
        clients.cluster.network.repair(Network.CLIENTS, node.id());
        node.undoDrain();
        finish();
    }

    /** Each refresh races with the burst before it. */
    private void writeFor(int millis) {
        for (long end = time.millis() + millis; time.millis() < end; time.runFor(50)) {
            var _ = refresh().onSuccess(refreshed -> sendBurst());
            sendBurst();
        }
    }
}
