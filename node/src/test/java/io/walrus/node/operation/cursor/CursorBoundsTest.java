package io.walrus.node.operation.cursor;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.FoundCluster;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TopicMetadata;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A commit asks the leader for the end of the topic only if it is beyond the last known end. */
final class CursorBoundsTest {

    private final TopicMetadata topic =
            ClusterMetadata.EMPTY
                    .apply(new FoundCluster("cluster", 1, 1))
                    .next()
                    .apply(
                            new RegisterNode(
                                    new NodeMetadata(
                                            1, "localhost:6000", "localhost", 8080, "store", 1),
                                    ""))
                    .next()
                    .apply(new CreateTopic("events", Placement.single(1)))
                    .next()
                    .topic("events")
                    .orElseThrow();

    private long end = 10;
    private int questions;
    private final CursorBounds bounds =
            new CursorBounds(
                    segment -> {
                        questions++;
                        return CompletableFuture.completedFuture(end);
                    });

    @Test
    void commitsWithinABacklogAskOnce() {
        for (int offset = 1; offset <= 10; offset++) {
            assertThat(isAllowed(offset)).isTrue();
        }
        assertThat(questions).isEqualTo(1);
    }

    @Test
    void anEarlierEndNeverRefusesACommit() {
        assertThat(isAllowed(11)).isFalse();
        end = 11;
        assertThat(isAllowed(11)).isTrue();
    }

    private boolean isAllowed(long offset) {
        return bounds.refusal(topic, new CursorPosition(1, offset))
                .toCompletableFuture()
                .join()
                .isEmpty();
    }
}
