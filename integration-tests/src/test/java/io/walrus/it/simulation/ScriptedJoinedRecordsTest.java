package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Single records that a node joins get the replies that they get alone. Each script runs twice:
 * once with the requests of a pipeline in one read, and once with a read for each.
 */
final class ScriptedJoinedRecordsTest {

    private static final String TOPIC = Script.TOPIC;
    private static final long WRAP = 1L << 31;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void resendsKeepTheirPlacesHoweverTheyAreGrouped(boolean atLeader) {
        compare(
                atLeader,
                client -> {
                    client.send(singles(0, 7, 0, 3), singles(0, 8, 0, 2), singles(0, 7, 3, 5));
                    assertThat(client.send(singles(1, 7, 2, 7), singles(0, 8, 1, 3)))
                            .containsExactly("1:2", "1:5", "1:6", "1:7", "1:8", "1:4", "1:9");
                    client.roll();
                    assertThat(client.send(singles(2, 7, 5, 9)))
                            .containsExactly("1:7", "1:8", "2:0", "2:1");
                    assertThat(client.send(singles(0, 7, 6, 10), singles(0, 0, 0, 2)))
                            .containsExactly("1:8", "2:0", "2:1", "2:2", "2:3", "2:4");
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void rolloverMovesOnlyTheRecordsThatNameNoSegment(boolean atLeader) {
        compare(
                atLeader,
                client -> {
                    client.send(batch(998));
                    assertThat(client.send(singles(0, 7, 0, 4), singles(0, 0, 0, 2)))
                            .containsExactly("1:998", "1:999", "2:0", "2:1", "2:2", "2:3");
                    client.send(batch(994));
                    assertThat(client.send(singles(2, 7, 3, 8)))
                            .containsExactly("2:1", "2:998", "2:999", "NO_LEADER", "NO_LEADER");
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void eachRecordIsRefusedForItsOwnNumber(boolean atLeader) {
        compare(
                atLeader,
                client -> {
                    assertThat(client.send(singles(0, 7, 1, 3)))
                            .allMatch(reply -> reply.startsWith("OUT_OF_ORDER"))
                            .doesNotHaveDuplicates();
                    client.send(plain(1, 7, 5));
                    List<String> replies = client.send(singles(0, 7, 4, 7));
                    assertThat(replies.get(0)).startsWith("OUT_OF_ORDER");
                    assertThat(replies.subList(1, 3)).containsExactly("1:0", "1:1");
                });
    }

    @Test
    void newRecordsStopAtNumbersThatAnEarlierSegmentHas() {
        compare(
                true,
                client -> {
                    client.send(plain(1, 7, 5));
                    client.roll();
                    client.send(plain(2, 7, 3));
                    assertThat(client.send(singles(0, 7, 4, 6))).containsExactly("2:1", "1:0");
                });
    }

    @Test
    void numbersWrapBetweenRecords() {
        compare(
                true,
                client -> {
                    client.send(plain(1, 7, WRAP - 3));
                    assertThat(client.send(singles(0, 7, WRAP - 2, WRAP), singles(0, 7, 0, 2)))
                            .containsExactly("1:1", "1:2", "1:3", "1:4");
                    client.send(plain(1, 8, 2 * WRAP - 2));
                    assertThat(client.send(singles(0, 8, WRAP - 1, WRAP + 1)).get(1))
                            .startsWith("OUT_OF_ORDER");
                });
    }

    @Test
    void sizeLimitAppliesToEachRecord() {
        compare(
                true,
                client -> {
                    assertThat(
                                    client.send(
                                            Stream.of(12, 12, 24, 0)
                                                    .map(ScriptedJoinedRecordsTest::ofMebibytes)))
                            .containsExactly("1:0", "2:0", "TOO_LARGE", "2:1");
                });
    }

    @Test
    void everyRecordIsRefusedWhileAMemberIsTooOld() {
        compare(
                true,
                client -> {
                    client.script.cluster.consensus.limitFeatureLevel(FeatureLevel.RECORDS - 1);
                    assertThat(
                                    client.send(
                                            singles(0, 7, 0, 2),
                                            plain(1, 8, 0),
                                            singles(0, 0, 0, 2)))
                            .containsExactly(
                                    "UNSUPPORTED",
                                    "UNSUPPORTED",
                                    "1:0",
                                    "UNSUPPORTED",
                                    "UNSUPPORTED");
                });
    }

    @Test
    void recordsOfOneReadBecomeOneAppend() {
        run(
                true,
                true,
                client -> {
                    client.send(singles(0, 7, 0, 1));
                    long before = client.replicationRequests();
                    client.send(singles(0, 7, 1, 200));
                    assertThat(client.replicationRequests() - before).isEqualTo(2);
                });
    }

    private static void compare(boolean atLeader, Consumer<Client> steps) {
        List<String> alone = run(false, atLeader, steps);
        assertThat(run(true, atLeader, steps)).isEqualTo(alone);
    }

    private static List<String> run(boolean isJoined, boolean atLeader, Consumer<Client> steps) {
        var time = new Timeline(1, Optional.empty());
        var history = new ArrayList<String>();
        Script.run(
                time,
                3,
                script -> {
                    steps.accept(new Client(script, isJoined, atLeader, history));
                    history.addAll(script.read(script.replicas().get(0)));
                });
        return history;
    }

    private record Client(Script script, boolean isJoined, boolean atLeader, List<String> history) {

        /** Sends all requests on one connection without waiting, and returns their replies. */
        @SafeVarargs
        final List<String> send(Stream<Command>... parts) {
            Timeline time = script.clients.time;
            Clients.Session session =
                    script.clients.connect(script.replicas().get(atLeader ? 0 : 1));
            List<Future<Reply>> replies = new ArrayList<>();
            for (Stream<Command> part : parts) {
                for (Command command : part.toList()) {
                    replies.add(session.send(command));
                    if (!isJoined) {
                        time.runFor(1);
                    }
                }
            }
            List<String> texts =
                    replies.stream().map(reply -> textOf(script.clients.await(reply))).toList();
            history.addAll(texts);
            time.runFor(200);
            return texts;
        }

        void roll() {
            send(Stream.of(new Command.Roll(TOPIC)));
        }

        long replicationRequests() {
            return script.cluster.serving().stream()
                    .mapToLong(node -> node.peerRequests(Verb.STORE))
                    .sum();
        }
    }

    private static String textOf(Reply reply) {
        if (reply instanceof Reply.Err err) {
            return err.code() + (err.code() == ErrorCode.OUT_OF_ORDER ? " " + err.message() : "");
        }
        return reply instanceof Reply.Place place ? place.segment() + ":" + place.offset() : "OK";
    }

    private static Stream<Command> singles(int segment, long producer, long from, long to) {
        return LongStream.range(from, to).mapToObj(sequence -> single(segment, producer, sequence));
    }

    private static Command single(int segment, long producer, long sequence) {
        Buffer record = RecordFormat.encode(TopicRecord.of("k", producer + "." + sequence));
        return new RecordCommand.Append(TOPIC, segment, producer, sequence, List.of(record));
    }

    private static Stream<Command> batch(int count) {
        Buffer record = RecordFormat.encode(TopicRecord.of("k", "v"));
        return Stream.of(
                new RecordCommand.Append(TOPIC, 0, 0, 0, Collections.nCopies(count, record)));
    }

    private static Stream<Command> plain(int segment, long producer, long sequence) {
        return Stream.of(
                new Command.AppendNumbered(
                        TOPIC, segment, producer, sequence, List.of(Buffer.buffer("p"))));
    }

    private static Command ofMebibytes(int size) {
        Buffer record = RecordFormat.encode(TopicRecord.of("k".repeat(size << 20), "v"));
        return new RecordCommand.Append(TOPIC, 0, 0, 0, List.of(record));
    }
}
