package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.BlockingTopic;
import io.walrus.client.Codec;
import io.walrus.client.KeyDecision;
import io.walrus.client.KeyHistory;
import io.walrus.client.OffsetConflictException;
import io.walrus.client.RecordPlace;
import io.walrus.client.TypedEntry;
import io.walrus.client.TypedTopic;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.CliResult;
import io.walrus.node.ThreeNodes;
import io.walrus.protocol.Partitioner;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keys keep their histories and conditions when partitions are added, on three real nodes. */
@Tag("slow")
final class GrownTopicTest {
    private static final List<String> KEYS =
            IntStream.range(0, 24).mapToObj(n -> "order-" + n).toList();

    /** It moves when two partitions become four. */
    private static final String MOVING =
            KEYS.stream()
                    .filter(key -> Partitioner.ofKey(Buffer.buffer(key), 4) >= 2)
                    .findFirst()
                    .orElseThrow();

    private static Vertx vertx;
    private static ThreeNodes nodes;

    private final String name = "orders-" + UUID.randomUUID();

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

    /** Some keys leave a partition at three, and return to it at four. */
    @Test
    void historyIsWholeAndInOrderForOldAndNewClients() {
        BlockingTopic<String, String> reader = topicOf(connect());
        BlockingTopic<String, String> writer = topicOf(embedded());
        var expected = new ArrayList<String>();
        for (int count : List.of(1, 2, 3, 4, 12)) {
            growTo(count);
            expected.add("at " + count);
            for (String key : KEYS) {
                writer.appendIfUnchanged(key, writer.readKey(key).nextOffset(), "at " + count);
                assertThat(valuesOf(reader.readKey(key))).isEqualTo(expected);
            }
        }
        BlockingTopic<String, String> newcomer = topicOf(connect());
        assertThat(KEYS)
                .allSatisfy(key -> assertThat(valuesOf(newcomer.readKey(key))).isEqualTo(expected));
    }

    /** No writer is told of the growth, and none waits for an answer before its next append. */
    @Test
    void pipelinedAppendsKeepTheirOrderWhileTheTopicGrows() {
        growTo(1);
        List<WalrusClient> writers =
                List.of(connect(), embedded(), connect(options -> options.setStoredOnce(false)));
        WalrusClient operator = connect();
        var appends = new ArrayList<Future<?>>();
        var expected = new ArrayList<String>();
        for (int round = 0; round < 250; round++) {
            if (round % 50 == 25) {
                await(appends.get(appends.size() / 2));
                await(operator.setPartitions(name, List.of(2, 3, 4, 6, 12).get(round / 50)));
            }
            String event = "event " + round;
            expected.add(event);
            for (int writer = 0; writer < writers.size(); writer++) {
                TypedTopic<String, String> topic = topicOf(writers.get(writer)).async();
                appends.add(
                        topic.appendAll(
                                KEYS.subList(8 * writer, 8 * writer + 8).stream()
                                        .map(key -> topic.record(key, event))
                                        .toList()));
            }
        }
        await(Future.all(appends));

        BlockingTopic<String, String> reader = topicOf(connect());
        assertThat(KEYS)
                .allSatisfy(key -> assertThat(valuesOf(reader.readKey(key))).isEqualTo(expected));
    }

    @Test
    void appendOrTransactionOfAnUninformedClientFollowsTheDecisionOfAnother() {
        growTo(2);
        WalrusClient idle = connect();
        WalrusClient transacting = connect();
        topicOf(idle).append(MOVING, "1");
        topicOf(transacting).append(MOVING, "2");
        growTo(4);

        topicOf(connect()).decide(MOVING, history -> List.of("3"));
        topicOf(idle).append(MOVING, "4");
        await(transacting.transaction(tx -> topicOf(transacting).async().append(tx, MOVING, "5")));

        topicOf(idle).decide(MOVING, history -> List.of("6"));
        assertThat(valuesOf(topicOf(connect()).readKey(MOVING)))
                .containsExactly("1", "2", "3", "4", "5", "6");
    }

