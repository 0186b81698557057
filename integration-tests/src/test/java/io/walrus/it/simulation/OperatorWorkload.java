package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;

import io.vertx.core.buffer.Buffer;
import io.walrus.it.history.Exemption;
import io.walrus.it.simulation.Operator.Situation;
import io.walrus.it.simulation.PartitionModel.Slot;
import io.walrus.it.simulation.PartitionModel.State;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What happens to the topic between an operator's commands: appends, transactions and faults. */
final class OperatorWorkload {

    private static final int TRANSACTION_MILLIS = 3_600_000;

    /** A producer, and the records of its open transaction. */
    private record Writer(ScriptedProducer producer, Map<PartitionModel, List<Slot>> open) {}

    private final Operator operator;
    private final OperatorKafka kafka;
    private final Clients clients;
    private final Cluster cluster;
    private final Timeline time;
    private final List<Writer> writers = new ArrayList<>();
    private int records;
    private boolean hadLoss;

    OperatorWorkload(Operator operator, OperatorKafka kafka) {
        this.kafka = kafka;
        this.operator = operator;
        this.clients = operator.clients;
        this.cluster = clients.cluster;
        this.time = clients.time;
        startWriters();
    }

    private void startWriters() {
        writers.clear();
        for (String id : List.of("a", "b")) {
            writers.add(
                    new Writer(
                            new ScriptedProducer(operator.script, id, TRANSACTION_MILLIS),
                            new LinkedHashMap<>()));
        }
    }

    /**
     * Gives a compacted topic every kind of hole, which random steps rarely do before the next
     * trim.
     */
    void writeHistory() {
        PartitionModel partition = operator.partitions.get(0);
        lose(() -> loseSegment(true));
        Writer writer = writers.get(0);
        while (partition.end() < 24) {
            append(partition);
        }
        transact(writer, partition);
        end(writer, false);
        roll();
        time.runFor(3_000);

        operator.run("topic trim", TOPIC, "offset:1 --yes");
        operator.awaitChange();
        partition.trim(1);
        transact(writer, partition);
    }

    void append() {
        append(operator.oneOf(operator.partitions));
    }

    private void append(PartitionModel partition) {
        List<Slot> batch = new ArrayList<>();
        for (int left = operator.oneOf(List.of(1, 3, 6)); left > 0; left--) {
            batch.add(partition.append(newRecord(), State.COMMITTED, time.wallMillis()));
        }
        operator.note("append %s to %s".formatted(batch, partition.name));
        if (!kafka.tryAppend(partition, batch)) {
            clients.insist(
                    new RecordCommand.Append(
                            partition.name,
                            0,
                            0,
                            0,
                            batch.stream().map(slot -> RecordFormat.encode(slot.record)).toList()));
        }
        time.runFor(2);
    }

    /** Adds a record to a transaction, and may end it. */
    void transact() {
        Writer writer = operator.oneOf(writers);
        transact(writer, operator.oneOf(operator.partitions));
        if (operator.chance(0.5)) {
            end(writer, operator.chance(0.5));
        }
    }

    private void transact(Writer writer, PartitionModel partition) {
        Slot slot = partition.append(newRecord(), State.OPEN, time.wallMillis());
        operator.note(
                "transaction %s appends %s to %s"
                        .formatted(writer.producer().epoch().id(), slot, partition.name));
        writer.producer().append(partition.name, slot.record);
        writer.open().computeIfAbsent(partition, first -> new ArrayList<>()).add(slot);
        time.runFor(2);
    }

    void endTransactions() {
        writers.forEach(writer -> end(writer, operator.chance(0.5)));
    }

    private void end(Writer writer, boolean commits) {
        if (writer.open().isEmpty()) {
            return;
        }

        operator.note(
                "transaction "
                        + writer.producer().epoch().id()
                        + (commits ? " commits" : " aborts"));
        writer.open()
                .forEach(
                        (partition, slots) -> {
                            slots.forEach(
                                    slot -> slot.state = commits ? State.COMMITTED : State.ABORTED);
                            partition.appendMarker(time.wallMillis());
                        });
        writer.open().clear();
        writer.producer().end(commits);
        operator.awaitChange();
    }

