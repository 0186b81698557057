package io.walrus.node.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.NodeMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

final class BrowseTest {

    /** Accepts every token. */
    private static final class OpenSource implements EntrySource {
        @Override
        public Optional<Reply> refusal(String token, RecordCommand.Read command) {
            return Optional.empty();
        }

        @Override
        public void ask(Command.OnTopic command, BooleanSupplier isWanted, Consumer<Reply> answer) {
            answer.accept(Reply.empty());
        }

        @Override
        public void askMetrics(NodeMetadata node, Consumer<Reply> answer) {
            answer.accept(Reply.empty());
        }
    }

    @Test
    void entriesAreRefusedUnlessThePortListensOnLoopback() {
        assertThat(refusalOn("127.0.0.1")).isEmpty();
        assertThat(refusalOn("0.0.0.0")).get().asString().contains("loopback address");
    }

    private static Optional<String> refusalOn(String host) {
        return new Browse(new ConsoleOptions(host, 0, 1, 1), new OpenSource())
                .refusal("orders", "");
    }
}
