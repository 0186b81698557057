package io.walrus.node.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand.ExpelNode;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.MetadataCommand.RollOver;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shared cursor in front of a segment whose node was removed, and who moves it on. */
class SkippedCursorTest {

    private static final Command.Get GET = new Command.Get("events");

    @TempDir private Path dir;

    private OneRouter node;

    /** Segment 1 has an entry here, 3 had four at a node that is gone, 2 and 4 none, 5 is open. */
    @BeforeEach
    void aSegmentInTheMiddleIsGone() {
        node = new OneRouter(dir, 1_000, () -> 0);
        node.startWith("events", 1);
        put('a');
        node.metadata.apply(new RegisterNode(new NodeMetadata(2, "h:2", "h", 2, "store-2", 1), ""));
        assertThat(ask(new Command.Roll("events"))).isEqualTo(Reply.ok());
        rollOver(0, 2);
        rollOver(4, 2);
        rollOver(0, 1);
        assertThat(node.metadata.apply(new ExpelNode(2, "store-2")).isApplied()).isTrue();
        node.maintenance.onChange(ViewChange.whole(node.metadata.view()));
    }

    @AfterEach
    void close() {
        node.close();
    }

    private void put(char entry) {
        node.dataPlane.append(
                "events",
                AppendRequest.of(List.of(ByteBuffer.wrap(new byte[] {(byte) entry}))),
                (at, stored) -> {});
    }

    private void rollOver(long count, int next) {
        SegmentMetadata open = node.metadata.view().topic("events").orElseThrow().lastSegment();
        var sealed =
                new RollOver(
                        new SegmentId("events", open.number()),
                        open.epoch(),
                        "store-2",
                        count,
                        CursorPosition.START,
                        Placement.single(next));
        assertThat(node.metadata.apply(sealed).isApplied()).isTrue();
    }

    private Reply ask(Command.OnTopic command) {
        var told = new ArrayList<Reply>();
        node.plane.router().ask(command, false, () -> true, told::add);
        assertThat(told).hasSize(1);
        return told.get(0);
    }

    private Reply skip(int segment, long offset) {
        return ask(new Command.Skip("events", segment, offset));
    }

    private void assertRefused(Reply reply, ErrorCode code, String why) {
        assertThat(reply).isInstanceOf(Reply.Err.class);
        assertThat(((Reply.Err) reply).code()).isEqualTo(code);
        assertThat(((Reply.Err) reply).message()).contains(why);
    }

    @Test
    void skipPassesOnlyRemovedEntries() {
        assertThat(skip(0, 0)).isEqualTo(new Reply.Place(1, 0));
        assertThat(ask(GET)).isEqualTo(new Reply.OkPayload(Buffer.buffer("a")));
        assertRefused(ask(GET), ErrorCode.GONE, "SKIP events 0 0 moves the shared cursor past it");
        assertThat(skip(0, 0)).isEqualTo(new Reply.Place(5, 0));
        assertThat(ask(GET)).isEqualTo(Reply.empty());
        put('b');
        assertThat(skip(0, 0)).isEqualTo(new Reply.Place(5, 0));
        assertThat(ask(GET)).isEqualTo(new Reply.OkPayload(Buffer.buffer("b")));
    }

    @Test
    void skipMovesForwardUpToTheEnd() {
        put('b');
        put('c');
        assertThat(skip(5, 1)).isEqualTo(new Reply.Place(5, 1));
        assertRefused(skip(5, 0), ErrorCode.CURSOR_BACK, "is at 5:1 and cannot move back to");
        assertRefused(skip(5, 3), ErrorCode.BAD_REQUEST, "ends at 5:2");
        assertRefused(skip(6, 0), ErrorCode.BAD_REQUEST, "at 6:0 because events has no such place");
        assertThat(ask(GET)).isEqualTo(new Reply.OkPayload(Buffer.buffer("c")));
        assertRefused(skip(5, 1), ErrorCode.CURSOR_BACK, "is at 5:2");
    }
}
