package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A {@link Script} with two topics and a transactional producer. Its coordinator starts on another
 * node than the first topic's leader.
 */
final class TransactionScript {

    static final String OTHER = "stock";

    final Script script;
    final Cluster cluster;
    final Clients clients;
    final Timeline time;
    final String id;
    final ScriptedProducer producer;

    static void run(Consumer<TransactionScript> steps) {
        Script.run(
                new Timeline(1, Optional.empty()),
                4,
                script -> steps.accept(new TransactionScript(script)));
    }

    TransactionScript(Script script) {
        this.script = script;
        this.cluster = script.cluster;
        this.clients = script.clients;
        this.time = cluster.time;
        cluster.levels.upgrade(FeatureLevel.RECOVERY);
        clients.insist(new Command.Register(OTHER));
        clients.insist(new TransactionCommand.Init("creates the coordinators", 1));
        id =
                Stream.of("a", "b", "c")
                        .filter(one -> leaderOf(stateTopicOf(one)).id != leader().id)
                        .findFirst()
                        .orElseThrow();
        producer = new ScriptedProducer(script, id);
    }

    static String stateTopicOf(String id) {
        return CoordinatorTopic.TRANSACTIONS.nameOf(CoordinatorTopic.indexOf(id));
    }

    Machine coordinator() {
        return leaderOf(stateTopicOf(id));
    }

    Machine leader() {
        return leaderOf(TOPIC);
    }

    /** A node that is neither the coordinator nor the leader. */
    Machine bystander() {
        return cluster.machines.stream()
                .filter(one -> one.id != leader().id && one.id != coordinator().id)
                .findFirst()
                .orElseThrow();
    }

    Machine leaderOf(String topic) {
        return cluster.leaderOf(topic);
    }

    void appendToBoth(String value) {
        producer.append(TOPIC, value);
        producer.append(OTHER, value);
    }

    Command nextAppend(String value) {
        return producer.nextAppend(TOPIC, TopicRecord.of(Buffer.buffer(value)));
    }

    Command commitRequest() {
        return new TransactionCommand.End(producer.epoch(), true);
    }

    Reply send(Machine through, Command request) {
        return clients.await(clients.connect(through).send(request));
    }

    /** Returns the error code of a request that must fail. */
    ErrorCode errorOf(Machine through, Command request) {
        Reply reply = send(through, request);
        assertThat(reply).as("the reply to %s", request).isInstanceOf(Reply.Err.class);
        return ((Reply.Err) reply).code();
    }

    void roll(String topic) {
        clients.insist(new Command.Roll(topic));
        time.runFor(200);
    }

    /** Cuts a node's power until others have taken over. */
    void failOver(Machine machine) {
        machine.cutPower();
        time.runFor(5_000);
        machine.start();
        heal();
    }

    /** Cuts a node off from the other nodes, but not from the clients. */
    void isolate(Machine machine) {
        for (Machine other : cluster.machines) {
            cluster.network.cut(machine.id, other.id, true);
            cluster.network.cut(other.id, machine.id, true);
        }
    }

    /**
     * Waits until the cluster has recovered, and all failed requests between nodes were repeated.
     */
    void heal() {
        cluster.network.heal();
        new Convergence(cluster).await();
        time.runFor(3_000);
    }

    void assertBothRead(String... expected) {
        assertReads(TOPIC, expected);
        assertReads(OTHER, expected);
    }

    void assertReads(String topic, String... expected) {
        for (Machine machine : cluster.machines) {
            assertThat(new TopicClients(clients, topic).readAll(machine))
                    .as("%s on node %d", topic, machine.id)
                    .extracting(entry -> entry.value())
                    .containsExactly(expected);
        }
    }
}
