package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static io.walrus.it.simulation.ScriptedKafkaProducer.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.cli.backup.BackupCommands;
import io.walrus.internal.OffsetsChange;
import io.walrus.internal.OffsetsChange.Action;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.kafkagroup.OffsetsState;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.KafkaCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator moves, deletes and restores the offsets of a Kafka group in a simulated cluster. */
@SuppressWarnings("NullAway.Init") // JUnit and run() set the fields.
final class ScriptedKafkaOffsetsTest {

    private final Timeline time = new Timeline(1, Optional.empty());
    @TempDir Path dir;
    private Script script;
    private KafkaPorts ports;
    private ScriptedKafkaProducer kafka;
    private CommandLineBridge commandLine;

    @Test
    void moveIsPreviewedStaysWithinTheTopicAndSurvivesAFailover() {
        run(
                () -> {
                    assertThat(group("show orders group", 0))
                            .contains("State: Empty", "Members: 0")
                            .containsPattern("group +0 +2 +3 +1");
                    assertThat(group("move orders group end --dry-run", 0))
                            .contains("from offset:2 to offset:3");
                    assertThat(group("move orders group offset:4 --yes", 1))
                            .contains("ends at offset 3");
                    assertThat(group("redrive orders group", 1))
                            .contains("is a Kafka consumer group");
                    assertThat(offset(TOPIC)).isEqualTo(2);

                    script.clients.insist(new RecordCommand.Trim(TOPIC, 1));
                    group("move orders group beginning --yes", 0);
                    assertThat(offset(TOPIC)).isEqualTo(1);
                    failOver();
                    assertThat(offset(TOPIC)).isEqualTo(1);
                    assertThat(offset("other")).isEqualTo(7);
                });
    }

    @Test
    void deletionSparesOtherTopicsAndAWorkQueueOfTheSameName() {
        run(
                () -> {
                    group("create orders group", 0);
                    group("delete orders group --yes", 0);
                    assertThat(group("delete orders group --yes", 1))
                            .contains("NO_GROUP", "--kafka");
                    group("create orders group", 0);
                    group("move orders group end --yes", 0);
                    assertThat(offset(TOPIC)).isEqualTo(2);

                    group("delete orders group --kafka --yes", 0);
                    assertThat(offset(TOPIC)).isEqualTo(-1);
                    assertThat(offset("other")).isEqualTo(7);
                    assertThat(group("show orders group", 0)).contains("WAITING");
                    assertThat(group("delete orders group --kafka --yes", 1))
                            .contains("no Kafka group");

                    group("delete other group --kafka --yes", 0);
                    assertThat(
                                    call(
                                                    new ListGroupsRequestData(),
                                                    4,
                                                    ListGroupsResponseData.class)
                                            .groups())
                            .isEmpty();
                });
    }

    @Test
    void partitionsMoveTogetherOrAlone() {
        run(
                () -> {
                    assertThat(
                                    commandLine
                                            .run(
                                                    List.of(
                                                            "topic",
                                                            "partitions",
                                                            TOPIC,
                                                            "2",
                                                            "--yes"))
                                            .exitCode())
                            .isZero();
                    script.clients.insist(new Command.Append("orders@1", Buffer.buffer("d")));
                    group("move orders group end --yes", 0);
                    assertThat(group("move orders@1 group offset:0 --yes", 0))
                            .contains("from offset:1");
                    assertThat(group("show orders group -o json", 0))
                            .contains(
                                    "\"partition\":0,\"committed\":3",
                                    "\"partition\":1,\"committed\":0");
                });
    }

    @Test
    void groupInUseIsNeitherMovedNorDeleted() {
        run(
                () -> {
                    sendInTransaction(3);
                    assertThat(group("delete orders group --kafka --yes", 1))
                            .contains("open transaction");
                    kafka.end(false, 3);
                    heartbeat(0);
                    failOver();

                    assertThat(group("move orders group end --yes", 1))
                            .contains("has live members");
                    assertThat(group("delete orders group --kafka --yes", 1))
                            .contains("has live members");
                    assertThat(offset(TOPIC)).isEqualTo(2);

                    heartbeat(-1);
                    group("delete orders group --kafka --yes", 0);
                });
    }

