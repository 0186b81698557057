package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.cli.backup.BackupCommands;
import io.walrus.cli.backup.BackupCommands.Result;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups and restores of a topic that the cleaner is working on. */
@SuppressWarnings("NullAway.Init") // JUnit sets the directory.
final class ScriptedCompactedBackupsTest {

    private static final String TOPIC = Script.TOPIC;
    private static final String COPY = "copy";
    private static final String PACK = "packs/00000001.pack";

    /** Two of these do not fit into one reply to a backup. */
    private static final String LARGE = "x".repeat(300_000);

    private final Timeline time = new Timeline(1, Optional.empty());

    /** Every record of the topic by its offset, as key=value, or as the key for a tombstone. */
    private final List<String> log = new ArrayList<>();

    @TempDir Path dir;

    @Test
    void restoreKeepsPlacesCursorsAndProducersAndCompactionContinues() {
        run(
                script -> {
                    Clients clients = script.clients;
                    fill(script);
                    assertThat(backUp(script, clients.connect()::send)).isEqualTo(done(1));
                    var original = Backups.read(clients, TOPIC);

                    var cluster = new Cluster(time, script.cluster.setup);
                    var others = new Clients(cluster);
                    cluster.start();
                    new Convergence(cluster).await();
                    cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    assertThat(restore(others, dir, 1, Map.of())).isEqualTo(done(1));
                    cluster.machines.forEach(Machine::cutPower);
                    cluster.machines.forEach(Machine::start);
                    time.runFor(6_000);

                    assertThat(Backups.read(others, TOPIC)).isEqualTo(original);
                    assertThat(topic(others, TOPIC).namedCursors())
                            .isEqualTo(Map.of("reader", new CursorPosition(2, 1)));
                    assertThat(others.insist(resentBatch())).isEqualTo(new Reply.Place(2, 0));
                    others.insist(append("c=2"));
                    time.runFor(10_000);
                    assertThat(records(others, TOPIC))
                            .containsExactly("5 a=4", "6 b", "7 d=1", "8 c=2");
                    time.runFor(60_000);
                    assertThat(records(others, TOPIC)).containsExactly("5 a=4", "7 d=1", "8 c=2");
                    cluster.machines.forEach(Machine::kill);
                });
    }

    @Test
    void slowBackupOfATopicThatIsCompactedEverySecondHasOneMomentOfIt() {
        run(
                script -> {
                    Clients clients = script.clients;
                    clients.insist(new ConfigCommand(TOPIC, Map.of("delete.retention.ms", "0")));
                    put(clients, "first=0", "one=" + LARGE, "two=" + LARGE);
                    put(clients, "three=" + LARGE, "last=0");
                    int before = log.size();
                    var verbs = new ArrayList<Verb>();

                    for (int snapshot = 1; snapshot <= 2; snapshot++) {
                        Future<Result> result = Future.succeededFuture();
                        for (int step = 0; step < 8 || !result.isComplete(); step++) {
                            // Keys are updated and deleted on both sides of the copy.
                            int at = log.size();
                            put(clients, "first=" + at, "k" + at + "=1", "k" + (at - 12));
                            time.runFor(400);
                            if (step == 7) {
                                before = log.size();
                                result = startBackup(clients, slowly(clients, verbs));
                            }
                        }
                        assertThat(result.result()).isEqualTo(done(snapshot));

                        assertThat(restore(clients, dir, snapshot, Map.of(TOPIC, COPY)).isDone())
                                .isTrue();
                        long end = topic(clients, COPY).lastSegment().baseOffset().orElseThrow();
                        assertThat(end).isGreaterThanOrEqualTo(before);
                        assertThat(tableOf(values(clients, COPY)))
                                .isEqualTo(tableOf(log.subList(0, (int) end)));
                        clients.insist(new Command.Delete(COPY));
                    }

                    assertThat(verbs).contains(Verb.PAUSEX, Verb.DUMPX);
                    time.runFor(10_000);
                    assertThat(values(clients, TOPIC)).hasSameSizeAs(tableOf(log).keySet());
                });
    }

