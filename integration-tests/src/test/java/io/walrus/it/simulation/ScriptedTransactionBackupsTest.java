package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.cli.backup.BackupCommands;
import io.walrus.cli.backup.BackupCommands.Result;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicKind;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.Verb;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A backup has each transaction in all of its participants, or in none. */
@SuppressWarnings("NullAway.Init") // JUnit sets the directory.
final class ScriptedTransactionBackupsTest {
    private static final String TOPIC = Script.TOPIC;
    private static final String OTHER = "invoices";
    private static final Map<String, String> COPIES = Map.of(TOPIC, "copy", OTHER, "other-copy");
    private static final String PACK = "packs/00000001.pack";
    private static final Result DONE = new Result(1, "");

    private final Timeline time = new Timeline(1, Optional.empty());

    @TempDir Path dir;

    /** At 700 ms for each request, the capture outlasts the first pause. */
    @ParameterizedTest
    @ValueSource(ints = {100, 700})
    void commitsThatRaceTheBackupAreWhole(int requestMillis) {
        run(
                script -> {
                    Clients clients = script.clients;
                    clients.insist(new Command.Register("input"));
                    clients.insist(
                            new RecordCommand.Append(
                                    "input",
                                    0,
                                    0,
                                    0,
                                    IntStream.range(0, 900)
                                            .mapToObj(
                                                    n ->
                                                            RecordFormat.encode(
                                                                    TopicRecord.of("key", "job")))
                                            .toList()));
                    Future<Result> backup =
                            start(
                                    clients,
                                    command ->
                                            clients.sleep(requestMillis)
                                                    .compose(
                                                            any ->
                                                                    clients.connect()
                                                                            .send(command)));
                    time.runFor(3L * requestMillis);
                    var producer = new ScriptedProducer(script, "first of the cluster");
                    var committed = new ArrayList<String>();
                    while (!backup.isComplete()) {
                        String value = "v" + committed.size();
                        committed.add(value);
                        appendToBoth(producer, value);
                        clients.insist(
                                new TransactionCommand.CommitCursor(
                                        "input", "reader", 1, committed.size(), producer.epoch()));
                        producer.commit();
                        time.runFor(requestMillis / 4);
                    }
                    assertThat(backup.result()).isEqualTo(DONE);

                    inNewCluster(
                            script,
                            others -> {
                                var cursor =
                                        (Reply.Place)
                                                others.insist(
                                                        new Command.Cursor("input", "reader"));
                                assertThat(values(others, TOPIC))
                                        .isNotEmpty()
                                        .isEqualTo(values(others, OTHER))
                                        .isEqualTo(committed.subList(0, (int) cursor.offset()));
                                assertThat(others.idOf(TopicKind.TRANSACTIONS_TOPIC)).isEmpty();
                            });
                });
    }

    @Test
    void failoverThatEndsThePauseRepeatsTheCapture() {
        run(
                script -> {
                    var producer = new ScriptedProducer(script, "id");
                    appendToBoth(producer, "a");
                    var backup = new SteppedBackup(script.clients);
                    backup.runTo(Verb.PAUSEX, Verb.SNAPX, Verb.SNAPX);
                    script.cluster.machines.forEach(Machine::kill);
                    script.cluster.machines.forEach(Machine::start);
                    producer.commit();
                    assertThat(backup.finish()).isEqualTo(DONE);
                    assertCopies(script, "a");
                });
    }

    @Test
    void partitionThatIsCompactedAfterThePauseRepeatsTheCaptureOfAll() {
        run(
                script -> {
                    var producer = new ScriptedProducer(script, "id");
                    var backup = new SteppedBackup(script.clients);
                    backup.runTo(Verb.PAUSEX);
                    appendToBoth(producer, "a");
                    producer.commit();
                    backup.runTo(Verb.PAUSEX, Verb.DUMP);
                    appendToBoth(producer, "b");
                    producer.commit();
                    script.compact();
                    time.runFor(10_000);
                    assertThat(script.segment(1).generation()).isPositive();
                    assertThat(backup.finish()).isEqualTo(DONE);
                    assertCopies(script, "a", "b");
                });
    }

