package io.walrus.node.adapter.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServer;
import io.walrus.client.DeadLetter;
import io.walrus.metadata.CursorPosition;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.options.LoginMethod;
import io.walrus.node.routing.RecordPage;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.NewToken;
import io.walrus.node.security.access.RequestLogins;
import io.walrus.node.security.access.Tokens;
import io.walrus.node.task.MemoryBudget;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The console's read of entries, over a data plane that narrows the token while it reads. */
final class BrowseTest {

    private final NewToken token = NewToken.of("reader", List.of("*"), List.of(), List.of());
    private volatile Tokens rules = rulesFor("orders");

    @Test
    void entriesAreRefusedIfTheRightEndsDuringTheRead() throws Exception {
        DataPlane plane = answering(DataPlane.class, this::narrowAndRead);
        var browse = new Browse(answering(ClusterQuery.Source.class, () -> plane));
        var viewer =
                new Viewer(
                        new RequestLogins(AccessControl.of(() -> rules), LoginMethod.DEFAULTS)
                                .gateOf("127.0.0.1", "", token.token())
                                .join(),
                        "Bearer " + token.token(),
                        true,
                        null);
        assertThat(viewer.entriesRefusal("orders")).isEmpty();
        Vertx vertx = Vertx.vertx();
        try {
            HttpServer server = vertx.createHttpServer();
            server.requestHandler(
                    request ->
                            browse.answer(
                                    "orders",
                                    viewer,
                                    new HttpAnswer(request, new MemoryBudget(1 << 20))));
            server.listen(0, "127.0.0.1").await();
            var get = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.actualPort()));

            var response = HttpClient.newHttpClient().send(get.build(), BodyHandlers.ofString());

            assertThat(response.statusCode()).isEqualTo(403);
        } finally {
            vertx.close().await();
        }
    }

    @Test
    void onlyADeadLetterHasAReason() {
        Buffer stored =
                new DeadLetter("orders", 7, "billing", 8, 1, 0, 5, "zu groß", Buffer.buffer("a\nb"))
                        .write();

        assertThat(Browse.letterIn(stored))
                .contains(
                        new Browse.Letter("orders", "billing", 5, "zu groß", stored.length() - 3));
        assertThat(Browse.letterIn(Buffer.buffer("{\"why\":\"not\"}\n{}"))).isEmpty();
    }

    private RecordPage narrowAndRead() {
        rules = rulesFor("other");
        return new RecordPage(List.of(), new CursorPosition(1, 0), 0);
    }

    private Tokens rulesFor(String topic) {
        return Tokens.parse("{\"tokens\": [" + token.entry().replace("*", topic) + "]}");
    }

    private static <T> T answering(Class<T> type, Supplier<?> result) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (proxy, method, arguments) ->
                                CompletableFuture.completedStage(result.get())));
    }
}
