package io.walrus.it.data;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.internal.PasswordToken;
import io.walrus.it.kafka.KafkaClients;
import io.walrus.it.process.Wire;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/**
 * The topics of a user who is not an administrator. From 0.5.0 on, that user can have a share
 * group, and is stored as the owner of everything that counts towards a limit. A release
 * {@linkplain #write writes} them, and every later version must pass the {@linkplain #check check}.
 */
final class TenantTopics {
    static final List<String> NAMES = List.of("tasks", "tasks.tasks-workers.dead");

    private static final String USER = "tenant";
    private static final String PASSWORD = "password-of-tenant";
    private static final String SHARE_GROUP = "tasks-workers";
    private static final String CONSUMER_GROUP = "tasks-readers";
    private static final int LOCK_MILLIS = 45_000;

    private final FixedCluster members;

    TenantTopics(FixedCluster members) {
        this.members = members;
    }

    /** Removes the user's ACLs at the end, because {@link StoredPolicy} expects only its own. */
    void write() throws Exception {
        var acls =
                JsonObject.of(
                        "acls",
                        Stream.of("topic", "group", "transactional-id")
                                .map(TenantTopics::acl)
                                .toList());
        changePolicy(
                "set",
                JsonObject.of("users", List.of(JsonObject.of("name", USER, "password", PASSWORD))));
        changePolicy("set", acls);
        String login = new PasswordToken(USER, PASSWORD).text();
        var kafka = new KafkaClients(members.kafka().bootstrapServers(), login);
        try (Wire wire = members.logIn(login);
                Admin admin = kafka.admin()) {
            assertThat(wire.ask("REGISTER tasks")).isEqualTo("OK");
            commit(kafka, "accept", "release", "reject");
            assertThat(wire.ask("COMMIT tasks tasks-cursor 1 1")).isEqualTo("OK");
            var offsets = Map.of(new TopicPartition("tasks", 0), new OffsetAndMetadata(2));
            admin.alterConsumerGroupOffsets(CONSUMER_GROUP, offsets).all().get();
            configure(admin, "share.auto.offset.reset", "earliest");
            configure(admin, "share.record.lock.duration.ms", Integer.toString(LOCK_MILLIS));
        }
        try (var consumer = kafka.shareConsumer("tasks", SHARE_GROUP)) {
            KafkaClients.take(
                    consumer, 3, value -> AcknowledgeType.valueOf(value.toUpperCase(Locale.ROOT)));
        }
        members.ok("PUT tasks new");
        await().atMost(TIMEOUT)
                .until(() -> json("GROUP tasks " + SHARE_GROUP).getInteger("dead_letters") == 1);
        changePolicy("remove", acls);
    }

    static void checkMetadata(ClusterMetadata stored) {
        TopicMetadata tasks = stored.topic("tasks").orElseThrow();
        assertThat(tasks.creator()).isEqualTo(USER);
        assertThat(tasks.cursorCreators()).isEqualTo(Map.of("tasks-cursor", USER));
    }

    /** Checks that the cursor, both groups and the transactional id continue where they were. */
    void check() throws IOException {
        assertThat(members.askUntilThereIsALeader(0, "CURSOR tasks tasks-cursor"))
                .isEqualTo("OK 1 1");
        assertThat(json("COMMITS tasks").getInteger(CONSUMER_GROUP)).isEqualTo(2);
        assertThat(json("REDRIVE tasks " + SHARE_GROUP).getInteger("returned")).isOne();
        commit(members.kafka(), "continued");
        try (var consumer = members.kafka().shareConsumer("tasks", SHARE_GROUP)) {
            assertThat(KafkaClients.take(consumer, 4, value -> AcknowledgeType.ACCEPT))
                    .containsExactlyInAnyOrder("release", "reject", "new", "continued");
            assertThat(consumer.acquisitionLockTimeoutMs()).contains(LOCK_MILLIS);
        }
    }

    private static void commit(KafkaClients kafka, String... values) {
        try (var producer = kafka.producer(Map.of("transactional.id", "tasks-writer"))) {
            producer.initTransactions();
            producer.beginTransaction();
            for (String value : values) {
                assertThat(producer.send(new ProducerRecord<>("tasks", value)))
                        .succeedsWithin(TIMEOUT);
            }
            producer.commitTransaction();
        }
    }

    private static void configure(Admin admin, String name, String value) throws Exception {
        var group = new ConfigResource(ConfigResource.Type.GROUP, SHARE_GROUP);
        var change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(group, List.of(change))).all().get();
    }

    private static JsonObject acl(String resource) {
        return new JsonObject()
                .put("principal", "User:" + USER)
                .put("host", "*")
                .put("resource", resource)
                .put("pattern", "prefixed")
                .put("name", "tasks")
                .put("operation", "all")
                .put("permission", "allow");
    }

    private void changePolicy(String how, JsonObject policy) throws IOException {
        json("POLSET " + JsonObject.of(how, policy));
    }

    private JsonObject json(String request) throws IOException {
        String reply = members.askUntilThereIsALeader(0, request);
        assertThat(reply).as(request).startsWith("{");
        return new JsonObject(reply);
    }
}
