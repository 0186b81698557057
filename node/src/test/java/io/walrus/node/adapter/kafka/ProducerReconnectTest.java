package io.walrus.node.adapter.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.task.ManualScheduler;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.NodeEndpoint;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.junit.jupiter.api.Test;

final class ProducerReconnectTest {

    private final ManualScheduler clock = new ManualScheduler();
    private final ProducerReconnect reconnect = new ProducerReconnect(clock);

    @Test
    void producerThatMissesOneMoveForTwoSecondsIsPaused() {
        assertThat(IntStream.range(0, 5).map(_ -> throttleOfForwarded(0, 7)).toArray())
                .containsExactly(0, 0, 0, 0, ProducerReconnect.PAUSE_MILLIS);
    }

    @Test
    void producerIsNotPausedWhileItsLeaderKeepsMoving() {
        assertThat(IntStream.range(0, 20).map(n -> throttleOfForwarded(0, n / 3)).toArray())
                .containsOnly(0);
    }

    @Test
    void differentEpochsOfTwoPartitionsAreNoMove() {
        assertThat(IntStream.range(0, 5).map(n -> throttleOfForwarded(n % 2, n % 2)).toArray())
                .endsWith(ProducerReconnect.PAUSE_MILLIS);
    }

    /** Half a second passes after each reply. */
    private int throttleOfForwarded(int partition, int leaderEpoch) {
        var stored = new PartitionProduceResponse().setIndex(partition);
        stored.currentLeader().setLeaderId(2).setLeaderEpoch(leaderEpoch);
        var reply = new ProduceResponseData();
        reply.responses()
                .add(
                        new TopicProduceResponse()
                                .setName("orders")
                                .setPartitionResponses(List.of(stored)));
        reply.nodeEndpoints().add(new NodeEndpoint().setNodeId(2));
        reconnect.onReply(reply);
        clock.advance(500);
        return reply.throttleTimeMs();
    }
}
