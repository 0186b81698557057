package io.walrus.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Whatever is said at the most talkative level: no payload and no token is in it. */
@Tag("slow")
class NothingSecretIsLoggedTest {

    private static final String SECRET = "Marzipankartoffel";

    /** Our own loggers, and those of libraries that see the same bytes. */
    private static final List<String> LOGGERS = List.of("io.walrus", "io.vertx", "com.alipay");

    @TempDir private Path dir;

    private final Queue<String> said = new ConcurrentLinkedQueue<>();
    private final AppenderBase<ILoggingEvent> listener =
            new AppenderBase<>() {
                @Override
                protected void append(ILoggingEvent event) {
                    said.add(
                            event.getFormattedMessage()
                                    + (event.getThrowableProxy() == null
                                            ? ""
                                            : ThrowableProxyUtil.asString(
                                                    event.getThrowableProxy())));
                }
            };

    @BeforeEach
    void listen() {
        listener.start();
        for (String name : LOGGERS) {
            Logger logger = (Logger) LoggerFactory.getLogger(name);
            logger.setLevel(Level.TRACE);
            logger.setAdditive(false);
            logger.addAppender(listener);
        }
    }

    @AfterEach
    void listenNoMore() {
        for (String name : LOGGERS) {
            Logger logger = (Logger) LoggerFactory.getLogger(name);
            logger.detachAppender(listener);
            logger.setAdditive(true);
            logger.setLevel(null);
        }
    }

    @Test
    void changesOfUsersAreAuditedWithoutPasswordsOrVerifiers() {
        var secrets = new ArrayList<>(List.of(SECRET));
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient client = node.connect()) {
            for (String user : List.of("ada", "a:b")) {
                said.add(
                        client.ask(
                                "POLSET {\"set\":{\"users\":[{\"name\":\"%s\",\"password\":\"%s\"}]}}"
                                        .formatted(user, SECRET)));
            }
            node.node()
                    .view()
                    .access()
                    .users()
                    .values()
                    .forEach(one -> secrets.addAll(one.values()));
            assertThat(client.ask("POLICY {\"part\":\"users\",\"with_verifiers\":true}"))
                    .contains(secrets.subList(1, 3));
            for (String report : List.of("METRICS", "HEALTH", "HELLO", "CATALOG 0")) {
                said.add(client.ask(report));
            }
            await().untilAsserted(
                            () ->
                                    assertThat(String.join("\n", said))
                                            .containsPattern("password of 'ada'.*ok")
                                            .containsPattern("password of 'a:b'.*BAD_REQUEST")
                                            .contains("read the password verifiers"));
        }
        assertThat(String.join("\n", said)).doesNotContain(secrets);
    }

    @Test
    void payloadsAndTokensAreNeverLogged() {
        try (NodeFixture node =
                NodeFixture.start(
                        dir,
                        draft -> {
                            draft.segmentEntriesMax = 2;
                            draft.frameBytesMax = 1_000;
                        })) {
            try (RawClient client = node.connect()) {
                client.ask("REGISTER t");
                assertThat(client.ask("PUT t " + SECRET)).isEqualTo("OK");
                assertThat(client.ask("GET t")).contains(SECRET);
                for (String refused :
                        List.of(
                                "PUT nowhere " + SECRET,
                                "put t " + SECRET,
                                "APPENDB t 2 " + SECRET,
                                "APPENDP t 1 x 0 1 " + SECRET,
                                "APPENDTO t 99 " + SECRET,
                                "AUTH " + SECRET)) {
                    assertThat(client.ask(refused)).as(refused).startsWith("ERR");
                }
                assertThat(client.ask("PUT t " + SECRET.repeat(100))).startsWith("ERR TOO_LARGE");
            }
            WalrusClient inside = node.node().client();
            NodeFixture.await(inside.append("t", Buffer.buffer(SECRET)));
            NodeFixture.await(inside.append("t", Buffer.buffer(SECRET)));
            try (RawClient client = node.connect()) {
                await().until(() -> client.ask("STATE t").contains("\"current_segment\":2"));
            }
        }
        assertThat(said).as("what was listened to").isNotEmpty();
        assertThat(said).noneMatch(line -> line.contains(SECRET));
    }
}
