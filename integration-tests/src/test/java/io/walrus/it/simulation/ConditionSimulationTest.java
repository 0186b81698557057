package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.storage.producer.QueuedAppend;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Conditional and ordinary writers race during random faults, and resend as the protocol
 * prescribes. The final log must consist of exactly the acknowledged batches, with each conditional
 * one at its expected offset. {@link KeyRaces} checks the conditions on a key.
 */
@Tag("seeds")
final class ConditionSimulationTest {

    /** A storage worker writes a record with this key, and the next appends queue up meanwhile. */
    private static final String LARGE_KEY = "k".repeat(QueuedAppend.AT_ONCE_BYTES_MAX);

    /** An ordinary batch expects no offset. */
    private record Batch(long producer, OptionalLong expected, String key, List<String> values) {
        Command to(int segment) {
            List<Buffer> records =
                    values.stream()
                            .map(value -> RecordFormat.encode(TopicRecord.of(key, value)))
                            .toList();
            return expected.isPresent()
                    ? new RecordCommand.AppendIf(
                            TOPIC, segment, producer, 0, expected.getAsLong(), records)
                    : new RecordCommand.Append(TOPIC, segment, producer, 0, records);
        }
    }

    /** The final reply to an append, or to the FIND that has resolved it. */
    record Verdict(Reply reply, boolean wasFound) {}

    private final List<Batch> winners = new ArrayList<>();
    private final Set<Long> refusedAt = new HashSet<>();

    /** The end that the partition has at least, according to the replies so far. */
    private long knownEnd;

    private long batches;

    static LongStream seeds() {
        return Seeds.of(2);
    }

