package io.walrus.node.operation.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.CliResult;
import io.walrus.node.adapter.kafka.KafkaCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups and restores between clusters of different sizes. */
@Tag("slow")
class BackupClusterTest {

    private static final List<String> READS =
            List.of(
                    "TOPICS",
                    "OFFSETS orders",
                    "READR orders 1 0 99999",
                    "READR orders 2 2 99999",
                    "READR orders 3 0 99999",
                    "FETCH orders 2 0",
                    "LOCATE orders 5",
                    "CURSORS orders",
                    "SHARED orders",
                    "PEEK orders",
                    "GROUPS jobs",
                    "READR dead 1 0 99999",
                    "READR wide@0 1 0 99999",
                    "READR wide@2 1 0 99999",
                    "COMMITS wide@2",
                    "OFFSETS idle");

    private static final List<String> SETTINGS =
            List.of(
                    "topic_id",
                    "partitions",
                    "start_offset",
                    "start_place",
                    "settings",
                    "reads",
                    "retention",
                    "retention_of",
                    "removed_segments");

    @TempDir Path dir;

    @Test
    void everythingSurvivesFromThreeNodesToOneAndBackToThree() throws Exception {
        Map<String, Object> expected;
        try (var three = withKafka("a", 3)) {
            fill(three);
            fillFromKafka(three);
            expected = observe(three);
            assertThat(three.cli("backup " + dir.resolve("first")).succeeded().out())
                    .startsWith("Backed up 5 topics, ");
        }
        try (var one = withKafka("b", 1)) {
            one.cli("restore " + dir.resolve("first")).succeeded();
            assertThat(observe(one)).containsExactlyEntriesOf(expected);
            one.cli("backup " + dir.resolve("second")).succeeded();
        }
        try (var three = withKafka("c", 3)) {
            three.cli("restore " + dir.resolve("second")).succeeded();
            assertThat(observe(three)).containsExactlyEntriesOf(expected);
            await().atMost(Duration.ofSeconds(90))
                    .until(
                            () ->
                                    state(three, "orders")
                                                    .getJsonObject("replicas")
                                                    .getJsonArray("3")
                                                    .size()
                                            == 3);
            assertThat(state(three, "jobs").getJsonObject("replicas").getJsonArray("1")).hasSize(2);
            continuesWork(three);
        }
    }

    @Test
    void groupConfigsAreRestored() throws Exception {
        var group = new ConfigResource(ConfigResource.Type.GROUP, "billing");
        var session = new ConfigEntry("consumer.session.timeout.ms", "50000");
        try (var source = withKafka("a", 1);
                Admin admin = Admin.create(kafka(source))) {
            KafkaCluster.configureGroup(
                    admin, group.name(), Map.of(session.name(), session.value()));
            source.cli("backup " + dir.resolve("backup")).succeeded();
        }
        try (var target = withKafka("b", 1);
                Admin admin = Admin.create(kafka(target))) {
            target.cli("restore " + dir.resolve("backup")).succeeded();

            assertThat(admin.describeConfigs(List.of(group)).all().get().values())
                    .extracting(config -> config.get(session.name()).value())
                    .containsExactly(session.value());
        }
    }

    @Test
    void backupAndRestoreContinueWhenANodeFails() throws IOException {
        try (var three = new BackupCluster(dir.resolve("a"), 3)) {
            three.run("REGISTER t", "PUT t a");
            while (state(three, "t").getInteger("leader_node") == 1) {
                three.run("ROLL t", "PUT t a");
            }
            int leader = state(three, "t").getInteger("leader_node");
            long end = new JsonObject(three.ask("OFFSETS t")).getLong("end");

            CliResult backup =
                    three.cli(
                            "backup " + dir.resolve("backup"), "DUMP t", () -> three.stop(leader));

            assertThat(backup.succeeded().out()).startsWith("Backed up 1 topic, " + end + " entr");
        }
        try (var three = new BackupCluster(dir.resolve("b"), 3)) {
            three.cli("restore " + dir.resolve("backup"), "LOAD t", () -> three.stop(3))
                    .succeeded();

            assertThat(three.ask("GET t")).isEqualTo("OK a");
            assertThat(three.ask("PUT t b")).isEqualTo("OK");
        }
    }

    @Test
    void lostSegmentsAreReportedAndKeepTheirOffsets() throws IOException {
        Path early = dir.resolve("early");
        Path late = dir.resolve("late");
        int lost;
        try (var three = new BackupCluster(dir.resolve("a"), 3, draft -> draft.replicas = 1)) {
            three.run("REGISTER t", "PUT t a");
            while (state(three, "t").getInteger("leader_node") != 2) {
                three.run("ROLL t", "PUT t a");
            }
            lost = state(three, "t").getInteger("current_segment");
            three.run("ROLL t", "PUT t z");
            three.cli("backup " + early).succeeded();
            three.stop(2);
            await().atMost(Duration.ofSeconds(90))
                    .until(() -> three.ask("REMOVE 2 force").equals("OK"));

            assertThat(three.cli("backup " + early).succeeded().err()).isEmpty();
            // The forced removal has given the segment up.
            assertThat(three.cli("backup " + late).succeeded().err())
                    .contains("lacks segment " + lost + " of t");
            assertThat(three.cli("backup --skip-lost " + late).succeeded().err())
                    .contains("lacks segment");
        }
        try (var one = new BackupCluster(dir.resolve("b"), 1)) {
            assertThat(one.cli("restore " + late).succeeded().err()).contains("lacks segment");
            assertThat(one.ask("FETCH t " + lost + " 0")).startsWith("ERR GONE");
            assertThat(one.ask("FETCH t " + (lost + 1) + " 0")).isEqualTo("OK 1 z");
            assertThat(new JsonObject(one.ask("OFFSETS t")).getLong("end")).isEqualTo(lost + 1);
        }
    }

