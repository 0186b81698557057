package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.KeyPage;
import io.walrus.internal.KeyPage.Gap;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** How the client joins the pages of a key's history. The partition never stops growing. */
final class KeyReadTest {

    private static final long TOPIC_ID = 7;
    private static final int END = 100;

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        await(vertx.close());
    }

    @Test
    void readOutlastsAFailoverAndStopsAtTheEndThatItFound() {
        var hasFailed = new AtomicBoolean();
        Reply refusal = new Reply.Err(ErrorCode.NO_LEADER, "try again");

        KeyHistory<Entry> history =
                read(
                        0,
                        from ->
                                from == 5 && !hasFailed.getAndSet(true)
                                        ? refusal
                                        : page(from, 1, Gap.NONE));

        assertThat(history.entries()).hasSize(END).doesNotHaveDuplicates();
        assertThat(history.nextOffset()).isEqualTo(END);
    }

    @Test
    void gapFailsTheReadUnlessTheCallerAcceptsIt() {
        LongFunction<Reply> pages = from -> page(from, 1, from == END ? Gap.LOST : Gap.NONE);

        assertThatThrownBy(() -> read(0, pages))
                .hasMessageContainingAll("GONE", "lost at offset 100", "KeyHistory.REMAINING");
        assertThat(read(KeyHistory.REMAINING, pages).entries()).hasSize(END);
    }

    @Test
    void historyHasALimit() {
        assertThatThrownBy(() -> read(0, from -> page(from, 1 << 20, Gap.NONE)))
                .hasMessageContainingAll("at most 64 MiB", "at offset 63");
    }

    @Test
    void pageWithoutProgressIsMalformed() {
        assertThatThrownBy(() -> read(0, from -> page(0, 1, Gap.NONE)))
                .hasMessageContaining("expected an offset after 1, got 1");
    }

    private KeyHistory<Entry> read(long from, LongFunction<Reply> pages) {
        var transport =
                new CommandTransport() {
                    @Override
                    public Future<Reply> send(Command command) {
                        return Future.succeededFuture(answer(command, pages));
                    }

                    @Override
                    public Future<Void> close() {
                        return Future.succeededFuture();
                    }
                };
        return await(new VerbClient(vertx, transport).readKey("t", Buffer.buffer("k"), from));
    }

    private static Reply answer(Command command, LongFunction<Reply> pages) {
        if (!(command.unpinned() instanceof RecordCommand.ReadKey read)) {
            return new Reply.Json("{\"start\":0,\"end\":" + END + "}");
        }
        return read.fromOffset() == 0 || command.equals(new PinnedCommand(TOPIC_ID, 0, read))
                ? pages.apply(read.fromOffset())
                : new Reply.Err(ErrorCode.BAD_REQUEST, "a later page must name the topic's id");
    }

    private static Reply page(long offset, int valueBytes, Gap gap) {
        var stored = new StoredRecord(1, offset, TopicRecord.of("k", "v".repeat(valueBytes)));
        Buffer placed = Buffer.buffer().appendLong(offset).appendBuffer(stored.encode());
        return new KeyPage(TOPIC_ID, 1, List.of(placed), offset + 1, 1, false, gap).toReply();
    }
}
