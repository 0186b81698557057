package io.walrus.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.scripted.ScriptedServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A secret changes on the node and in its file while a command is running. */
final class RotatedCredentialsTest {
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    @ParameterizedTest
    @CsvSource({"--token-file, new", "--login a --login-password-file, basic:YTpuZXc="})
    void commandReadsItsFileAgain(String option, String token, @TempDir Path dir)
            throws IOException {
        String file = Files.writeString(dir.resolve("secret"), "old").toString();
        ScriptedServer server =
                ScriptedServer.start(
                        vertx,
                        (connection, request) -> {
                            if (connection.number() == 1 && request instanceof Command.Register) {
                                vertx.fileSystem().writeFileBlocking(file, Buffer.buffer("new"));
                                connection.reply(new Reply.Err(ErrorCode.UNAUTHORIZED, "ended"));
                            } else {
                                connection.reply(Reply.ok());
                            }
                        });

        CliRun run =
                CliRun.of(
                        "register t --addr %s %s %s"
                                .formatted(server.address(), option, file)
                                .split(" "));

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(server.received()).contains(new Command.Auth(token));
    }
}
