package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordCommand.AppendIf;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.scripted.ScriptedServer;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How the client sends conditional appends. */
final class ClientConditionsTest {

    private static final TopicRecord RECORD = TopicRecord.of("key", "value");
    private static final Reply STATE = new Reply.Json("{\"topic_id\":1,\"current_segment\":1}");

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        await(vertx.close());
    }

    @Test
    void conditionalAppendSharesItsRequestWithNoOther() {
        List<Buffer> one = List.of(RecordFormat.encode(RECORD));
        PendingAppend ordinary = pending(new RecordCommand.Append("t", 0, 0, 0, one));
        PendingAppend conditional = pending(new AppendIf("t", 0, 0, 0, 5, one));

        assertThat(ordinary.canJoin(ordinary)).isTrue();
        assertThat(ordinary.canJoin(conditional)).isFalse();
        assertThat(conditional.canJoin(ordinary)).isFalse();
    }

    /** A segment keeps refusing the numbers of an append that was once beyond its end. */
    @ParameterizedTest
    @CsvSource({"6, 1", "4, 2"})
    void numbersAreReusedOnlyIfTheOffsetHasBeenPassed(long end, int distinctNumbers) {
        var refusal = new Reply.Err(ErrorCode.WRONG_OFFSET, AppendIf.refusal("t", 5, end));
        ScriptedServer server =
                ScriptedServer.answering(
                        vertx, request -> request instanceof AppendIf ? refusal : STATE);
        WalrusClient client =
                WalrusClient.create(
                        vertx, new WalrusClientOptions().setAddresses(server.address()));

        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> await(client.appendIfAt("t", 5, List.of(RECORD))))
                    .isInstanceOf(OffsetConflictException.class);
        }

        assertThat(
                        server.received().stream()
                                .filter(AppendIf.class::isInstance)
                                .map(AppendIf.class::cast)
                                .map(sent -> List.of(sent.producer(), sent.sequence()))
                                .distinct())
                .hasSize(distinctNumbers);
    }

    private PendingAppend pending(Command.OnTopic append) {
        return new PendingAppend(append, 1, 0, 1, vertx.getOrCreateContext());
    }
}
