package io.walrus.node.security;

import static io.walrus.metadata.Acl.Operation.ALL;
import static io.walrus.metadata.Acl.Resource.CLUSTER;
import static io.walrus.metadata.Acl.Resource.GROUP;
import static io.walrus.metadata.Acl.Resource.TOPIC;
import static io.walrus.metadata.Acl.Resource.TRANSACTIONAL_ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.nimbusds.jose.jwk.ECKey;
import io.walrus.metadata.Acl;
import io.walrus.node.NodeFixture;
import io.walrus.node.Policies;
import io.walrus.node.RawClient;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** How the logins of an OIDC provider apply to waiting requests and to the HTTP port. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class OidcRightsTest {
    private static final long HOUR_MILLIS = 3_600_000;
    private static final String TAKE = "TAKE jobs g 1 1000 600000 60000";

    private final HttpClient http = HttpClient.newHttpClient();
    private final LoopbackProvider provider = new LoopbackProvider();
    private final ECKey withdrawn = LoopbackProvider.newKey("withdrawn");
    private NodeFixture node;

    @BeforeAll
    void start(@TempDir Path dir) {
        provider.published = List.of(provider.key, withdrawn);
        node =
                NodeFixture.start(
                        dir,
                        draft -> {
                            draft.oidcIssuer = provider.issuer();
                            draft.oidcAudience = "walrus";
                            draft.clusterSecret = "s";
                            draft.logins = List.of("oidc", "scram", "anonymous");
                            draft.httpPort = 0;
                        });
        Policies.add(
                node.node(),
                Acl.allow("*", ALL, TOPIC, "*"),
                Acl.allow("*", ALL, GROUP, "*"),
                Acl.allow("*", ALL, TRANSACTIONAL_ID, "*"),
                Acl.allow("*", ALL, CLUSTER, Acl.CLUSTER_NAME));
    }

    @AfterAll
    void stop() {
        node.close();
        provider.close();
    }

    @Test
    void httpPortAcceptsOnlyTheDefaultListenersCredentials() {
        String password = Policies.createUser(node.node(), "bob", "pencil");

        assertThat(get("session", tokenOf("alice", provider.key)).body())
                .singleElement()
                .asString()
                .contains("oidc:alice");
        for (String refused : List.of(password, "")) {
            HttpResponse<Stream<String>> response = get("session", refused);
            assertThat(response.statusCode()).isEqualTo(401);
            assertThat(response.body()).singleElement().asString().contains("--logins", "[oidc]");
        }
    }

    @Test
    void liveFeedEndsWhenATopicIsDenied() {
        CompletableFuture<Void> feed = openFeed(tokenOf("carol", provider.key));

        Policies.add(node.node(), Acl.allow("oidc:carol", ALL, TOPIC, "pay").denied());

        assertThat(feed).succeedsWithin(Duration.ofSeconds(30));
    }

    /** Withdrawing a key makes its tokens expire at a moment that the test controls. */
    @Test
    void expiredLoginEndsTheLiveFeedAndTakesNoEntry() {
        String token = tokenOf("alice", withdrawn);
        try (RawClient worker = node.connect();
                RawClient other = node.connect()) {
            CompletableFuture<Void> feed = openFeed(token);
            assertThat(other.ask("REGISTER jobs")).isEqualTo("OK");
            assertThat(other.ask("GROUPSET jobs g 1 0 1 dead")).isEqualTo("OK");
            assertThat(worker.ask("AUTH " + token)).isEqualTo("OK");
            worker.send(TAKE);
            await().until(() -> other.ask("GROUP jobs g").contains("last_take_millis"));

            ECKey next = LoopbackProvider.newKey("next");
            provider.published = List.of(provider.key, next);
            assertThat(other.ask("AUTH " + tokenOf("alice", next))).isEqualTo("OK");
            assertThat(other.ask("PUT jobs payload")).isEqualTo("OK");

            assertThat(other.ask(TAKE)).contains("payload");
            assertThat(feed).succeedsWithin(Duration.ofSeconds(30));
        }
    }

    /** Waits for the first event, and returns a future that completes when the feed ends. */
    private CompletableFuture<Void> openFeed(String token) {
        Iterator<String> lines = get("live", token).body().iterator();
        assertThat(lines.next()).startsWith("data: ");
        return CompletableFuture.runAsync(
                () -> lines.forEachRemaining(line -> {}), task -> new Thread(task).start());
    }

    private String tokenOf(String subject, ECKey key) {
        return LoopbackProvider.sign(
                key, provider.claims(subject, System.currentTimeMillis() + HOUR_MILLIS));
    }

    private HttpResponse<Stream<String>> get(String path, String token) {
        URI uri = URI.create("http://127.0.0.1:" + node.node().httpPort() + "/api/v1/" + path);
        var request = HttpRequest.newBuilder(uri).header("Authorization", "Bearer " + token);
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofLines()).join();
    }
}
