package io.walrus.node.storage.read;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.AppendId;
import io.walrus.client.ClientMetrics;
import io.walrus.client.Entry;
import io.walrus.client.EntryBatch;
import io.walrus.client.Place;
import io.walrus.client.TakeOptions;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.metadata.GiveUpSegment;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.NodeMemory;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.DumpedHoles;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.report.EntryCount;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the clients of a real node get from offloaded history, and how many requests that takes. */
@Tag("slow")
final class RemoteReadsTest {

    private static final String TOPIC = "orders";
    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    private static final Place START = new Place(1, 0);
    private static final TakeOptions AT_ONCE = new TakeOptions().setWaitMillis(0);
    private static final int ENTRIES_PER_MEBIBYTE = 64;

    @Test
    void lookupTakesThreeRequestsAndAScanPrefetchesEachRangeOnce(@TempDir Path dir)
            throws IOException {
        try (var node = new ColdNode(dir, 1_024)) {
            fill(node, 12, 12, 12);
            node.fold(TOPIC);

            assertThat(await(node.client.fetch(TOPIC, 1, 100)).orElseThrow().payload())
                    .isEqualTo(payload(100));
            assertThat(node.requests).hasValue(3);

            readInOrder(node, 0, 11 * ENTRIES_PER_MEBIBYTE);
            Awaitility.await("ranges of later objects").until(() -> node.requests.get() >= 6);
            readInOrder(node, 11 * ENTRIES_PER_MEBIBYTE, 36 * ENTRIES_PER_MEBIBYTE);
            assertThat(node.requests).hasValueLessThanOrEqualTo(300 * 36 / 1_024);
        }
    }

    @Test
    void readersThatNeedMoreThanTheBudgetTakeTurns(@TempDir Path dir) throws IOException {
        try (var node = new ColdNode(dir, 32)) {
            fill(node, 8);
            MemoryBudget budget = node.budget(NodeMemory.Use.READ_AHEAD);
            var inFlight = new AtomicInteger();
            var peak = new AtomicInteger();
            var gate = new CompletableFuture<Void>();
            node.fault =
                    bytes -> {
                        peak.accumulateAndGet(inFlight.addAndGet(bytes.length), Math::max);
                        if (bytes.length > 100_000) {
                            gate.join();
                        }
                        inFlight.addAndGet(-bytes.length);
                        return bytes;
                    };

            var readers =
                    IntStream.range(0, 8)
                            .mapToObj(
                                    at ->
                                            CompletableFuture.runAsync(
                                                    () ->
                                                            readInOrder(
                                                                    node,
                                                                    at * ENTRIES_PER_MEBIBYTE,
                                                                    (at + 1)
                                                                            * ENTRIES_PER_MEBIBYTE),
                                                    task -> new Thread(task).start()))
                            .toList();
            Awaitility.await().until(() -> node.requests.get() > 1);
            gate.complete(null);

            readers.forEach(CompletableFuture::join);
            assertThat(peak).hasValueLessThanOrEqualTo((int) budget.limitBytes() / 2);
        }
    }

