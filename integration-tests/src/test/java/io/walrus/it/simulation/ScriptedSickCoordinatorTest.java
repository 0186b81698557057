package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicKind;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every kind of coordinator leaves a sick node while its fault lasts, and Kafka clients follow. */
final class ScriptedSickCoordinatorTest {

    private static final int RECOVERY_SECONDS = 15;

    /** These names fall into the three partitions of a coordinator's topic. */
    private static final List<String> NAMES = List.of("a", "b", "c");

    /** A cursor gets a coordinator only after a streak of commits. */
    private static final int COMMITS = 10;

    enum Fault {
        DRAINED_BY_OPERATOR,
        SLOW_DISK,
        SLOW_LINKS,
        BLOCKED_DATA_PORT,
        BLOCKED_LINKS;

        void inject(Cluster cluster, Machine sick) {
            Network network = cluster.network;
            Node node = sick.running().orElseThrow();
            var membership = node.plane().membership();
            switch (this) {
                case DRAINED_BY_OPERATOR ->
                        node.process()
                                .run(
                                        () ->
                                                membership
                                                        .drain()
                                                        .request()
                                                        .thenRun(membership.transfer()::begin));
                case SLOW_DISK -> node.setSyncMillis(500);
                case SLOW_LINKS -> network.impairFrom(sick.id, new Network.Fault.Slow(400));
                case BLOCKED_DATA_PORT ->
                        network.impairFrom(sick.id, new Network.Fault.Blocked(), Network.Port.DATA);
                case BLOCKED_LINKS -> network.impairFrom(sick.id, new Network.Fault.Blocked());
            }
        }
    }

    private final Timeline time = new Timeline(Long.getLong("walrus.seed", 1), Optional.empty());