    @Test
    void offsetOfAKeyWithoutEventsIsRefusedAfterItHasMoved() {
        growTo(2);
        BlockingTopic<String, String> former = topicOf(connect()).partitionOf(MOVING);
        former.appendAll(Collections.nCopies(20, former.record("other", "unrelated")));
        long snapshot = topicOf(connect()).readKey(MOVING).nextOffset();
        growTo(4);
        BlockingTopic<String, String> orders = topicOf(connect());
        orders.decide(MOVING, history -> List.of("placed"));
        long newer = orders.readKey(MOVING).nextOffset();
        orders.partitionOf(MOVING)
                .appendAll(Collections.nCopies(30, orders.record("other", "unrelated")));

        assertThatThrownBy(() -> topicOf(connect()).readKey(MOVING, snapshot))
                .hasMessageContaining("discard the snapshot");
        assertThatThrownBy(() -> topicOf(connect()).appendIfUnchanged(MOVING, snapshot, "again"))
                .isInstanceOf(OffsetConflictException.class);
        assertThat(topicOf(connect()).readKey(MOVING, newer).entries()).isEmpty();
    }

    @Test
    void partitionThatWasEmptyWhenTheTopicGrewAffectsNoOtherKey() {
        growTo(1);
        growTo(4);
        WalrusClient client = connect();
        BlockingTopic<String, String> first =
                client.blocking().topic(name + "@0", Codec.string(), Codec.string());
        topicOf(client).append(MOVING, "placed");
        first.appendAll(Collections.nCopies(5, first.record("other", "unrelated")));
        await(client.trim(name + "@0", 3));
        first.append(MOVING, "from a client that sends no number");
        Promise<RecordPlace> appended = Promise.promise();
        Promise<Void> commit = Promise.promise();
        client.transaction(
                tx ->
                        first.async()
                                .append(tx, "other", "open")
                                .onComplete(appended)
                                .compose(place -> commit.future()));
        await(appended.future());

        assertThat(topicOf(connect()).decide(MOVING, history -> List.of("saw " + history.size())))
                .containsExactly("saw 2");
        commit.complete();
    }

    @Test
    void offsetOfAFormerPartitionIsRefusedByEveryClient() {
        growTo(2);
        WalrusClient veteran = connect();
        long snapshot = topicOf(veteran).appendIfUnchanged(MOVING, 0, "placed");
        growTo(4);
        // The snapshot's offset now exists in the new partition, whose leader tracks keys from 0.
        topicOf(veteran).partitionOf(MOVING).appendIfUnchanged("other", 0, "unrelated");

        for (WalrusClient client : List.of(veteran, connect(), embedded())) {
            BlockingTopic<String, String> orders = topicOf(client);
            assertThatThrownBy(() -> orders.readKey(MOVING, snapshot))
                    .hasMessageContaining("discard the snapshot");
            for (long since : List.of(0L, snapshot)) {
                assertThatThrownBy(() -> orders.appendIfUnchanged(MOVING, since, "again"))
                        .isInstanceOf(OffsetConflictException.class);
            }
        }
        assertThat(valuesOf(topicOf(veteran).readKey(MOVING))).containsExactly("placed");
    }

    @Test
    void newSnapshotOfAMovedKeyWorksInAnyClient() {
        long snapshot = placeAndGrow().readKey(MOVING).nextOffset();

        assertThat(topicOf(connect()).readKey(MOVING, snapshot))
                .isEqualTo(new KeyHistory<>(List.of(), snapshot));
        topicOf(connect()).appendIfUnchanged(MOVING, snapshot, "shipped");
        assertThat(valuesOf(topicOf(connect()).readKey(MOVING, snapshot)))
                .containsExactly("shipped");
        assertThatThrownBy(() -> topicOf(connect()).appendIfUnchanged(MOVING, snapshot, "again"))
                .isInstanceOf(OffsetConflictException.class);
    }

    @Test
    void openTransactionInTheFormerPartitionRefusesTheAppend() {
        growTo(2);
        WalrusClient client = connect();
        Promise<RecordPlace> appended = Promise.promise();
        Promise<Void> commit = Promise.promise();
        Future<Void> transaction =
                client.transaction(
                        tx ->
                                topicOf(client)
                                        .async()
                                        .append(tx, MOVING, "placed")
                                        .onComplete(appended)
                                        .compose(place -> commit.future()));
        await(appended.future());
        growTo(4);

        BlockingTopic<String, String> orders = topicOf(connect());
        long since = orders.readKey(MOVING).nextOffset();
        assertThatThrownBy(() -> orders.appendIfUnchanged(MOVING, since, "again"))
                .isInstanceOf(OffsetConflictException.class);
        commit.complete();
        await(transaction);
        assertThatThrownBy(() -> orders.appendIfUnchanged(MOVING, since, "again"))
                .isInstanceOf(OffsetConflictException.class);
    }

    @Test
    void closeWaitsForAnAppendThatIsStillBeingChecked() {
        growTo(2);
        growTo(4);
        WalrusClient client = connect();
        Future<Long> appended = topicOf(client).async().appendIfUnchanged(MOVING, 0, "placed");
        await(client.close());
        assertThat(await(appended)).isEqualTo(1);
    }

