import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Compares two clusters of three brokers, before, while and after the third is down. They choose
 * different brokers for a partition, so replicas are compared by their number.
 */
final class NodeDown {

    private static final List<Integer> ALL = List.of(1, 2, 3);
    private static final int METADATA_VERSION_MAX = 13;

    private final Both<Connections> clusters;

    /** The arguments are the ports of Kafka's live brokers, those of Walrus's, and the phase. */
    public static void main(String[] args) throws IOException {
        var check = new NodeDown(new Both<>(new Connections(args[0]), new Connections(args[1])));
        System.out.println("phase " + args[2]);
        switch (args[2]) {
            case "up" -> check.whileUp();
            case "down" -> check.whileDown();
            case "back" -> List.of("old", "new").forEach(name -> check.describe(name, 3, 3));
            default ->
                    throw new IllegalArgumentException("expected up, down or back, got " + args[2]);
        }
    }

    private NodeDown(Both<Connections> clusters) {
        this.clusters = clusters;
    }

    private void whileUp() {
        trimIntoTransaction(clusters.map(cluster -> new Topic(cluster, "old")));
        describe("old", 3, 3);
        reassign("old", null, true);
        reassign("old", List.of(), true);
        reassign("old", List.of(1, 1), true);
        reassign("old", List.of(1, 9), true);
        reassign("old", List.of(1), false);
        reassign("absent", ALL, true);
        for (int factor : ALL) {
            reassign("old", ALL.subList(0, factor), true);
            describe("old", factor, factor);
        }
    }

    private void whileDown() {
        describe("old", 3, 2);
        trimIntoTransaction(clusters.map(cluster -> new Topic(cluster, "new")));
        describe("new", 3, 2);
        reassign("new", ALL, true);
    }

    private static void trimIntoTransaction(Both<Topic> topics) {
        String name = topics.kafka().name;
        var records =
                Collections.nCopies(
                        3,
                        new SimpleRecord(System.currentTimeMillis(), Utils.utf8("k"), new byte[1]));
        Both<Producer> producers = topics.map(topic -> new Producer(topic, Producer.Versions.V2));
        producers.compare("InitProducerId", name, one -> one.init(Producer.NEW, 900_000));
        producers.forEach(one -> one.adopt(0));
        producers.compare("Produce", name, one -> one.produce(0, 0, 0, records));
        topics.compare("DeleteRecords in an open transaction", name, topic -> topic.trim(0, 2));
        producers.compare("EndTxn", name, one -> one.end(0, true));
        topics.compare(
                "ListOffsets",
                name,
                topic -> Connections.poll(() -> topic.stableEnd(0), end -> end > records.size()));
        topics.compare("Fetch records", name, NodeDown::remainingRecords);
        // The first of these timestamps has no meaning.
        LongStream.rangeClosed(
                        ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP - 1,
                        ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP)
                .forEach(timestamp -> lookUp(topics, timestamp));
    }

    /** Kafka's followers answer too, and may not have seen the commit yet. */
    private static List<Scan.Row> remainingRecords(Topic topic) {
        long start = topic.start(0);
        return Connections.poll(
                () -> new Scan(topic, 0, start, IsolationLevel.READ_COMMITTED, 1 << 20).rows,
                rows -> !rows.isEmpty());
    }

    private static void lookUp(Both<Topic> topics, long timestamp) {
        topics.map(topic -> topic.lookUp(0, timestamp, IsolationLevel.READ_UNCOMMITTED))
                .compare(
                        "ListOffsets of a tier",
                        timestamp,
                        found -> Topic.nameOf(found.errorCode()) + " at " + found.offset());
    }

    private void reassign(String name, @Nullable List<Integer> target, boolean allowsChange) {
        var topic = new ReassignableTopic().setName(name);
        for (int i = 0; i < Topic.PARTITIONS; i++) {
            topic.partitions()
                    .add(new ReassignablePartition().setPartitionIndex(i).setReplicas(target));
        }
        var request =
                new AlterPartitionReassignmentsRequestData()
                        .setAllowReplicationFactorChange(allowsChange)
                        .setTopics(List.of(topic));
        clusters.map(
                        cluster ->
                                cluster.call(
                                        request, 1, AlterPartitionReassignmentsResponseData.class))
                .map(reply -> reply.responses().get(0).partitions())
                .compare(
                        "AlterPartitionReassignments",
                        name + " to " + target,
                        results ->
                                results.stream()
                                        .map(one -> Topic.nameOf(one.errorCode()))
                                        .toList());
    }

    private void describe(String name, int factor, int inSync) {
        clusters.compare(
                "ListPartitionReassignments",
                name,
                cluster -> Connections.poll(() -> ongoing(cluster), List::isEmpty));
        Predicate<MetadataResponsePartition> isSettled =
                one ->
                        one.replicaNodes().size() == factor
                                && one.isrNodes().size() == inSync
                                && one.offlineReplicas().size() == factor - inSync
                                && one.isrNodes().contains(one.leaderId());
        // The brokers take turns, and each of them learns of a change separately.
        clusters.forEach(
                cluster ->
                        Connections.poll(
                                () ->
                                        ALL.stream()
                                                .flatMap(
                                                        turn ->
                                                                partitions(
                                                                        cluster,
                                                                        name,
                                                                        METADATA_VERSION_MAX)
                                                                        .stream())
                                                .toList(),
                                all -> all.stream().allMatch(isSettled)));
        IntStream.rangeClosed(0, METADATA_VERSION_MAX)
                .forEach(version -> compareMetadata(name, version));
        var request = new DescribeClusterRequestData().setIncludeFencedBrokers(true);
        clusters.map(
                        cluster ->
                                cluster.call(request, 2, DescribeClusterResponseData.class)
                                        .brokers())
                .compare(
                        "DescribeCluster",
                        "with fenced brokers",
                        brokers ->
                                brokers.stream()
                                        .map(
                                                one ->
                                                        one.brokerId()
                                                                + (one.isFenced() ? " fenced" : ""))
                                        .sorted()
                                        .toList());
    }

    private void compareMetadata(String name, int version) {
        clusters.compare(
                "Metadata",
                name + ", version " + version,
                cluster ->
                        partitions(cluster, name, version).stream().map(NodeDown::textOf).toList());
    }

    private static List<?> ongoing(Connections cluster) {
        var reply =
                cluster.call(
                        new ListPartitionReassignmentsRequestData(),
                        0,
                        ListPartitionReassignmentsResponseData.class);
        return reply.errorCode() == 0 ? reply.topics() : List.of(Topic.nameOf(reply.errorCode()));
    }

    private static List<MetadataResponsePartition> partitions(
            Connections cluster, String name, int version) {
        var request = new MetadataRequestData();
        request.topics().add(new MetadataRequestTopic().setName(name));
        return cluster.call(request, version, MetadataResponseData.class)
                .topics()
                .find(name)
                .partitions();
    }

    private static String textOf(MetadataResponsePartition one) {
        return "%s, %d replicas, %d in sync, offline %s, leader in sync: %b"
                .formatted(
                        Topic.nameOf(one.errorCode()),
                        one.replicaNodes().size(),
                        one.isrNodes().size(),
                        one.offlineReplicas(),
                        one.isrNodes().contains(one.leaderId()));
    }
}