    @Test
    void compactionIsNotALossAndEarlierSnapshotsKeepTheirRecords() {
        run(
                script -> {
                    Clients clients = script.clients;
                    put(clients, "a=1", "a=2", "b=1");
                    assertThat(backUp(script, clients.connect()::send)).isEqualTo(done(1));
                    time.runFor(5_000);
                    assertThat(backUp(script, clients.connect()::send)).isEqualTo(done(2));
                    put(clients, "a=3", "b=2");
                    time.runFor(5_000);
                    assertThat(backUp(script, clients.connect()::send)).isEqualTo(done(3));

                    var verbs = new ArrayList<Verb>();
                    assertThat(backUp(script, slowly(clients, verbs))).isEqualTo(done(4));
                    assertThat(verbs).contains(Verb.DIGEST).doesNotContain(Verb.DUMP, Verb.DUMPX);

                    assertThat(new BackupCommands(dir).prune(3)).isEqualTo(done(4));
                    restore(clients, dir, 2, Map.of(TOPIC, COPY));
                    assertThat(records(clients, COPY)).containsExactly("1 a=2", "2 b=1");
                });
    }

    @Test
    void restoreContinuesAfterAReplicaLosesPowerWithinASegment() {
        run(
                script -> {
                    Clients clients = script.clients;
                    put(clients, "a=1", "b=" + LARGE, "a=2", "c=" + LARGE);
                    put(clients, "a=3", "d=" + LARGE, "a=4");
                    time.runFor(5_000);
                    backUp(script, clients.connect()::send);
                    var loads = new ArrayList<Command>();
                    Function<Command, Future<Reply>> send =
                            command -> {
                                if (command.verb() == Verb.LOADX
                                        && loads.add(command)
                                        && loads.size() == 2) {
                                    script.cluster.machine(2).cutPower();
                                    script.cluster.machine(2).start();
                                }
                                return clients.connect(script.cluster.machine(1)).send(command);
                            };

                    Result result =
                            clients.await(
                                    BlockingClient.start(
                                            clients,
                                            send,
                                            link ->
                                                    new BackupCommands(dir)
                                                            .restore(
                                                                    link, 1, Map.of(TOPIC, COPY))));

                    assertThat(result).isEqualTo(done(1));
                    assertThat(loads).hasSizeGreaterThan(3);
                    long generation = topic(clients, COPY).firstSegment().generation();
                    Reply expected =
                            clients.insist(new BackupCommand.Digest(TOPIC, 1, generation, 0, 7));
                    var digest = new BackupCommand.Digest(COPY, 1, generation, 0, 7);
                    for (Machine replica : script.cluster.machines) {
                        assertThat(clients.await(clients.connect(replica).send(digest)))
                                .isEqualTo(expected);
                    }
                    assertThat(Backups.read(clients, COPY)).isEqualTo(Backups.read(clients, TOPIC));
                });
    }

    @Test
    void requestsOfTheReleasedToolNeverGetPartOfACompactedTopic() {
        run(
                script -> {
                    fill(script);
                    Clients.Session session = script.clients.connect();

                    assertThat(
                                    script.clients.await(
                                            session.send(new BackupCommand.Snapshot(TOPIC))))
                            .isInstanceOfSatisfying(
                                    Reply.Err.class,
                                    err -> assertThat(err.message()).contains("is compacted"));
                    for (int segment = 1; segment <= 2; segment++) {
                        var dump = new BackupCommand.Dump(TOPIC, segment, 0, 1 << 20);
                        assertThat(script.clients.await(session.send(dump)))
                                .isInstanceOfSatisfying(
                                        Reply.Err.class,
                                        err -> assertThat(err.code()).isEqualTo(ErrorCode.GONE));
                    }
                });
    }

    @Test
    void topicThatLostNothingInItsPassesIsRefusedBelowTheLevelBeforeAnythingIsCopied() {
        run(
                script -> {
                    put(script.clients, "a=1", "b=1");
                    time.runFor(5_000);
                    TopicMetadata cleaned = topic(script.clients, TOPIC);
                    assertThat(cleaned.compaction()).isPresent();
                    assertThat(cleaned.segments()).allMatch(one -> one.generation() == 0);
                    backUp(script, script.clients.connect()::send);

                    var cluster = new Cluster(time, script.cluster.setup);
                    var others = new Clients(cluster);
                    cluster.start();
                    new Convergence(cluster).await();

                    assertThat(restore(others, dir, 1, Map.of()).messages())
                            .contains("walrus cluster upgrade");
                    assertThat(cluster.consensus.state().restore()).isEmpty();
                    cluster.machines.forEach(Machine::kill);
                });
    }

