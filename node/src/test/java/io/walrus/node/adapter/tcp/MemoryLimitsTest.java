package io.walrus.node.adapter.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.security.PeerToken;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.NodeMemory.Use;
import io.walrus.node.task.Reservation;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The memory budget that all connections of a node share. */
@Tag("slow")
class MemoryLimitsTest {

    private static final int BUDGET_BYTES = 16 << 20;
    private static final String LARGE = "x".repeat(1_000_000);
    private static final int NEVER_MILLIS = 600_000;

    @TempDir private Path dir;
    private NodeFixture node;
    private RawClient healthy;
    private final List<RawClient> others = new ArrayList<>();

    @BeforeEach
    void startNode() {
        node =
                NodeFixture.start(
                        dir,
                        draft -> {
                            draft.memoryBytesMax = BUDGET_BYTES;
                            draft.slowReaderMillis = NEVER_MILLIS;
                            draft.frameMillis = NEVER_MILLIS;
                            draft.rpcTimeoutMillis = 60_000;
                        });
        healthy = node.connect();
        assertThat(healthy.ask("REGISTER t")).isEqualTo("OK");
    }

    @AfterEach
    void closedConnectionsReturnAllTheirMemory() {
        try {
            healthy.close();
            others.forEach(RawClient::close);
            await().untilAsserted(
                            () ->
                                    assertThat(Use.values())
                                            .allSatisfy(
                                                    use ->
                                                            assertThat(budget(use).usedBytes())
                                                                    .isZero()));
        } finally {
            node.close();
        }
    }

    @Test
    void readersThatStallAreClosedWhenOthersNeedTheirMemory() {
        assertThat(healthy.ask("PUT t " + LARGE)).isEqualTo("OK");
        // The first read shows the node how much to reserve for an entry.
        assertThat(healthy.ask("FETCH t 1 0")).isEqualTo("OK 1 " + LARGE);
        for (int i = 0; i < 8; i++) {
            connect().sendBytes(repeated("FETCH t 1 0", 100));
        }
        await().until(() -> budget(Use.REPLIES).waiting() > 0);

        // For a moment, a reply counts as a reservation, as a reply and as a socket write.
        assertThat(budget(Use.REPLIES).usedBytes())
                .isLessThan(3 * budget(Use.REPLIES).limitBytes());
        assertThat(healthy.ask("PUT t small")).isEqualTo("OK");
        assertThat(healthy.ask("FETCH t 1 0")).isEqualTo("OK 1 " + LARGE);
        await().until(() -> node.node().connections() < 1 + others.size());
    }

    @Test
    void repliesAreShorterWhileHalfOfTheirMemoryIsInUse() {
        for (int i = 0; i < 10; i++) {
            assertThat(healthy.ask("PUT t " + "x".repeat(30_000))).isEqualTo("OK");
        }
        assertThat(healthy.ask("READ t 1 0 1000000")).startsWith("OK 1 10 10 ");
        assertThat(healthy.ask("GROUPSET t g 1 0 0 dead")).isEqualTo("OK");

        Reservation half = budget(Use.REPLIES).newReservation();
        half.add(budget(Use.REPLIES).limitBytes() / 2);

        assertThat(healthy.ask("READ t 1 0 1000000")).startsWith("OK 1 2 2 ");
        assertThat(healthy.ask("READT t 1 0 1000000")).startsWith("OK 1 2 2 ");
        assertThat(healthy.ask("GETB t 10 1000000")).startsWith("OK 2 ");
        assertThat(healthy.ask("TAKE t g 10 1000000 1000 1000")).startsWith("OK 2 ");
        assertThat(healthy.ask("DELETE t")).isEqualTo("OK");
        half.close();
    }

    @Test
    void readsWaitForMemoryWhileAppendsContinue() {
        Reservation all = exhaust(Use.REPLIES);
        RawClient reader = connect().send("GET t");
        await().until(() -> budget(Use.REPLIES).waiting() == 1);

        assertThat(healthy.ask("PUT t later")).isEqualTo("OK");
        all.close();

        assertThat(reader.receive()).isEqualTo("OK later");
    }

    @Test
    void framesThatStallHalfwayDoNotLockOutOtherWriters() {
        byte[] begun = Arrays.copyOf(RawClient.frame("PUT t " + LARGE), 10_000);
        RawClient first = connect().sendBytes(begun);
        await().until(() -> budget(Use.REQUESTS).usedBytes() > LARGE.length());
        connect().sendBytes(begun);

        assertThat(healthy.ask("PUT t small")).isEqualTo("OK");
        assertThat(healthy.ask("PUT t " + LARGE)).isEqualTo("OK");
        assertThat(first.receive()).startsWith("ERR TIMED_OUT").contains("waiting for memory");
    }

