package io.walrus.node;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.node.access.AccessRules;
import io.walrus.text.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The access rules of a node. The tokens file is read again when it changes. */
final class TokensFile {

    private final @Nullable WatchedFiles<AccessRules> watched;
    private volatile AccessRules rules = AccessRules.open();

    TokensFile(Vertx vertx, NodeOptions options) {
        Path file = Path.of(options.tokensFile());
        this.watched =
                options.tokensFile().isEmpty()
                        ? null
                        : new WatchedFiles<>(
                                vertx, List.of(file), () -> rulesOf(file), read -> rules = read);
    }

    /** Reads the file, if the node has one. */
    Future<Void> start() {
        return watched == null ? Future.succeededFuture() : watched.start();
    }

    AccessRules rules() {
        return rules;
    }

    void stop() {
        if (watched != null) {
            watched.stop();
        }
    }

    private static AccessRules rulesOf(Path file) throws IOException {
        String text = TextFile.read(file);
        try {
            return AccessRules.parse(text);
        } catch (IllegalArgumentException refused) {
            throw new IllegalArgumentException(file + ": " + refused.getMessage(), refused);
        }
    }
}
