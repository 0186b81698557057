package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.topic.NewTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The replicas of what coordinators store, in a cluster whose default is one replica. */
final class ScriptedStateReplicasTest {
    private static final String LETTERS = "letters";

    private final Timeline time = new Timeline(1, Optional.empty());

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void transactionInAReplicatedTopicOutlivesItsCoordinator(boolean isRaisedLater) {
        run(
                script -> {
                    script.clients.insist(new Command.Replicas(TOPIC, isRaisedLater ? 1 : 3));
                    var producer = new ScriptedProducer(script, "id");
                    if (isRaisedLater) {
                        script.clients.insist(new Command.Replicas(TOPIC, 3));
                    }
                    String state = TransactionScript.stateTopicOf("id");
                    assertThat(topic(script, state).lastSegment().replicas()).hasSize(3);
                    producer.append(TOPIC, "a");

                    int dead = topic(script, state).lastSegment().leaderNode();
                    script.cluster.machine(dead).kill();
                    time.runFor(5_000);
                    producer.commit();

                    assertThat(script.read(script.cluster.machine(dead % 3 + 1)))
                            .containsExactly("a");
                });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {TopicKind.TRANSACTIONS_TOPIC, OffsetsTopic.NAME, TopicKind.CURSORS_TOPIC})
    void sharedStateFollowsTheHighestNumber(String state) {
        run(
                script -> {
                    create(script, new NewTopic("six", 1, 6));
                    // Version 0.3.0 created the state without regard to the topics.
                    create(script, new NewTopic(state, 3, 0));
                    assertThat(topic(script, state).replicas()).isEqualTo(6);

                    create(script, new NewTopic("seven", 1, 7));
                    assertThat(topic(script, state).replicas()).isEqualTo(7);

                    script.clients.insist(new Command.Delete("six"));
                    script.clients.insist(new Command.Delete("seven"));
                    time.runFor(11_000);
                    assertThat(topic(script, state).replicas())
                            .isEqualTo(state.equals(TopicKind.CURSORS_TOPIC) ? 5 : 0);
                });
    }

    @Test
    void deadLettersAreRaisedWithTheirSourceAndNeverLowered() {
        run(
                script -> {
                    script.clients.insist(new Command.Register(LETTERS));
                    script.clients.insist(new GroupCommand.Set(TOPIC, "mail", 1, 0, 1, LETTERS));
                    time.runFor(1_000);

                    script.clients.insist(new Command.Replicas(TOPIC, 3));
                    time.runFor(11_000);
                    assertThat(topic(script, LETTERS).lastSegment().replicas()).hasSize(3);
                    assertThat(
                                    topic(
                                                    script,
                                                    new GroupTopic(script.topic().id(), "mail")
                                                            .name())
                                            .lastSegment()
                                            .replicas())
                            .hasSize(3);

                    script.clients.insist(new Command.Replicas(TOPIC, 2));
                    time.runFor(11_000);
                    assertThat(topic(script, LETTERS).replicas()).isEqualTo(3);
                });
    }

    @Test
    void segmentWithAReplacedDiskEndsAlthoughItsTopicWasLowered() {
        run(
                script -> {
                    new LossFaults(script.clients).replaceDisks(List.of(script.replicas().get(1)));
                    script.append(List.of("a"));
                    time.runFor(7_000);

                    assertThat(script.replicas()).hasSize(1);
                });
    }

    private void run(Consumer<Script> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    script.clients.insist(new Command.Factor(1));
                    steps.accept(script);
                });
    }

    private void create(Script script, NewTopic topic) {
        script.clients.await(
                Future.fromCompletionStage(
                        script.cluster
                                .serving()
                                .get(0)
                                .plane()
                                .requests()
                                .dataPlane()
                                .create(topic)));
        time.runFor(500);
    }

    private static TopicMetadata topic(Script script, String name) {
        return script.cluster.consensus.state().topic(name).orElseThrow();
    }
}