    @Test
    void foldingTurnsMarkersAndAbortedRecordsIntoHoles(@TempDir Path dir) throws IOException {
        try (var node = new ColdNode(dir, 256);
                var producer = node.producer()) {
            await(node.client.register(TOPIC));
            producer.initTransactions();
            long millis = 0;
            for (String value : List.of("a", "aborted", "aborted later", "b later", "c")) {
                producer.beginTransaction();
                var _ = producer.send(new ProducerRecord<>(TOPIC, 0, ++millis, null, value));
                producer.flush();
                if (value.endsWith("later")) {
                    node.roll(TOPIC);
                }
                if (value.startsWith("aborted")) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
            Awaitility.await()
                    .until(() -> await(node.client.partitionStatus(TOPIC)).open().isEmpty());
            node.roll(TOPIC);
            var dump = new BackupCommand.Dump(TOPIC, 1, 0, 1 << 20);
            Reply local = await(node.client.send(dump));
            node.offload(TOPIC);

            assertThat(await(node.client.send(dump))).isEqualTo(local);
            assertThat(consume(node, "read_committed")).containsExactly("a", "b later", "c");
            assertThat(consume(node, "read_uncommitted")).hasSize(5);

            node.fold(TOPIC);

            assertThat(consume(node, "read_committed")).containsExactly("a", "b later", "c");
            assertThat(consume(node, "read_uncommitted")).containsExactly("a", "b later", "c");
            var folded =
                    (Reply.Batch)
                            await(
                                    node.client.send(
                                            new BackupCommand.DumpCompacted(
                                                    dump,
                                                    node.topic(TOPIC)
                                                            .firstSegment()
                                                            .generation())));
            assertThat(folded.entries()).filteredOn(entry -> !DumpedHoles.isHole(entry)).hasSize(1);
            Awaitility.await()
                    .until(
                            () ->
                                    await(node.client.entryCount(TOPIC, 1, 100))
                                            .equals(new EntryCount(2, true)));
            try (var consumer = node.consumer("read_committed")) {
                assertThat(consumer.offsetsForTimes(Map.of(PARTITION, 5L)).values())
                        .singleElement()
                        .matches(found -> found.timestamp() == 5);
            }
        }
    }

    @Test
    void readCrossesMoreAbortedRecordsThanFitIntoMemory(@TempDir Path dir) throws IOException {
        try (var node = new ColdNode(dir, 32);
                var producer = node.producer()) {
            await(node.client.register(TOPIC));
            producer.initTransactions();
            producer.beginTransaction();
            for (int i = 0; i < 5 * ENTRIES_PER_MEBIBYTE; i++) {
                var _ =
                        producer.send(
                                new ProducerRecord<>(
                                        TOPIC,
                                        Base64.getEncoder().encodeToString(payload(i).getBytes())));
            }
            producer.flush();
            producer.abortTransaction();
            seal(node, TOPIC, "after");
            node.offload(TOPIC);

            assertThat(await(node.client.get(TOPIC))).contains(Buffer.buffer("after"));
            assertThat(node.requests).hasValueBetween(5, 10);
        }
    }

    @Test
    void searchesAndDigestsGiveTheSameAnswersAsOnTheDisk(@TempDir Path dir) throws IOException {
        try (var node = new ColdNode(dir, 256)) {
            await(node.client.register(TOPIC));
            var questions = new ArrayList<Command>();
            for (int i = 0; i < 12; i++) {
                int segment = 1 + i / 4;
                await(
                        node.client.appendOnce(
                                TOPIC,
                                new AppendId(0, 7, i, segment),
                                List.of(TopicRecord.of(payload(i)))));
                questions.add(new Command.PlaceAt(TOPIC, System.currentTimeMillis()));
                questions.add(new Command.Find(TOPIC, 2, 7, i));
                questions.add(new BackupCommand.Digest(TOPIC, segment, 0, i % 4, 2));
                if (i % 4 == 3) {
                    node.roll(TOPIC);
                }
            }
            Supplier<List<Reply>> answers =
                    () -> questions.stream().map(one -> await(node.client.send(one))).toList();
            List<Reply> local = answers.get();
            assertThat(local).noneMatch(Reply.Err.class::isInstance);

            node.offload(TOPIC);
            assertThat(answers.get()).isEqualTo(local);
            node.fold(TOPIC);
            assertThat(answers.get()).isEqualTo(local);
        }
    }

    @Test
    void outageStopsOnlyTheReadersOfHistory(@TempDir Path dir) throws IOException {
        try (var node = new ColdNode(dir, 256);
                var consumer = node.consumer("read_committed")) {
            WalrusClient client = node.client;
            seal(node, TOPIC, "first", "second");
            TopicGroup group = client.group(TOPIC, "workers");
            await(group.create(new TopicGroupOptions().setDeliveriesMax(1)));
            node.offload(TOPIC);
            node.fault =
                    bytes -> {
                        throw new IOException("the cable is cut");
                    };

            long recent = node.topic(TOPIC).firstSegment().size().orElseThrow().newestMillis() + 1;
            Place place = await(client.append(TOPIC, Buffer.buffer("recent")));
            assertThat(await(client.placeAt(TOPIC, Instant.ofEpochMilli(recent)))).isEqualTo(place);
            assertThat(consumer.offsetsForTimes(Map.of(PARTITION, recent)).values())
                    .singleElement()
                    .matches(found -> found.offset() == 2);
            assertThat(await(client.read(TOPIC, place, 100)).entries()).hasSize(1);
            assertThat(await(group.report()).waiting()).isEqualTo(3);
            assertThat(node.requests).hasValue(0);

            for (Future<?> read :
                    List.of(
                            client.read(TOPIC, START, 100),
                            client.get(TOPIC),
                            group.take(AT_ONCE))) {
                assertThatThrownBy(() -> await(read))
                        .hasMessageContainingAll("object store", "logged the cause")
                        .hasMessageNotContaining("the cable is cut")
                        .isInstanceOfSatisfying(
                                WalrusClientException.class,
                                error -> assertThat(error.mayRetry()).isTrue());
            }
            Awaitility.await()
                    .until(
                            () ->
                                    node.fetch(0, TOPIC).get(0).errorCode()
                                            == Errors.KAFKA_STORAGE_ERROR.code());

            node.fault = bytes -> bytes;
            assertThat(node.fetch(60_000, TOPIC).get(0).records().sizeInBytes()).isPositive();
            assertThat(await(client.get(TOPIC))).contains(Buffer.buffer("first"));
            assertThat(await(group.take(AT_ONCE)))
                    .extracting(entry -> entry.payload().toString())
                    .startsWith("first", "second");
        }
    }

    @Test
    void hangingDownloadIsSharedAndHoldsUpNothingElse(@TempDir Path dir) throws IOException {
        var gate = new CompletableFuture<Void>();
        try (var node = new ColdNode(dir, 256)) {
            seal(node, TOPIC, "cold");
            seal(node, "local", "warm");
            node.offload(TOPIC);
            node.fault =
                    bytes -> {
                        gate.join();
                        return bytes;
                    };

            Future<EntryBatch> read = node.client.read(TOPIC, START, 1 << 20);
            assertThat(node.fetch(60_000, TOPIC, "local"))
                    .extracting(one -> one.records().sizeInBytes() > 0)
                    .containsExactly(false, true);
            assertThatThrownBy(() -> await(read))
                    .hasMessageContaining("object store is unavailable");

            gate.complete(null);
            assertThat(node.fetch(60_000, TOPIC).get(0).records().sizeInBytes()).isPositive();
            assertThat(node.requests).hasValue(1);
        } finally {
            gate.complete(null);
        }
    }

    @Test
    void readDoesNotWaitForAStoreThatIsKnownToHang(@TempDir Path dir) throws IOException {
        var gate = new CompletableFuture<Void>();
        try (var node = new ColdNode(dir, 256)) {
            seal(node, TOPIC, "cold");
            node.offload(TOPIC);
            node.fault =
                    bytes -> {
                        gate.join();
                        return bytes;
                    };
            RemoteStore remote = NodeFixture.remoteOf(node.fixture.node());
            var clockNanos = new AtomicLong();
            remote.watch(() -> clockNanos.addAndGet(Duration.ofMinutes(1).toNanos()), () -> {});
            String key = node.topic(TOPIC).firstSegment().remote().orElseThrow().key();
            var _ = remote.call(RemoteStore.Lane.BACKGROUND, store -> store.read(key, 0, 1));
            Awaitility.await().until(() -> node.requests.get() == 1);

            short error = node.fetch(0, TOPIC).get(0).errorCode();
            gate.complete(null);

            assertThat(error).isEqualTo(Errors.KAFKA_STORAGE_ERROR.code());
            assertThat(node.fetch(60_000, TOPIC).get(0).records().sizeInBytes()).isPositive();
        } finally {
            gate.complete(null);
        }
    }

    @Test
    void readerWithANamedCursorDelaysNoOtherRequestOfItsClient(@TempDir Path dir)
            throws IOException {
        var gate = new CompletableFuture<Void>();
        try (var node = new ColdNode(dir, 256)) {
            seal(node, TOPIC, "first", "second");
            node.offload(TOPIC);
            await(node.client.commit(TOPIC, "audit", 1));
            node.fault =
                    bytes -> {
                        gate.join();
                        return bytes;
                    };
            var retries = new AtomicInteger();
            WalrusClient client =
                    node.connect(
                            new WalrusClientOptions()
                                    .setMetrics(
                                            new ClientMetrics() {
                                                @Override
                                                public void retried(Retry retry) {
                                                    if (retry == Retry.READ) {
                                                        retries.incrementAndGet();
                                                    }
                                                }
                                            }));

            Future<List<Entry>> history =
                    client.reader(
                                    TOPIC,
                                    new TopicReaderOptions()
                                            .setCursor("audit")
                                            .setEndingAtEnd(true))
                            .collect(Collectors.toList());
            Awaitility.await().until(() -> node.requests.get() == 1);
            Place recent = await(client.append(TOPIC, Buffer.buffer("recent")));
            assertThat(await(client.read(TOPIC, recent, 100)).entries()).hasSize(1);
            int refusedReads = retries.get();
            gate.complete(null);

            assertThat(refusedReads).as("cold reads that ended before the append").isZero();
            assertThat(await(history))
                    .extracting(entry -> entry.payload().toString())
                    .containsExactly("second", "recent");
            assertThat(await(client.cursorOffset(TOPIC, "audit"))).isEqualTo(3);
        } finally {
            gate.complete(null);
        }
    }

    @Test
    void consoleAndExportWaitForTheirDownloads(@TempDir Path dir) throws IOException {
        try (var node = new ColdNode(dir, 256)) {
            for (String topic : List.of("paged", "searched", "exported")) {
                seal(node, topic, "needle");
            }
            node.offload("paged", "searched", "exported");

            for (String path :
                    List.of(
                            "topics/paged/entries?segment=1&offset=0",
                            "cluster/entries?topic=searched&search=eed")) {
                var page =
                        URI.create(
                                "http://127.0.0.1:%d/api/v1/%s"
                                        .formatted(node.fixture.node().httpPort(), path));
                try (var in = page.toURL().openStream()) {
                    assertThat(in.readAllBytes())
                            .asString()
                            .contains(
                                    Base64.getEncoder()
                                            .encodeToString(Buffer.buffer("needle").getBytes()));
                }
            }
            assertThat(
                            CliResult.of(node.address(), "topic export exported -", "")
                                    .succeeded()
                                    .out())
                    .contains("needle");
            assertThat(node.requests).hasValueGreaterThanOrEqualTo(3);
        }
    }

    @Test
    void onlyLastingDamageMakesASegmentMissing(@TempDir Path dir) throws IOException {
        try (var node = new ColdNode(dir, 256)) {
            for (String topic : List.of(TOPIC, "deleted", "flipped", "short")) {
                seal(node, topic, "entry");
            }
            node.offload(TOPIC, "deleted", "flipped", "short");
            node.fault = bytes -> node.requests.get() == 1 ? flipped(bytes) : bytes;
            assertThat(await(node.client.get(TOPIC))).contains(Buffer.buffer("entry"));
            assertThat(node.requests).hasValue(2);

            Files.delete(node.firstObject("deleted"));
            Files.write(
                    node.firstObject("flipped"),
                    flipped(Files.readAllBytes(node.firstObject("flipped"))));
            Files.write(node.firstObject("short"), new byte[10]);

            for (String topic : List.of("deleted", "flipped", "short")) {
                assertThatThrownBy(() -> await(node.client.read(topic, START, 100)))
                        .hasMessageContainingAll(
                                node.firstObject(topic).getFileName().toString(), "accept-loss");
                assertThat(node.topic(topic).firstSegment().isUploaded()).isFalse();
            }

            TopicMetadata lost = node.topic("deleted");
            NodeFixture.metadataOf(node.fixture.node())
                    .propose(new GiveUpSegment(new SegmentId("deleted", 1), lost.id(), false));
            Awaitility.await().until(() -> node.topic("deleted").firstSegment().isGivenUp());
            assertThatThrownBy(() -> await(node.client.read("deleted", START, 100)))
                    .hasMessageContaining("was lost from the object store");
        }
    }

    @Test
    void groupRedeliversAnEntryThatWasOffloadedMeanwhile(@TempDir Path dir) throws IOException {
        try (var node = new ColdNode(dir, 256)) {
            seal(node, TOPIC, "job");
            TopicGroup group = node.client.group(TOPIC, "workers");
            await(group.create(new TopicGroupOptions()));
            await(group.take(new TakeOptions().setHoldMillis(1)));
            node.offload(TOPIC);
            Awaitility.await().until(() -> await(group.report()).overdue() == 1);

            assertThat(await(group.take(AT_ONCE)))
                    .singleElement()
                    .matches(entry -> entry.deliveries() == 2);
        }
    }

    @Test
    void offloadedEntryBecomesADeadLetterAndIsRedrivenFromTheStore(@TempDir Path dir)
            throws IOException {
        try (var node = new ColdNode(dir, 256)) {
            seal(node, TOPIC, "job");
            TopicGroup group = node.client.group(TOPIC, "workers");
            await(group.create(new TopicGroupOptions().setDeliveriesMax(1).setDeadLetters("dead")));
            var taken = await(group.take(AT_ONCE));
            node.offload(TOPIC);

            await(group.giveBack(taken, 0, "failed"));
            Awaitility.await().until(() -> await(group.report()).deadLetters() == 1);
            node.roll("dead");
            node.offload("dead");
            await(group.redrive());

            assertThat(await(group.take(new TakeOptions())).get(0).payload()).hasToString("job");
        }
    }

    @Test
    void wrongManifestMakesItsSegmentMissing(@TempDir Path dir) throws IOException {
        try (var node = new ColdNode(dir, 256)) {
            seal(node, TOPIC, "first");
            seal(node, TOPIC, "second");
            node.offload(TOPIC);
            node.fold(TOPIC);
            byte[] right = Files.readAllBytes(node.firstObject(TOPIC));
            var wrong = new Manifest(Manifest.decode(right).orElseThrow().pieces().subList(0, 1));
            Files.write(node.firstObject(TOPIC), Arrays.copyOf(wrong.encode(), right.length));

            assertThat(await(node.client.send(new Command.Read(TOPIC, 2, 0, 1_000))))
                    .isInstanceOf(Reply.Err.class);
            Awaitility.await()
                    .until(
                            () ->
                                    node.topic(TOPIC)
                                            .firstSegment()
                                            .remote()
                                            .orElseThrow()
                                            .isManifestLost());
        }
    }

    @Test
    void backupsFromBeforeAndAfterFoldingRestoreTheHistory(@TempDir Path dir) throws IOException {
        String backup = dir.resolve("backup").toString();
        try (var node = new ColdNode(dir, 256)) {
            seal(node, TOPIC, "first");
            node.offload(TOPIC);
            CliResult.of(node.address(), "backup " + backup, "").succeeded();
            seal(node, TOPIC, "second");
            node.offload(TOPIC);
            node.fold(TOPIC);
            CliResult.of(node.address(), "backup " + backup, "").succeeded();
            assertThat(
                            CliResult.of(node.address(), "topic export " + TOPIC + " -", "")
                                    .succeeded()
                                    .out())
                    .contains("first", "second");
        }
        try (var node = new ColdNode(dir.resolve("restored"), 256)) {
            CliResult.of(node.address(), "restore " + backup, "").succeeded();

            assertThat(consume(node, "read_committed")).containsExactly("first", "second");
        }
    }

    /** Damages the first block of entries. */
    private static byte[] flipped(byte[] bytes) {
        bytes[32] ^= 1;
        return bytes;
    }

    private static void seal(ColdNode node, String topic, String... entries) {
        await(node.client.register(topic));
        await(node.client.appendBatch(topic, Arrays.stream(entries).map(Buffer::buffer).toList()));
        node.roll(topic);
    }

    /** Offloads incompressible segments of these sizes. */
    private static void fill(ColdNode node, int... mebibytes) {
        await(node.client.register(TOPIC));
        int next = 0;
        for (int size : mebibytes) {
            for (int end = next + size * ENTRIES_PER_MEBIBYTE; next < end; next += 32) {
                await(
                        node.client.appendRecords(
                                TOPIC,
                                IntStream.range(next, next + 32)
                                        .mapToObj(at -> TopicRecord.of(payload(at)))
                                        .toList()));
            }
            node.roll(TOPIC);
        }
        node.offload(TOPIC);
    }

    private static Buffer payload(int topicOffset) {
        var bytes = new byte[(1 << 20) / ENTRIES_PER_MEBIBYTE];
        new Random(topicOffset).nextBytes(bytes);
        return Buffer.buffer(bytes);
    }

    /** Repeats a read that has waited too long for its turn. */
    private static void readInOrder(ColdNode node, int from, int end) {
        WalrusClient client = node.connect();
        int next = from;
        while (next < end) {
            Place place = await(client.locate(TOPIC, next));
            EntryBatch batch =
                    Awaitility.await()
                            .pollInSameThread()
                            .pollDelay(Duration.ZERO)
                            .ignoreException(WalrusClientException.class)
                            .until(
                                    () -> await(client.read(TOPIC, place, 512 << 10)),
                                    read -> !read.entries().isEmpty());
            for (Entry entry : batch.entries()) {
                assertThat(entry.payload()).isEqualTo(payload(next++));
            }
        }
    }

    private static List<String> consume(ColdNode node, String isolation) {
        long end = await(node.client.offsets(TOPIC)).end();
        var values = new ArrayList<String>();
        try (var consumer = node.consumer(isolation)) {
            consumer.assign(List.of(PARTITION));
            Awaitility.await()
                    .pollInSameThread()
                    .until(
                            () -> {
                                consumer.poll(Duration.ofMillis(50))
                                        .forEach(record -> values.add(record.value()));
                                return consumer.position(PARTITION) == end;
                            });
        }
        return values;
    }
}