    @Test
    void pipelinedAppendsBeyondTheBudgetAreAllStoredInOrder() {
        int writers = 8;
        int appends = 40;
        var sending = new ArrayList<CompletableFuture<?>>();
        for (int writer = 0; writer < writers; writer++) {
            assertThat(healthy.ask("REGISTER t" + writer)).isEqualTo("OK");
            var frames = new ByteArrayOutputStream();
            for (int i = 0; i < appends; i++) {
                frames.writeBytes(RawClient.frame("APPEND t" + writer + " " + payload(i)));
            }
            RawClient client = connect();
            sending.add(
                    CompletableFuture.runAsync(
                            () -> client.sendBytes(frames.toByteArray()),
                            task -> new Thread(task).start()));
        }

        for (int writer = 0; writer < writers; writer++) {
            for (int i = 0; i < appends; i++) {
                assertThat(others.get(writer).receive()).isEqualTo("OK 1 " + i);
                assertThat(healthy.ask("GET t" + writer)).isEqualTo("OK " + payload(i));
            }
        }
        sending.forEach(CompletableFuture::join);
    }

    @Test
    void connectionsAreRefusedWhenTooManyWaitForMemory() {
        Reservation requests = exhaust(Use.REQUESTS);
        Reservation unparsed = exhaust(Use.UNPARSED);

        RawClient writer =
                connect().sendBytes(Arrays.copyOf(RawClient.frame("PUT t " + LARGE), 100));

        assertThat(writer.receive()).startsWith("ERR BUSY").contains("waiting for memory");
        assertThat(healthy.ask("PUT t small")).isEqualTo("OK");
        requests.close();
        unparsed.close();
    }

    @Test
    void longPollsHoldNoMemoryWhileTheyWait() {
        assertThat(healthy.ask("GROUPSET t g 1 0 0 dead")).isEqualTo("OK");
        RawClient waiter = connect().send("WAIT t 1 0 60000");
        RawClient worker = connect().send("TAKE t g 10 1000000 60000 60000");
        assertThat(healthy.ask("TAKE t g 10 1000000 60000 0")).isEqualTo("EMPTY");

        await().until(
                        () ->
                                Stream.of(Use.SMALL_REQUESTS, Use.REQUESTS, Use.REPLIES)
                                        .allMatch(use -> budget(use).usedBytes() == 0));

        assertThat(healthy.ask("PUT t entry")).isEqualTo("OK");
        assertThat(waiter.receive()).isEqualTo("OK");
        assertThat(worker.receive()).endsWith("entry");
        assertThat(healthy.ask("DELETE t")).isEqualTo("OK");
    }

    @Test
    void appendsBehindALongPollDoNotLockOutOtherWriters() {
        RawClient waiter = connect().send("WAIT t 1 5 60000").send("PUT t " + LARGE);
        await().until(() -> budget(Use.REQUESTS).usedBytes() > LARGE.length());

        assertThat(healthy.ask("PUT t " + LARGE)).isEqualTo("OK");

        assertThat(waiter.isClosedByServer()).isTrue();
    }

    @Test
    void clientInTheSameProcessWaitsForMemory() {
        WalrusClient client = node.node().client();
        Reservation all = exhaust(Use.REQUESTS);

        Future<Place> appended = client.append("t", Buffer.buffer(LARGE));
        await().until(() -> budget(Use.REQUESTS).waiting() == 1);
        assertThat(healthy.ask("APPEND t small")).isEqualTo("OK 1 0");
        all.close();

        assertThat(NodeFixture.await(appended)).isEqualTo(new Place(1, 1));
        assertThat(NodeFixture.await(client.fetch("t", 1, 1))).isPresent();
    }

    @Test
    void otherNodesAreServedWhileClientsHoldAllTheirMemory() {
        RawClient peer = connect();
        assertThat(peer.ask("AUTH " + PeerToken.of(node.node().view().clusterId(), "")))
                .isEqualTo("OK");
        List<Use> uses =
                List.of(Use.UNPARSED, Use.SMALL_REQUESTS, Use.REQUESTS, Use.REPLIES, Use.PEERS);
        List<Reservation> all = uses.stream().map(this::exhaust).toList();

        peer.sendBytes(repeated("APPENDTO t 1 " + LARGE, 3));

        for (int i = 0; i < 3; i++) {
            assertThat(peer.receive()).isEqualTo("OK 1 " + i);
        }
        assertThat(peer.ask("FETCH t 1 2")).isEqualTo("OK 3 " + LARGE);
        all.forEach(Reservation::close);
    }

    private MemoryBudget budget(Use use) {
        return NodeFixture.memoryOf(node.node()).budget(use);
    }

    private Reservation exhaust(Use use) {
        Reservation all = budget(use).newReservation();
        all.add(budget(use).limitBytes());
        return all;
    }

    private RawClient connect() {
        RawClient client = node.connect();
        others.add(client);
        return client;
    }

    private static byte[] repeated(String request, int times) {
        return RawClient.frames(Collections.nCopies(times, request).toArray(String[]::new));
    }

    /** Sizes from a few bytes to half a frame, so that frames end anywhere in a socket read. */
    private static String payload(int number) {
        return number + "x".repeat(number % 4 == 0 ? number * 12_345 : number * 77);
    }
}