    @Test
    void invalidChangesAreRefused() {
        run(
                () -> {
                    long id = script.topic().id();
                    assertThat(send(new KafkaCommand.KafkaOffsets(TOPIC, Buffer.buffer("{}"))))
                            .contains("expected a JSON object");
                    assertThat(change(Action.RESTORE, id, GROUP, 0)).contains("unfinished restore");
                    assertThat(change(Action.MOVE, id - 1, GROUP, 0)).contains("unknown topic");
                    assertThat(change(Action.MOVE, id, GROUP, 1)).contains("below 1, got 1");
                    assertThat(change(Action.MOVE, id, "typo", 0)).contains("has no offsets");
                    assertThat(offset(TOPIC)).isEqualTo(2);
                });
    }

    @Test
    void restoredTopicHasItsOffsetsAndLeavesTheRestOfTheGroupAlone() {
        run(
                () -> {
                    script.backUp(dir);
                    commit(TOPIC, 3);
                    commit("other", 8);
                    heartbeat(0);

                    restoreAsCopy();
                    assertThat(offset("copy")).isEqualTo(2);
                    failOver();
                    assertThat(fetch("copy").metadata()).isEqualTo("at 2");
                    assertThat(fetch("copy").committedLeaderEpoch()).isEqualTo(-1);
                    assertThat(offset(TOPIC)).isEqualTo(3);
                    assertThat(topicsThatNeedRights()).containsOnly(TOPIC, "other");

                    script.deleteAndRestore(dir);
                    assertThat(offset(TOPIC)).isEqualTo(2);
                    assertThat(offset("other")).isEqualTo(8);
                });
    }

    @Test
    void interruptedRestoreLeavesNoOffsetsIfAbortedAndAllIfResumed() {
        run(
                () -> {
                    var copy = new Partition("copy", 0);
                    script.backUp(dir);
                    interruptRestore();
                    assertThat(storedState().offset(GROUP, copy)).isPresent();
                    script.clients.await(
                            BlockingClient.start(script.clients, BackupCommands::abortRestore));
                    time.runFor(500);
                    assertThat(storedState().offset(GROUP, copy)).isEmpty();

                    interruptRestore();
                    failOver();
                    assertThat(offset("copy")).isEqualTo(-1);
                    assertThat(restoreAsCopy(command -> false).isDone()).isTrue();
                    assertThat(offset("copy")).isEqualTo(2);
                    assertThat(topicsThatNeedRights()).containsOnly(TOPIC, "other");
                });
    }

    @Test
    void clusterWithoutKafkaPortsGetsOnlyTheOffsetsOfCommittedTransactions() {
        run(
                () -> {
                    failOver();
                    sendInTransaction(1);
                    kafka.end(true, 3);
                    time.runFor(500);
                    sendInTransaction(3);
                    script.backUp(dir);
                });

        Script.run(
                new Timeline(2, Optional.empty()),
                3,
                target -> {
                    script = target;
                    target.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    assertThat(restoreAsCopy(command -> false).messages())
                            .contains("not restored", "walrus cluster upgrade");
                    assertThat(target.clients.insist(new RecordCommand.Commits("copy")))
                            .isEqualTo(new Reply.Json("{}"));

                    target.deleteAndRestore(dir);
                    assertThat(target.clients.insist(new RecordCommand.Commits(TOPIC)))
                            .isEqualTo(new Reply.Json("{\"group\":1}"));
                });
    }

    /** The group starts at offset 2 of three entries, and also has an offset in another topic. */
    private void run(Runnable steps) {
        Script.run(
                time,
                3,
                started -> {
                    script = started;
                    script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
                    ports = new KafkaPorts(script.cluster);
                    kafka = new ScriptedKafkaProducer(script, ports, 1);
                    script.clients.insist(new Command.Register("other"));
                    script.append(List.of("a", "b", "c"));
                    time.runFor(500);
                    kafka.groupCoordinator();
                    time.runFor(500);
                    commit(TOPIC, 2);
                    commit("other", 7);
                    try (var bridge = new CommandLineBridge(script.clients)) {
                        commandLine = bridge;
                        steps.run();
                    }
                });
    }

