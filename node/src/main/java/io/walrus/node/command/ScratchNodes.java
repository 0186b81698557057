package io.walrus.node.command;

import io.vertx.core.Vertx;
import io.walrus.node.LocalCluster;
import io.walrus.node.NodeOptions;
import io.walrus.node.security.access.NewToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Hides the nodes that only exercise the code from other processes and from the log. */
final class ScratchNodes {

    /**
     * Starts the names of their topics. It is random, so that no real topic is hidden with them.
     */
    static final String TOPIC =
            "warm-up-" + Integer.toHexString(ThreadLocalRandom.current().nextInt());

    private ScratchNodes() {}

    /** Returns a random token with all rights. */
    static NewToken newToken() {
        return NewToken.of("warm-up", List.of("*"), List.of("*"), List.of("*"));
    }

    /** Creates a cluster that requires the token, in an existing directory, without starting it. */
    static LocalCluster cluster(
            Vertx vertx, Path dir, int size, NewToken token, Consumer<NodeOptions.Draft> change)
            throws IOException {
        Path tokens = dir.resolve("tokens.json");
        Files.writeString(tokens, "{\"tokens\": [" + token.entry() + "]}");
        return LocalCluster.create(
                vertx,
                dir.resolve("cluster"),
                size,
                0,
                draft -> {
                    draft.clusterSecret = token.token();
                    draft.tokensFile = tokens.toString();
                    change.accept(draft);
                });
    }

    /**
     * Matches the log messages that name a topic, the directory or the Raft address of one of the
     * nodes.
     */
    static Predicate<String> mentions(List<NodeOptions> nodes) {
        return Pattern.compile(
                        nodes.stream()
                                .flatMap(
                                        node ->
                                                Stream.of(
                                                        TOPIC,
                                                        node.directory().toString(),
                                                        "127.0.0.1:" + node.raftPort()))
                                .map(name -> Pattern.quote(name) + "\\b")
                                .collect(Collectors.joining("|")))
                .asPredicate();
    }
}
