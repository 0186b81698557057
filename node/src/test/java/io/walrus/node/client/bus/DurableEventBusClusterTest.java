package io.walrus.node.client.bus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.client.bus.DurableMessage;
import io.walrus.node.NodeFixture;
import io.walrus.node.ThreeNodes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Messages that are sent at one node, and handled at two others, of which one dies. */
@Tag("slow")
class DurableEventBusClusterTest {

    private static final int COUNT = 200;
    private static final List<String> KEYS = List.of("a", "b", "c", "d");

    @TempDir private Path dir;
    private final Vertx vertx = Vertx.vertx();
    private final Map<String, Queue<Integer>> handled = new ConcurrentHashMap<>();

    @AfterEach
    void close() {
        NodeFixture.await(vertx.close());
    }

    @Test
    void everyMessageIsHandledInTheOrderOfItsKeyThoughANodeDies() {
        try (ThreeNodes nodes = ThreeNodes.start(dir)) {
            DurableEventBus sender = bus(nodes, 1);
            for (int node = 2; node <= 3; node++) {
                NodeFixture.await(bus(nodes, node).<Integer>consumer("orders", this::handle));
            }
            for (int i = 0; i < COUNT; i++) {
                if (i == COUNT / 2) {
                    nodes.stopAtOnce(3);
                }
                String key = KEYS.get(i % KEYS.size());
                var options = new DeliveryOptions().addHeader(DurableEventBus.KEY, key);
                NodeFixture.await(sender.send("orders", i, options));
            }

            await().atMost(Duration.ofMinutes(1)).until(this::isAllHandled);
            for (Queue<Integer> numbers : handled.values()) {
                // One that was handled and not acknowledged at the dead node comes again.
                assertThat(List.copyOf(numbers)).isSorted();
            }
        }
    }

    private Future<?> handle(DurableMessage<Integer> message) {
        handled.computeIfAbsent(
                        message.headers().get(DurableEventBus.KEY),
                        key -> new ConcurrentLinkedQueue<>())
                .add(message.body());
        return Future.succeededFuture();
    }

    private boolean isAllHandled() {
        return handled.values().stream().mapToLong(all -> all.stream().distinct().count()).sum()
                == COUNT;
    }

    private DurableEventBus bus(ThreeNodes nodes, int node) {
        String address = "127.0.0.1:" + nodes.node(node).clientPort();
        return DurableEventBus.create(
                vertx,
                WalrusClient.create(vertx, new WalrusClientOptions().setAddresses(address)),
                new DurableEventBusOptions()
                        .setWorker(new GroupWorkerOptions().setHoldMillis(1_000))
                        .setGroup(new TopicGroupOptions().setOrderedByKey(true)));
    }
}
