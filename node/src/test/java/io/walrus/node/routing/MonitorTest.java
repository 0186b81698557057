package io.walrus.node.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetServer;
import io.walrus.metadata.MetadataCommand.DeleteTopic;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.MetadataCommand.RemoveNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.ViewChange;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.protocol.Command;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.RequestParser;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What nobody has done because the word of it was lost, and what can wait, is done by a timer. */
class MonitorTest {

    private static final SegmentId FIRST = new SegmentId("events", 1);

    @TempDir private Path dir;

    private OneRouter node;
    private FakeMetadata metadata;
    private DataPlane dataPlane;

    @BeforeEach
    void oneNode() {
        node = new OneRouter(dir, 1_000, System::nanoTime);
        node.startWith("events", 1);
        metadata = node.metadata;
        dataPlane = node.dataPlane;
    }

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void monitorRollsOverFullSegments() {
        List<ByteBuffer> full =
                Collections.nCopies(OpenStore.SEGMENT_ENTRIES, ByteBuffer.allocate(1));
        dataPlane.append("events", AppendRequest.of(full), (count, settlement) -> {});
        node.maintenance.tick();
        assertThat(metadata.view().segment(FIRST).orElseThrow().count()).isEmpty();

        node.maintenance.monitor();

        assertThat(metadata.view().segment(FIRST).orElseThrow().count())
                .hasValue(OpenStore.SEGMENT_ENTRIES);
        assertThat(metadata.view().topic("events").orElseThrow().segments()).hasSize(2);
    }

    @Test
    void segmentsThatAreNotFullStayOpen() {
        dataPlane.append(
                "events",
                AppendRequest.of(List.of(ByteBuffer.allocate(1))),
                (count, settlement) -> {});
        node.maintenance.monitor();
        assertThat(metadata.view().topic("events").orElseThrow().segments()).hasSize(1);
    }

    @Test
    void deletedTopicLeavesNothingInMemory() {
        WeakReference<String> name = writtenUnderANameOfItsOwn();
        long id = metadata.view().topic("events").orElseThrow().id();
        metadata.apply(new DeleteTopic("events", id));
        node.maintenance.onChange(new ViewChange(metadata.view(), Optional.of(Set.of("events"))));
        node.maintenance.tick();
        node.maintenance.monitor();
        await().until(
                        () -> {
                            System.gc();
                            return name.refersTo(null);
                        });
    }

    private WeakReference<String> writtenUnderANameOfItsOwn() {
        var name = new String("events");
        dataPlane.append(
                name, AppendRequest.of(List.of(ByteBuffer.allocate(1))), (count, settlement) -> {});
        return new WeakReference<>(name);
    }

    @Test
    void aNodeThatHasLeftIsDisconnected() {
        Promise<Void> isGone = Promise.promise();
        NetServer other = join(obliging(isGone).listen(0, "127.0.0.1"));
        var left = new NodeMetadata(2, "h:2", "127.0.0.1", other.actualPort(), "store-2", 1);
        metadata.apply(new RegisterNode(left, ""));
        assertThat(
                        node.links
                                .ask(left, new Command.Register("events"))
                                .toCompletableFuture()
                                .join())
                .isEqualTo(Reply.ok());
        metadata.apply(new RemoveNode(2, "store-2"));
        assertThat(isGone.future().isComplete()).isFalse();

        node.maintenance.monitor();

        join(isGone.future());
    }

    /** Says yes to everything. */
    private NetServer obliging(Promise<Void> isGone) {
        return node.vertx
                .createNetServer()
                .connectHandler(
                        socket -> {
                            var parser = new RequestParser(FrameParser.FRAME_BYTES_MAX);
                            socket.closeHandler(isGone::complete);
                            socket.handler(
                                    bytes -> {
                                        Buffer replies = Buffer.buffer();
                                        parser.parse(bytes)
                                                .forEach(
                                                        request ->
                                                                ReplyWriter.append(
                                                                        replies,
                                                                        OneRouter.replyOfNodeTwo(
                                                                                request)));
                                        socket.write(replies);
                                    });
                        });
    }

    private static <T> T join(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(30, TimeUnit.SECONDS)
                .join();
    }
}
