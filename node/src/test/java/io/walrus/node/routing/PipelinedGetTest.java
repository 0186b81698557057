package io.walrus.node.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetServer;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.Request;
import io.walrus.protocol.RequestParser;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What a client asks at once of a shared cursor, through a node that does not lead the topic, while
 * the leader rolls it over and keeps it: the first request is refused there, the next ones are
 * served.
 */
class PipelinedGetTest {

    private static final Command.Get GET = new Command.Get("events");
    private static final Command.Peek PEEK = new Command.Peek("events");
    private static final Command.GetBatch TWO = new Command.GetBatch("events", 2, 1_000);

    @TempDir private Path dir;

    private final Map<Integer, Reply> told = new ConcurrentSkipListMap<>();

    /** What came to the leader. */
    private final List<Request> seen = new CopyOnWriteArrayList<>();

    /** How many requests the leader refuses before it serves again. */
    private final AtomicInteger refusals = new AtomicInteger(1);

    private volatile ErrorCode refusal = ErrorCode.NO_LEADER;

    /** Of the leader's entries e0 to e9, the next one. Touched on its event loop only. */
    private int cursor;

    private OneRouter node;

    @BeforeEach
    void anotherNodeLeads() {
        node = new OneRouter(dir, 60_000, System::nanoTime);
        NetServer leader = join(leader().listen(0, "127.0.0.1"));
        var other = new NodeMetadata(2, "h:2", "127.0.0.1", leader.actualPort(), "store-2", 1);
        node.metadata.apply(new RegisterNode(other, ""));
        node.startWith("events", 2);
    }

    @AfterEach
    void close() {
        node.close();
    }

    private NetServer leader() {
        return node.vertx
                .createNetServer()
                .connectHandler(
                        socket -> {
                            var parser = new RequestParser(FrameParser.FRAME_BYTES_MAX_CEILING);
                            socket.handler(
                                    read -> {
                                        Buffer out = Buffer.buffer();
                                        parser.parse(read)
                                                .forEach(
                                                        one ->
                                                                ReplyWriter.append(
                                                                        out, replyTo(one)));
                                        socket.write(out);
                                    });
                        });
    }

    private Reply replyTo(Request sent) {
        Request request = ((Command) sent).unpinned();
        if (request instanceof Command.Hello) {
            return new Reply.Json("{\"node\":2}");
        }
        if (request instanceof Command.Metrics) {
            return new Reply.Json("{}");
        }
        seen.add(request);
        if (request instanceof Command.Auth) {
            return Reply.ok();
        }
        if (refusals.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            return new Reply.Err(refusal, "the shared cursor stands still");
        }
        if (cursor == 10) {
            return Reply.empty();
        }
        if (request instanceof Command.GetBatch batch) {
            int from = cursor;
            cursor = Math.min(10, from + batch.maxEntries());
            return new Reply.Entries(
                    IntStream.range(from, cursor).mapToObj(i -> Buffer.buffer("e" + i)).toList());
        }
        int next = request instanceof Command.Peek ? cursor : cursor++;
        return new Reply.OkPayload(Buffer.buffer("e" + next));
    }

    private static <T> T join(Future<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }

    private List<String> ask(Command.OnTopic... commands) {
        node.plane
                .verbs()
                .answerInOrder(
                        List.of(commands),
                        command -> () -> true,
                        (reply, index) -> told.put(index, reply));
        await().until(
                        () -> {
                            node.maintenance.tick();
                            return told.size() == commands.length;
                        });
        return told.values().stream().map(PipelinedGetTest::text).toList();
    }

    private static String text(Reply reply) {
        if (reply instanceof Reply.OkPayload one) {
            return one.payload().toString();
        }
        if (reply instanceof Reply.Entries many) {
            return many.entries().toString();
        }
        return reply instanceof Reply.Err err ? err.code().name() : "EMPTY";
    }

    @Test
    void getsAreAnsweredInTheOrderOfTheEntriesThoughTheFirstOneWasRefused() {
        assertThat(ask(GET, GET, GET)).containsExactly("e0", "e1", "e2");
    }

    @Test
    void peeksAndBatchesKeepTheOrderToo() {
        assertThat(ask(TWO, PEEK, GET, GET, TWO, PEEK))
                .containsExactly("[e0, e1]", "e2", "e2", "e3", "[e4, e5]", "e6");
    }

    @Test
    void getsBeyondTheLastEntryAreAnsweredEmpty() {
        refusals.set(0);
        assertThat(ask(new Command.GetBatch("events", 8, 1_000), GET, GET, GET, GET))
                .containsExactly("[e0, e1, e2, e3, e4, e5, e6, e7]", "e8", "e9", "EMPTY", "EMPTY");
    }

    @Test
    void getsBehindAnUnansweredOneAreRefused() {
        refusal = ErrorCode.UNKNOWN;
        assertThat(ask(GET, GET, PEEK, TWO))
                .containsExactly("UNKNOWN", "UNKNOWN", "NO_LEADER", "NO_LEADER");
        assertThat(seen).doesNotContain(PEEK, TWO);
    }
}