    @ParameterizedTest
    @EnumSource
    void idleAndPinnedCoordinatorsMoveAndKeepTheirState(Fault fault) {
        run(
                (script, sick) -> {
                    var shares = new ShareConsumers(script.clients);
                    var users =
                            NAMES.stream()
                                    .map(name -> new User(script, shares.ports, name))
                                    .toList();
                    var holder = shares.join(() -> AcknowledgeType.ACCEPT);
                    script.clients.await(shares.produce(1));
                    script.clients.await(holder.poll());
                    assertThat(shares.delivered).hasSize(1);
                    assertThat(DiskFaults.ledBy(script.cluster, sick))
                            .extracting(
                                    name ->
                                            script.cluster
                                                    .consensus
                                                    .state()
                                                    .topic(name)
                                                    .orElseThrow()
                                                    .kind())
                            .contains(TopicKind.values());

                    fault.inject(script.cluster, sick);
                    awaitRecovery(script, () -> users.forEach(User::heartbeat));

                    assertThat(DiskFaults.ledBy(script.cluster, sick)).isEmpty();
                    users.forEach(User::resume);
                    // The first heartbeat may learn that the member has to join again.
                    for (int attempt = 0; attempt < 5; attempt++) {
                        script.clients.await(holder.heartbeat());
                    }
                    // The first poll may only bring back the record that the member held.
                    for (int polls = 0; polls < 3 && !shares.delivered.contains("load"); polls++) {
                        script.clients.await(holder.poll());
                    }
                    assertThat(holder.isMember()).isTrue();
                    assertThat(shares.delivered).contains("load");
                    holder.leave();
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"SLOW_DISK", "SLOW_LINKS", "BLOCKED_DATA_PORT"})
    void noNodeRefersKafkaClientsToADrainedNode(Fault fault) {
        run(
                (script, sick) -> {
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    KafkaLink idle = ports.connect(sick.id).as(KafkaLink.JAVA);

                    fault.inject(script.cluster, sick);
                    awaitRecovery(script, () -> {});

                    assertThat(idle.isOpen()).isFalse();
                    for (Machine asked : script.cluster.machines) {
                        var request = new MetadataRequestData().setTopics(null);
                        var reply =
                                script.clients
                                        .await(
                                                ports.call(
                                                        asked.id,
                                                        request,
                                                        12,
                                                        MetadataResponseData.class))
                                        .orElseThrow();
                        assertThat(reply.brokers())
                                .extracting(broker -> broker.nodeId())
                                .doesNotContain(sick.id)
                                .contains(
                                        reply.controllerId(),
                                        reply.topics().find(TOPIC).partitions().get(0).leaderId());
                    }
                });
    }

    @Test
    void nodeWithSlowLinksRefusesBatchesAndFinishesOnlyTheRunningRequest() {
        run(
                (script, sick) -> {
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    Fault.SLOW_LINKS.inject(script.cluster, sick);
                    awaitRecovery(script, () -> {});

                    KafkaLink link = ports.connect(sick.id).withLongTimeout();
                    var batch = ScriptedKafkaCutOffTest.batch();
                    var refused = link.send(batch, 12, ProduceResponseData.class);
                    var longFetch =
                            ScriptedKafkaCutOffTest.fetchFromStart()
                                    .setMinBytes(1 << 20)
                                    .setMaxWaitMs(2_000);
                    var running = link.send(longFetch, 12, FetchResponseData.class);
                    var queued = link.send(batch, 12, ProduceResponseData.class);

                    assertThat(script.clients.await(queued)).isEmpty();
                    assertThat(running.result()).isPresent();
                    assertThat(
                                    ScriptedKafkaCutOffTest.resultOf(refused.result().orElseThrow())
                                            .errorCode())
                            .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
                });
    }

    @Test
    void coordinatorThatIsHandingOverNamesItsSuccessor() {
        run(
                (script, any) -> {
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    var user = new User(script, ports, "a");
                    int former = user.coordinator;
                    List<Future<Optional<FindCoordinatorResponseData>>> answers = new ArrayList<>();
                    // Any later question may be overtaken by the rollover.
                    answers.add(user.askForCoordinator(former));
                    var _ = script.clients.await(answers.getFirst());

                    var rolled = script.clients.connect().send(new Command.Roll(user.offsets()));
                    while (!rolled.isComplete()) {
                        answers.add(user.askForCoordinator(former));
                        time.runFor(1);
                    }

                    assertThat(rolled.result()).isInstanceOf(Reply.Ok.class);
                    assertThat(answers)
                            .map(answer -> script.clients.await(answer).orElseThrow().nodeId())
                            .containsOnly(former, script.cluster.leaderOf(user.offsets()).id);
                });
    }

    /** Appends meanwhile, because only syncs reveal a slow disk. */
    private void awaitRecovery(Script script, Runnable eachSecond) {
        for (int second = 0; second < RECOVERY_SECONDS; second++) {
            eachSecond.run();
            for (int append = 0; append < 4; append++) {
                var _ =
                        script.clients
                                .connect(script.replicas().get(0))
                                .send(new Command.Append(TOPIC, Buffer.buffer("load")));
                time.runFor(250);
            }
        }
    }

    private void run(BiConsumer<Script, Machine> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    script.append(Collections.nCopies(COMMITS, "first"));
                    steps.accept(script, script.replicas().get(0));
                    script.cluster.network.heal();
                    script.cluster.serving().forEach(node -> node.setSyncMillis(0));
                });
    }

    /** Has a Kafka group, an open transaction, a work queue and a cursor with the same name. */
    private static final class User {
        private final Script script;
        private final KafkaPorts ports;
        private final String name;
        private final KafkaTransactionRequests transaction;
        private final ConsumerGroupHeartbeatRequestData heartbeat;
        private int coordinator;

        User(Script script, KafkaPorts ports, String name) {
            this.script = script;
            this.ports = ports;
            this.name = name;
            script.clients.insist(new GroupCommand.Set(TOPIC, "queue-" + name, 1, 0, 0, "dead"));
            for (int offset = 1; offset <= COMMITS; offset++) {
                send(new Command.Commit(TOPIC, name, 1, offset));
                script.cluster.time.runFor(50);
            }
            script.cluster.time.runFor(500);
            var granted =
                    call(
                            leader(),
                            new KafkaTransactionRequests(name, name).init(60_000),
                            4,
                            InitProducerIdResponseData.class);
            transaction =
                    new KafkaTransactionRequests(
                            name, name, granted.producerId(), granted.producerEpoch());
            assertThat(
                            call(
                                            leader(),
                                            transaction.addOffsets(),
                                            3,
                                            AddOffsetsToTxnResponseData.class)
                                    .errorCode())
                    .isZero();
            script.cluster.time.runFor(500);
            script.clients.await(findCoordinator());
            heartbeat = new ConsumerGroupHeartbeatRequestData().setGroupId(name).setMemberId(name);
            var join =
                    heartbeat
                            .duplicate()
                            .setRebalanceTimeoutMs(60_000)
                            .setSubscribedTopicNames(List.of(TOPIC))
                            .setTopicPartitions(List.of());
            heartbeat.setMemberEpoch(
                    call(coordinator, join, 1, ConsumerGroupHeartbeatResponseData.class)
                            .memberEpoch());
            assertThat(heartbeat.memberEpoch()).isPositive();
        }

        /**
         * Like a consumer, it looks for another coordinator only after an error or a disconnect.
         */
        void heartbeat() {
            var _ =
                    ports.call(coordinator, heartbeat, 1, ConsumerGroupHeartbeatResponseData.class)
                            .expecting(reply -> reply.isEmpty() || reply.get().errorCode() != 0)
                            .compose(failed -> findCoordinator());
        }

        private Future<?> findCoordinator() {
            return askForCoordinator(leader())
                    .onSuccess(
                            reply ->
                                    reply.filter(found -> found.errorCode() == 0)
                                            .ifPresent(found -> coordinator = found.nodeId()));
        }

        Future<Optional<FindCoordinatorResponseData>> askForCoordinator(int node) {
            var request = new FindCoordinatorRequestData().setKey(name);
            return ports.call(node, request, 3, FindCoordinatorResponseData.class);
        }

        String offsets() {
            return CoordinatorTopic.KAFKA_OFFSETS.nameOf(CoordinatorTopic.indexOf(name));
        }

        /** Each request must succeed at its first attempt. */
        void resume() {
            assertThat(coordinator).isEqualTo(script.cluster.leaderOf(offsets()).id);
            assertThat(
                            call(
                                            coordinator,
                                            heartbeat,
                                            1,
                                            ConsumerGroupHeartbeatResponseData.class)
                                    .errorCode())
                    .isZero();
            assertThat(
                            call(leader(), transaction.end(true), 3, EndTxnResponseData.class)
                                    .errorCode())
                    .isZero();
            assertThat(send(new Command.Cursor(TOPIC, name)))
                    .isInstanceOfSatisfying(
                            Reply.Place.class, at -> assertThat(at.offset()).isEqualTo(COMMITS));
            assertThat(send(new GroupCommand.Take(TOPIC, "queue-" + name, 1, 1 << 16, 60_000, 0)))
                    .isInstanceOf(Reply.Entries.class);
        }

        private int leader() {
            return script.replicas().get(0).id;
        }

        private Reply send(Command command) {
            return script.clients.await(
                    script.clients.connect(script.replicas().get(0)).send(command));
        }

        private <T extends ApiMessage> T call(
                int node, ApiMessage request, int version, Class<T> type) {
            return script.clients.await(ports.call(node, request, version, type)).orElseThrow();
        }
    }
}
