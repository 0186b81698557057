package io.walrus.node.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.ExpelNode;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.MetadataCommand.RollOver;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.ViewChange;
import io.walrus.node.operation.plane.ReaderPositions;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Where groups stand, and how they get past entries that no node has any more. */
class GroupPositionsTest {

    @TempDir private Path dir;

    private OneRouter node;

    @BeforeEach
    void startWithAGroup() {
        node = new OneRouter(dir, 1_000, () -> 0);
        node.startWith("events", 1);
        put('a', 'b', 'c');
        ask(new GroupCommand.Set("events", "mail", 1, 0, 0, "dead"));
        ask(new GroupCommand.Set("events", "audit", 1, 2, 0, "dead"));
    }

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void groupStandsAtTheFirstEntryThatIsNotDone() {
        List<Buffer> taken = take("mail");
        assertThat(taken).hasSize(3);
        List<Receipt> first = List.of(Receipt.of(taken.get(0)), Receipt.of(taken.get(2)));
        ask(new GroupCommand.Acknowledge("events", "mail", first));

        assertThat(
                        new ReaderPositions(node.plane.requests().dataPlane(), node.metadata)
                                .ofGroups(node.metadata.view().topic("events").orElseThrow())
                                .toCompletableFuture()
                                .join())
                .containsExactly(new CursorPosition(1, 2), new CursorPosition(1, 1));
    }

    @Test
    void groupStepsOverEntriesThatWereGivenUp() {
        node.metadata.apply(new RegisterNode(new NodeMetadata(2, "h:2", "h", 2, "store-2", 1), ""));
        assertThat(ask(new Command.Roll("events"))).isEqualTo(Reply.ok());
        rollOver(0, 2);
        rollOver(4, 2);
        rollOver(0, 1);
        node.metadata.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RECOVERY));
        assertThat(node.metadata.apply(new ExpelNode(2, "store-2")).isApplied()).isTrue();
        node.maintenance.onChange(ViewChange.whole(node.metadata.view()));
        put('d');

        assertThat(take("audit")).hasSize(1);
        List<Buffer> next = take("audit");
        assertThat(next).hasSize(1);
        assertThat(Receipt.payloadOf(next.get(0))).hasToString("d");
    }

    private List<Buffer> take(String group) {
        return ask(new GroupCommand.Take("events", group, 9, 100, 60_000, 0))
                        instanceof Reply.Entries some
                ? some.entries()
                : List.of();
    }

    private void put(char... entries) {
        for (char entry : entries) {
            var stored = new AtomicReference<Object>();
            node.dataPlane.append(
                    "events",
                    AppendRequest.of(List.of(ByteBuffer.wrap(new byte[] {(byte) entry}))),
                    (count, result) -> stored.set(result));
            await().until(() -> stored.get() != null);
        }
    }

    private void rollOver(long count, int nextLeader) {
        var last = node.metadata.view().topic("events").orElseThrow().lastSegment();
        assertThat(
                        node.metadata
                                .apply(
                                        new RollOver(
                                                new SegmentId("events", last.number()),
                                                last.epoch(),
                                                "store-2",
                                                count,
                                                CursorPosition.START,
                                                Placement.single(nextLeader)))
                                .isApplied())
                .isTrue();
    }

    private Reply ask(Command.OnTopic command) {
        var reply = new AtomicReference<Reply>();
        node.plane.router().ask(command, false, () -> true, reply::set);
        await().until(
                        () -> {
                            // A new topic is opened when the metadata is seen.
                            node.maintenance.onChange(ViewChange.whole(node.metadata.view()));
                            return reply.get() != null;
                        });
        return reply.get();
    }
}