    @Test
    void commandLineAndRestoredCopyHaveTheWholeHistory(@TempDir Path backup) {
        placeAndGrow().append(MOVING, "shipped");
        cli("backup " + backup).succeeded();
        cli("restore %s --topic %s --as %s-copy".formatted(backup, name, name)).succeeded();

        assertThat(
                        valuesOf(
                                embedded()
                                        .blocking()
                                        .topic(name + "-copy", Codec.string(), Codec.string())
                                        .readKey(MOVING)))
                .containsExactly("placed", "shipped");
        assertThat(cli("tail %s --record-key %s --from beginning".formatted(name, MOVING)).out())
                .containsSubsequence("placed", "shipped");
    }

    @Test
    void snapshotContinuesWithTheRecordsThatReachTheFormerPartitionLate() {
        BlockingTopic<String, String> orders = placeAndGrow();
        appendToFormerPartition("late 1");
        orders.append(MOVING, "shipped");
        long whole = orders.readKey(MOVING).nextOffset();
        long paged = orders.readKeyPage(MOVING, 0).nextOffset();
        long appended = orders.appendIfUnchanged(MOVING, whole, "paid");
        appendToFormerPartition("late 2");

        assertThat(valuesOf(orders.readKey(MOVING, appended))).containsExactly("late 2");
        for (long snapshot : List.of(whole, paged)) {
            KeyHistory<TypedEntry<String, String>> rest =
                    topicOf(connect()).readKey(MOVING, snapshot);
            assertThat(valuesOf(rest)).containsExactly("late 2", "paid");
            assertThat(topicOf(connect()).readKey(MOVING, rest.nextOffset()).entries()).isEmpty();
        }
    }

    /** Version 0.6.0 returns the same number whether or not it has read such a record. */
    @Test
    void snapshotThatHasNotCountedTheLateRecordsIsRefused() {
        BlockingTopic<String, String> orders = placeAndGrow();
        long snapshot = orders.readKey(MOVING).nextOffset();
        appendToFormerPartition("late");

        assertThatThrownBy(() -> orders.readKey(MOVING, snapshot))
                .hasMessageContaining("discard the snapshot");
        assertThat(orders.readKey(MOVING, orders.readKey(MOVING).nextOffset()).entries()).isEmpty();
    }

    @Test
    void pagesCountTheLateRecordsOfALongHistory() {
        BlockingTopic<String, String> orders = placeAndGrow();
        formerPartition().appendAll(Collections.nCopies(30_000, orders.record(MOVING, "late")));
        orders.append(MOVING, "shipped");

        KeyDecision<Integer> snapshot = count(0, 0);
        assertThat(snapshot.state()).isEqualTo(30_002);
        assertThat(count(snapshot.state(), snapshot.nextOffset()).state()).isEqualTo(30_002);
        appendToFormerPartition("later still");
        assertThatThrownBy(() -> count(snapshot.state(), snapshot.nextOffset()))
                .hasMessageContaining("discard the snapshot");
    }

    @Test
    void conditionNoticesALateRecord() {
        BlockingTopic<String, String> orders = placeAndGrow();
        for (int round = 0; round < 2; round++) {
            long whole = orders.readKey(MOVING).nextOffset();
            long paged = orders.readKeyPage(MOVING, 0).nextOffset();
            appendToFormerPartition("late");

            for (long since : List.of(whole, paged)) {
                assertThatThrownBy(() -> orders.appendIfUnchanged(MOVING, since, "stale"))
                        .isInstanceOf(OffsetConflictException.class);
            }
        }
        long end = orders.appendIfUnchanged(MOVING, orders.readKey(MOVING).nextOffset(), "paid");
        long next = orders.appendIfUnchanged(MOVING, end, "shipped");
        appendToFormerPartition("late");
        assertThatThrownBy(() -> orders.appendIfUnchanged(MOVING, next, "stale"))
                .isInstanceOf(OffsetConflictException.class);
    }

    @Test
    void snapshotNoticesAsManyLateRecordsAsItsOffsetHasValues() {
        BlockingTopic<String, String> orders = placeAndGrow();
        long snapshot = orders.readKeyPage(MOVING, 0).nextOffset();
        formerPartition().appendAll(Collections.nCopies(700, orders.record(MOVING, "late")));

        assertThat(orders.readKey(MOVING, snapshot).entries()).hasSize(700);
    }

