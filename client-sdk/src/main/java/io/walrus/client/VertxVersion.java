package io.walrus.client;

import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Rejects an unsupported Vert.x before the client fails on a missing class or method. */
final class VertxVersion {

    private static final String SUPPORTED = "5.";

    /** Read once, so that creating a client does not read a jar on an event loop every time. */
    private static final String FOUND = read();

    private VertxVersion() {}

    static void requireSupported() {
        if (!FOUND.startsWith(SUPPORTED)) {
            throw new IllegalStateException(
                    "The Walrus client requires Vert.x 5, but found Vert.x %s. Use Vert.x 5 in this application, or use a Kafka client with the node's Kafka port (--kafka-port)."
                            .formatted(FOUND));
        }
    }

    /** A Vert.x that was repackaged without its version file is assumed to be supported. */
    private static String read() {
        try (InputStream in =
                Vertx.class.getResourceAsStream("/META-INF/vertx/vertx-version.txt")) {
            return in == null
                    ? SUPPORTED
                    : new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
