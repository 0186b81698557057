package io.walrus.node.adapter.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.BlockingClient;
import io.walrus.client.TopicGroupOptions;
import io.walrus.node.adapter.kafka.KafkaCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The takes of one fetch share the node's memory for replies. */
@Tag("slow")
final class ShareFetchTest {
    @RegisterExtension
    static final KafkaCluster NODE =
            KafkaCluster.nodes(1).with(draft -> draft.memoryBytesMax = 64 << 20);

    @Test
    void takeLeavesMemoryForThoseBesideIt() {
        BlockingClient walrus = NODE.walrus().blocking();
        walrus.setPartitions("jobs", 4);
        walrus.group("jobs", "workers").create(new TopicGroupOptions());
        for (int index = 0; index < 4; index++) {
            walrus.appendBatch(
                    "jobs@" + index, Collections.nCopies(100, Buffer.buffer(new byte[1_000])));
        }
        var consumer = NODE.shareConsumer("workers", "jobs");

        var sizes = new ArrayList<Integer>();
        await().atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .until(
                        () -> {
                            var polled = consumer.poll(Duration.ofMillis(100));
                            polled.partitions()
                                    .forEach(
                                            partition ->
                                                    sizes.add(polled.records(partition).size()));
                            return sizes.size() >= 4;
                        });

        assertThat(sizes).containsExactly(100, 100, 100, 100);
    }
}
