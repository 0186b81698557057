package io.walrus.client.bus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Codecs are found on the class path, and on the module path where they are registered here. */
class RegisteredCodecsTest {

    private final Vertx vertx = Vertx.vertx();
    private final MessageBodies bodies = new MessageBodies(vertx.eventBus());

    @AfterEach
    void close() {
        vertx.close().toCompletionStage().toCompletableFuture().join();
    }

    @Test
    void codecOfTheEventBusIsFound() {
        vertx.eventBus().registerDefaultCodec(Order.class, new Order.Codec());

        assertRoundTrip();
    }

    @Test
    void codecRegisteredHereNeedsNoEventBus() {
        bodies.register(Order.class, new Order.Codec());

        assertRoundTrip();
    }

    @Test
    void unknownBodyAndCodecAreRefused() {
        assertThatThrownBy(() -> bodies.encode(new Order(2), null))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> bodies.decode("order", Buffer.buffer()))
                .hasMessageContaining("no codec named order");
    }

    private void assertRoundTrip() {
        MessageBodies.Encoded encoded = bodies.encode(new Order(2), null);
        assertThat(encoded.codec()).isEqualTo("order");
        assertThat(bodies.decode("order", encoded.body())).isEqualTo(new Order(2));
    }

    @Test
    void clientWorksWithoutReflectionOrMicrometerOnTheModulePath()
            throws IOException, InterruptedException {
        List<String> parts =
                Arrays.asList(System.getProperty("java.class.path").split(File.pathSeparator));
        String modules =
                parts.stream()
                        .filter(part -> isModule(Path.of(part)))
                        .collect(Collectors.joining(File.pathSeparator));
        String tests =
                parts.stream().filter(part -> part.endsWith("test-classes")).findFirst().get();

        Process java =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "--module-path",
                                modules,
                                "--add-modules",
                                "io.walrus.client",
                                "--patch-module",
                                "io.walrus.client=" + tests,
                                "-m",
                                "io.walrus.client/" + CodecOnModulePath.class.getName())
                        .redirectErrorStream(true)
                        .start();
        String said = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(java.waitFor()).as(said).isZero();
        assertThat(said)
                .contains("refused: the codecs registered with the event bus cannot be read")
                .contains("DurableEventBus.registerCodec")
                .contains("written: order")
                .contains("has Micrometer: false", "appended")
                .contains("handled while paused: false", "handled: true");
    }

    /** What the client needs, as its module says. */
    private static boolean isModule(Path part) {
        String name = part.getFileName().toString();
        return part.endsWith(Path.of("target", "classes"))
                || name.matches("(vertx-core|netty-|jackson-core|walrus-client).*\\.jar");
    }
}
