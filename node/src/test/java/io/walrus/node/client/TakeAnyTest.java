package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.BlockingClient;
import io.walrus.client.CommandTransport;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.internal.wire.TakenPart;
import io.walrus.node.RawClient;
import io.walrus.node.RecordingProxy;
import io.walrus.node.ThreeNodes;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.KnownFields;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.assertj.core.groups.Tuple;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One take waits in all partitions of a topic, on three nodes. */
@Tag("slow")
final class TakeAnyTest {

    private static final int PARTITIONS = 12;
    private static final TakeOptions WAITING =
            new TakeOptions().setWaitMillis(60_000).setHoldMillis(600_000);
    private static final AtomicInteger TOPICS = new AtomicInteger();

    @TempDir private static Path dir;
    private static ThreeNodes nodes;

    private final Vertx vertx = Vertx.vertx();
    private final String topic = "jobs-" + TOPICS.incrementAndGet();

    @SuppressWarnings("NullAway") // The nodes start before JUnit creates an instance.
    private final BlockingClient walrus = nodes.node(2).client().blocking();

    private final List<Verb> sent = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void startNodes() {
        nodes = ThreeNodes.start(dir);
    }

    @AfterAll
    static void stopNodes() {
        nodes.close();
    }

    @BeforeEach
    void createGroup() {
        walrus.setPartitions(topic, PARTITIONS);
        walrus.group(topic, "workers").create(new TopicGroupOptions());
    }

    @AfterEach
    void closeVertx() {
        await(vertx.close());
    }

    @Test
    void waitingTakeNeedsOneRequestForAnEntryOfAnyPartition() {
        TopicGroup group = groupAt(command -> false);
        await(group.take(new TakeOptions().setWaitMillis(0)));

        for (int partition = 0; partition < PARTITIONS; partition++) {
            await(group.take(new TakeOptions().setWaitMillis(20)));
            sent.clear();
            Future<List<TakenEntry>> taken = group.take(WAITING);
            walrus.put(topic + "@" + partition, Buffer.buffer("job"));

            assertThat(await(taken)).extracting(TakenEntry::partition).containsExactly(partition);
            assertThat(sent).containsExactly(Verb.TAKEANY);
            await(group.acknowledge(taken.result()));
        }
        assertThat(walrus.group(topic, "workers").report().taken()).isZero();
    }

    @Test
    void takeThatWaitsOnlyBrieflySeesAnEarlierAppend() {
        TopicGroup group = groupAt(command -> false);

        for (int partition = 0; partition < PARTITIONS; partition++) {
            assertThat(await(group.take(new TakeOptions().setWaitMillis(50)))).isEmpty();
            walrus.put(topic + "@" + partition, Buffer.buffer("job"));

            assertThat(await(group.take(new TakeOptions(WAITING).setWaitMillis(1)))).hasSize(1);
        }
    }

    @Test
    void waitingTakeCoversPartitionsThatAreAddedMeanwhile() {
        Future<List<TakenEntry>> taken = groupAt(command -> false).take(WAITING);
        Awaitility.await().until(() -> sent.contains(Verb.TAKEANY));

        walrus.setPartitions(topic, PARTITIONS + 1);
        walrus.put(topic + "@" + PARTITIONS, Buffer.buffer("job"));

        assertThat(await(taken)).extracting(TakenEntry::partition).containsExactly(PARTITIONS);
    }

    @Test
    void workersShareABacklogInEveryPartitionWithoutDuplicates() {
        var handled = new ConcurrentLinkedQueue<String>();
        for (int i = 0; i < 3; i++) {
            groupAt(command -> false)
                    .work(
                            new GroupWorkerOptions(),
                            job -> Future.succeededFuture(handled.add(job.payload().toString())));
        }

        List<String> jobs = IntStream.range(0, 240).mapToObj(i -> "job " + i).toList();
        jobs.forEach(job -> walrus.appendRecord(topic, TopicRecord.of(job, job)));

        Awaitility.await().until(() -> handled.size() >= jobs.size());
        assertThat(handled).containsExactlyInAnyOrderElementsOf(jobs);
    }

    /** A reply leaves out a partition that is late or not ready, so one take may not use all. */
    @Test
    void partsDivideTheLimitsAmongPartitions() {
        Awaitility.await()
                .pollInSameThread()
                .until(
                        this::takeFromFourBacklogs,
                        List.of(tuple(0, 2), tuple(1, 1), tuple(2, 2))::equals);
    }

