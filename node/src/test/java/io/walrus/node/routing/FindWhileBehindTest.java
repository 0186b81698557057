package io.walrus.node.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.metadata.SegmentId;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that has sealed a segment, and does not see yet that the cluster knows. */
class FindWhileBehindTest {

    private static final SegmentId FIRST = new SegmentId("events", 1);

    @TempDir private Path dir;

    @Test
    void findAnswersForASealedSegmentBeforeTheViewShowsTheSeal() {
        try (var node = new OneRouter(dir, 60_000, System::nanoTime)) {
            node.startWith("events", 1);
            var stored = new CopyOnWriteArrayList<AppendResult>();
            node.dataPlane.append(
                    "events",
                    new AppendRequest(
                            List.of(ByteBuffer.wrap(new byte[] {1})),
                            false,
                            false,
                            1,
                            new ProducerSequence(5, 0)),
                    (count, settlement) -> stored.add(settlement));
            await().atMost(Duration.ofSeconds(60)).until(() -> stored.size() == 1);
            assertThat(ask(node, 0)).isInstanceOf(Reply.Err.class);

            node.metadata.way(FakeMetadata.Way.VIEW_LATE);
            node.plane.rollOver(StoredSegment.find(node.metadata.view(), FIRST).orElseThrow());
            await().atMost(Duration.ofSeconds(60)).until(() -> !node.metadata.proposed().isEmpty());

            assertThat(ask(node, 0)).isEqualTo(new Reply.Place(1, 0));
            assertThat(ask(node, 1)).isEqualTo(Reply.empty());
        }
    }

    private static Reply ask(OneRouter node, long sequence) {
        var replies = new CopyOnWriteArrayList<Reply>();
        node.plane
                .router()
                .ask(new Command.Find("events", 1, 5, sequence), true, () -> true, replies::add);
        await().atMost(Duration.ofSeconds(60)).until(() -> replies.size() == 1);
        return replies.get(0);
    }
}
