package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.CursorPosition;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.TransactionalProducer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntFunction;

/**
 * Writers with a condition on a key, beside ordinary, transactional and whole-batch writers of the
 * same keys. Each value starts with its key, so the final log shows whether a stale append was
 * stored.
 */
final class KeyRaces {

    private record Attempt(
            String key, long since, String value, ConditionSimulationTest.Verdict verdict) {}

    private final Clients clients;
    private final Timeline time;
    private final List<Attempt> attempts = new ArrayList<>();
    private final KeyLoads loads;
    private long knownEnd;
    private long numbers;

    KeyRaces(Clients clients) {
        this.clients = clients;
        this.time = clients.time;
        this.loads = new KeyLoads(clients, TOPIC);
    }

    /** Returns an APPENDZ, which the leader stores whole like the batch of a Kafka producer. */
    static Command wholeBatch(TopicRecord... records) {
        var payloads = new ArrayList<ByteBuffer>();
        for (TopicRecord record : records) {
            payloads.add(ByteBuffer.wrap(RecordFormat.encode(record).getBytes()));
        }
        Buffer batch = WholeBatch.of(payloads, true, BatchCodec.GZIP).appendTo(Buffer.buffer());
        return new BatchCommand.Append(TOPIC, 0, 0, 0, Optional.empty(), batch);
    }

    /** The writers have read up to the known end, to an earlier offset, or beyond it. */
    Future<?> race() {
        return Future.all(
                loads.load("key" + time.between(1, 4)),
                writeIfUnchanged(knownEnd),
                writeIfUnchanged(knownEnd),
                writeIfUnchanged(Math.max(0, knownEnd + 3 - time.between(0, 12))));
    }

    Future<?> writeOrdinary() {
        return send(
                time.chance(0.5)
                        ? wholeBatch(newRecord(), newRecord())
                        : new RecordCommand.Append(TOPIC, 0, 0, 0, encode(newRecord())));
    }

    /** A transaction that fails is left to the next one, or to its timeout. */
    Future<?> writeInTransaction() {
        return send(new TransactionCommand.Init("shop", 3_000))
                .compose(
                        reply ->
                                reply instanceof Reply.Json
                                        ? transact(ScriptedProducer.epochIn("shop", reply))
                                        : Future.succeededFuture());
    }

    private Future<Reply> transact(TransactionalProducer epoch) {
        return send(new TransactionCommand.AppendRecords(
                        TOPIC, 0, epoch, true, 0, encode(newRecord())))
                .compose(appended -> clients.sleep(time.between(1, 300)))
                .compose(later -> send(new TransactionCommand.End(epoch, time.chance(0.8))));
    }

    private Future<?> writeIfUnchanged(long since) {
        TopicRecord record = newRecord();
        long producer = numbers;
        IntFunction<Command> request =
                segment ->
                        new RecordCommand.AppendIfUnchanged(
                                TOPIC, segment, producer, 0, 1, since, encode(record));
        return ConditionSimulationTest.decide(clients, producer, request)
                .andThen(
                        done -> {
                            attempts.add(
                                    new Attempt(
                                            String.valueOf(record.key()),
                                            since,
                                            record.payload().toString(),
                                            done.result()));
                            if (done.result().reply() instanceof Reply.Err err) {
                                knownEnd =
                                        Math.max(
                                                knownEnd,
                                                RecordCommand.AppendIf.endIn(err).orElseThrow());
                            }
                        });
    }

    void check() {
        NavigableMap<Long, String> log = new TreeMap<>();
        for (var entry : new TopicClients(clients, TOPIC).readAll(clients.cluster.anyMachine())) {
            log.put(offsetOf((int) entry.place().segment(), entry.place().offset()), entry.value());
        }
        loads.check(Backups.read(clients, TOPIC).values());
        int winsPastOtherKeys = 0;
        for (Attempt attempt : attempts) {
            if (attempt.verdict().reply() instanceof Reply.Place place) {
                long offset =
                        attempt.verdict().wasFound()
                                ? offsetOf(place.segment(), place.offset())
                                : place.offset();
                assertThat(log.get(offset)).isEqualTo(attempt.value());
                assertThat(log.values()).containsOnlyOnce(attempt.value());
                assertThat(offset).isGreaterThanOrEqualTo(attempt.since());
                assertThat(log.subMap(attempt.since(), offset).values())
                        .as("the records that %s has not seen", attempt)
                        .noneMatch(value -> value.startsWith(attempt.key()));
                winsPastOtherKeys += offset > attempt.since() ? 1 : 0;
            } else {
                assertThat(log.values()).doesNotContain(attempt.value());
            }
        }
        assertThat(winsPastOtherKeys).isPositive();
    }

    private long offsetOf(int segment, long offset) {
        var topic = clients.cluster.consensus.state().topic(TOPIC).orElseThrow();
        return TopicOffsets.offsetOf(topic, new CursorPosition(segment, offset)).orElseThrow();
    }

    private TopicRecord newRecord() {
        String key = "key" + time.between(1, 4);
        return TopicRecord.of(key, key + "." + ++numbers);
    }

    private static List<Buffer> encode(TopicRecord record) {
        return List.of(RecordFormat.encode(record));
    }

    private Future<Reply> send(Command command) {
        return clients.connect().send(command);
    }
}
