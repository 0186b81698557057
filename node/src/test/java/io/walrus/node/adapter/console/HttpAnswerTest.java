package io.walrus.node.adapter.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.walrus.node.task.MemoryBudget;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class HttpAnswerTest {
    @Test
    void reportIsWithheldIfTheRulesChangeWhileItIsBuilt() throws Exception {
        Vertx vertx = Vertx.vertx();
        try {
            int port =
                    vertx.createHttpServer()
                            .requestHandler(HttpAnswerTest::answerAfterAChange)
                            .listen(0, "127.0.0.1")
                            .await()
                            .actualPort();
            var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port)).build();

            var response =
                    HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());

            assertThat(response.statusCode()).isEqualTo(503);
            assertThat(response.body()).doesNotContain("salaries");
        } finally {
            vertx.close().await();
        }
    }

    private static void answerAfterAChange(HttpServerRequest request) {
        var isOpen = new AtomicBoolean(true);
        var answer = new HttpAnswer(request, new MemoryBudget(1 << 20));
        answer.sendOnlyIf(isOpen::get);
        isOpen.set(false);
        answer.send("text/plain", "salaries");
    }
}
