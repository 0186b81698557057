package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.BlockingClient;
import io.walrus.client.Codec;
import io.walrus.client.Compression;
import io.walrus.client.OffsetConflictException;
import io.walrus.client.RecordPlace;
import io.walrus.client.TableViewOptions;
import io.walrus.client.TypedTable;
import io.walrus.client.TypedTopic;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.RecordingProxy;
import io.walrus.node.ThreeNodes;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Conditional appends of the Java clients and the command line, against three real nodes. */
@Tag("slow")
final class ConditionalAppendTest {

    private static final List<TopicRecord> ONE = List.of(TopicRecord.of("key", "value"));

    private static Vertx vertx;
    private static ThreeNodes nodes;

    @BeforeAll
    static void start(@TempDir Path dir) {
        vertx = Vertx.vertx();
        nodes = ThreeNodes.start(dir, draft -> draft.rebalanceRate = 0);
    }

    @AfterAll
    static void stop() {
        await(vertx.close());
        nodes.close();
    }

    @Test
    void oneOfEveryKindOfClientWinsEachRace() {
        WalrusClient embedded = create("race");
        List<WalrusClient> racers =
                List.of(
                        embedded,
                        client(nodes.node(2).clientPort()),
                        WalrusClient.create(
                                vertx, options(nodes.node(3).clientPort()).setStoredOnce(false)));
        for (long round = 0; round < 6; round++) {
            long end = 2 * round;
            List<Future<String>> race =
                    racers.stream()
                            .map(
                                    racer ->
                                            verdict(
                                                    racer.appendIfAt(
                                                            "race",
                                                            end,
                                                            List.of(ONE.get(0), ONE.get(0)))))
                            .toList();
            String lost = "expected " + end + ", found " + (end + 2);
            assertThat(race)
                    .map(NodeFixture::await)
                    .containsExactlyInAnyOrder("ends at " + (end + 2), lost, lost);
            await(embedded.send(new Command.Roll("race")));
        }
    }

    @Test
    void refusalKeepsTheOrderAndTheProducerOfPipelinedAppends() {
        create("mixed");
        var proxy = new RecordingProxy(vertx, nodes.node(1).clientPort());
        WalrusClient client =
                WalrusClient.create(vertx, options(proxy.port()).setCompression(Compression.GZIP));
        await(client.appendIfAt("mixed", 0, ONE));
        proxy.take();
        var verdicts = new ArrayList<Future<String>>();
        for (int expected : List.of(0, 3, 3, 6)) {
            client.appendRecords("mixed", ONE);
            verdicts.add(verdict(client.appendIfAt("mixed", expected, ONE)));
        }
        assertThat(verdicts)
                .map(NodeFixture::await)
                .containsExactly(
                        "expected 0, found 2", "ends at 4", "expected 3, found 5", "ends at 7");
        assertThat(
                        Pattern.compile("APPENDIF mixed 1 \\d+")
                                .matcher(proxy.take())
                                .results()
                                .map(MatchResult::group)
                                .distinct())
                .hasSize(1);
    }

    @Test
    void lostReplyChangesNoVerdict() {
        create("lost");
        for (String expected : List.of("ends at 1", "expected 0, found 1")) {
            var proxy = new RecordingProxy(vertx, nodes.node(1).clientPort());
            Future<Void> hungUp = proxy.loseReplyTo("APPENDIF");
            assertThat(await(verdict(client(proxy.port()).appendIfAt("lost", 0, ONE))))
                    .isEqualTo(expected);
            assertThat(hungUp.succeeded()).isTrue();
        }
    }

    @Test
    void offsetBeyondTheEndCanBeTriedAgainOnceItIsReached() {
        WalrusClient other = create("ahead");
        WalrusClient client = client(nodes.node(1).clientPort());
        assertThat(await(verdict(client.appendIfAt("ahead", 1, ONE))))
                .isEqualTo("expected 1, found 0");
        await(other.appendRecords("ahead", ONE));
        assertThat(await(client.appendIfAt("ahead", 1, ONE))).isEqualTo(2);
    }

    @Test
    void compactionKeepsTheEndForABlockingWriter() {
        cli("topic create latest --compact --min-dirty-ratio 0", "").succeeded();
        WalrusClient client = client(nodes.node(1).clientPort());
        BlockingClient writer = client.blocking();
        assertThat(writer.appendIfAt("latest", 0, Collections.nCopies(3, ONE.get(0)))).isEqualTo(3);
        await(client.send(new Command.Roll("latest")));
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .untilAsserted(
                        () ->
                                assertThat(cli("topic list", "").out())
                                        .containsPattern("\nlatest +\\d+ +\\d+ +1 "));

        assertThatThrownBy(() -> writer.appendIfAt("latest", 1, ONE))
                .extracting(ConditionalAppendTest::describe)
                .isEqualTo("expected 1, found 3");
        assertThat(writer.appendIfAt("latest", 3, ONE)).isEqualTo(4);
    }