    private BackupCluster withKafka(String name, int size) throws IOException {
        return new BackupCluster(
                dir.resolve(name),
                size,
                draft -> {
                    draft.kafkaPort = 0;
                    draft.monitorMillis = 200;
                });
    }

    private static void fill(BackupCluster cluster) {
        cluster.run(
                "REGISTER idle",
                "REGISTER orders",
                "PUT orders a",
                "PUT orders b",
                "ROLL orders",
                "PUT orders c",
                "PUT orders d",
                "PUT orders e",
                "PUT orders f",
                "ROLL orders",
                "PUT orders g",
                "PUT orders h",
                "TRIM orders 3",
                "GET orders",
                "GET orders",
                "COMMIT orders audit 3 1",
                "READS orders at-least-once",
                "KEEP orders entries=5000,unread",
                "KEEPALL age=864000000",
                "REGISTER jobs",
                "REPLICAS jobs 2",
                "GROUPSET jobs workers 1 0 1 dead",
                "PUT jobs poison",
                "TAKE jobs workers 1 999 1 0");
        await().atMost(Duration.ofSeconds(90))
                .until(
                        () ->
                                cluster.ask("TAKE jobs workers 1 999 1 0").equals("EMPTY")
                                        && group(cluster).getInteger("dead_letters") == 1);
        cluster.run("PUT jobs held", "TAKE jobs workers 1 999 40000000 0", "PUT jobs waiting");
        await().atMost(Duration.ofSeconds(90))
                .until(() -> state(cluster, "orders").getInteger("first_segment") == 2);
    }

    private static void fillFromKafka(BackupCluster cluster) throws Exception {
        try (Admin admin = Admin.create(kafka(cluster));
                var producer =
                        new KafkaProducer<>(
                                kafka(cluster), new StringSerializer(), new StringSerializer())) {
            admin.createTopics(
                            List.of(
                                    new NewTopic("wide", 3, (short) 3)
                                            .configs(
                                                    Map.of(
                                                            "message.timestamp.type",
                                                            "CreateTime"))))
                    .all()
                    .get();
            for (int i = 0; i < 6; i++) {
                var record =
                        new ProducerRecord<>("wide", i % 3, 1_000L + i, "key" + i, "value" + i);
                record.headers().add("header", new byte[] {(byte) i});
                producer.send(record).get();
            }
            admin.alterConsumerGroupOffsets(
                            "billing",
                            Map.of(
                                    new TopicPartition("wide", 2),
                                    new OffsetAndMetadata(1, Optional.of(1), "")))
                    .all()
                    .get();
        }
    }

    private static void continuesWork(BackupCluster cluster) {
        assertThat(cluster.ask("APPEND orders i")).isEqualTo("OK 4 0");
        assertThat(cluster.ask("GET orders")).isEqualTo("OK f");
        assertThat(cluster.ask("TAKE jobs workers 9 999 60000 0"))
                .startsWith("OK 1 ")
                .endsWith("waiting");
        assertThat(new JsonObject(cluster.ask("REDRIVE jobs workers")).getInteger("returned"))
                .isOne();
        assertThat(cluster.ask("TAKE jobs workers 9 999 60000 0")).endsWith("poison");
        cluster.run("REGISTER fresh");
        assertThat(state(cluster, "fresh").getLong("topic_id"))
                .isGreaterThan(state(cluster, "wide").getLong("topic_id"));
        var config = new HashMap<>(kafka(cluster));
        config.put("group.id", "billing");
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("wide"));
            var records =
                    await().pollInSameThread()
                            .atMost(Duration.ofSeconds(90))
                            .until(
                                    () -> consumer.poll(Duration.ofMillis(100)),
                                    some -> !some.isEmpty());
            assertThat(records)
                    .singleElement()
                    .satisfies(
                            record ->
                                    assertThat(
                                                    List.of(
                                                            record.key(),
                                                            record.offset(),
                                                            record.timestamp()))
                                            .isEqualTo(List.of("key5", 1L, 1_005L)));
        }
    }

    private static Map<String, Object> kafka(BackupCluster cluster) {
        return Map.of("bootstrap.servers", cluster.node(1).kafkaBootstrapServers());
    }

    private static Map<String, Object> observe(BackupCluster cluster) {
        var seen = new LinkedHashMap<String, Object>();
        READS.forEach(request -> seen.put(request, cluster.ask(request)));
        for (String topic : List.of("orders", "jobs", "wide")) {
            JsonObject state = state(cluster, topic);
            SETTINGS.forEach(key -> seen.put(topic + " " + key, state.getValue(key)));
        }
        JsonObject group = group(cluster);
        // These count from the present, and a restored group has not seen its workers yet.
        List.of("oldest_millis", "last_take_millis", "last_ack_millis").forEach(group::remove);
        seen.put("group", group);
        return seen;
    }

    private static JsonObject group(BackupCluster cluster) {
        return new JsonObject(cluster.ask("GROUP jobs workers"));
    }

    private static JsonObject state(BackupCluster cluster, String topic) {
        return new JsonObject(cluster.ask("STATE " + topic));
    }
}
