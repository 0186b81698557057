package io.walrus.node.adapter.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.walrus.node.adapter.kafka.KafkaCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The configs of groups, through Kafka's admin client and three nodes. */
@Tag("slow")
final class GroupConfigsTest {

    @RegisterExtension static final KafkaCluster CLUSTER = KafkaCluster.nodes(3);

    private static final String HEARTBEAT = "consumer.heartbeat.interval.ms";
    private static final String SESSION = "consumer.session.timeout.ms";

    private final Admin admin = CLUSTER.admin();

    @Test
    void configTakesEffectUntilItIsDeleted() throws Exception {
        alter("slow", false, edit(OpType.SET, HEARTBEAT, "7000"));
        assertThat(heartbeatMillis("slow")).isEqualTo(7_000);

        alter("slow", false, edit(OpType.DELETE, HEARTBEAT, null));
        assertThat(heartbeatMillis("slow")).isEqualTo(5_000);
    }

    @Test
    void groupThatDoesNotExistHasDefaultsAndIsListedWhileItHasConfigs() throws Exception {
        assertThat(describe("absent").get(SESSION).value()).isEqualTo("45000");
        alter("absent", true, edit(OpType.SET, SESSION, "50000"));
        assertThat(setOn("absent")).isEmpty();

        alter("absent", false, edit(OpType.SET, SESSION, " 50000"));

        assertThat(setOn("absent")).isEqualTo(Map.of(SESSION, "50000"));
        assertThat(listed()).contains(group("absent"));
        assertThat(admin.listGroups().all().get()).noneMatch(one -> one.groupId().equals("absent"));
        alter("absent", false, edit(OpType.DELETE, SESSION, null));
        assertThat(listed()).doesNotContain(group("absent"));
    }

    @Test
    void alterConfigsReplacesAllConfigsThroughAnyNode() throws Exception {
        for (int node = 1; node <= 3; node++) {
            alter("replaced", false, edit(OpType.SET, HEARTBEAT, "6000"));
            var resource =
                    new AlterConfigsRequestData.AlterConfigsResource()
                            .setResourceType(ConfigResource.Type.GROUP.id())
                            .setResourceName("replaced");
            resource.configs()
                    .add(
                            new AlterConfigsRequestData.AlterableConfig()
                                    .setName(SESSION)
                                    .setValue("5000" + node));
            var request = new AlterConfigsRequestData();
            request.resources().add(resource);

            CLUSTER.connect(node).call(request, 2, AlterConfigsResponseData.class);

            assertThat(setOn("replaced")).isEqualTo(Map.of(SESSION, "5000" + node));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "SET, share.auto.offset.reset, oldest, Invalid value",
        "SET, share.isolation.level, read_uncommitted, delivers only committed records",
        "SET, share.delivery.count.limit, 99, 'must be between 2 and 10, got 99'",
        "SET, share.record.lock.duration.ms, 1000, 'must be between 15000 and 60000, got 1000'",
        "SET, share.partition.max.record.locks, 9999, 'must be between 100 and 4000, got 9999'",
        "SET, share.heartbeat.interval.ms, 10, 'must be between 5000 and 15000, got 10'",
        "SET, streams.num.standby.replicas, 1, Walrus does not support streams groups",
        "SET, errors.deadletterqueue.topic.name, dlq.a, a work queue keeps its own dead letters",
        "SET, retention.ms, 1, unknown group config retention.ms",
        "SET, consumer.session.timeout.ms, 100, 'must be between 45000 and 60000, got 100'",
        "SET, consumer.assignment.interval.ms, 99999, 'must be between 0 and 15000, got 99999'",
        "SET, consumer.session.timeout.ms, soon, Not a number",
        "APPEND, consumer.session.timeout.ms, 50000, can only be set or deleted"
    })
    void refusedConfigChangesNothing(OpType operation, String name, String value, String why)
            throws Exception {
        assertThatThrownBy(
                        () ->
                                alter(
                                        "refused",
                                        false,
                                        edit(OpType.SET, HEARTBEAT, "6000"),
                                        edit(operation, name, value)))
                .hasCauseInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining(why);
        assertThat(setOn("refused")).isEmpty();
    }

    private static AlterConfigOp edit(OpType operation, String name, @Nullable String value) {
        return new AlterConfigOp(new ConfigEntry(name, value), operation);
    }

    private static ConfigResource group(String id) {
        return new ConfigResource(ConfigResource.Type.GROUP, id);
    }

    private void alter(String id, boolean validatesOnly, AlterConfigOp... edits) throws Exception {
        admin.incrementalAlterConfigs(
                        Map.of(group(id), List.of(edits)),
                        new AlterConfigsOptions().validateOnly(validatesOnly))
                .all()
                .get();
    }

    private Config describe(String id) throws Exception {
        return admin.describeConfigs(List.of(group(id))).all().get().values().iterator().next();
    }

    private Map<String, String> setOn(String id) throws Exception {
        return describe(id).entries().stream()
                .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG)
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    private List<ConfigResource> listed() throws Exception {
        return List.copyOf(
                admin.listConfigResources(Set.of(), new ListConfigResourcesOptions()).all().get());
    }

    private static int coordinatorOf(String id) {
        var find = new FindCoordinatorRequestData().setKey(id);
        return await().atMost(Duration.ofSeconds(60))
                .until(
                        () -> CLUSTER.connect(1).call(find, 3, FindCoordinatorResponseData.class),
                        reply -> reply.errorCode() == 0)
                .nodeId();
    }

    private static int heartbeatMillis(String id) {
        var join =
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId(id)
                        .setMemberId("a")
                        .setRebalanceTimeoutMs(60_000)
                        .setSubscribedTopicNames(List.of("orders"))
                        .setTopicPartitions(List.of());
        return await().atMost(Duration.ofSeconds(60))
                .until(
                        () ->
                                CLUSTER.connect(coordinatorOf(id))
                                        .call(join, 1, ConsumerGroupHeartbeatResponseData.class),
                        reply -> reply.errorCode() == 0)
                .heartbeatIntervalMs();
    }
}
