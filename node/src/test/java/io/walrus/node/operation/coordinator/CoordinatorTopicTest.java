package io.walrus.node.operation.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.Delegation;
import io.walrus.metadata.TopicKind;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Where a coordinator's state is stored must never change. */
class CoordinatorTopicTest {

    @Test
    void keysKeepTheirPartitions() {
        assertThat(Stream.of("a", "b", "c").map(CoordinatorTopic::indexOf))
                .containsExactly(1, 2, 0);
        assertThat(CoordinatorTopic.indexOf("polygenelubricants")).as("the lowest hash").isOne();
        assertThat(CoordinatorTopic.indexOf(1L << 33)).isEqualTo(2);
    }

    @Test
    void namesAreThoseThatTheMetadataExpects() {
        assertThat(
                        IntStream.range(0, CoordinatorTopic.PARTITIONS)
                                .mapToObj(CoordinatorTopic.CURSORS::nameOf))
                .isEqualTo(Delegation.COORDINATORS);
        for (CoordinatorTopic topic : CoordinatorTopic.values()) {
            assertThat(TopicKind.of(topic.nameOf(2)).name()).isEqualTo(topic.name());
        }
    }
}
