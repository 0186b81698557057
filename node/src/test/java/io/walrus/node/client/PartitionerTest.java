package io.walrus.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Partitioner;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.junit.jupiter.api.Test;

class PartitionerTest {

    @Test
    void keysMapToTheSamePartitionsAsInKafka() {
        var random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            var key = new byte[i % 41];
            random.nextBytes(key);
            int partitions = 1 + random.nextInt(10_000);
            assertThat(Partitioner.ofKey(Buffer.buffer(key), partitions))
                    .isEqualTo(BuiltInPartitioner.partitionForKey(key, partitions));
        }
    }

    @Test
    void recordsWithoutKeysStayTogetherAndThenVisitEveryPartition() {
        var partitioner = new Partitioner();
        int[] chosen = IntStream.range(0, 12).map(i -> partitioner.withoutKey(4_096, 3)).toArray();

        for (int i = 0; i < chosen.length; i++) {
            assertThat(chosen[i]).isEqualTo((chosen[0] + i / 4) % 3);
        }
    }

    @Test
    void refusesATopicWithoutPartitions() {
        assertThatThrownBy(() -> Partitioner.ofKey(new byte[1], 0))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("got 0");
    }
}