    /** The golden directory is a backup of the topic that {@link #fill} writes. */
    @Test
    void goldenBackupNeedsTheUpgradeAndIsWrittenAgainUnchanged(@TempDir Path golden)
            throws IOException {
        Backups.copyGolden("compacted-backup", golden);
        Script.run(
                time,
                3,
                script -> {
                    Clients clients = script.clients;
                    clients.insist(new Command.Delete(TOPIC));
                    assertThat(restore(clients, golden, 1, Map.of()).messages())
                            .contains("walrus cluster upgrade");
                    assertThat(script.cluster.consensus.state().restore()).isEmpty();

                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    assertThat(restore(clients, golden, 1, Map.of())).isEqualTo(done(1));

                    assertThat(records(clients, TOPIC))
                            .containsExactly("2 c=1", "5 a=4", "6 b", "7 d=1");
                    assertThat(Backups.read(clients, TOPIC).keySet())
                            .map(CursorPosition::toString)
                            .containsExactly("1:2", "3:0", "3:1", "3:2");
                    assertThat(backUp(script, clients.connect()::send)).isEqualTo(done(1));
                });
        assertThat(dir.resolve(PACK)).hasSameBinaryContentAs(golden.resolve(PACK));
    }

    /** Leaves one merged segment, in which the batch of a producer has no record left. */
    private void fill(Script script) {
        Clients clients = script.clients;
        put(clients, "a=1", "b=1", "c=1");
        time.runFor(5_000);
        clients.insist(resentBatch());
        clients.insist(new Command.Commit(TOPIC, "reader", 2, 1));
        time.runFor(5_000);
        put(clients, "a=4", "b", "d=1");
        time.runFor(5_000);
        assertThat(records(clients, TOPIC)).containsExactly("2 c=1", "5 a=4", "6 b", "7 d=1");
        assertThat(topic(clients, TOPIC).segments()).hasSize(2);
    }

    private static Command resentBatch() {
        return new RecordCommand.Append(TOPIC, 0, 7, 0, encoded("a=2", "a=3"));
    }

    private void run(Consumer<Script> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.compact(
                            Map.of(
                                    "max.compaction.lag.ms", "1000",
                                    "delete.retention.ms", "40000"));
                    time.runFor(500);
                    steps.accept(script);
                });
    }

    /** Lets a pass or two run before each read of entries. */
    private static Function<Command, Future<Reply>> slowly(Clients clients, List<Verb> verbs) {
        return command -> {
            verbs.add(command.verb());
            boolean isRead = List.of(Verb.DUMP, Verb.DUMPX, Verb.DIGEST).contains(command.verb());
            return clients.sleep(isRead ? 2_500 : 0)
                    .compose(any -> clients.connect().send(command));
        };
    }

    private Future<Result> startBackup(Clients clients, Function<Command, Future<Reply>> send) {
        return BlockingClient.start(clients, send, new BackupCommands(dir)::backUp);
    }

    private Result backUp(Script script, Function<Command, Future<Reply>> send) {
        return script.clients.await(startBackup(script.clients, send));
    }

    private static Result restore(
            Clients clients, Path from, int snapshot, Map<String, String> names) {
        return clients.await(
                BlockingClient.start(
                        clients, link -> new BackupCommands(from).restore(link, snapshot, names)));
    }

    private static Result done(int snapshot) {
        return new Result(snapshot, "");
    }

    private void put(Clients clients, String... records) {
        clients.insist(append(records));
        log.addAll(List.of(records));
    }

    private static Command append(String... records) {
        return new RecordCommand.Append(TOPIC, 0, 0, 0, encoded(records));
    }

    private static List<Buffer> encoded(String... records) {
        return Arrays.stream(records)
                .map(text -> text.split("=", 2))
                .map(one -> TopicRecord.of(one[0], one.length == 1 ? null : one[1]))
                .map(RecordFormat::encode)
                .toList();
    }

    private static TopicMetadata topic(Clients clients, String name) {
        return clients.cluster.consensus.state().topic(name).orElseThrow();
    }

    private static List<String> records(Clients clients, String topic) {
        return Backups.read(clients, topic).values().stream()
                .map(stored -> stored.topicOffset() + " " + text(stored))
                .toList();
    }

    private static List<String> values(Clients clients, String topic) {
        return Backups.read(clients, topic).values().stream()
                .map(ScriptedCompactedBackupsTest::text)
                .toList();
    }

    private static String text(StoredRecord stored) {
        TopicRecord record = stored.record();
        return record.key() + (record.value() == null ? "" : "=" + record.value());
    }

    private static Map<String, String> tableOf(List<String> records) {
        var table = new TreeMap<String, String>();
        for (String record : records) {
            String[] parts = record.replace(LARGE, "large").split("=", 2);
            table.compute(parts[0], (key, old) -> parts.length == 1 ? null : parts[1]);
        }
        return table;
    }
}
