package io.walrus.client;

import io.vertx.core.json.JsonObject;
import java.util.Optional;

/**
 * Decides whether a new connection has reached the intended server. It runs on the client's event
 * loop, and must not block.
 *
 * @see WalrusClientOptions#setServerCheck
 */
@FunctionalInterface
public interface ServerCheck {

    /**
     * Returns why the server is the wrong one, or empty if it is the right one.
     *
     * @param hello the server's reply to {@code HELLO}
     */
    Optional<String> mismatch(JsonObject hello);
}
