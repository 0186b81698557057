package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Delayed records on a cluster in which one clock is wrong. */
final class ScriptedDelaysTest {

    private static final String GROUP = "workers";
    private static final int DELAY_MILLIS = 10_000;
    private static final Command TAKE = new GroupCommand.Take(TOPIC, GROUP, 1, 1 << 16, 1_000, 0);

    private final Timeline time = new Timeline(1, Optional.empty());

    @ParameterizedTest(name = "off by {0} ms")
    @ValueSource(longs = {86_400_000, -86_400_000})
    void coordinatorWithAWrongClockDeliversARecordOnTime(long errorMillis) {
        Script.run(time, 3, script -> deliverOnTime(script, errorMillis));
    }

    @Test
    void nodeThatStartsWithAWrongClockChecksItBeforeItCoordinates() {
        Script.run(time, 3, this::deliverNothingEarlyAfterRestarts);
    }

    private void deliverNothingEarlyAfterRestarts(Script script) {
        Cluster cluster = script.cluster;
        cluster.levels.upgrade(FeatureLevel.NEWEST);
        script.clients.insist(new GroupCommand.Set(TOPIC, GROUP, 1, 0, 0, TOPIC + "-dead"));
        appendDelayed(script.clients, 3_600_000);
        for (int round = 0; round < 6; round++) {
            cluster.machines.forEach(Machine::kill);
            for (Machine machine : cluster.machines) {
                machine.setClockError(machine.id == 1 + round % 3 ? 86_400_000 : 0);
                machine.start();
            }
            for (int attempt = 0; attempt < 40; attempt++) {
                assertThat(script.clients.await(script.clients.connect().send(TAKE)))
                        .isNotInstanceOf(Reply.Entries.class);
                time.runFor(50);
            }
        }
    }

    private void appendDelayed(Clients clients, long delayMillis) {
        TopicRecord record =
                TopicRecord.of(Buffer.buffer("job"))
                        .withNotBefore(Instant.ofEpochMilli(time.wallMillis() + delayMillis));
        clients.insist(
                new RecordCommand.Append(TOPIC, 0, 0, 0, List.of(RecordFormat.encode(record))));
    }

    private void deliverOnTime(Script script, long errorMillis) {
        Clients clients = script.clients;
        script.cluster.levels.upgrade(FeatureLevel.NEWEST);
        clients.insist(new GroupCommand.Set(TOPIC, GROUP, 1, 0, 0, TOPIC + "-dead"));
        Machine wrong = script.cluster.machine(1);
        wrong.kill();
        wrong.setClockError(errorMillis);
        wrong.start();
        new Convergence(script.cluster).await();
        script.cluster.awaitMayLead(wrong);
        String state = script.cluster.lostWrites.stateTopicOf(TOPIC, GROUP);
        for (int rolls = 0; !script.cluster.leaderOf(state).equals(wrong) || rolls == 0; rolls++) {
            assertThat(rolls).as("the rollovers until node 1 coordinates").isLessThan(10);
            clients.insist(new Command.Roll(state));
            time.runFor(200);
        }

        appendDelayed(clients, DELAY_MILLIS);

        time.runFor(DELAY_MILLIS - 1_000);
        assertThat(clients.insist(TAKE)).isNotInstanceOf(Reply.Entries.class);
        time.runFor(2_000);
        assertThat(clients.insist(TAKE)).isInstanceOf(Reply.Entries.class);
        assertThat(script.cluster.leaderOf(state)).isEqualTo(wrong);
    }
}
