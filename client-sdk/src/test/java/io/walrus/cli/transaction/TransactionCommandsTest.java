package io.walrus.cli.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TransactionCommandsTest extends CliAtServer {
    private static final String OPEN =
            "{\"transactions\":[{\"id\":\"a\",\"number\":7,\"state\":\"open\"}]}";

    @Test
    void olderNodeIsExplained() {
        useServer(request -> new Reply.Err(ErrorCode.NO_COMMAND, "unknown command"));

        CliRun run = run("transaction", "list");

        assertThat(run.exitCode()).isOne();
        assertThat(run.err()).contains("a release without transactions", "upgrade");
    }

    @ParameterizedTest
    @CsvSource({"committing, cannot be aborted", "empty, may have been committed"})
    void abortThatLosesTheRaceWithTheProducerFails(String state, String message) {
        useServer(
                request ->
                        new Reply.Json(
                                request instanceof TransactionCommand.Abort
                                        ? JsonObject.of("state", state).encode()
                                        : OPEN));

        CliRun run = run("transaction", "abort", "a", "--yes");

        assertThat(server.received()).contains(new TransactionCommand.Abort(7));
        assertThat(run.exitCode()).isOne();
        assertThat(run.err()).contains(message);
    }
}
