package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.topic.NewTopic;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.Command;
import io.walrus.protocol.LossCommand;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the handling of a loss has to leave alone. */
final class ScriptedLossScopeTest {
    private static final String TOPIC = Script.TOPIC;

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void kafkaOffsetsAreGivenUpOnlyIfNoOtherTopicIsNamed() {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    var faults = new LossFaults(script.clients);
                    script.clients.insist(new Command.Factor(1));
                    script.cluster
                            .serving()
                            .get(0)
                            .plane()
                            .requests()
                            .dataPlane()
                            .create(new NewTopic(OffsetsTopic.NAME, 1, 1));
                    time.runFor(2_000);
                    int only = offsetsOf(script).lastSegment().leaderNode();
                    faults.replaceDisks(List.of(script.cluster.machine(only)));
                    time.runFor(3_000);

                    assertThat(faults.acceptLoss(TOPIC)).isZero();
                    assertThat(offsetsOf(script).segments()).noneMatch(SegmentMetadata::isGivenUp);

                    assertThat(faults.acceptLoss(OffsetsTopic.NAME)).isPositive();
                    assertThat(faults.acceptLoss(LossCommand.ALL)).isZero();
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {FeatureLevel.OPERATIONS, FeatureLevel.RECOVERY})
    void returningNodesKeepTheEntriesOfASegmentThatWasSealedAsEmpty(int level) {
        Script.run(
                time,
                5,
                script -> {
                    var faults = new LossFaults(script.clients);
                    script.cluster.levels.upgrade(level);
                    script.cluster.consensus.limitFeatureLevel(level);
                    script.clients.insist(new Command.Replicas(TOPIC, 2));
                    script.append(List.of("first"));
                    script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(1_000);
                    script.append(List.of("a", "b"));
                    List<Machine> holders = script.replicas();
                    assertThat(holders).hasSize(2);
                    TopicMetadata topic =
                            script.cluster.consensus.state().topic(TOPIC).orElseThrow();
                    var segment = StoredSegment.of(topic, topic.lastSegment().number());
                    holders.forEach(Machine::kill);
                    holders.forEach(faults::removeByForce);
                    time.runFor(3_000);
                    assertThat(script.segment(segment.number()).count()).hasValue(0);

                    holders.forEach(Machine::forgetMembership);
                    faults.rejoin(holders.get(0));
                    time.runFor(20_000);

                    for (Machine holder : holders) {
                        assertThat(holder.running().orElseThrow().store().replicas().count(segment))
                                .isEqualTo(2);
                    }
                });
    }

    private static TopicMetadata offsetsOf(Script script) {
        return script.cluster.consensus.state().topic(OffsetsTopic.NAME).orElseThrow();
    }
}
