package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.scripted.ScriptedServer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever goes wrong on the way for a moment, an append waits for its turn and gets through. */
class StoredInOrderTest {

    private static final int ENTRIES = 300;
    private static final int FAULTS = 40;

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void closeVertx() {
        await(vertx.close());
    }

    @Test
    void lostRefusalOfAPlainNameDoesNotSendTheAppendToPartitionZero() {
        var partitions = new AtomicInteger(2);
        ScriptedServer server =
                ScriptedServer.start(
                        vertx,
                        (conversation, request) ->
                                loseRefusals(conversation, request, partitions.get()));
        WalrusClient client =
                WalrusClient.create(
                        vertx, new WalrusClientOptions().setAddresses(server.address()));
        await(client.append("t@0", Buffer.buffer("a")));

        Future<Place> unrouted = client.append("t", Buffer.buffer("b"));

        await(unrouted.otherwiseEmpty());
        assertThat(WalrusClientException.partitionsIn(unrouted.cause())).hasValue(2);
        // The topic is created again.
        partitions.set(1);
        await(client.append("t", Buffer.buffer("c")));
    }

    private static void loseRefusals(
            ScriptedServer.Conversation conversation, Request request, int partitions) {
        if (!(request instanceof Command.AppendNumbered append)) {
            conversation.reply(
                    new Reply.Json("{\"current_segment\":1,\"partitions\":" + partitions + "}"));
        } else if (partitions > 1 && append.topic().equals("t")) {
            conversation.close();
        } else {
            conversation.reply(new Reply.Place(1, 0));
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
    void everyAppendIsStoredOnceAndInOrder(long seed) {
        var log = new FaultyLog(seed, 70, FAULTS);
        try (ScriptedServer server = ScriptedServer.start(vertx, log::play)) {
            WalrusClient client =
                    WalrusClient.create(
                            vertx,
                            new WalrusClientOptions()
                                    .setAddresses(server.address())
                                    .setRequestTimeoutMillis(60_000)
                                    .setReconnectPauseMillisMin(1)
                                    .setReconnectPauseMillisMax(10));
            List<Future<Place>> appends = new ArrayList<>();
            for (int i = 0; i < ENTRIES; i++) {
                appends.add(client.append("t", Buffer.buffer("" + i)));
            }
            List<Place> places = appends.stream().map(ScriptedServer::await).toList();

            List<String> inOrder = IntStream.range(0, ENTRIES).mapToObj(i -> "" + i).toList();
            assertThat(log.entries()).isEqualTo(inOrder);
            assertThat(places.stream().map(log::at)).isEqualTo(inOrder);
            await(client.close());
        }
    }
}