    @Test
    void topicThatIsCreatedAgainBeforeThePauseHasItsPartOfATransaction() {
        run(
                script -> {
                    var producer = new ScriptedProducer(script, "id");
                    var backup = new SteppedBackup(script.clients);
                    backup.runTo(Verb.PAUSEX);
                    script.clients.insist(new Command.Delete(OTHER));
                    script.clients.insist(new Command.Register(OTHER));
                    appendToBoth(producer, "a");
                    producer.commit();
                    assertThat(backup.finish()).isEqualTo(DONE);
                    assertCopies(script, "a");
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commitWaitsUntilTheRunResumesItOrThePauseExpires(boolean hangs) {
        run(
                script -> {
                    var producer = new ScriptedProducer(script, "id");
                    appendToBoth(producer, "a");
                    var backup = new SteppedBackup(script.clients);
                    backup.runTo(Verb.PAUSEX, Verb.SNAPX);
                    var end = new TransactionCommand.End(producer.epoch(), true);
                    Future<Reply> commit = script.clients.connect().send(end);
                    script.append(List.of("plain"));
                    assertThat(commit.isComplete()).isFalse();
                    if (hangs) {
                        time.runFor(2_000);
                        // The first request may have timed out.
                        commit = script.clients.connect().send(end);
                    } else {
                        backup.finish();
                    }
                    time.runFor(300);
                    assertThat(commit.result()).isInstanceOf(Reply.Json.class);
                    assertThat(backup.finish()).isEqualTo(DONE);
                });
    }

    @Test
    void runCannotEndThePauseOfAnother(@TempDir Path otherDir) {
        run(
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
                    var producer = new ScriptedProducer(script, "id");
                    appendToBoth(producer, "a");
                    var first = new SteppedBackup(script.clients);
                    first.runTo(Verb.PAUSEX, Verb.SNAPX);
                    dir = otherDir;
                    assertThat(new SteppedBackup(script.clients).finish()).isEqualTo(DONE);

                    Future<Reply> commit =
                            script.clients
                                    .connect()
                                    .send(new TransactionCommand.End(producer.epoch(), true));
                    time.runFor(300);
                    assertThat(commit.isComplete()).isFalse();
                    assertThat(first.finish()).isEqualTo(DONE);
                    time.runFor(300);
                    assertThat(commit.result()).isInstanceOf(Reply.Json.class);
                });
    }

    @Test
    void runPausesANodeThatKnowsNoOwners() {
        run(
                script -> {
                    Clients clients = script.clients;
                    var producer = new ScriptedProducer(script, "id");
                    appendToBoth(producer, "a");
                    producer.commit();
                    Future<Reply> unknown =
                            Future.succeededFuture(
                                    new Reply.Err(ErrorCode.NO_COMMAND, "no such command"));
                    Future<Result> backup =
                            start(
                                    clients,
                                    command ->
                                            command.verb() == Verb.PAUSEX
                                                    ? unknown
                                                    : clients.connect().send(command));
                    assertThat(clients.await(backup)).isEqualTo(DONE);
                    assertCopies(script, "a");
                });
    }

    @Test
    void commitThatIsStuckFailsTheRunAndLetsOthersCommit() {
        run(
                script -> {
                    Clients clients = script.clients;
                    clients.insist(new Command.Replicas(TOPIC, 1));
                    script.append(List.of("plain"));
                    clients.insist(new Command.Roll(TOPIC));
                    var stuck = new ScriptedProducer(script, "id");
                    stuck.append(TOPIC, "a");
                    Machine only = script.replicas().get(0);
                    Machine other = script.cluster.machine(only.id % 3 + 1);
                    Promise<Void> reached = Promise.promise();
                    Promise<Void> gate = Promise.promise();
                    Future<Result> backup =
                            start(
                                    clients,
                                    command ->
                                            command.verb() == Verb.PAUSEX && reached.tryComplete()
                                                    ? gate.future()
                                                            .compose(
                                                                    open ->
                                                                            clients.connect(other)
                                                                                    .send(command))
                                                    : clients.connect(other).send(command));
                    clients.await(reached.future());
                    only.kill();
                    time.runFor(5_000);
                    stuck.commit();
                    // This id has the same coordinator.
                    var producer = new ScriptedProducer(script, "ig");
                    gate.complete();

                    while (!backup.isComplete()) {
                        producer.append(OTHER, "b");
                        long startNanos = time.nanos();
                        producer.commit();
                        assertThat(Duration.ofNanos(time.nanos() - startNanos))
                                .isLessThan(Duration.ofSeconds(3));

                        time.runFor(500);
                    }
                    assertThat(backup.result().messages())
                            .contains("could not be paused in 8 attempts");
                    assertThat(dir.resolve("snapshots")).doesNotExist();
                });
    }

    @Test
    void onlyCommittedAcknowledgementsSurviveARestore() {
        run(
                script -> {
                    Clients clients = script.clients;
                    script.append(List.of("done", "pending"));
                    clients.insist(new GroupCommand.Set(TOPIC, "workers", 1, 0, 0, "dead"));
                    var producer = new ScriptedProducer(script, "id");
                    var backup = new SteppedBackup(clients);
                    backup.runTo(Verb.PAUSEX);
                    workOnOneEntry(clients, producer);
                    producer.commit();
                    workOnOneEntry(clients, producer);
                    assertThat(backup.finish()).isEqualTo(DONE);

                    assertThat(restore(clients, dir, 1, COPIES)).isEqualTo(DONE);
                    producer.commit();
                    assertRedeliversPending(clients, "copy", "other-copy");
                    inNewCluster(script, others -> assertRedeliversPending(others, TOPIC, OTHER));
                });
    }

    private static void workOnOneEntry(Clients clients, ScriptedProducer producer) {
        Buffer entry = take(clients, TOPIC, 1).get(0);
        producer.append(OTHER, Receipt.payloadOf(entry).toString());
        clients.insist(
                new GroupCommand.AcknowledgeInTransaction(
                        TOPIC, "workers", producer.epoch(), List.of(Receipt.of(entry))));
    }

    private void assertRedeliversPending(Clients clients, String jobs, String results) {
        assertThat(values(clients, results)).containsExactly("done");
        assertThat(take(clients, jobs, 2)).isEmpty();
        time.runFor(12_000);
        assertThat(take(clients, jobs, 2))
                .map(entry -> Receipt.payloadOf(entry).toString())
                .containsExactly("pending");
    }

    private static List<Buffer> take(Clients clients, String topic, int count) {
        Reply reply =
                clients.insist(new GroupCommand.Take(topic, "workers", count, 1 << 20, 3_000, 0));
        return reply instanceof Reply.Entries taken ? taken.entries() : List.of();
    }

    @Test
    void onlyCommittedKafkaOffsetsSurviveARestore() {
        run(
                script -> {
                    ScriptedKafkaProducer producer = kafkaProducer(script, script.cluster);
                    assertThat(
                                    List.of(
                                            producer.init(),
                                            producer.produce("a", 12),
                                            producer.commitOffset(7, 5),
                                            producer.end(true, 5),
                                            producer.produce("x", 12),
                                            producer.commitOffset(8, 5)))
                            .containsOnly(Errors.NONE);
                    assertThat(new SteppedBackup(script.clients).finish()).isEqualTo(DONE);

                    inNewCluster(
                            script,
                            others -> {
                                ScriptedKafkaProducer next = kafkaProducer(script, others.cluster);
                                assertThat(next.init()).isEqualTo(Errors.NONE);
                                assertThat(next.stableOffset())
                                        .isEqualTo(Errors.UNSTABLE_OFFSET_COMMIT);
                                time.runFor(12_000);
                                assertThat(next.stableOffset()).isEqualTo(7L);
                                assertThat(values(others, TOPIC)).containsExactly("a");
                            });
                });
    }

    /** Returns once the coordinator of its group is ready. */
    private ScriptedKafkaProducer kafkaProducer(Script script, Cluster cluster) {
        var producer = new ScriptedKafkaProducer(script, new KafkaPorts(cluster), 1);
        time.runFor(500);
        producer.groupCoordinator();
        time.runFor(500);
        return producer;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void openTransactionIsAbortedInACopyAndContinuesInTheOriginal(boolean endsWithEmptySegment) {
        run(
                script -> {
                    Clients clients = script.clients;
                    ScriptedProducer open = fill(script);
                    if (endsWithEmptySegment) {
                        clients.insist(new Command.Roll(TOPIC));
                    }
                    assertThat(new SteppedBackup(clients).finish()).isEqualTo(DONE);
                    assertThat(restore(clients, dir, 1, COPIES)).isEqualTo(DONE);
                    assertThat(values(clients, "copy")).containsExactly("a", "b", "plain");

                    open.append("copy", "later");
                    clients.insist(new Command.Roll("copy"));
                    open.commit();
                    time.runFor(500);
                    assertThat(values(clients, "copy")).containsExactly("a", "b", "plain", "later");

                    // The next snapshot reuses the blocks, in which the same records are now
                    // committed.
                    assertThat(new SteppedBackup(clients).finish()).isEqualTo(new Result(2, ""));
                    restore(clients, dir, 2, Map.of(TOPIC, "second"));
                    assertThat(values(clients, "second"))
                            .containsExactly("open", "a", "open", "b", "plain");
                });
    }

    @Test
    void onlyAClusterWithTransactionsIsPausedAndRefusesTheReleasedTool() {
        run(
                script -> {
                    Clients clients = script.clients;
                    script.append(List.of("plain"));
                    var verbs = new ArrayList<Verb>();
                    clients.await(
                            start(
                                    clients,
                                    command -> {
                                        verbs.add(command.verb());
                                        return clients.connect().send(command);
                                    }));
                    assertThat(verbs).containsOnly(Verb.CATALOG, Verb.SNAPSHOT, Verb.DUMP);

                    new ScriptedProducer(script, "id").append(TOPIC, "x");
                    assertRefusesSnapshot(clients, OTHER);
                    clients.insist(new Command.Delete(TopicKind.TRANSACTIONS_TOPIC));
                    assertRefusesSnapshot(clients, TOPIC);
                });
    }

    /** The golden directory is a backup of the topic that {@link #fill} writes. */
    @Test
    void goldenBackupNeedsTheUpgradeAndIsWrittenAgainUnchanged(@TempDir Path golden)
            throws IOException {
        Backups.copyGolden("transactional-backup", golden);
        Script.run(
                time,
                3,
                script -> {
                    Clients clients = script.clients;
                    clients.insist(new Command.Delete(TOPIC));
                    assertThat(restore(clients, golden, 1, Map.of()).messages())
                            .contains("transactions", "walrus cluster upgrade");
                    assertThat(script.cluster.consensus.state().restore()).isEmpty();

                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    assertThat(restore(clients, golden, 1, Map.of())).isEqualTo(DONE);
                    assertThat(values(clients, TOPIC)).containsExactly("a", "b", "plain");
                    assertThat(new SteppedBackup(clients).finish()).isEqualTo(DONE);
                    restore(clients, dir, 1, COPIES);
                    assertThat(values(clients, "copy")).containsExactly("a", "b", "plain");
                });
        assertThat(dir.resolve(PACK)).hasSameBinaryContentAs(golden.resolve(PACK));
    }

    /**
     * Has a committed, an aborted and an open transaction cross a rollover, and returns the last.
     */
    private ScriptedProducer fill(Script script) {
        var open = new ScriptedProducer(script, "open");
        var kept = new ScriptedProducer(script, "kept");
        var dropped = new ScriptedProducer(script, "dropped");
        open.append(TOPIC, "open");
        kept.append(TOPIC, "a");
        dropped.append(TOPIC, "x");
        script.clients.insist(new Command.Roll(TOPIC));
        open.append(TOPIC, "open");
        kept.append(TOPIC, "b");
        kept.commit();
        dropped.abort();
        dropped.append(TOPIC, "y");
        dropped.abort();
        script.append(List.of("plain"));
        return open;
    }

    /** A run whose requests wait until the test lets them pass. */
    private final class SteppedBackup {
        private final Clients clients;
        private final Future<Result> result;
        private Promise<Void> gate = Promise.promise();
        private Verb waiting = Verb.CATALOG;

        SteppedBackup(Clients clients) {
            this.clients = clients;
            this.result = start(clients, this::hold);
        }

        private Future<Reply> hold(Command command) {
            waiting = command.verb();
            gate = Promise.promise();
            return gate.future().compose(open -> clients.connect().send(command));
        }

        /** Continues to each of these requests in turn, and stops before it sends the last. */
        void runTo(Verb... verbs) {
            for (Verb verb : verbs) {
                do {
                    step();
                    assertThat(result.result()).as("the result before %s", verb).isNull();
                } while (waiting != verb);
            }
        }

        Result finish() {
            while (!result.isComplete()) {
                step();
            }
            return clients.await(result);
        }

        private void step() {
            gate.complete();
            assertThat(
                            time.runUntil(
                                    () -> result.isComplete() || !gate.future().isComplete(),
                                    60_000))
                    .isTrue();
        }
    }

    private void run(Consumer<Script> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    script.clients.insist(new Command.Register(OTHER));
                    steps.accept(script);
                });
    }

    private void inNewCluster(Script script, Consumer<Clients> afterRestore) {
        var cluster = new Cluster(time, script.cluster.setup);
        var others = new Clients(cluster);
        cluster.start();
        new Convergence(cluster).await();
        cluster.levels.upgrade(FeatureLevel.RECOVERY);
        assertThat(restore(others, dir, 1, Map.of())).isEqualTo(DONE);
        afterRestore.accept(others);
        cluster.machines.forEach(Machine::kill);
    }

    private Future<Result> start(Clients clients, Function<Command, Future<Reply>> send) {
        return BlockingClient.start(clients, send, new BackupCommands(dir)::backUp);
    }

    private static Result restore(
            Clients clients, Path from, int snapshot, Map<String, String> names) {
        return clients.await(
                BlockingClient.start(
                        clients, link -> new BackupCommands(from).restore(link, snapshot, names)));
    }

    private void assertCopies(Script script, String... expected) {
        assertThat(restore(script.clients, dir, 1, COPIES)).isEqualTo(DONE);
        assertThat(values(script.clients, "copy")).containsExactly(expected);
        assertThat(values(script.clients, "other-copy")).containsExactly(expected);
    }

    private static void assertRefusesSnapshot(Clients clients, String topic) {
        assertThat(clients.await(clients.connect().send(new BackupCommand.Snapshot(topic))))
                .isInstanceOfSatisfying(
                        Reply.Err.class,
                        err -> assertThat(err.message()).contains("uses transactions"));
    }

    private static void appendToBoth(ScriptedProducer producer, String value) {
        producer.append(TOPIC, TopicRecord.of(value, value));
        producer.append(OTHER, TopicRecord.of(value, value));
    }

    private static List<String> values(Clients clients, String topic) {
        return Backups.read(clients, topic).values().stream()
                .map(stored -> stored.record().payload().toString())
                .toList();
    }
}
