package io.walrus.cli.entry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.scripted.ScriptedServer;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** How {@code put} groups lines into requests while the server is slower than its input. */
final class PutBatchesTest extends CliAtServer {

    @Test
    void backpressureSplitsNoBatch() {
        server =
                ScriptedServer.start(
                        vertx,
                        (peer, request) ->
                                vertx.setTimer(200, late -> peer.reply(new Reply.Place(1, 0))));

        CliRun run = put(("x".repeat(1_000) + "\n").repeat(9_000), "--batch=300");

        assertThat(run.err()).isEqualTo("9000 of 9000 lines acknowledged\n");
        assertThat(changesReceived())
                .extracting(request -> ((Command) request).entries().size())
                .containsOnly(300);
    }

    @Test
    void lostConnectionLeavesABoundedNumberOfLinesInDoubt() {
        server = ScriptedServer.start(vertx, (peer, request) -> {});
        var run = CompletableFuture.supplyAsync(() -> put("x\n".repeat(20_000), "--batch=1"));
        await().until(() -> server.received().size() >= PutTally.IN_FLIGHT_LINES_MAX);

        server.close();

        assertThat(run.join().err())
                .contains("0 of 4096 lines acknowledged, 4096 may or may not have been stored");
    }

    private CliRun put(String lines, String batch) {
        return new CliRun().input(lines).run("put", "t", "-", batch, "--addr", server.address());
    }
}
