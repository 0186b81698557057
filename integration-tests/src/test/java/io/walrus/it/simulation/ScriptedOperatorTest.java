package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.node.observe.ClientTopics;
import io.walrus.protocol.Command;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/**
 * Commands of the real command line, in the situations in which they once differed from the model.
 */
final class ScriptedOperatorTest {

    @Test
    void tailShowsTheLastEntriesBeforeALostSegment() {
        afterLoss(
                (script, commands) ->
                        assertThat(commands.run(List.of("tail", TOPIC, "-n", "3")).out())
                                .isEqualTo("b\nc\nd\n"));
    }

    @Test
    void topicListCountsNoLostEntries() {
        afterLoss(
                (script, commands) ->
                        assertThat(commands.run(List.of("topic", "list")).out())
                                .containsPattern(TOPIC + " +\\d+ +\\d+ +4 "));
    }

    @Test
    void consoleCountsNoLostEntries() {
        afterLoss(
                (script, commands) ->
                        assertThat(ClientTopics.holesIn(script.topic())).isEqualTo(2));
    }

    /** The topic has a, b and c, then two entries that were given up, and then d. */
    private static void afterLoss(BiConsumer<Script, CommandLineBridge> check) {
        Script.run(
                new Timeline(1, Optional.empty()),
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    try (var commands = new CommandLineBridge(script.clients)) {
                        script.append(List.of("a", "b", "c"));
                        commands.run(List.of("topic", "replicas", TOPIC, "1"));
                        loseNextSegment(script);
                        script.append(List.of("d"));
                        check.accept(script, commands);
                    }
                });
    }

    private static void loseNextSegment(Script script) {
        script.clients.insist(new Command.Roll(TOPIC));
        script.cluster.time.runFor(200);
        script.append(List.of("lost", "lost too"));
        List<Machine> only = script.replicas();
        script.clients.insist(new Command.Roll(TOPIC));
        var faults = new LossFaults(script.clients);
        faults.replaceDisks(only);
        script.cluster.time.runFor(3_000);
        assertThat(faults.acceptLoss(TOPIC)).isPositive();
    }
}
