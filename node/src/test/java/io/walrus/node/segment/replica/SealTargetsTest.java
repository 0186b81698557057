package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand.FoundCluster;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Replica;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class SealTargetsTest {

    private static ClusterMetadata members(int count) {
        ClusterMetadata view = ClusterMetadata.EMPTY.apply(new FoundCluster("c", 3, 2)).next();
        for (int id = 1; id <= count; id++) {
            var node = new NodeMetadata(id, "h:" + id, "h", id, "now" + id, 1);
            view = view.apply(new RegisterNode(node, "")).next();
        }
        return view;
    }

    private static Replica now(int node) {
        return new Replica(node, "now" + node);
    }

    @Test
    void replicaCountsWithTheStoreThatItHasNow() {
        assertThat(SealTargets.of(members(3), List.of(1, 2, 3), Set.of(1, 2, 3), 2))
                .containsExactly(now(1), now(2), now(3));
    }

    @Test
    void anotherLiveNodeIsAskedWhereAReplicaIsDeadOrHasLeft() {
        assertThat(SealTargets.of(members(3), List.of(1, 2), Set.of(1, 3), 2))
                .containsExactly(now(1), now(2), now(3));
        assertThat(SealTargets.of(members(3), List.of(1, 9), Set.of(1, 3), 2))
                .containsExactly(now(1), now(3));
    }

    @Test
    void nobodyElseIsAskedWhereEnoughAreLive() {
        assertThat(SealTargets.of(members(4), List.of(1, 2, 3), Set.of(1, 2, 4), 2))
                .containsExactly(now(1), now(2), now(3));
    }
}