    @Test
    void putStoresAllOfItsInputOrNothing() {
        create("cli");
        assertThat(cli("put cli --expect-offset 0 a", "").rows()).containsExactly("1");
        assertThat(cli("put cli - --expect-offset 0", "b\nc\n").failedWith(1))
                .contains("WRONG_OFFSET END 1: expected cli to end at offset 0");
        assertThat(cli("put cli - --expect-offset 1 --key-separator :", "k:b\nc\n").failedWith(1))
                .contains("line 2", "nothing was sent");
        assertThat(cli("put cli - --expect-offset 1", "").failedWith(1)).contains("has none");
        assertThat(cli("put cli - --expect-offset 1", "\n".repeat(200_001)).failedWith(1))
                .contains("line 200001 exceeds");
        cli("put cli - --expect-offset 1 --batch 2", "b").failedWith(2);
        cli("put cli b --expect-offset -1", "").failedWith(2);
        assertThat(cli("put cli - --expect-offset 1", "b\nc\n").rows()).containsExactly("3");
        assertThat(cli("put cli - --whole --expect-offset 3", "d\ne").rows()).containsExactly("4");
        assertThat(cli("", "put cli --expect-offset 4 f\nput cli --expect-offset 4 g\n").err())
                .contains("END 5");
        assertThat(await(nodes.node(1).client().getBatch("cli", 10, 1_000)))
                .map(Object::toString)
                .containsExactly("a", "b", "c", "d\ne", "f");
    }

    @Test
    void nameMustBeOneExistingPartition() {
        assertThat(cli("put wide a --expect-offset 0", "").failedWith(1)).contains("NO_TOPIC");
        cli("topic create wide --partitions 2", "").succeeded();
        assertThat(cli("put wide a --expect-offset 0", "").failedWith(1))
                .contains("wide@0 to wide@1");
        assertThat(cli("put wide@0 a --expect-offset 0", "").rows()).containsExactly("1");
        assertThat(cli("put wide a --partition 1 --expect-offset 0", "").rows())
                .containsExactly("1");
    }

    @Test
    void writersOfDifferentKeysNeverConflictThroughAnyClient() {
        WalrusClient embedded = create("keys");
        await(embedded.setPartitions("keys", 2));
        awaitPartitions(nodes, "keys", 2);
        var writers = new ArrayList<Future<Long>>();
        for (WalrusClient client :
                List.of(
                        embedded,
                        client(nodes.node(2).clientPort()),
                        WalrusClient.create(
                                vertx, options(nodes.node(3).clientPort()).setStoredOnce(false)))) {
            TypedTopic<String, String> topic = typed(client, "keys");
            for (int i = 0; i < 8; i++) {
                String key = "key-" + writers.size();
                writers.add(
                        topic.appendIfUnchanged(key, 0, "a")
                                .compose(end -> topic.appendIfUnchanged(key, end, "b")));
            }
        }
        await(Future.all(writers));
        assertThat(await(verdict(typed(embedded, "keys").appendIfUnchanged("key-9", 0, "c"))))
                .startsWith("expected 0, found");
    }

    @Test
    void offsetIsNotUsedInAnotherPartitionAfterTheTopicHasGrown() {
        WalrusClient client = create("grown");
        TypedTopic<String, String> topic = typed(client, "grown");
        String key = keyInSecondOfTwoPartitions();
        long end = await(topic.appendIfUnchanged(key, 0, "a"));
        await(client.setPartitions("grown", 2));
        awaitPartitions(nodes, "grown", 2);
        await(topic.append(key, "unseen"));

        assertThatThrownBy(() -> await(topic.appendIfUnchanged(key, end, "stale")))
                .isInstanceOf(OffsetConflictException.class)
                .hasMessageContaining("now has 2 partitions");
        long current = await(topic.readKey(key)).nextOffset();
        assertThat(await(topic.appendIfUnchanged(key, current, "seen"))).isEqualTo(2);
        TypedTable<String, String> table = await(topic.table());
        assertThat(await(table.update(key, old -> old + "!"))).isEqualTo("seen!");
        assertThat(await(client.offsets("grown@1")).end()).isEqualTo(3);
        await(table.close());
    }

    @Test
    void competingTablesLoseNoUpdate() {
        WalrusClient embedded = create("counts");
        WalrusClient remote = client(nodes.node(2).clientPort());
        TypedTable<String, String> one = await(typed(embedded, "counts").table());
        TypedTable<String, String> other = await(typed(remote, "counts").table());
        var updates = new ArrayList<Future<String>>();
        for (int i = 0; i < 12; i++) {
            updates.add(
                    (i % 2 == 0 ? one : other).update("key", old -> old == null ? "x" : old + "x"));
        }
        await(updates.get(2).compose(some -> embedded.send(new Command.Roll("counts"))));
        assertThat(updates)
                .map(NodeFixture::await)
                .doesNotHaveDuplicates()
                .contains("x".repeat(12));

        assertThatThrownBy(() -> await(one.update("key", old -> "" + Integer.parseInt(old))))
                .isInstanceOf(NumberFormatException.class);
        for (int i = 0; i < 2; i++) {
            assertThat(await(one.update("key", old -> null))).isNull();
            assertThat(one.get("key")).isNull();
        }
        assertThat(await(embedded.offsets("counts")).end()).isEqualTo(13);
        await(Future.all(one.close(), remote.close()));
        assertThatThrownBy(() -> await(one.update("key", old -> "x")))
                .hasMessageContaining("closed");
    }