    private String group(String arguments, int exitCode) {
        var result = commandLine.run(List.of(("group " + arguments).split(" ")));
        assertThat(result.exitCode()).as(result.err()).isEqualTo(exitCode);
        return result.out() + result.err();
    }

    private void restoreAsCopy() {
        assertThat(restoreAsCopy(command -> false)).isEqualTo(new BackupCommands.Result(1, ""));
    }

    private BackupCommands.Result restoreAsCopy(Predicate<Command> isRefused) {
        Future<Reply> refusal =
                Future.succeededFuture(new Reply.Err(ErrorCode.FORBIDDEN, "revoked"));
        return script.clients.await(
                BlockingClient.start(
                        script.clients,
                        command ->
                                isRefused.test(command)
                                        ? refusal
                                        : script.clients.connect().send(command),
                        link -> new BackupCommands(dir).restore(link, 1, Map.of(TOPIC, "copy"))));
    }

    /** Stops a restore after it has stored the offsets. */
    private void interruptRestore() {
        Predicate<Command> isLast =
                command ->
                        command instanceof BackupCommand.Restore restore
                                && restore.step().toString().contains("\"finish\"");
        assertThat(restoreAsCopy(isLast).messages()).contains("The restore is unfinished");
    }

    private String change(Action action, long topicId, String group, int partition) {
        var offsets = List.of(new OffsetsChange.Offset(partition, 0, ""));
        return send(new OffsetsChange(action, TOPIC, topicId, group, offsets).request());
    }

    private String send(Command refused) {
        return ((Reply.Err) script.clients.await(script.clients.connect().send(refused))).message();
    }

    private void failOver() {
        Machine coordinator = script.cluster.machine(kafka.groupCoordinator());
        coordinator.cutPower();
        time.runFor(5_000);
        coordinator.start();
        new Convergence(script.cluster).await();
        time.runFor(2_000);
    }

    private Set<String> topicsThatNeedRights() {
        return storedState().topicsOf(GROUP);
    }

    private OffsetsState storedState() {
        Node node = script.cluster.machine(kafka.groupCoordinator()).running().orElseThrow();
        var stored =
                node.plane().requests().committedOffsets().stored(CoordinatorTopic.indexOf(GROUP));
        return script.clients.await(Future.fromCompletionStage(stored)).state();
    }

    private void sendInTransaction(long offset) {
        assertThat(List.of(kafka.init(), kafka.addOffsets(), kafka.commitOffset(offset, 3)))
                .containsOnly(Errors.NONE);
    }

    /** Epoch 0 joins the group, and -1 leaves it. */
    private void heartbeat(int epoch) {
        var request =
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId(GROUP)
                        .setMemberId("a")
                        .setMemberEpoch(epoch)
                        .setRebalanceTimeoutMs(60_000)
                        .setSubscribedTopicNames(List.of(TOPIC))
                        .setTopicPartitions(List.of());
        assertThat(call(request, 1, ConsumerGroupHeartbeatResponseData.class).errorCode()).isZero();
    }

    private void commit(String name, long offset) {
        var partition =
                new OffsetCommitRequestPartition()
                        .setCommittedOffset(offset)
                        .setCommittedMetadata("at " + offset);
        var topic = new OffsetCommitRequestTopic().setName(name).setPartitions(List.of(partition));
        var request = new OffsetCommitRequestData().setGroupId(GROUP).setTopics(List.of(topic));
        var reply = call(request, 8, OffsetCommitResponseData.class);
        assertThat(reply.topics().get(0).partitions().get(0).errorCode()).isZero();
    }

    private long offset(String topic) {
        return fetch(topic).committedOffset();
    }

    private OffsetFetchResponseData.OffsetFetchResponsePartitions fetch(String topic) {
        var reply = call(kafka.requests().stableOffset(topic), 8, OffsetFetchResponseData.class);
        return reply.groups().get(0).topics().get(0).partitions().get(0);
    }

    private <T extends ApiMessage> T call(ApiMessage request, int version, Class<T> reply) {
        return new ScriptedKafkaProducer(script, ports, kafka.groupCoordinator())
                .call(request, version, reply);
    }
}
