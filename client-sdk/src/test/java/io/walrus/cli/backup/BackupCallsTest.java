package io.walrus.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.cli.CliAtServer;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.client.WalrusClientOptions;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Reply;
import org.junit.jupiter.api.Test;

/** The connection of a backup. */
final class BackupCallsTest extends CliAtServer {

    @Test
    void connectionThatIsLostBetweenRequestsIsAnInterruption() {
        useServer(request -> new Reply.Json("{}"));
        try (var first =
                        new ServerConnection(
                                new WalrusClientOptions().setAddresses(server.address()));
                var calls = new BackupCalls(first, first.frameLimit())) {
            calls.call(new BackupCommand.Catalog(0));
            assertThat(calls.wasInterrupted()).isFalse();

            server.close();

            await().until(calls::wasInterrupted);
        }
    }
}
