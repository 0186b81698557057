package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Entry;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicReader;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.ErrorCode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Readers and workers whose topic or group is deleted and created again. */
@Tag("slow")
class RecreatedForClientTest {

    private final Vertx vertx = Vertx.vertx();
    private final NodeFixture node;
    private final WalrusClient client;

    RecreatedForClientTest(@TempDir Path dir) {
        node = NodeFixture.start(dir);
        String address = "127.0.0.1:" + node.node().clientPort();
        client = WalrusClient.create(vertx, new WalrusClientOptions().setAddresses(address));
        await(client.register("t"));
        put("old");
    }

    @AfterEach
    void stop() {
        await(client.close());
        await(vertx.close());
        node.close();
    }

    @Test
    void pausedReaderNeitherSkipsNorCommitsInTheNewTopic() {
        Promise<Entry> first = Promise.promise();
        Promise<Void> next = Promise.promise();
        TopicReader reader =
                client.reader("t", new TopicReaderOptions().setCursor("c").setCommitMillis(0))
                        .pause()
                        .exceptionHandler(next::tryFail)
                        .handler(
                                entry -> {
                                    if (!first.tryComplete(entry)) {
                                        next.tryComplete();
                                    }
                                })
                        .fetch(1);
        await(first.future());
        recreateTopic();
        put("new 0");
        put("new 1");

        assertRefused(reader.commit(), ErrorCode.NO_TOPIC);
        reader.resume();

        assertRefused(next.future(), ErrorCode.NO_TOPIC);
        assertThat(await(client.cursors("t"))).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_TOPIC", "NO_GROUP"})
    void lateReceiptChangesNothingInTheNewGroup(ErrorCode expected) {
        TopicGroup group = client.group("t", "g");
        await(group.create(new TopicGroupOptions()));
        List<TakenEntry> old = await(group.take(new TakeOptions()));
        if (expected == ErrorCode.NO_TOPIC) {
            recreateTopic();
            put("new");
        } else {
            await(group.delete());
        }
        await(group.create(new TopicGroupOptions()));
        List<TakenEntry> current = await(group.take(new TakeOptions().setWaitMillis(10_000)));
        assertThat(current.get(0).place()).isEqualTo(old.get(0).place());

        assertRefused(group.acknowledge(old), expected);
        assertRefused(group.giveBack(old, 0, ""), expected);
        assertRefused(group.extend(old, 1), expected);

        assertThat(await(group.state()).getLong("taken")).isOne();
        await(group.acknowledge(current));
        assertThat(await(group.state()).getLong("taken")).isZero();
    }

    private void recreateTopic() {
        await(client.delete("t"));
        await(client.register("t"));
    }

    private void put(String payload) {
        await(client.put("t", Buffer.buffer(payload)));
    }

    private static void assertRefused(Future<?> future, ErrorCode code) {
        assertThatExceptionOfType(WalrusClientException.class)
                .isThrownBy(() -> await(future))
                .satisfies(failure -> assertThat(failure.errorCode()).contains(code));
    }
}