    @Test
    void lateRecordsMayExceedTheLimitOfOneRead() {
        BlockingTopic<String, String> orders = placeAndGrow();
        BlockingTopic<String, String> former = formerPartition();
        String large = "x".repeat(1 << 19);
        for (int event = 0; event < 140; event++) {
            former.append(MOVING, large);
        }
        orders.append(MOVING, "shipped");

        KeyDecision<Integer> snapshot = count(0, 0);
        assertThat(snapshot.state()).isEqualTo(142);
        former.append(MOVING, "small");
        assertThat(count(snapshot.state(), snapshot.nextOffset()).state()).isEqualTo(143);
    }

    /** This client remembers more late records than the snapshot has counted. */
    @Test
    void trimOfLateRecordsRepeatsNoOther() {
        BlockingTopic<String, String> orders = placeAndGrow();
        appendToFormerPartition("late 1");
        appendToFormerPartition("late 2");
        orders.readKey(MOVING, orders.readKey(MOVING).nextOffset());
        await(embedded().trim(formerPartition().name(), 2));
        appendToFormerPartition("late 3");
        long snapshot = orders.readKey(MOVING, KeyHistory.REMAINING).nextOffset();

        assertThat(orders.readKey(MOVING, snapshot).entries()).isEmpty();
    }

    @Test
    void tailAndImportKeepTheOrderOfKeysThatReturn(@TempDir Path dir) {
        var expected = new ArrayList<String>();
        for (int count : List.of(1, 2, 3, 4)) {
            growTo(count);
            expected.add("at-" + count);
            BlockingTopic<String, String> writer = topicOf(embedded());
            writer.appendAll(KEYS.stream().map(key -> writer.record(key, "at-" + count)).toList());
        }
        Path file = dir.resolve("orders.jsonl");
        cli("topic export %s %s".formatted(name, file)).succeeded();

        assertThat(importInto("-plain", 4, file, "").err()).contains("--keep-growth");
        assertThat(importInto("-grown", 1, file, " --keep-growth").err()).doesNotContain("warning");
        assertThat(importInto("-moved", 5, file, " --repartition").err()).doesNotContain("warning");
        for (String key : KEYS) {
            for (String suffix : List.of("-grown", "-moved")) {
                BlockingTopic<String, String> copy =
                        embedded().blocking().topic(name + suffix, Codec.string(), Codec.string());
                assertThat(valuesOf(copy.readKey(key))).isEqualTo(expected);
            }
            assertThat(cli("tail %s --record-key %s --from beginning".formatted(name, key)).out())
                    .containsSubsequence(expected)
                    .hasLineCount(expected.size());
        }
    }

    private CliResult importInto(String suffix, int partitions, Path file, String options) {
        cli("topic create %s --partitions %s".formatted(name + suffix, partitions)).succeeded();
        CliResult result = cli("topic import %s %s%s".formatted(name + suffix, file, options));
        result.succeeded();
        return result;
    }

    private KeyDecision<Integer> count(int state, long offset) {
        return topicOf(connect())
                .decide(MOVING, state, offset, (seen, event) -> seen + 1, seen -> List.of());
    }

    private void appendToFormerPartition(String event) {
        formerPartition().append(MOVING, event);
    }

    private BlockingTopic<String, String> formerPartition() {
        String former = name + "@" + Partitioner.ofKey(Buffer.buffer(MOVING), 2);
        return embedded().blocking().topic(former, Codec.string(), Codec.string());
    }

    private BlockingTopic<String, String> placeAndGrow() {
        growTo(2);
        topicOf(embedded()).append(MOVING, "placed");
        growTo(4);
        return topicOf(connect());
    }

    private void growTo(int count) {
        await(embedded().setPartitions(name, count));
        ConditionalAppendTest.awaitPartitions(nodes, name, count);
    }

    private static List<@Nullable String> valuesOf(KeyHistory<TypedEntry<String, String>> history) {
        return history.entries().stream().map(TypedEntry::value).toList();
    }

    private BlockingTopic<String, String> topicOf(WalrusClient client) {
        return client.blocking().topic(name, Codec.string(), Codec.string());
    }

    private static WalrusClient embedded() {
        return nodes.node(1).client();
    }

    private static WalrusClient connect() {
        return connect(options -> options);
    }

    private static WalrusClient connect(UnaryOperator<WalrusClientOptions> change) {
        return WalrusClient.create(
                vertx,
                change.apply(
                        new WalrusClientOptions()
                                .setAddresses("127.0.0.1:" + nodes.node(2).clientPort())));
    }

    private static CliResult cli(String line) {
        return CliResult.of("127.0.0.1:" + nodes.node(1).clientPort(), line, "");
    }
}
