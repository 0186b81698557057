package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Vertx;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.scripted.ScriptedLog;
import io.walrus.scripted.ScriptedServer;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Readers with ends, at a server that reports times only through READT. */
class RangeReadsTest {
    private final ScriptedLog log =
            new ScriptedLog()
                    .with("t", "a0", "a1", "a2")
                    .with("t@1", "b0", "b1", "b2")
                    .with("t@2", "c0");
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        await(vertx.close());
    }

    @Test
    void listedPartitionsAreMergedByTimeUpToTheirEnds() {
        var options =
                new TopicReaderOptions()
                        .setStarts(Map.of(0, new Place(1, 1)))
                        .setEnds(Map.of(0, new Place(1, 9), 1, new Place(1, 2)));

        assertThat(read(log, options)).isEqualTo("b0 a1 b1 a2");
    }

    @Test
    void failoverIsWaitedFor() {
        var reads = new AtomicInteger();
        Function<Request, Reply> failing =
                request ->
                        request instanceof Command.ReadTimed && reads.incrementAndGet() < 4
                                ? new Reply.Err(ErrorCode.NO_LEADER, "not now")
                                : log.apply(request);

        assertThat(read(failing, upTo(2).setRetriesMax(1))).isEqualTo("a0 a1");
    }

    @Test
    void damageEndsTheStream() {
        Function<Request, Reply> damaged =
                request ->
                        request instanceof Command.Read
                                ? new Reply.Err(ErrorCode.DAMAGED, "checksum")
                                : log.apply(request);

        assertThatThrownBy(() -> read(damaged, upTo(2))).hasMessageContaining("DAMAGED");
    }

    @Test
    void endsThatCannotApplyAreRefused() {
        WalrusClient client = client(ScriptedServer.answering(vertx, log));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> client.reader("t", upTo(2).setCursor("c")))
                .withMessageContaining("cursor");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> client.reader("t@1", upTo(2)))
                .withMessageContaining("only partition 1");
    }

    private static TopicReaderOptions upTo(long offset) {
        return new TopicReaderOptions().setEnds(Map.of(0, new Place(1, offset)));
    }

    private String read(Function<Request, Reply> server, TopicReaderOptions options) {
        return await(
                client(ScriptedServer.answering(vertx, server))
                        .reader("t", options)
                        .collect(
                                Collectors.mapping(
                                        entry -> entry.payload().toString(),
                                        Collectors.joining(" "))));
    }

    private WalrusClient client(ScriptedServer server) {
        return WalrusClient.create(
                vertx,
                new WalrusClientOptions()
                        .setAddresses(server.address())
                        .setReconnectPauseMillisMin(1)
                        .setReconnectPauseMillisMax(1));
    }
}
