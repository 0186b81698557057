package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.KeyedEntry;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Workers of a group in order by key, on one real node. */
@Tag("slow")
class GroupByKeyTest {

    @TempDir private Path dir;
    private final Vertx vertx = Vertx.vertx();
    private NodeFixture node;
    private WalrusClient client;
    private TopicGroup group;

    @BeforeEach
    void startNode() {
        start();
        NodeFixture.await(client.register("orders"));
        NodeFixture.await(group.create(new TopicGroupOptions().setOrderedByKey(true)));
    }

    private void start() {
        node = NodeFixture.start(dir);
        client = node.node().client();
        group = client.group("orders", "billing");
    }

    @AfterEach
    void stopNode() {
        node.close();
        NodeFixture.await(vertx.close());
    }

    @Test
    void laterEntryOfAKeyComesWhenTheFirstIsDone() {
        put("a1", "a2", "b1", "b2", "-", "a3");
        List<TakenEntry> first = take();
        assertThat(textOf(first)).containsExactly("a1", "b1", "-");
        assertThat(take()).isEmpty();
        var state = NodeFixture.await(group.state());
        assertThat(state.getBoolean("by_key")).isTrue();
        assertThat(state.getLong("waiting")).isEqualTo(3);
        assertThat(state.getLong("blocked")).isEqualTo(3);

        NodeFixture.await(group.acknowledge(first.get(0)));
        List<TakenEntry> second = take();
        assertThat(textOf(second)).containsExactly("a2");
        NodeFixture.await(group.giveBack(second, 0, ""));
        assertThat(textOf(take())).containsExactly("a2");
        assertThat(take()).isEmpty();
    }

    @Test
    void orderIsReadBackAfterARestart() {
        put("a1", "a2", "b1", "a3");
        List<TakenEntry> first = take();

        node.close();
        start();

        assertThat(take()).isEmpty();
        put("a4", "c1");
        assertThat(textOf(take())).containsExactly("c1");
        NodeFixture.await(group.acknowledge(first));
        List<TakenEntry> second = take();
        assertThat(textOf(second)).containsExactly("a2");
        NodeFixture.await(group.acknowledge(second));
        assertThat(textOf(take())).containsExactly("a3");
    }

    @Test
    void orderIsChosenWhenAGroupIsCreated() {
        try (RawClient wire = node.connect()) {
            assertThat(wire.ask("GROUPSET orders billing 1 0 3 dead")).isEqualTo("OK");
            assertThat(NodeFixture.await(group.state()).getBoolean("by_key")).isTrue();
            assertThat(wire.ask("GROUPSET orders any 1 0 3 dead")).isEqualTo("OK");
            assertThat(wire.ask("GROUPKEY orders any 1 0 3 dead"))
                    .startsWith("ERR BAD_REQUEST ")
                    .contains("without ordering by key");
        }
    }

    /** Each is told at once that it may go on, since nothing else would wake it for long. */
    @Test
    void manyWorkersDoAHotKeyInOrder() {
        int count = 100;
        for (int i = 0; i < count; i++) {
            put("a" + i, "b" + i);
        }
        Map<String, Queue<String>> seen = new ConcurrentHashMap<>();
        var atHand = ConcurrentHashMap.<String>newKeySet();
        Queue<String> overtaken = new ConcurrentLinkedQueue<>();
        var workers = new ArrayList<GroupWorker>();
        for (int i = 0; i < 3; i++) {
            workers.add(
                    group.work(
                            new GroupWorkerOptions(),
                            entry -> {
                                KeyedEntry one = KeyedEntry.read(entry.payload()).orElseThrow();
                                if (!atHand.add(one.key())) {
                                    overtaken.add(one.payload().toString());
                                }
                                seen.computeIfAbsent(
                                                one.key(), key -> new ConcurrentLinkedQueue<>())
                                        .add(one.payload().toString());
                                return vertx.timer(1).onComplete(done -> atHand.remove(one.key()));
                            }));
        }

        await().until(() -> NodeFixture.await(group.state()).getLong("offset") == 2 * count);
        assertThat(overtaken).isEmpty();
        for (String key : List.of("a", "b")) {
            List<String> expected = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                expected.add(key + i);
            }
            assertThat(seen.get(key)).containsExactlyElementsOf(expected);
        }
        workers.forEach(worker -> NodeFixture.await(worker.close()));
    }

    /** The key is the first letter; - has none. */
    private void put(String... texts) {
        for (String text : texts) {
            Buffer payload = Buffer.buffer(text);
            String key = text.substring(0, 1);
            NodeFixture.await(
                    client.put(
                            "orders",
                            key.equals("-") ? payload : new KeyedEntry(key, payload).write()));
        }
    }

    private List<TakenEntry> take() {
        return NodeFixture.await(
                group.take(
                        new TakeOptions()
                                .setEntriesMax(100)
                                .setHoldMillis(3_600_000)
                                .setWaitMillis(0)));
    }

    private static List<String> textOf(List<TakenEntry> taken) {
        return taken.stream()
                .map(TakenEntry::payload)
                .map(all -> KeyedEntry.read(all).map(KeyedEntry::payload).orElse(all).toString())
                .toList();
    }
}
