package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Kafka's administrative requests, when a node fails in the middle of one. */
final class ScriptedKafkaAdminTest {

    private final Timeline time = new Timeline(Long.getLong("walrus.seed", 1), Optional.empty());

    @Test
    void deletionSucceedsAlthoughTheLeaderDiesBeforeItReplies() {
        Script.run(
                time,
                3,
                script -> {
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    Machine leader = script.cluster.machine(script.segment(1).leaderNode());
                    script.cluster.consensus.whenApplied(
                            command -> {
                                if (command instanceof MetadataCommand.DeleteTopic) {
                                    time.afterMillis(0, leader::kill);
                                }
                            });
                    var request =
                            new DeleteTopicsRequestData()
                                    .setTopicNames(List.of(Script.TOPIC))
                                    .setTimeoutMs(30_000);

                    var reply =
                            ports.connect(leader.id % 3 + 1)
                                    .send(request, 5, DeleteTopicsResponseData.class);

                    assertThat(script.clients.await(reply).orElseThrow().responses())
                            .extracting(DeletableTopicResult::errorCode)
                            .containsExactly(Errors.NONE.code());
                });
    }
}
