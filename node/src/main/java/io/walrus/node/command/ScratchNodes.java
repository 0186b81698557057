package io.walrus.node.command;

import io.walrus.node.NodeOptions;
import io.walrus.node.access.NewToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** Keeps other processes away from the loopback ports of nodes that only exercise the code. */
final class ScratchNodes {

    private ScratchNodes() {}

    /** Returns a random token with all rights. */
    static NewToken newToken() {
        return NewToken.of("warm-up", List.of("*"), List.of("*"), List.of("*"));
    }

    /** Writes a tokens file into the directory, and returns the options that require the token. */
    static Consumer<NodeOptions.Draft> securedBy(NewToken token, Path dir) throws IOException {
        Path tokens = dir.resolve("tokens.json");
        Files.writeString(tokens, "{\"tokens\": [" + token.entry() + "]}");
        return draft -> {
            draft.clusterSecret = token.token();
            draft.tokensFile = tokens.toString();
        };
    }
}
