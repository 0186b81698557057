package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.task.Stalls;
import io.walrus.node.task.SystemScheduler;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 copies two sealed segments that only node 2 has, one entry for each request. */
final class ReplicaRepairTest {
    private static final int ENTRIES = 3;

    @TempDir private Path dir;
    private final FakeMetadata metadata = new FakeMetadata();
    private final List<String> sent = new CopyOnWriteArrayList<>();

    @BeforeEach
    void twoSegmentsLackAReplica() {
        metadata.apply(new MetadataCommand.FoundCluster("cluster", 1, 1));
        for (int id = 1; id <= 2; id++) {
            var node = new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1);
            metadata.apply(new MetadataCommand.RegisterNode(node, ""));
        }
        metadata.apply(new MetadataCommand.CreateTopic("events", Placement.single(2)));
        for (int number = 1; number <= 2; number++) {
            var id = new SegmentId("events", number);
            long epoch = metadata.view().segment(id).orElseThrow().epoch();
            metadata.apply(
                    new MetadataCommand.RollOver(
                            id, epoch, "s2", ENTRIES, CursorPosition.START, Placement.single(2)));
        }
        metadata.apply(new MetadataCommand.SetReplicas("", 0, 2));
    }

    @Test
    void segmentThatCannotBeCopiedDoesNotBlockTheNextOne() {
        repairUntilHeld(2, raw -> raw.segment() == 1);

        assertThat(isHeld(1)).isFalse();
    }

    @Test
    void halfFinishedCopyResumesAfterARestart() {
        repairUntilHeld(2, raw -> raw.segment() == 1 && raw.offset() == 2);
        assertThat(sent).contains("1:0", "1:1");
        sent.clear();

        repairUntilHeld(1, raw -> false);

        assertThat(sent).containsExactly("1:2");
    }

    private void repairUntilHeld(int number, Predicate<Command.Raw> isDamaged) {
        ReplicaLinks.Sender source =
                (node, raw) ->
                        CompletableFuture.completedStage(
                                answer((Command.Raw) raw.unpinned(), isDamaged));
        try (OpenStore open = OpenStore.in(dir, Runnable::run)) {
            var copier =
                    new SegmentCopier(
                            open.store(),
                            new ReplicaLinks(
                                    1,
                                    metadata,
                                    new SystemScheduler("test-timer"),
                                    source,
                                    source));
            new ReplicaRepair(
                            new LeaseHolder(1, "s1", 1),
                            metadata,
                            open.store(),
                            copier,
                            () -> Set.of(1, 2),
                            new SystemScheduler("test-timer"),
                            new Stalls(new SystemScheduler("test-timer")))
                    .examine(metadata.view(), metadata.view().topics().values());
            Awaitility.await().until(() -> isHeld(number));
        }
    }

    private Reply answer(Command.Raw raw, Predicate<Command.Raw> isDamaged) {
        if (isDamaged.test(raw)) {
            return new Reply.Err(ErrorCode.DAMAGED, "wrong checksum");
        }
        sent.add(raw.segment() + ":" + raw.offset());
        Buffer timeAndEntry = Buffer.buffer().appendLong(1_000).appendString("entry");
        return new Reply.Batch(raw.segment(), raw.offset() + 1, List.of(timeAndEntry));
    }

    private boolean isHeld(int number) {
        return metadata.view().segment(new SegmentId("events", number)).orElseThrow().isAt(1, "s1");
    }
}
