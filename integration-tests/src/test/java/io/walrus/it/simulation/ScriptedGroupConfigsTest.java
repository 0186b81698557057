package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.junit.jupiter.api.Test;

/** The configs of a Kafka group in a simulated cluster. */
final class ScriptedGroupConfigsTest {

    private static final String GROUP = "billing";

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void configSurvivesTheLossOfEachCoordinatorInTurn() {
        Script.run(
                time,
                3,
                script -> {
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    assertThat(setHeartbeat(script, ports, true).errorCode()).isZero();
                    assertThat(setHeartbeat(script, ports, false).errorMessage())
                            .contains("walrus cluster upgrade");
                    assertThat(script.cluster.consensus.state().featureLevel())
                            .isLessThan(FeatureLevel.RECOVERY);

                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    assertThat(setHeartbeat(script, ports, false).errorCode()).isZero();

                    for (int round = 0; round < 3; round++) {
                        Machine coordinator = script.cluster.machine(coordinatorIn(script));
                        coordinator.cutPower();
                        time.runFor(5_000);
                        assertThat(join(script, ports).heartbeatIntervalMs()).isEqualTo(7_000);

                        coordinator.start();
                        new Convergence(script.cluster).await();
                    }
                });
    }

    private static IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse setHeartbeat(
            Script script, KafkaPorts ports, boolean validatesOnly) {
        var resource =
                new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                        .setResourceType(ConfigResource.Type.GROUP.id())
                        .setResourceName(GROUP);
        resource.configs()
                .add(
                        new IncrementalAlterConfigsRequestData.AlterableConfig()
                                .setName("consumer.heartbeat.interval.ms")
                                .setValue("7000"));
        var request = new IncrementalAlterConfigsRequestData().setValidateOnly(validatesOnly);
        request.resources().add(resource);

        IncrementalAlterConfigsResponseData reply =
                script.clients
                        .await(
                                ports.connect(2)
                                        .send(
                                                request,
                                                1,
                                                IncrementalAlterConfigsResponseData.class))
                        .orElseThrow();

        return reply.responses().get(0);
    }

    private static int coordinatorIn(Script script) {
        return CoordinatorTopic.KAFKA_OFFSETS
                .partition(script.cluster.consensus.state(), CoordinatorTopic.indexOf(GROUP))
                .orElseThrow()
                .lastSegment()
                .leaderNode();
    }

    private static ConsumerGroupHeartbeatResponseData join(Script script, KafkaPorts ports) {
        var join =
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId(GROUP)
                        .setMemberId("a")
                        .setRebalanceTimeoutMs(60_000)
                        .setSubscribedTopicNames(List.of(Script.TOPIC))
                        .setTopicPartitions(List.of());
        return script.clients
                .await(
                        ports.connect(coordinatorIn(script))
                                .send(join, 1, ConsumerGroupHeartbeatResponseData.class))
                .orElseThrow();
    }
}
