package io.walrus.it.simulation;

import static org.apache.kafka.common.protocol.Errors.INVALID_PRODUCER_ID_MAPPING;
import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.apache.kafka.common.protocol.Errors.PRODUCER_FENCED;
import static org.apache.kafka.common.protocol.Errors.UNKNOWN_PRODUCER_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicKind;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.TransactionCommand;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A restored Flink job repeats the commits of its checkpoint. It restarts for as long as one of
 * them gets {@code INVALID_PRODUCER_ID_MAPPING}.
 */
final class ScriptedFlinkRestoreTest {

    private static final String STATE = CoordinatorTopic.TRANSACTIONS.nameOf(0);

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    @Tag("slow")
    void jobIsRestoredAfterOthersHaveUsedAllIds() {
        run(
                FeatureLevel.INTEGRITY,
                (script, ports) -> {
                    Iterator<String> ids = idsOf("stopped-0-");
                    var older = commit(script, ports, ids.next());
                    commit(script, ports, ids.next());
                    var latest = commit(script, ports, ids.next());
                    var abandoned = begin(script, ports, ids.next());
                    Iterator<String> others = idsOf("running-0-");
                    take(script, others, 9_900);
                    skipMinutes(60);
                    restart(script);
                    skipMinutes(6 * 24 * 60);

                    take(script, others, 200);
                    script.cluster.leaderOf(STATE).kill();
                    time.runFor(15_000);
                    restart(script);

                    assertThat(latest.end(true, 3)).isEqualTo(NONE);
                    assertThat(abandoned.end(true, 3)).isEqualTo(PRODUCER_FENCED);
                    assertThat(older.end(true, 3)).isEqualTo(UNKNOWN_PRODUCER_ID);
                    assertThat(older.end(false, 3)).isEqualTo(INVALID_PRODUCER_ID_MAPPING);
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void jobIsRestoredFiveMinutesAfterItsCoordinatorHasLostItsIds(boolean isDeleted) {
        run(
                FeatureLevel.INTEGRITY,
                (script, ports) -> {
                    var job = commit(script, ports, idsOf("job-0-").next());
                    skipMinutes(60);
                    commit(script, ports, idsOf("other-0-").next());
                    if (isDeleted) {
                        script.clients.insist(new Command.Delete(TopicKind.TRANSACTIONS_TOPIC));
                    } else {
                        cutPower(script);
                    }
                    time.runFor(15_000);
                    assertThat(job.end(true, 3)).isEqualTo(INVALID_PRODUCER_ID_MAPPING);

                    skipMinutes(3);
                    restart(script);
                    assertThat(job.end(true, 3)).isEqualTo(INVALID_PRODUCER_ID_MAPPING);
                    skipMinutes(2);
                    assertThat(job.end(true, 3)).isEqualTo(UNKNOWN_PRODUCER_ID);
                });
    }

    @Test
    void forgottenCommitIsNotRefusedAfterAnotherProducerHasTakenItsId() {
        run(
                FeatureLevel.INTEGRITY,
                (script, ports) -> {
                    var job = commit(script, ports, "job-0-1");
                    cutPower(script);
                    time.runFor(15_000);
                    commit(script, ports, "job-0-1");

                    assertThat(job.end(true, 3)).isEqualTo(INVALID_PRODUCER_ID_MAPPING);
                    skipMinutes(5);
                    assertThat(job.end(true, 3)).isEqualTo(UNKNOWN_PRODUCER_ID);
                });
    }

    @Test
    void coordinatorThatMayBeOlderIsNotAskedForItsAge() {
        run(
                FeatureLevel.RESILIENCE,
                (script, ports) -> {
                    var job = commit(script, ports, "job-0-1");
                    script.clients.insist(new Command.Delete(TopicKind.TRANSACTIONS_TOPIC));
                    time.runFor(1_000);
                    script.clients.insist(new TransactionCommand.Init("other", 1));
                    skipMinutes(60);

                    assertThat(job.end(true, 3)).isEqualTo(INVALID_PRODUCER_ID_MAPPING);
                });
    }

    /** Returns only the ids of one coordinator. */
    private static Iterator<String> idsOf(String prefix) {
        return IntStream.iterate(1, checkpoint -> checkpoint + 1)
                .mapToObj(checkpoint -> prefix + checkpoint)
                .filter(id -> TransactionScript.stateTopicOf(id).equals(STATE))
                .iterator();
    }

    private static ScriptedKafkaProducer begin(Script script, KafkaPorts ports, String id) {
        var producer = new ScriptedKafkaProducer(script, ports, 1, id);
        assertThat(producer.init()).isEqualTo(NONE);
        assertThat(producer.addPartitions(0)).containsExactly(NONE);
        assertThat(producer.produce(id, 11)).isEqualTo(NONE);
        return producer;
    }

    private static ScriptedKafkaProducer commit(Script script, KafkaPorts ports, String id) {
        var producer = begin(script, ports, id);
        assertThat(producer.end(true, 3)).isEqualTo(NONE);
        return producer;
    }

    private static void take(Script script, Iterator<String> ids, int count) {
        for (int i = 0; i < count; i++) {
            script.clients.insist(new TransactionCommand.Init(ids.next(), 1));
        }
    }

    private static void cutPower(Script script) {
        script.cluster.machines.forEach(Machine::loseUnsyncedWrites);
        script.cluster.machines.forEach(Machine::start);
    }

    private void restart(Script script) {
        script.cluster.machines.forEach(Machine::kill);
        script.cluster.machines.forEach(Machine::start);
        time.runFor(15_000);
    }

    private void skipMinutes(long minutes) {
        time.skipTo(time.millis() + TimeUnit.MINUTES.toMillis(minutes));
        time.runFor(15_000);
    }

    private void run(int level, BiConsumer<Script, KafkaPorts> steps) {
        var setup =
                new Setup(
                        3,
                        FsyncPolicy.none(),
                        Backend.MAPPED,
                        1_000,
                        Setup.Risk.UNSYNCED_POWER_CUTS,
                        Setup.Rebalancing.OFF,
                        0);
        Script.run(
                time,
                () -> new Script(time, setup, cluster -> cluster.consensus.useFeatureLevel(level)),
                script -> {
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    steps.accept(script, ports);
                });
    }
}
