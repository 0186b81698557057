package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Reservation;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.Test;

/** Fetch sessions on a simulated node. */
final class ScriptedFetchSessionsTest {

    private static final String A = Script.TOPIC;
    private static final String B = "payments";

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void replyHasOnlyThePartitionsThatHaveChanged() {
        run(
                1,
                (script, session) -> {
                    assertThat(session.fetch(at(0, A, B)))
                            .containsExactly("orders 0..0", "payments 0..0");
                    assertThat(session.fetch(unchanged())).isEmpty();

                    Future<List<String>> waiting = session.send(unchanged().setMaxWaitMs(30_000));
                    time.runFor(200);
                    assertThat(waiting.isComplete()).isFalse();
                    append(script, B);
                    assertThat(script.clients.await(waiting))
                            .containsExactly("payments 0..1 records");
                    assertThat(session.fetch(unchanged())).containsExactly("payments 0..1 records");
                    assertThat(session.fetch(at(1, B))).isEmpty();

                    script.clients.insist(new RecordCommand.Trim(B, 1));
                    assertThat(session.fetch(unchanged())).containsExactly("payments 1..1");
                    append(script, A);
                    assertThat(session.fetch(unchanged())).containsExactly("orders 0..1 records");
                    assertThat(session.fetch(without(A))).isEmpty();
                    script.clients.insist(new Command.Delete(B));
                    assertThat(session.fetch(unchanged()))
                            .containsExactly("payments UNKNOWN_TOPIC_OR_PARTITION");
                });
    }

    @Test
    void partitionsTakeTurnsInAFullReply() {
        run(
                1,
                (script, session) -> {
                    append(script, A);
                    append(script, B);

                    assertThat(session.fetch(at(0, A, B).setMaxBytes(1)))
                            .containsExactly("orders 0..1 records", "payments 0..1");
                    assertThat(session.fetch(unchanged().setMaxBytes(1)))
                            .containsExactly("payments 0..1 records");
                    assertThat(session.fetch(unchanged().setMaxBytes(1)))
                            .containsExactly("orders 0..1 records");
                });
    }

    @Test
    void nearlyFullReplyLeavesTheOtherPartitionsForTheNextOne() {
        run(
                1,
                (script, session) -> {
                    script.clients.insist(new Command.Put(A, Buffer.buffer(new byte[68_000])));
                    append(script, B);
                    FetchRequestData request = at(0, A, B).setMaxBytes(70_000);
                    request.topics().get(0).partitions().get(0).setPartitionMaxBytes(70_000);

                    assertThat(session.fetch(request))
                            .containsExactly("orders 0..1 records", "payments 0..1");
                    assertThat(session.fetch(at(1, A).setMaxBytes(70_000)))
                            .containsExactly("payments 0..1 records");
                });
    }

    @Test
    void otherConnectionCanNeitherUseNorCloseASession() {
        run(
                1,
                (script, session) -> {
                    session.fetch(at(0, A));
                    var other = new Session(script, session.ports, 1);
                    other.id = session.id;
                    other.epoch = session.epoch;

                    assertThat(other.fetch(unchanged()))
                            .containsExactly("FETCH_SESSION_ID_NOT_FOUND");
                    other.epoch = -1;
                    other.fetch(unchanged());
                    assertThat(session.fetch(unchanged())).isEmpty();
                    session.epoch--;
                    assertThat(session.fetch(unchanged()))
                            .containsExactly("INVALID_FETCH_SESSION_EPOCH");
                });
    }

    @Test
    void sessionReturnsItsMemoryHoweverItEnds() {
        run(
                1,
                (script, session) -> {
                    Node node = script.cluster.serving().get(0);
                    List<Runnable> endings =
                            List.of(
                                    () -> session.fetch(without(A)),
                                    () -> {
                                        session.epoch = -1;
                                        session.fetch(unchanged());
                                    },
                                    () -> time.runFor(30_000),
                                    session.link::close);
                    for (Runnable end : endings) {
                        session.epoch = 0;
                        session.fetch(at(0, A));
                        assertThat(budgetOf(script).usedBytes()).isPositive();

                        end.run();
                        time.runFor(1_000);

                        assertThat(budgetOf(script).usedBytes()).isZero();
                        assertThat(
                                        node.plane()
                                                .requests()
                                                .waiters()
                                                .isAwaited(Waiters.Event.ENTRIES, A))
                                .isFalse();
                    }
                });
    }

