package io.walrus.node.observe.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A topic whose only replica is on node 2. */
final class OutagesTest {

    private ClusterMetadata view = ClusterMetadata.EMPTY;

    @BeforeEach
    void createTopic() {
        apply(new MetadataCommand.FoundCluster("c", 1, 1));
        for (int id = 1; id <= 2; id++) {
            apply(
                    new MetadataCommand.RegisterNode(
                            new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1), ""));
        }
        apply(new MetadataCommand.CreateTopic("orders", Placement.single(2)));
    }

    @Test
    void leaderIsBlamedOnlyIfItIsDown() {
        assertThat(new Outages(view, Set.of(1, 2), true).atLeader("orders")).isEmpty();
        assertThat(new Outages(view, Set.of(1), true).atLeader("orders"))
                .contains("the leader is node 2, which is down");
    }

    @Test
    void noNodeIsBlamedWithoutAMetadataLeader() {
        assertThat(new Outages(view, Set.of(), false).atLeader("orders"))
                .contains("the cluster has no metadata leader");
    }

    @Test
    void liveLeaderIsNotBlamedForTheSegmentOfADeadOne() {
        long epoch = view.topic("orders").orElseThrow().epoch();
        apply(
                new MetadataCommand.BeginSeal(
                        new SegmentId("orders", 1), epoch, Optional.of(Placement.single(1))));

        assertThat(new Outages(view, Set.of(1), true).atLeader("orders"))
                .contains("segment 1 cannot be sealed without node 2, which is down");
        assertThat(new Outages(view, Set.of(1, 2), true).atLeader("orders"))
                .contains("segment 1 is still being sealed");
    }

    private void apply(MetadataCommand command) {
        ClusterMetadata.Transition done = view.apply(command);
        assertThat(done.outcome().isApplied()).as("%s: %s", command, done.outcome()).isTrue();
        view = done.next();
    }
}
