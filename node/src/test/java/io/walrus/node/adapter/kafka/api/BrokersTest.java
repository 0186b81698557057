package io.walrus.node.adapter.kafka.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.KafkaAddress;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SetKafkaAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Test;

/** The brokers that node 1 of three lists. */
final class BrokersTest {

    @Test
    void deadNodeIsNotListed() {
        assertThat(listedWhenLive(Set.of(1, 3))).containsExactly(1, 3);
    }

    @Test
    void formerRaftLeaderThatKnowsOfNoLiveNodeListsEveryMember() {
        assertThat(listedWhenLive(Set.of())).containsExactly(1, 2, 3);
    }

    private static List<Integer> listedWhenLive(Set<Integer> live) {
        ClusterMetadata view =
                ClusterMetadata.EMPTY.apply(new MetadataCommand.FoundCluster("c", 3, 2)).next();
        view = view.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RECORDS)).next();
        for (int id = 1; id <= 3; id++) {
            var node = new NodeMetadata(id, "raft:" + id, "node", id, "store-" + id, 1);
            var address = Optional.of(new KafkaAddress("kafka", id));
            view = view.apply(new MetadataCommand.RegisterNode(node, "")).next();
            view = view.apply(new SetKafkaAddress(id, node.storeId(), 1, address)).next();
        }
        var brokers = new Brokers(1, "", new KafkaAddress("kafka", 1), () -> live);
        return brokers.all(view).stream().map(Node::id).toList();
    }
}
