package io.walrus.node.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import io.walrus.client.OffsetRange;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.topic.NewTopic;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Shares;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.RequestParser;
import io.walrus.protocol.internal.Field;
import io.walrus.protocol.internal.Fields;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Typed calls on node 1, about a topic that it leads and one that a scripted node 2 leads. */
final class RoutedDataPlaneTest {

    private static final ReplyCodec<Long> NEVER_ENCODED =
            new ReplyCodec<>(
                    value -> {
                        throw new AssertionError("encoded");
                    },
                    reply -> {
                        throw new AssertionError("decoded");
                    });

    private static final Field<Long> QUESTION = Field.number("question");
    private static final Field<Long> ANSWER = Field.number("answer");

    private OneRouter node;
    private DataPlane plane;
    private volatile Reply replyOfNodeTwo = Reply.ok();

    @BeforeEach
    void start(@TempDir Path dir) {
        node = new OneRouter(dir, 1_000, () -> 0);
        node.startWith("here", 1);
        NetServer two =
                ended(
                                node.vertx
                                        .createNetServer()
                                        .connectHandler(this::serve)
                                        .listen(0, "127.0.0.1"))
                        .result();
        node.metadata.apply(
                new RegisterNode(
                        new NodeMetadata(2, "h:2", "127.0.0.1", two.actualPort(), "store-2", 1),
                        ""));
        node.metadata.apply(new MetadataCommand.CreateTopic("there", Placement.single(2)));
        plane = node.plane.requests().dataPlane();
    }

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void offsetsAreTheSameValueFromEitherNode() {
        replyOfNodeTwo = new Reply.Json("{\"start\":3,\"end\":9}");

        assertThat(ended(plane.offsets(topic("here"))).result()).isEqualTo(new OffsetRange(0, 0));
        assertThat(ended(plane.offsets(topic("there"))).result()).isEqualTo(new OffsetRange(3, 9));
    }

    @Test
    void localValueIsNotEncodedEvenAfterAnAttemptWithAnUnknownOutcome() {
        var result = new CompletableFuture<Long>();
        var request =
                new RoutedRequest(
                        new RecordCommand.Offsets("here"),
                        false,
                        0,
                        () -> true,
                        Answer.to(result, NEVER_ENCODED));

        request.perhapsDone().answer().complete(NEVER_ENCODED, 7L);

        assertThat(result).isCompletedWithValue(7L);
    }

    @Test
    void forwardedRequestKeepsItsFieldsAndGetsThoseOfTheReply() {
        node.metadata.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.INTEGRITY));
        Fields fields = Fields.NONE.with(QUESTION, 7L).askingFor(ANSWER);
        var reply = new CompletableFuture<Reply>();

        node.plane
                .verbs()
                .answer(fields.on(new Command.Roll("there@0")), false, () -> true, reply::complete);

        assertThat(ended(reply).result()).isEqualTo(Reply.ok());
        assertThat(fields.answerTo(ANSWER)).contains(8L);
    }

    @Test
    void malformedReplyFailsTheCall() {
        replyOfNodeTwo = new Reply.Json("{}");

        assertThat(refusalOf(plane.offsets(topic("there"))).code()).isEqualTo(ErrorCode.INTERNAL);
    }

    @Test
    void nodeOfAnEarlierReleaseIsRecognized() {
        replyOfNodeTwo = new Reply.Err(ErrorCode.NO_COMMAND, "unknown command");

        assertThat(refusalOf(plane.offsets(topic("there"))).is(Reason.PEER_TOO_OLD)).isTrue();
    }

    @Test
    void callDoesNotReachALaterTopicOfTheSameName() {
        StoredTopic deleted = topic("here");
        assertThat(ended(plane.delete(deleted)).succeeded()).isTrue();
        assertThat(ended(plane.register("here", Shares.EXEMPT)).succeeded()).isTrue();

        assertThat(refusalOf(plane.offsets(deleted)).code()).isEqualTo(ErrorCode.NO_TOPIC);
    }

    @Test
    void refusalsWithOneCodeHaveDifferentReasons() {
        assertThat(ended(plane.create(new NewTopic("wide", 3, 0))).result()).isTrue();

        RefusedException fewer = refusalOf(plane.grow("wide", 2, List.of(), Shares.EXEMPT));
        RefusedException invalid = refusalOf(plane.grow("wide", 0, List.of(), Shares.EXEMPT));

        assertThat(fewer.code()).isEqualTo(invalid.code()).isEqualTo(ErrorCode.BAD_REQUEST);
        assertThat(fewer.is(Reason.FEWER_PARTITIONS)).isTrue();
        assertThat(invalid.is(Reason.FEWER_PARTITIONS)).isFalse();
    }

    @Test
    void copyInProgressIsRecognizedInAnotherNodesReply() {
        Reply.Err copying = Refusals.copying(2, topic("there").segment(1), 5).reply();
        Reply.Err other = Reason.NOT_LEADER.refusal("try again").reply();

        assertThat(new RefusedException(copying).is(Reason.COPYING)).isTrue();
        assertThat(new RefusedException(other).is(Reason.PEER_UNAVAILABLE)).isTrue();
    }

    @Test
    void rewordedReplyKeepsItsReasonWhenItIsPassedOn() {
        for (Reason reason :
                List.of(Reason.COPYING, Reason.DOWNLOADING, Reason.STORE_UNAVAILABLE)) {
            var received = new RefusedException(ErrorCode.NO_LEADER, reason + ": other words");

            assertThat(new RefusedException(received.ofNode(2).reply()).is(reason)).isTrue();
        }
    }

    private void serve(NetSocket socket) {
        var parser = new RequestParser(FrameParser.FRAME_BYTES_MAX);
        socket.handler(
                bytes -> {
                    Buffer replies = Buffer.buffer();
                    parser.parse(bytes).forEach(request -> writeReply(replies, request));
                    socket.write(replies);
                });
    }

    private void writeReply(Buffer out, Request request) {
        Fields fields = Fields.of(request);
        fields.get(QUESTION).ifPresent(asked -> fields.answer(ANSWER, asked + 1));
        fields.writeReply(out, replyTo(request));
    }

    private Reply replyTo(Request request) {
        return request instanceof Command.OnTopic
                ? replyOfNodeTwo
                : OneRouter.replyOfNodeTwo(request);
    }

    private StoredTopic topic(String name) {
        return StoredTopic.of(node.metadata.view().topic(name).orElseThrow());
    }

    private static RefusedException refusalOf(CompletionStage<?> call) {
        return Refusals.from(ended(call).cause());
    }

    private static <T> Future<T> ended(Future<T> call) {
        await().until(call::isComplete);
        return call;
    }

    private static <T> Future<T> ended(CompletionStage<T> call) {
        return ended(Future.fromCompletionStage(call));
    }
}