    @Test
    void updateWaitsOnlyForATransactionThatHasWrittenItsKey() {
        WalrusClient client = create("held");
        TypedTopic<String, String> topic = typed(client, "held");
        TypedTable<String, String> table = await(topic.table());
        await(table.update("key", old -> "first"));
        Promise<RecordPlace> written = Promise.promise();
        Promise<Void> mayCommit = Promise.promise();
        Future<Void> committed =
                client.transaction(
                        open ->
                                topic.append(open, "key", "committed")
                                        .onComplete(written)
                                        .compose(place -> mayCommit.future()));
        await(written.future());

        await(table.update("other", old -> "a"));
        assertThat(await(table.update("other", old -> old + "b"))).isEqualTo("ab");
        Future<String> update =
                table.update(
                        "key",
                        old -> {
                            mayCommit.tryComplete();
                            return old + "!";
                        });
        await(committed);
        assertThat(await(update)).isEqualTo("committed!");
        await(table.close());
    }

    @Test
    void tableCannotUpdateAKeyThatItDoesNotFollow() {
        TypedTable<String, String> table =
                await(
                        typed(create("some"), "some")
                                .table(new TableViewOptions().setKeyFilter(key -> false)));
        assertThatThrownBy(() -> table.update("key", old -> "x"))
                .hasMessageContaining("key filter");
        await(table.close());
    }

    @Test
    void putFindsThePartitionOfItsKey() {
        cli("topic create seats --partitions 2", "").succeeded();
        String key = keyInSecondOfTwoPartitions();
        String put = "put seats --record-key " + key;
        assertThat(cli(put + " - --if-unchanged-since 0", "a\nb\n").rows()).containsExactly("2");
        assertThat(cli(put + " c --if-unchanged-since 1", "").failedWith(1))
                .contains("END 2: the key has changed in seats@1 since offset 1");
        assertThat(cli(put + " c --expect-offset 2", "").rows()).containsExactly("3");
        assertThat(cli("", put + " --if-unchanged-since 9 d\n").err())
                .contains("END 3", "beyond the end");
        cli("put seats a --if-unchanged-since 0", "").failedWith(2);
        cli(put + " a --if-unchanged-since 3 --expect-offset 3", "").failedWith(2);
        for (String option : List.of("--if-unchanged-since 0", "--expect-offset 0")) {
            assertThat(
                            cli(
                                            "put seats - --key-separator : " + option,
                                            key + ":1\na:1\nb:1\nc:1\n")
                                    .failedWith(1))
                    .contains("checks one", "nothing was sent");
        }
    }

    private static String keyInSecondOfTwoPartitions() {
        return Stream.iterate("k", key -> key + "k")
                .filter(key -> Partitioner.ofKey(Buffer.buffer(key), 2) == 1)
                .findFirst()
                .orElseThrow();
    }

    static void awaitPartitions(ThreeNodes nodes, String topic, int count) {
        for (int id = 1; id <= 3; id++) {
            WalrusClient client = nodes.node(id).client();
            Awaitility.await()
                    .pollDelay(Duration.ZERO)
                    .ignoreExceptions()
                    .until(() -> await(client.partitions(topic)) == count);
        }
    }

    private static TypedTopic<String, String> typed(WalrusClient client, String topic) {
        return client.topic(topic, Codec.string(), Codec.string());
    }

    private static WalrusClient create(String topic) {
        WalrusClient embedded = nodes.node(1).client();
        await(embedded.register(topic));
        return embedded;
    }

    private static WalrusClientOptions options(int port) {
        return new WalrusClientOptions()
                .setAddresses("127.0.0.1:" + port)
                .setStraightToLeaders(false);
    }

    private static WalrusClient client(int port) {
        return WalrusClient.create(vertx, options(port));
    }

    private static CliResult cli(String line, String input) {
        return CliResult.of("127.0.0.1:" + nodes.node(1).clientPort(), line, input);
    }

    private static Future<String> verdict(Future<Long> append) {
        return append.map(end -> "ends at " + end).otherwise(ConditionalAppendTest::describe);
    }

    private static String describe(Throwable failure) {
        return failure instanceof OffsetConflictException lost && !lost.mayHaveHappened()
                ? "expected " + lost.expectedOffset() + ", found " + lost.actualOffset()
                : failure.toString();
    }
}
