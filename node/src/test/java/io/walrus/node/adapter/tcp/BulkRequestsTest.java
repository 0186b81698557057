package io.walrus.node.adapter.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.BulkFormat;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandParser;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Field;
import io.walrus.protocol.internal.Fields;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BulkRequestsTest {

    private final List<Command.OnTopic> routed = new ArrayList<>();
    private final List<Consumer<Reply>> pending = new ArrayList<>();
    private final List<Reply> replies = new ArrayList<>();

    @Test
    void requestsStartTogetherAndTheirRepliesKeepTheirOrder() {
        List<Command.OnTopic> requests =
                List.of(
                        new PinnedCommand(7, 0, new Command.Copy("a", 1, 2, 3)),
                        new Command.Copy("b", 1, 2, 3));
        receive(BulkFormat.of(requests));
        assertThat(routed).isEqualTo(requests);

        pending.get(1).accept(Reply.Err.unknownTopic("b"));
        assertThat(replies).isEmpty();
        pending.get(0).accept(Reply.ok());

        assertThat(
                        entries().stream()
                                .flatMap(entry -> BulkFormat.replyIn(entry, Verb.COPY).stream()))
                .containsExactly(Reply.ok(), Reply.Err.unknownTopic("b"));
    }

    @Test
    void replyInsideBulkAndOnItsOwnHasTheFieldsThatWereAskedFor() {
        Field<Long> digest = Field.number("node.digest");
        receive(
                BulkFormat.of(
                        List.of(Fields.NONE.askingFor(digest).on(new Command.Copy("a", 1, 2, 3)))));
        Fields.of(routed.get(0)).answer(digest, 5L);
        pending.get(0).accept(Reply.ok());
        var alone = new RequestBatch(Verb.Group.REPLICATE, List.of(routed.get(0)));
        alone.settle(0, Reply.ok());
        Buffer frame = Buffer.buffer();
        alone.writeReady(frame);

        assertThat(entries()).containsExactly(Buffer.buffer("WITH node.digest=5 OK"));
        assertThat(frame.getString(Integer.BYTES, frame.length()))
                .isEqualTo("WITH node.digest=5 OK");
    }

    @Test
    void otherRequestsAreRefusedOneByOne() {
        receive(
                new Command.Bulk(
                        Stream.of("", "DELETE a", "METRICS", "FENCE a")
                                .map(Buffer::buffer)
                                .toList()));

        assertThat(routed).isEmpty();
        assertThat(entries())
                .hasSize(4)
                .allMatch(entry -> entry.toString().startsWith("ERR BAD_REQUEST"));
    }

    @Test
    void replyThatDoesNotFitIsLeftOut() {
        receive(
                BulkFormat.of(
                        List.of(new Command.Raw("a", 1, 0, 1), new Command.Raw("b", 1, 0, 1))));

        var large = Buffer.buffer(new byte[(int) BulkRequests.REPLY_BYTES_MAX]);
        pending.get(0).accept(new Reply.Batch(1, 1, List.of(large)));
        pending.get(1).accept(Reply.empty());

        assertThat(BulkFormat.replyIn(entries().get(0), Verb.RAW)).isEmpty();
        assertThat(BulkFormat.replyIn(entries().get(1), Verb.RAW)).contains(Reply.empty());
    }

    private void receive(Command.Bulk sent) {
        Buffer frame = Buffer.buffer();
        CommandWriter.append(frame, sent);
        var parsed = (Command.Bulk) new CommandParser().parse(frame, Integer.BYTES, frame.length());
        BulkRequests.answer(
                parsed,
                (request, answer) -> {
                    routed.add(request);
                    pending.add(answer);
                },
                replies::add);
    }

    private List<Buffer> entries() {
        assertThat(replies).hasSize(1);
        return ((Reply.Entries) replies.get(0)).entries();
    }
}