    @Test
    void consumerFetchesWithoutASessionWhileThereIsNoMemoryForOne() {
        run(
                1,
                (script, session) -> {
                    session.fetch(at(0, A));
                    Reservation others = budgetOf(script).newReservation();
                    others.add(others.budget().limitBytes());

                    assertThat(session.fetch(at(0, B)))
                            .containsExactly("FETCH_SESSION_ID_NOT_FOUND");
                    session.epoch = 0;
                    assertThat(session.fetch(at(0, A, B))).hasSize(2);
                    assertThat(session.id).isZero();
                    others.close();
                });
    }

    @Test
    void idleConsumerIsToldThatItsLeaderHasLostTheLease() {
        run(
                3,
                (script, session) -> {
                    session.fetch(at(0, A));
                    script.cluster.machines.forEach(
                            other ->
                                    script.cluster.network.cut(
                                            session.link.nodeId, other.id, true));
                    time.runFor(3_000);

                    assertThat(session.fetch(unchanged()))
                            .containsExactly("orders NOT_LEADER_OR_FOLLOWER");
                });
    }

    @Test
    void sessionFollowsAPartitionThatAnotherNodeLeads() {
        run(
                3,
                (script, atLeader) -> {
                    var session = new Session(script, atLeader.ports, script.replicas().get(1).id);
                    session.fetch(at(0, A).setMaxWaitMs(0));
                    append(script, A);

                    assertThat(session.fetch(unchanged())).containsExactly("orders 0..1 records");
                    session.link.close();
                });
    }

    private static final class Session {
        final Script script;
        final KafkaPorts ports;
        final KafkaLink link;
        int id;
        int epoch;

        Session(Script script, KafkaPorts ports, int nodeId) {
            this.script = script;
            this.ports = ports;
            this.link = ports.connect(nodeId).withLongTimeout();
        }

        List<String> fetch(FetchRequestData request) {
            return script.clients.await(send(request));
        }

        Future<List<String>> send(FetchRequestData request) {
            return link.send(
                            request.setSessionId(id).setSessionEpoch(epoch++),
                            12,
                            FetchResponseData.class)
                    .map(reply -> accept(reply.orElseThrow()));
        }

        private List<String> accept(FetchResponseData reply) {
            if (reply.errorCode() != Errors.NONE.code()) {
                return List.of(Errors.forCode(reply.errorCode()).name());
            }
            id = reply.sessionId();
            return reply.responses().stream()
                    .map(topic -> topic.topic() + " " + describe(topic.partitions().get(0)))
                    .toList();
        }
    }

    private static String describe(FetchResponseData.PartitionData result) {
        return result.errorCode() != Errors.NONE.code()
                ? Errors.forCode(result.errorCode()).name()
                : "%d..%d%s"
                        .formatted(
                                result.logStartOffset(),
                                result.highWatermark(),
                                FetchResponse.recordsSize(result) > 0 ? " records" : "");
    }

    private static FetchRequestData unchanged() {
        return new FetchRequestData().setMinBytes(1).setMaxWaitMs(100);
    }

    private static FetchRequestData at(long offset, String... topics) {
        var wanted = new FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1_000);
        FetchRequestData request = unchanged();
        for (String topic : topics) {
            request.topics().add(new FetchTopic().setTopic(topic).setPartitions(List.of(wanted)));
        }
        return request;
    }

    private static FetchRequestData without(String topic) {
        return unchanged()
                .setForgottenTopicsData(
                        List.of(new ForgottenTopic().setTopic(topic).setPartitions(List.of(0))));
    }

    private static void append(Script script, String topic) {
        script.clients.insist(new Command.Put(topic, Buffer.buffer("entry")));
    }

    private static MemoryBudget budgetOf(Script script) {
        return script.cluster.serving().get(0).memory.budget(NodeMemory.Use.READ_AHEAD);
    }

    private void run(int nodes, BiConsumer<Script, Session> steps) {
        Script.run(
                time,
                nodes,
                script -> {
                    script.clients.insist(new RecordCommand.Partitions(B, 1));
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    var session = new Session(script, ports, script.replicas().get(0).id);
                    steps.accept(script, session);
                    session.link.close();
                });
    }
}
