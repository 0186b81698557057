package io.walrus.client.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.Compression;
import io.walrus.client.WalrusClientOptions;
import io.walrus.fuzz.Corpus;
import io.walrus.fuzz.Fuzzed;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.PlacedBatch;
import io.walrus.internal.WholeBatch;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Reply;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class SessionCompressionTest {
    private static final BatchCommand.Read READ =
            new BatchCommand.Read("t", 1, 0, 10_000, 100, 3, 0, 0, 0);
    private static final Command APPEND = new Command.Append("t", Buffer.buffer(new byte[2_000]));

    @Test
    void olderServerGetsOrdinaryRequests() {
        for (Reply hello :
                List.of(
                        helloWith("READX", 1 << 20),
                        new Reply.Json("[]"),
                        new Reply.Err(ErrorCode.NO_COMMAND, "no such command"))) {
            assertThat(after(hello).replacementOf(APPEND)).isNull();
            assertThat(after(hello).replacementOf(new PlacedRead("t", 1, 0, 10_000))).isNull();
        }
    }

    @Test
    void appendIsCompressedOnlyIfItShrinksAndIsWithinTheServersLimit() {
        var noise = new byte[2_000];
        new Random(1).nextBytes(noise);
        SessionCompression session = after(helloWith("APPENDZ", 3_000));

        assertThat(session.replacementOf(APPEND)).isInstanceOf(BatchCommand.Append.class);
        assertThat(session.replacementOf(new Command.Append("t", Buffer.buffer(noise)))).isNull();
        assertThat(after(helloWith("APPENDZ", 2_000)).replacementOf(APPEND)).isNull();
    }

    @Test
    void batchBeyondTheLimitOfTheReadIsRefused() {
        WholeBatch batch =
                WholeBatch.of(List.of(ByteBuffer.allocate(10_001)), false, BatchCodec.GZIP);

        assertThatThrownBy(() -> expanded(new PlacedBatch(0, 0, 0, batch).encode()))
                .hasMessageContaining("at most 100 entries and 10000 bytes");
    }

    @Test
    void anyBatchInAReplyIsExpandedOrRefused() {
        Corpus.of(getClass(), "fuzz-batches").feed(SessionCompressionTest::isExpandedOrRefused);
    }

    @Fuzzed("fuzz-batches")
    private static void isExpandedOrRefused(byte[] entry) {
        try {
            assertThat(expanded(Buffer.buffer(entry))).hasSizeBetween(1, READ.maxEntries());
        } catch (IllegalArgumentException refused) {
            assertThat(refused.getMessage()).isNotBlank();
        }
    }

    private static List<Buffer> expanded(Buffer entry) {
        return PlacedRead.recordsIn(
                SessionCompression.expanded(READ, PlacedRead.reply(1, 100, 0, List.of(entry))));
    }

    private static Reply helloWith(String verb, int frameBytesMax) {
        return new Reply.Json(
                "{\"verbs\":[\"%s\"],\"frame_bytes_max\":%d}".formatted(verb, frameBytesMax));
    }

    private static SessionCompression after(Reply hello) {
        var session =
                new SessionCompression(new WalrusClientOptions().setCompression(Compression.GZIP));
        assertThat(session.startsHelloFor(APPEND)).isTrue();
        session.received(new Command.Hello(), hello, 0);
        assertThat(session.awaitsHello()).isFalse();
        return session;
    }
}
