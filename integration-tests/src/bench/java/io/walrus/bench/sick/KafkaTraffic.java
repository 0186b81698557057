package io.walrus.bench.sick;

import static io.walrus.bench.sick.FaultyHosts.NODES;
import static java.util.Objects.requireNonNull;

import io.vertx.core.Promise;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Kafka's Java clients with their default timeouts, for Kafka and for Walrus. Each consumer has a
 * group of its own with a different coordinator, and commits after each poll.
 */
final class KafkaTraffic {
    static final int PORT = 9092;

    private static final int GROUP_NAMES_MAX = 40;

    private final FaultyHosts hosts;
    private final Trial trial;
    private final Load load;

    KafkaTraffic(FaultyHosts hosts, Trial trial, Load load) {
        this.hosts = hosts;
        this.trial = trial;
        this.load = load;
    }

    /** Returns a client that lasts as long as the trial, once the cluster has all its brokers. */
    static Admin admin(FaultyHosts hosts, Trial trial) {
        Admin admin = Admin.create(Map.of("bootstrap.servers", hosts.addresses(1, PORT)));
        trial.onClose(() -> admin.close(Duration.ZERO));
        hosts.await(
                "all brokers", () -> admin.describeCluster().nodes().get().size() == NODES.size());
        return admin;
    }

    static String topic(Trial trial, int client) {
        return trial.name + "-" + client;
    }

    static List<TopicPartitionInfo> partitions(Admin admin, Collection<String> topics)
            throws Exception {
        return admin.describeTopics(topics).allTopicNames().get().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }

    static void awaitLeaderOnEachNode(FaultyHosts hosts, Admin admin, String topic) {
        hosts.await(
                "a leader of " + topic + " on each node",
                () ->
                        partitions(admin, List.of(topic)).stream()
                                .map(partition -> partition.leader().id())
                                .toList()
                                .containsAll(NODES));
    }

    void start(Admin admin) throws Exception {
        List<KafkaProducer<String, String>> producers = new ArrayList<>();
        for (int client : NODES) {
            String topic = topic(trial, client);
            admin.createTopics(List.of(new NewTopic(topic, Load.PARTITIONS, (short) NODES.size())))
                    .all()
                    .get();
            awaitLeaderOnEachNode(hosts, admin, topic);
            String addresses = hosts.addresses(client, PORT);
            var producer =
                    new KafkaProducer<>(
                            Map.of("bootstrap.servers", addresses),
                            new StringSerializer(),
                            new StringSerializer());
            trial.onClose(() -> producer.close(Duration.ZERO));
            producers.add(producer);
            startConsumer(addresses, topic, groupAt(client, topic, admin));
        }
        load.setProducer(
                (client, partition, payload) ->
                        send(
                                producers.get(client - 1),
                                new ProducerRecord<>(
                                        topic(trial, client), partition, null, payload)));
    }

    /** Creates groups until one of them has this coordinator. */
    private String groupAt(int node, String topic, Admin admin) throws Exception {
        var start = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0));
        for (int number = 0; number < GROUP_NAMES_MAX; number++) {
            String group = topic + "-" + number;
            // The coordinator may not have heard of the topic yet.
            hosts.await(
                    "the first commit of " + group,
                    () -> {
                        admin.alterConsumerGroupOffsets(group, start).all().get();
                        return true;
                    });
            var described = admin.describeConsumerGroups(List.of(group)).all().get();
            if (requireNonNull(described.get(group)).coordinator().id() == node) {
                return group;
            }
        }
        throw new IOException(
                "node " + node + " coordinates none of " + GROUP_NAMES_MAX + " groups");
    }

    private void startConsumer(String addresses, String topic, String group) {
        Map<String, Object> settings =
                Map.of(
                        "bootstrap.servers",
                        addresses,
                        "group.id",
                        group,
                        "auto.offset.reset",
                        "earliest",
                        "enable.auto.commit",
                        false);
        var consumer =
                new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        trial.onClose(consumer::wakeup);
        Consumer<String> delivered = load.stage("consumer");
        new Thread(() -> consume(consumer, delivered), group).start();
    }

    private void consume(KafkaConsumer<String, String> consumer, Consumer<String> delivered) {
        while (true) {
            try {
                consumer.poll(Cluster.PATIENCE).forEach(record -> delivered.accept(record.value()));
                consumer.commitSync();
            } catch (WakeupException ended) {
                consumer.close(CloseOptions.timeout(Duration.ZERO));
                return;
            } catch (KafkaException failure) {
                load.logFailure("consumer", failure);
            }
        }
    }

    private static CompletionStage<Void> send(
            KafkaProducer<String, String> producer, ProducerRecord<String, String> record) {
        Promise<Void> acknowledged = Promise.promise();
        var _ = producer.send(record, (metadata, failure) -> acknowledged.complete(null, failure));
        return acknowledged.future().toCompletionStage();
    }
}