    private TopicRecord newRecord() {
        String value = "v" + ++records;
        if (operator.chance(0.15)) {
            return TopicRecord.of(Buffer.buffer(value));
        }
        String key = operator.oneOf(List.of("a", "b", "c", "d", "k" + records));
        return TopicRecord.of(key, operator.chance(0.15) ? null : value)
                .withHeader("id", records % 3 == 0 ? value + BatchTraffic.PADDING : value)
                .withTimestamp(Instant.ofEpochMilli(records));
    }

    void roll() {
        operator.note("roll over");
        clients.insist(new Command.Roll(TOPIC));
        operator.awaitChange();
    }

    void pause() {
        operator.note("wait");
        time.runFor(operator.oneOf(List.of(500, 3_000)));
    }

    /** A leader that fails before its first append leaves an empty segment. */
    void failOver() {
        if (Exemption.OLDER_FEATURE_LEVEL.appliesIf(hadLoss && !operator.hasSafeguards())) {
            // At this level, a new coordinator cannot tell that a transaction began after the loss,
            // and aborts it.
            endTransactions();
        }
        if (operator.chance(0.5)) {
            roll();
        }
        PartitionModel partition = operator.oneOf(operator.partitions);
        Machine leader = leaderOf(partition);
        operator.note("node %d, which leads %s, loses power".formatted(leader.id, partition.name));
        operator.reachIf(partition.has(State.OPEN), Situation.FAILOVER_IN_OPEN_TRANSACTION);
        leader.cutPower();
        time.runFor(operator.oneOf(List.of(100, 3_000)));
        leader.start();
        awaitRecovery();
        noteRepeatedMarkers();
    }

    void loseDisks() {
        lose(
                operator.chance(0.25)
                        ? this::recoverFromOneNode
                        : () -> loseSegment(operator.chance(0.7)));
    }

    private void lose(Runnable fault) {
        endTransactions();
        hadLoss = true;
        fault.run();
        // Coordinators that have lost state forget their producers.
        startWriters();
        noteRepeatedMarkers();
    }

    /** A new coordinator may repeat the markers of recent transactions. */
    private void noteRepeatedMarkers() {
        operator.awaitChange();
        for (PartitionModel partition : operator.partitions) {
            int end = operator.ask(new RecordCommand.Offsets(partition.name)).getInteger("end");
            while (partition.end() < end) {
                partition.appendMarker(time.wallMillis());
            }
        }
    }

    /** The survivor has every entry, so the model does not change. */
    private void recoverFromOneNode() {
        Machine survivor = operator.oneOf(cluster.machines);
        operator.note("the cluster is recovered from node " + survivor.id);
        awaitRecovery();
        new LossFaults(clients).recover(survivor, LossFaults.Joining.WITH);
        acceptLoss();
        awaitRecovery();
    }

    /** Writes a segment with a single replica, destroys its disk, and accepts the loss. */
    private void loseSegment(boolean isSealed) {
        PartitionModel partition = operator.oneOf(operator.partitions);
        operator.run("topic replicas", TOPIC, 1);
        append(partition);
        roll();
        append(partition);
        Machine victim = leaderOf(partition);
        if (isSealed) {
            roll();
        }
        operator.compare();
        operator.partitions.forEach(one -> markLost(one, victim));
        operator.note("node %d loses its disk".formatted(victim.id));
        new LossFaults(clients).replaceDisks(List.of(victim));
        acceptLoss();
        operator.run("topic replicas", TOPIC, "as-cluster");
        awaitRecovery();
        operator.reachIf(partition.has(State.LOST), Situation.ENTRIES_GIVEN_UP);
    }

    private void markLost(PartitionModel partition, Machine victim) {
        for (SegmentMetadata segment : operator.metadataOf(partition).segments()) {
            if (segment.holders(cluster.consensus.state()).stream()
                    .allMatch(id -> id == victim.id)) {
                List<Slot> lost =
                        partition.slots.subList(
                                (int) segment.baseOffset().orElseThrow(),
                                (int) segment.endOffset().orElse(partition.end()));
                lost.forEach(slot -> slot.state = State.LOST);
                if (segment.count().isEmpty()) {
                    // The offsets of a segment that was never sealed are used again.
                    lost.clear();
                }
            }
        }
    }

    private void acceptLoss() {
        time.runFor(3_000);
        operator.run("cluster accept-loss --yes");
    }

    private void awaitRecovery() {
        new Convergence(cluster).await();
        time.runFor(1_000);
    }

    private Machine leaderOf(PartitionModel partition) {
        return cluster.machine(operator.metadataOf(partition).lastSegment().leaderNode());
    }
}
