package io.walrus.cli.repl;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Promise;
import io.walrus.client.WalrusClient;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LiveTopicsTest {

    private final List<Promise<List<String>>> asked = new ArrayList<>();

    @Test
    void lateAnswerServesTheNextCompletion() {
        var topics = new LiveTopics(client());
        assertThat(topics.now()).isEmpty();

        asked.get(0).complete(List.of("clicks", "events"));

        assertThat(topics.now()).containsExactly("clicks", "events");
    }

    /** Its server answers when the test says so. */
    private WalrusClient client() {
        return (WalrusClient)
                Proxy.newProxyInstance(
                        WalrusClient.class.getClassLoader(),
                        new Class<?>[] {WalrusClient.class},
                        (self, method, arguments) -> {
                            assertThat(method.getName()).isEqualTo("topics");
                            asked.add(Promise.promise());
                            return asked.get(asked.size() - 1).future();
                        });
    }
}