    static LongStream keySeeds() {
        return Seeds.of(1);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void logHoldsExactlyTheWinners(long seed) {
        simulate(
                seed,
                clients -> {
                    raceDuringFaults(clients, () -> race(clients));
                    check(clients);
                });
    }

    @ParameterizedTest
    @MethodSource("keySeeds")
    void staleAppendToAKeyIsNeverStored(long seed) {
        simulate(
                seed,
                clients -> {
                    var races = new KeyRaces(clients);
                    clients.repeat(300, races::writeOrdinary);
                    clients.repeat(500, races::writeInTransaction);
                    raceDuringFaults(clients, races::race);
                    // This aborts an open transaction, which would hide the later records.
                    clients.insist(new TransactionCommand.Init("shop", 3_000));
                    clients.time.runFor(2_000);
                    races.check();
                });
    }

    /**
     * Runs some steps on a random cluster that has the topic, and keeps a replica of every write.
     */
    static void simulate(long seed, Consumer<Clients> steps) {
        var time = new Timeline(seed, Seeds.trace());
        ProductionLog.diverted(
                () -> {
                    ProductionLog.follow(time);
                    run(time, steps);
                    return seed;
                });
        assertThat(time.failures()).as("seed %d", seed).isEmpty();
    }

    private static void run(Timeline time, Consumer<Clients> steps) {
        Setup setup = Setup.choose(time);
        while (setup.risk() == Setup.Risk.UNSYNCED_POWER_CUTS) {
            setup = Setup.choose(time);
        }
        var cluster = new Cluster(time, setup);
        var clients = new Clients(cluster);
        cluster.consensus.useFeatureLevel(FeatureLevel.NEWEST);
        cluster.start();
        new Convergence(cluster).await();
        clients.insist(new Command.Register(TOPIC));
        steps.accept(clients);
        cluster.awaitUnusedMemory();
    }

    private static void raceDuringFaults(Clients clients, Supplier<Future<?>> race) {
        Cluster cluster = clients.cluster;
        Timeline time = clients.time;
        for (int i = 0; i < 3; i++) {
            clients.repeat(300, race);
        }
        clients.repeat(4_000, () -> clients.connect().send(new Command.Roll(TOPIC)));

        new Faults(cluster).runFor(15_000);
        clients.stop();
        assertThat(time.runUntil(clients::isIdle, 60_000)).as("every batch is decided").isTrue();
        time.runFor(Network.DELAY_MILLIS_MAX);
        new Convergence(cluster).await();
        clients.await(race.get());
    }

    private void check(Clients clients) {
        List<String> log =
                new TopicClients(clients, TOPIC)
                        .readAll(clients.cluster.anyMachine()).stream()
                                .map(entry -> entry.value())
                                .toList();
        winners.sort(Comparator.comparingInt(winner -> log.indexOf(winner.values().get(0))));
        assertThat(log).isEqualTo(winners.stream().flatMap(one -> one.values().stream()).toList());

        long end = 0;
        var ends = new HashSet<>(Set.of(end));
        for (Batch winner : winners) {
            assertThat(end)
                    .as("the offset of %s", winner.values())
                    .isEqualTo(winner.expected().orElse(end));
            end += winner.values().size();
            ends.add(end);
        }
        assertThat(winners).map(one -> one.expected().isPresent()).contains(true, false);
        assertThat(refusedAt).isNotEmpty().isSubsetOf(ends);
    }

    /**
     * Two writers expect the known end, and a third expects one that the partition may soon have.
     * An ordinary writer joins some of the races.
     */
    private Future<?> race(Clients clients) {
        Timeline time = clients.time;
        return Future.all(
                time.chance(0.3) ? writeOrdinary(clients) : Future.succeededFuture(),
                writeIfAt(clients, knownEnd),
                writeIfAt(clients, knownEnd),
                writeIfAt(clients, knownEnd + time.between(1, 3)));
    }

    private Future<?> writeOrdinary(Clients clients) {
        return write(clients, OptionalLong.empty(), clients.time.chance(0.5) ? LARGE_KEY : "key");
    }

    private Future<?> writeIfAt(Clients clients, long expected) {
        return write(clients, OptionalLong.of(expected), "key");
    }

    private Future<?> write(Clients clients, OptionalLong expected, String key) {
        long before = knownEnd;
        long producer = ++batches;
        List<String> values =
                IntStream.range(0, clients.time.between(1, 3))
                        .mapToObj(i -> producer + "." + i)
                        .toList();
        var batch = new Batch(producer, expected, key, values);
        return decide(clients, producer, batch::to)
                .andThen(done -> note(batch, before, done.result().reply()));
    }

    private void note(Batch batch, long endBefore, Reply reply) {
        if (reply instanceof Reply.Err err) {
            long end = RecordCommand.AppendIf.endIn(err).orElseThrow();
            assertThat(end)
                    .isNotEqualTo(batch.expected().orElseThrow())
                    .isGreaterThanOrEqualTo(endBefore);
            refusedAt.add(end);
            knownEnd = Math.max(knownEnd, end);
        } else {
            winners.add(batch);
            knownEnd =
                    Math.max(knownEnd, batch.expected().orElse(endBefore) + batch.values().size());
        }
    }

    /** Sends a producer's only append, given its request for each segment, until it is decided. */
    static Future<Verdict> decide(Clients clients, long producer, IntFunction<Command> append) {
        return decide(clients, producer, append, openSegment(clients));
    }

    /** Some replies are ignored as if they were lost, and some requests arrive a second time. */
    private static Future<Verdict> decide(
            Clients clients, long producer, IntFunction<Command> append, int segment) {
        Timeline time = clients.time;
        Command request =
                segment < openSegment(clients)
                        ? new Command.Find(TOPIC, segment, producer, 0)
                        : append.apply(segment);
        if (time.chance(0.3)) {
            time.afterMillis(time.between(0, 300), () -> clients.connect().send(request));
        }
        return clients.connect()
                .send(request)
                .compose(
                        reply -> {
                            if (isVerdict(reply) && time.chance(0.8)) {
                                return Future.succeededFuture(
                                        new Verdict(reply, request instanceof Command.Find));
                            }
                            int next =
                                    reply instanceof Reply.Empty ? openSegment(clients) : segment;
                            return clients.sleep(time.between(1, 200))
                                    .compose(later -> decide(clients, producer, append, next));
                        });
    }

    private static boolean isVerdict(Reply reply) {
        return reply instanceof Reply.Place
                || (reply instanceof Reply.Err err && err.code() == ErrorCode.WRONG_OFFSET);
    }

    private static int openSegment(Clients clients) {
        return clients.cluster.consensus.state().topic(TOPIC).orElseThrow().lastSegment().number();
    }
}
