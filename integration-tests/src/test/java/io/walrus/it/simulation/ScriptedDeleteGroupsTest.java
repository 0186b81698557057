package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static io.walrus.it.simulation.ShareConsumers.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.plane.WorkQueue;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.RecordCommand;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's DeleteGroups deletes only the queues that Kafka clients have created. */
final class ScriptedDeleteGroupsTest {
    private static final String OTHER = "refunds";

    private final Timeline time = new Timeline(1, Seeds.trace());

    @ParameterizedTest
    @ValueSource(ints = {FeatureLevel.OWNERSHIP, FeatureLevel.RESILIENCE})
    void onlyKafkasQueueIsDeletedAfterARestoreAndAFailover(int level, @TempDir Path dir) {
        run(
                level,
                (script, group) -> {
                    script.clients.insist(new Command.Register(OTHER));
                    script.clients.insist(creationIn(OTHER));
                    assertThat(group.delete()).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
                    use(script, group);

                    script.backUp(dir);
                    script.clients.insist(new Command.Delete(OTHER));
                    script.deleteAndRestore(dir);
                    script.restore(dir, Map.of(OTHER, OTHER));
                    script.cluster.machines.forEach(Machine::cutPower);
                    script.cluster.machines.forEach(Machine::start);
                    new Convergence(script.cluster).await();

                    assertThat(group.delete()).isEqualTo(Errors.NONE);
                    assertThat(group.delete()).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
                    assertThat(partitionsWithQueue(script)).containsExactly(OTHER);
                });
    }

    @Test
    void nativeQueueStaysNativeWhenShareConsumersUseIt() {
        run(
                FeatureLevel.RESILIENCE,
                (script, group) -> {
                    script.clients.insist(creationIn(TOPIC));
                    use(script, group);

                    assertThat(group.delete()).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
                    assertThat(partitionsWithQueue(script)).containsExactly(TOPIC);
                });
    }

    @Test
    void queueThatIsCreatedWhileAShareConsumerWaitsForTheLeaderStaysNative() {
        run(
                FeatureLevel.RESILIENCE,
                (script, group) -> {
                    script.append(List.of("order"));
                    assertThat(group.delete()).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
                    Machine leader = script.cluster.leaderOf(TOPIC);
                    Machine survivor = script.cluster.machine(leader.id % 3 + 1);
                    var client = script.clients.connect(survivor);
                    group.bootstrapAt(survivor);
                    leader.cutPower();
                    time.afterMillis(800, () -> client.send(creationIn(TOPIC)));

                    use(script, group);

                    leader.start();
                    assertThat(group.delete()).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
                    assertThat(partitionsWithQueue(script)).containsExactly(TOPIC);
                });
    }

    @ParameterizedTest
    @CsvSource({
        "orders.mailers.dead, false, NONE",
        "orders.mailers.dead, true, GROUP_ID_NOT_FOUND",
        "failures, false, GROUP_ID_NOT_FOUND"
    })
    void olderQueueWithKafkasSettingsCanBeDeletedOnceAShareConsumerHasUsedIt(
            String letters, boolean isByKey, Errors result) {
        run(
                FeatureLevel.OWNERSHIP,
                (script, group) -> {
                    var set = new GroupCommand.Set(TOPIC, GROUP, 1, 0, 5, letters);
                    script.clients.insist(isByKey ? new GroupCommand.SetByKey(set) : set);
                    script.cluster.levels.upgrade(FeatureLevel.RESILIENCE);
                    assertThat(group.delete()).isEqualTo(Errors.GROUP_ID_NOT_FOUND);

                    use(script, group);

                    assertThat(group.delete()).isEqualTo(result);
                });
    }

    @Test
    void addedPartitionInheritsTheOrigin() {
        run(
                FeatureLevel.RESILIENCE,
                (script, group) -> {
                    use(script, group);
                    script.clients.insist(new RecordCommand.Partitions(TOPIC, 2));
                    script.clients.insist(new GroupCommand.State(TOPIC + "@1", GROUP));
                    assertThat(partitionsWithQueue(script)).hasSize(2);

                    assertThat(group.delete()).isEqualTo(Errors.NONE);
                    assertThat(partitionsWithQueue(script)).isEmpty();
                });
    }

    @Test
    void workerThatWaitsOnAnyNodeKeepsKafkasQueue() {
        run(
                FeatureLevel.OWNERSHIP,
                (script, group) -> {
                    use(script, group);
                    var take = new GroupCommand.Take(TOPIC, GROUP, 1, 1_000, 1_000, 5_000);
                    for (Machine machine : script.cluster.machines) {
                        var waiting = script.clients.connect(machine).send(take);
                        time.runFor(500);
                        assertThat(group.delete()).isEqualTo(Errors.NON_EMPTY_GROUP);
                        script.clients.await(waiting);
                    }

                    assertThat(group.delete()).isEqualTo(Errors.NONE);
                });
    }

    private void run(int level, BiConsumer<Script, ShareConsumers> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(level);
                    steps.accept(script, new ShareConsumers(script.clients));
                });
    }

    private static void use(Script script, ShareConsumers group) {
        ShareConsumers.Consumer consumer = group.join(() -> AcknowledgeType.ACCEPT);
        script.clients.await(consumer.poll());
        consumer.leave();
    }

    /** The queue has the same settings as one that a share consumer creates. */
    private static Command creationIn(String topic) {
        return new GroupCommand.Set(topic, GROUP, 1, 0, 5, topic + "." + GROUP + ".dead");
    }

    private static Stream<String> partitionsWithQueue(Script script) {
        ClusterMetadata state = script.cluster.consensus.state();
        return state.topics().values().stream()
                .filter(topic -> WorkQueue.find(state, topic, GROUP).isPresent())
                .map(TopicMetadata::name);
    }
}
