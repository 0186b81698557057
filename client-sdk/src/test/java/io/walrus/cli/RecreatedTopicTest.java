package io.walrus.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.output.ExitCode;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A command whose topic is deleted and created again right after it has started. */
class RecreatedTopicTest extends CliAtServer {

    private volatile int id = 1;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "tail t -n 1",
                "tail t --from 1:1",
                "topic export t -",
                "cursor commit t c end",
                "cursor skip t end"
            })
    void commandFailsInsteadOfUsingItsPlaceInTheNewTopic(String line) {
        log.with("t", "new 0", "new 1");
        useServer(this::recreated);

        CliRun run = run(line.split(" ", -1));

        assertThat(run.err()).contains("NO_TOPIC");
        assertThat(run.out()).isEmpty();
        assertThat(run.exitCode()).isEqualTo(ExitCode.REFUSED);
    }

    @Test
    void importStoresNothingInTheNewTopic(@TempDir Path dir) throws IOException {
        log.with("t");
        useServer(this::recreated);
        Path file = Files.writeString(dir.resolve("t.jsonl"), "{\"text\":\"a\"}\n");

        assertThat(run("topic", "import", "t", file.toString()).err()).contains("NO_TOPIC");
        assertThat(log.entries("t")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"tail t", "topic export t -"})
    void commandWorksWithAServerThatLacksThePrefix(String line) {
        log.with("t", "first");
        useServer(
                request ->
                        request instanceof PinnedCommand
                                ? new Reply.Err(ErrorCode.NO_COMMAND, "no such command: FOR")
                                : request instanceof Command.State
                                        ? recreated(request)
                                        : log.apply(request));

        assertThat(run(line.split(" ", -1)).out()).contains("first");
        assertThat(server.received()).filteredOn(PinnedCommand.class::isInstance).hasSize(1);
    }

    /** The topic is replaced just before the first request that concerns its entries. */
    private Reply recreated(Request request) {
        if (request instanceof Command.State) {
            return new Reply.Json("{\"current_segment\":1,\"topic_id\":" + id + "}");
        }
        id = request instanceof Command.Hello ? id : 2;
        if (request instanceof PinnedCommand pinned) {
            return pinned.topicId() == 1
                    ? Reply.Err.unknownTopic("t")
                    : log.apply(pinned.request());
        }
        return log.apply(request);
    }
}
