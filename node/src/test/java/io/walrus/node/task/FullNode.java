package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.task.NodeMemory.Use;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;

/**
 * Fills all limits on the heap of a node at once, in a JVM of its own.
 *
 * <p>Clients fill the state and the share for requests, and leave replies unread. The other limits
 * are full only for moments, or only with gibibytes of data, so arrays take up their free space.
 */
final class FullNode {
    static final String SURVIVED = "the node was full, and serves again";

    private static final int NEVER_MILLIS = 600_000;
    private static final int PRODUCER_TOPICS = 10;
    private static final int PARTITIONS = 20;
    private static final int ARRAY_BYTES = 16 << 10;
    private static final String ENTRY = "\1\0\0\0a";
    private static final String LARGE = "x".repeat(1_000_000);

    /** It takes the two bytes per character that the node counts. */
    private static final String OFFSET_METADATA = "λ" + "x".repeat(4_000);

    private final NodeFixture node;
    private final NodeMemory memory;
    private final RawClient client;
    private final RawKafkaClient kafka;
    private final List<RawClient> stalled = new ArrayList<>();
    private final List<byte[]> arrays = new ArrayList<>();
    private final MemoryOwner arraysOwner = new MemoryOwner();
    private int lastId;

    private FullNode(Path dir) throws IOException {
        node =
                NodeFixture.start(
                        dir,
                        draft -> {
                            draft.kafkaPort = 0;
                            draft.slowReaderMillis = NEVER_MILLIS;
                            draft.frameMillis = NEVER_MILLIS;
                            draft.rpcTimeoutMillis = 60_000;
                        });
        memory = NodeFixture.memoryOf(node.node());
        client = node.connect();
        kafka = new RawKafkaClient(node.node().kafkaPort());
    }

    public static void main(String[] args) {
        try {
            new FullNode(Path.of(args[0])).run();
            System.out.println(SURVIVED);
        } catch (IOException | RuntimeException | AssertionError failure) {
            failure.printStackTrace(System.out);
        } finally {
            Runtime.getRuntime().halt(0);
        }
    }

    private void run() {
        createTopics();
        fillState();
        stallClients();
        allocate(memory.plan().descriptionBytes() + memory.plan().logIndexBytes());
        repeatUntil(this::fillShares);
        assertThat(liveBytes())
                .as("the live heap, which must leave a tenth to the collector")
                .isLessThan(memory.plan().heapBytes() / 10 * 9);

        arrays.clear();
        arraysOwner.close();
        stalled.forEach(RawClient::close);
        repeatUntil(() -> client.ask("PUT large " + LARGE).equals("OK"));
        repeatUntil(() -> client.ask("FETCH large 1 0").endsWith(LARGE));
        repeatUntil(() -> client.ask("GROUPDEL jobs g").equals("OK"));
        repeatUntil(() -> commitInNewGroup(1) == Errors.NONE);
    }

    private void createTopics() {
        for (int i = 0; i < PRODUCER_TOPICS; i++) {
            assertThat(client.ask("REGISTER p" + i)).isEqualTo("OK");
        }
        for (String request :
                List.of(
                        "REGISTER large",
                        "PUT large " + LARGE,
                        "REGISTER wide",
                        "REGISTER jobs",
                        "GROUPSET jobs g 1 0 0 dead")) {
            assertThat(client.ask(request)).isEqualTo("OK");
        }
        NodeFixture.await(node.node().client().setPartitions("wide", PARTITIONS));
        var find = new FindCoordinatorRequestData().setKey("any");
        repeatUntil(() -> kafka.call(find, 3, FindCoordinatorResponseData.class).errorCode() == 0);
    }

    /** Each kind gets a large part of the shared limit, and then grows until it is stopped. */
    private void fillState() {
        fillKafkaCoordinator(0);
        repeatUntil(() -> addProducers() >= 0.25);
        repeatUntil(this::takeIsRefused);
        fillKafkaCoordinator(1);
        fillKafkaCoordinator(2);
        repeatUntil(() -> addProducers() >= 1);
    }

    private void fillKafkaCoordinator(int index) {
        repeatUntil(() -> commitInNewGroup(index) == Errors.INVALID_COMMIT_OFFSET_SIZE);
    }

    private Errors commitInNewGroup(int coordinator) throws IOException {
        String group;
        do {
            group = "g" + ++lastId;
        } while (CoordinatorTopic.indexOf(group) != coordinator);
        var topic = new OffsetCommitRequestTopic().setName("wide");
        for (int i = 0; i < PARTITIONS; i++) {
            topic.partitions()
                    .add(
                            new OffsetCommitRequestPartition()
                                    .setPartitionIndex(i)
                                    .setCommittedMetadata(OFFSET_METADATA));
        }
        var commit = new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic));
        OffsetCommitResponseData reply = kafka.call(commit, 8, OffsetCommitResponseData.class);
        return Errors.forCode(reply.topics().get(0).partitions().get(0).errorCode());
    }

    /** Returns how much of their limit the producers use afterwards. */
    private double addProducers() {
        var appends = new String[500];
        int topic = lastId / appends.length % PRODUCER_TOPICS;
        Arrays.setAll(appends, i -> "APPENDP p" + topic + " 1 " + ++lastId + " 0 1 " + ENTRY);
        askAll(appends);
        return memory.producers().usedRatio();
    }

    private boolean takeIsRefused() {
        var appends = new String[5];
        Arrays.fill(appends, "APPENDB jobs 2000 " + ENTRY.repeat(2_000));
        askAll(appends);
        var takes = new String[appends.length];
        Arrays.fill(takes, "TAKE jobs g 2000 1000000 " + NEVER_MILLIS + " 0");
        return askAll(takes).contains("EMPTY") && memory.groups().usedRatio() >= 1;
    }

    private List<String> askAll(String[] requests) {
        client.sendBytes(RawClient.frames(requests));
        return Arrays.stream(requests).map(request -> client.receive()).toList();
    }

    /** Nothing may have to wait for memory, or the node would close the stalled connections. */
    private void stallClients() {
        var reads = new String[100];
        Arrays.fill(reads, "FETCH large 1 0");
        stalled.add(node.connect().sendBytes(RawClient.frames(reads)));
        repeatUntil(() -> memory.budget(Use.REPLIES).usedBytes() > LARGE.length());

        byte[] unfinished = Arrays.copyOf(RawClient.frame("PUT large " + LARGE), LARGE.length());
        MemoryBudget requests = memory.budget(Use.REQUESTS);
        long eachBytes = (long) NodeMemory.COPIES * LARGE.length();
        long count = requests.limitBytes() / eachBytes;
        for (long i = 0; i < count; i++) {
            stalled.add(node.connect().sendBytes(unfinished));
        }
        repeatUntil(() -> requests.usedBytes() >= count * eachBytes);
    }

    /** Returns whether all shares are full. */
    private boolean fillShares() {
        for (Use use : Use.values()) {
            long freeBytes = Math.max(0, memory.budget(use).freeBytes());
            arraysOwner.newReservation(memory.budget(use)).add(freeBytes);
            allocate(freeBytes);
        }
        return Arrays.stream(Use.values()).allMatch(use -> memory.budget(use).freeBytes() <= 0);
    }

    private void allocate(long bytes) {
        for (long left = bytes; left > 0; left -= ARRAY_BYTES) {
            arrays.add(new byte[ARRAY_BYTES]);
        }
    }

    private static long liveBytes() {
        System.gc();
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                .sum();
    }

    private static void repeatUntil(Callable<Boolean> step) {
        Awaitility.await()
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofMinutes(5))
                .until(step);
    }
}