    /** Checks the limits of one take, and returns its partitions with their numbers of entries. */
    private List<Tuple> takeFromFourBacklogs() {
        for (int partition : List.of(0, 0, 0, 1, 2, 2, 2, 3, 3, 3)) {
            walrus.put(topic + "@" + partition, Buffer.buffer("job"));
        }

        List<TakenPart> parts = takeParts(3, 7, 1 << 20);

        assertThat(parts).hasSizeBetween(1, 3);
        for (TakenPart part : parts) {
            assertThat(part.entries()).hasSizeBetween(part.partition() == 1 ? 1 : 2, 2);
        }
        return parts.stream().map(part -> tuple(part.partition(), part.entries().size())).toList();
    }

    @Test
    void entryThatWouldOverfillAReplyIsGivenBack() {
        for (int partition = 0; partition < 2; partition++) {
            walrus.put(topic + "@" + partition, Buffer.buffer(new byte[700]));
        }

        List<TakenPart> parts = takeParts(2, 10, 1_000);

        assertThat(parts).hasSize(1);
        assertThat(await(groupAt(command -> false).take(WAITING)))
                .extracting(TakenEntry::partition)
                .containsExactly(1 - parts.get(0).partition());
    }

    @Test
    void workerAsksSeveralPartitionsAtOnceWhileEachHasFewEntries() {
        var proxy = new RecordingProxy(vertx, nodes.node(1).clientPort());
        WalrusClient client =
                WalrusClient.create(
                        vertx, new WalrusClientOptions().setAddresses("127.0.0.1:" + proxy.port()));
        // The reply tells the client that the cluster accepts fields.
        await(client.appendRecord(topic, TopicRecord.of("first", "first")));
        var handled = new ConcurrentLinkedQueue<TakenEntry>();
        client.group(topic, "workers")
                .work(new GroupWorkerOptions(), job -> Future.succeededFuture(handled.add(job)));
        Awaitility.await().until(() -> proxy.take().contains("WITH parts=5 TAKEANY"));

        for (int partition = 0; partition < PARTITIONS; partition++) {
            var _ = client.append(topic + "@" + partition, Buffer.buffer("job"));
        }

        Awaitility.await().until(() -> handled.size() > PARTITIONS);
        assertThat(handled).hasSize(PARTITIONS + 1).allMatch(job -> job.deliveries() == 1);
        Awaitility.await().until(() -> walrus.group(topic, "workers").report().taken() == 0);
    }

    private List<TakenPart> takeParts(long parts, int entriesMax, int bytesMax) {
        var take = new GroupCommand.Take(topic, "workers", entriesMax, bytesMax, 600_000, 60_000);
        Command request =
                Fields.NONE.with(KnownFields.PARTS, parts).on(new GroupCommand.TakeAny(take, 0));
        return TakenPart.decode(
                ((Reply.Entries) await(nodes.node(1).client().send(request))).entries());
    }

    @Test
    void clientAsksEachPartitionOfAnOlderNode() {
        walrus.put(topic + "@7", Buffer.buffer("job"));

        List<TakenEntry> taken =
                await(groupAt(command -> command.verb() == Verb.TAKEANY).take(WAITING));

        assertThat(taken).extracting(TakenEntry::partition).containsExactly(7);
    }

    @Test
    void missingGroupAndSinglePartitionAreRefused() {
        try (RawClient wire = nodes.connect(1)) {
            assertThat(wire.ask("TAKEANY " + topic + " missing 1 100 1000 60000 0"))
                    .startsWith("ERR NO_GROUP ");
            assertThat(wire.ask("TAKEANY " + topic + "@1 workers 1 100 1000 0 0"))
                    .startsWith("ERR BAD_REQUEST TAKEANY must name a topic with several");
        }
    }

    /** Returns the group as a client of node 1 sees it, which notes its takes. */
    private TopicGroup groupAt(Predicate<Command> isUnknown) {
        WalrusClient node = nodes.node(1).client();
        CommandTransport noting =
                new CommandTransport() {
                    @Override
                    public Future<Reply> send(Command command) {
                        sent.add(command.verb());
                        return isUnknown.test(command)
                                ? Future.succeededFuture(
                                        new Reply.Err(ErrorCode.NO_COMMAND, "no such command"))
                                : node.send(command);
                    }

                    @Override
                    public Future<Reply> sendApart(PinnedCommand command) {
                        return send(command);
                    }

                    @Override
                    public Future<Void> close() {
                        return node.close();
                    }
                };
        return WalrusClient.over(vertx, noting).group(topic, "workers");
    }
}
