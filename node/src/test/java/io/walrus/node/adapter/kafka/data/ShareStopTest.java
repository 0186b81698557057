package io.walrus.node.adapter.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.BlockingClient;
import io.walrus.client.BlockingGroup;
import io.walrus.client.TakeOptions;
import io.walrus.client.TopicGroupOptions;
import io.walrus.node.adapter.kafka.KafkaCluster;
import java.io.IOException;
import java.util.Collections;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A planned stop does not leave the records of share consumers locked. */
@Tag("slow")
final class ShareStopTest {

    @RegisterExtension static final KafkaCluster CLUSTER = KafkaCluster.nodes(3);

    @Test
    void heldRecordsAreGivenBackWithoutCountingTheirDelivery() throws IOException {
        BlockingClient first = CLUSTER.walrus().blocking();
        first.register("jobs");
        first.group("jobs", RawShareSession.GROUP)
                .create(new TopicGroupOptions().setDeliveriesMax(1));
        first.appendBatch("jobs", Collections.nCopies(3, Buffer.buffer("job")));
        int leader = CLUSTER.node(1).view().topic("jobs").orElseThrow().lastSegment().leaderNode();
        var session = new RawShareSession(CLUSTER.connect(leader), "jobs", "a");
        assertThat(RawShareSession.offsetsIn(session.fetch(10).get(0))).hasSize(3);

        KafkaCluster.await(CLUSTER.node(leader).stop());

        BlockingGroup queue =
                CLUSTER.node(leader % 3 + 1)
                        .client()
                        .blocking()
                        .group("jobs", RawShareSession.GROUP);
        assertThat(queue.take(new TakeOptions().setWaitMillis(0))).hasSize(3);
    }
}
