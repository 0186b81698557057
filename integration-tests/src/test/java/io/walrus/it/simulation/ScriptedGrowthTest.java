package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.it.simulation.Network.Fault;
import io.walrus.it.simulation.Network.Port;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.internal.PartitionFence;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * How the leaders record a topic's growth, and refuse what was routed by another number of
 * partitions.
 */
final class ScriptedGrowthTest {
    private static final String FIRST = TOPIC + "@0";

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void leaderRecognizesAResendBeforeItRefusesTheOldNumber() {
        run(
                script -> {
                    script.clients.insist(append(FIRST, 7, 1));
                    grow(script, 2);

                    for (Machine through : script.cluster.machines) {
                        assertThat(send(script, through, append(FIRST, 7, 1)))
                                .isEqualTo("stored at 0");
                        assertThat(send(script, through, append(FIRST, 8, 1))).isEqualTo("has 2");
                        assertThat(send(script, through, PartitionFence.on(read(FIRST), 1)))
                                .isEqualTo("has 2");
                    }
                    Machine any = script.cluster.machine(1);
                    var successor =
                            new RecordCommand.Append(FIRST, 1, 8, 1, append(FIRST, 8, 1).entries());
                    assertThat(send(script, any, PartitionFence.on(successor, 1)))
                            .isEqualTo("has 2");
                    assertThat(send(script, any, append(FIRST, 9, 0)))
                            .as("a chosen partition")
                            .isEqualTo("stored at 1");
                    assertThat(send(script, any, append(FIRST, 10, 2))).isEqualTo("stored at 2");
                    assertThat(send(script, any, append(FIRST, 11, 3)))
                            .as("the number of a deleted topic")
                            .isEqualTo("has 2");
                    assertThat(endsOf(script, TOPIC)).containsExactly(Map.of(2, 1L), Map.of());
                });
    }

    @Test
    void newPartitionTakesNoRecordWhileAnotherLeaderMayNotKnowOfIt() {
        run(
                script -> {
                    Machine behind = cutOffLeader(script);
                    Machine other = script.cluster.machine(behind.id % 3 + 1);
                    script.clients.await(
                            script.clients
                                    .connect(other)
                                    .send(new RecordCommand.Partitions(TOPIC, 3)));
                    String added =
                            script.cluster.leaderOf(TOPIC + "@1").equals(behind)
                                    ? TOPIC + "@2"
                                    : TOPIC + "@1";

                    Future<Reply> moved = script.clients.connect(other).send(append(added, 7, 0));
                    time.runFor(200);
                    assertThat(send(script, behind, append(TOPIC, 8, 0))).startsWith("stored");
                    assertThat(moved.isComplete()).isFalse();

                    assertThat(script.clients.await(moved)).isInstanceOf(Reply.Place.class);
                    assertThat(send(script, behind, read(TOPIC))).isNotEqualTo("read");
                    assertThat(send(script, behind, append(TOPIC, 9, 0)))
                            .doesNotStartWith("stored");
                    script.cluster.network.heal();
                    time.runFor(5_000);
                    assertThat(endsOf(script, TOPIC).get(0)).isEqualTo(Map.of(3, 1L));
                });
    }

    @Test
    void nodeThatIsBehindServesNoLoadFromTheFormerPartition() {
        run(
                script -> {
                    int raftLeader = script.cluster.consensus.leader().orElseThrow().process.id;
                    Machine leader = script.cluster.leaderOf(TOPIC);
                    Machine behind =
                            script.cluster.machines.stream()
                                    .filter(one -> one.id != raftLeader && !one.equals(leader))
                                    .findFirst()
                                    .orElseThrow();
                    cutOff(script, behind);
                    script.clients.await(
                            script.clients
                                    .connect(leader)
                                    .send(new RecordCommand.Partitions(TOPIC, 2)));
                    time.runFor(50);

                    assertThat(send(script, behind, append(TOPIC, 7, 0))).isEqualTo("has 2");
                    assertThat(send(script, behind, read(TOPIC))).isNotEqualTo("read");
                    script.cluster.network.heal();
                });
    }

    @Test
    void restoreKeepsTheEnds(@TempDir Path backup) {
        run(
                script -> {
                    script.clients.insist(append(FIRST, 7, 0));
                    grow(script, 2);
                    script.clients.insist(append(TOPIC + "@1", 8, 2));
                    grow(script, 3);
                    script.backUp(backup);
                    script.restore(backup, Map.of(TOPIC, "copy"));

                    assertThat(endsOf(script, "copy"))
                            .containsExactly(Map.of(2, 1L), Map.of(3, 1L), Map.of());
                });
    }

    @Test
    void attachKeepsTheEnds() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    tiered.offload(2);
                    grow(tiered.script, 2);
                    time.runFor(30_000);
                    TieredScript attached = tiered.startEmpty();
                    attached.cluster.levels.upgrade(FeatureLevel.NEWEST);

                    assertThat(endsOf(attached.attachFrom(tiered).script, TOPIC))
                            .containsExactly(Map.of(2, (long) tiered.written.size()), Map.of());
                });
    }

    private void run(Consumer<Script> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    script.cluster.servesWholeTopics = true;
                    steps.accept(script);
                });
    }

    /**
     * Returns a leader of the first partition that still has its lease, but gets no more metadata.
     */
    private Machine cutOffLeader(Script script) {
        while (script.cluster.leaderOf(TOPIC).id
                == script.cluster.consensus.leader().orElseThrow().process.id) {
            script.clients.insist(new Command.Roll(TOPIC));
        }
        time.runFor(500);
        Machine leader = script.cluster.leaderOf(TOPIC);
        cutOff(script, leader);
        return leader;
    }

    private static void cutOff(Script script, Machine machine) {
        script.cluster.network.impairTo(machine.id, new Fault.Blocked(), Port.RAFT);
    }

    private void grow(Script script, int count) {
        script.clients.insist(new RecordCommand.Partitions(TOPIC, count));
        time.runFor(200);
    }

    private static List<Map<Integer, Long>> endsOf(Script script, String topic) {
        return script.cluster.consensus.state().partitionsOf(topic).stream()
                .map(TopicMetadata::keys)
                .<Map<Integer, Long>>map(keys -> keys.growthEnds())
                .toList();
    }

    private static Command.OnTopic append(String name, long producer, int routedBy) {
        List<Buffer> records = List.of(RecordFormat.encode(TopicRecord.of("key", "event")));
        return PartitionFence.on(new RecordCommand.Append(name, 0, producer, 0, records), routedBy);
    }

    private static Command.OnTopic read(String name) {
        return new RecordCommand.ReadKey(name, 0, 1_000, Buffer.buffer("key"));
    }

    private static String send(Script script, Machine through, Command request) {
        Reply reply = script.clients.await(script.clients.connect(through).send(request));
        if (reply instanceof Reply.Err err) {
            return Partition.countInRefusal(err.code(), err.message()).stream()
                    .mapToObj(count -> "has " + count)
                    .findFirst()
                    .orElse(err.code().name());
        }
        return reply instanceof Reply.Place place ? "stored at " + place.offset() : "read";
    }
}
