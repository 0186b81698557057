package io.walrus.node.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.nimbusds.jose.jwk.ECKey;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.walrus.client.ClientMetrics;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TableView;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.internal.PasswordToken;
import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.AuditLines;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.Policies;
import io.walrus.node.RawClient;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The Java client, the command line and Kafka's client log in to a real node. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class LoginsTest {
    private static final long HOUR = 3_600_000;
    private static final int SHORT_MILLIS = 8_000;

    private final LoopbackProvider provider = new LoopbackProvider();
    private final ECKey withdrawn = LoopbackProvider.newKey("withdrawn");
    private final Vertx vertx = Vertx.vertx();
    private NodeFixture node;
    private String password;

    @BeforeAll
    void start(@TempDir Path dir) {
        provider.published = List.of(provider.key, withdrawn);
        node = nodeOf(dir, provider);
        password = Policies.createUser(node.node(), "bob", " pencil ");
        for (String user : List.of("bob", "oidc:alice")) {
            Policies.add(node.node(), Acl.allow(user, Operation.ALL, Resource.TOPIC, "*"));
        }
        node.node().client().register("orders").await();
    }

    @AfterAll
    void stop() {
        vertx.close().await();
        node.close();
        provider.close();
    }

    @Test
    void pipelinedRequestsWaitForTheLogin() {
        for (String token : List.of(password, provider.token("alice", HOUR))) {
            try (RawClient client = node.connect()) {
                client.sendBytes(RawClient.frames("PUT orders a", "AUTH " + token, "PUT orders b"));

                assertThat(client.receive()).startsWith("ERR UNAUTHORIZED");
                assertThat(List.of(client.receive(), client.receive())).containsOnly("OK");
            }
        }
    }

    @Test
    void refusedLoginsAreAuditedWithoutSecrets(@TempDir Path dir) {
        String expired = provider.token("alice", -1);
        try (var audit = new AuditLines();
                NodeFixture own = nodeOf(dir, provider);
                RawClient client = own.connect()) {
            Policies.createUser(own.node(), "carol", "pencil");
            client.ask("AUTH " + new PasswordToken("carol", "hunter2").text());
            client.ask("AUTH " + new PasswordToken("hunter2", "carol").text());
            client.ask("AUTH " + expired);

            await().untilAsserted(
                            () ->
                                    assertThat(String.join("\n", audit.lines()))
                                            .contains(
                                                    "1 carol: log in with PASSWORD",
                                                    "1 : log in with PASSWORD",
                                                    "1 : log in with OIDC"));
            assertThat(audit.text()).doesNotContain("hunter2", expired);
        }
    }

    @Test
    void commandWithoutALoginNamesItsOptions() {
        assertThat(CliResult.of("127.0.0.1:" + node.node().clientPort(), "put orders a", "").err())
                .contains("--login NAME", "--token-file FILE");
    }

    @Test
    void javaClientReportsWhyALoginFails() {
        assertThat(topics(options().setLogin("bob", " pencil "))).contains("orders");
        for (String user : List.of("bob", "stranger")) {
            assertThatThrownBy(() -> topics(options().setLogin(user, "guess")))
                    .hasMessageContaining("the user name or the password is wrong");
        }
        assertThatThrownBy(() -> topics(options().setToken(provider.token("alice", -1))))
                .hasMessageContaining("expired at");
        assertThatThrownBy(
                        () ->
                                topics(
                                        options()
                                                .setConnectRoundsMax(1)
                                                .setTokenSupplier(
                                                        () -> Future.failedFuture("no network"))))
                .hasMessageContainingAll("token supplier failed", "no network");
    }

    @Test
    void bothClientsOutliveTheirTokens() {
        var closed = new AtomicInteger();
        var metrics =
                new ClientMetrics() {
                    @Override
                    public void connectionClosed() {
                        closed.incrementAndGet();
                    }
                };
        WalrusClient client =
                WalrusClient.create(
                        vertx,
                        options()
                                .setMetrics(metrics)
                                .setTokenSupplier(
                                        () ->
                                                Future.succeededFuture(
                                                        provider.token("alice", SHORT_MILLIS))));
        Map<String, Object> config =
                Map.of(
                        "bootstrap.servers",
                        node.node().kafkaBootstrapServers(),
                        "security.protocol",
                        "SASL_PLAINTEXT",
                        "sasl.mechanism",
                        "OAUTHBEARER",
                        "sasl.jaas.config",
                        OAuthBearerLoginModule.class.getName() + " required;",
                        "sasl.login.callback.handler.class",
                        KafkaTokens.class,
                        "sasl.login.refresh.window.factor",
                        0.5,
                        "provider",
                        provider);
        client.register("quiet").await();
        Future<Boolean> poll = client.waitForShared("quiet", SHORT_MILLIS + 1_000);
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            await().atMost(Duration.ofMinutes(2))
                    .until(
                            () -> {
                                client.put("orders", Buffer.buffer("a")).await();
                                producer.send(new ProducerRecord<>("orders", "b")).get();
                                return poll.isComplete() && hasReauthenticated(producer);
                            });
        }

        assertThat(poll.await()).isFalse();
        assertThat(closed).hasValue(0);
        client.close().await();
    }

    @Test
    void applicationOutlivesItsPasswordAndItsUser() {
        Policies.createUser(node.node(), "shop", "pencil");
        Policies.add(
                node.node(),
                Acl.allow("shop", Operation.ALL, Resource.TOPIC, "*"),
                Acl.allow("shop", Operation.ALL, Resource.GROUP, "*"));
        // Another spelling of the address gives the appends a connection of their own.
        WalrusClient client =
                WalrusClient.create(
                        vertx,
                        options()
                                .setAddresses("localhost:" + node.node().clientPort())
                                .setLogin("shop", "pencil"));
        client.register("sales").await();
        var read = new CopyOnWriteArrayList<String>();
        Set<String> handled = ConcurrentHashMap.newKeySet();
        client.reader("sales", new TopicReaderOptions().setCursor("c"))
                .handler(entry -> read.add(entry.payload().toString()));
        TableView table = client.table("sales").await();
        TopicGroup group = client.group("sales", "g");
        group.create(new TopicGroupOptions()).await();
        group.work(
                new GroupWorkerOptions(),
                entry -> Future.succeededFuture(handled.add(entry.payload().toString())));
        var sent = new ArrayList<String>();
        Runnable append =
                () -> {
                    for (int i = 0; i < 20; i++) {
                        String value = "v" + sent.size();
                        sent.add(value);
                        client.appendRecord("sales", TopicRecord.of(value, value));
                    }
                };
        Runnable awaitAll =
                () ->
                        await().atMost(Duration.ofSeconds(45))
                                .untilAsserted(
                                        () -> {
                                            assertThat(read).isEqualTo(sent);
                                            assertThat(handled).hasSameSizeAs(sent);
                                            assertThat(table.asMap()).hasSameSizeAs(sent);
                                        });

        append.run();
        Policies.createUser(node.node(), "shop", "pencil");
        append.run();
        assertThat(client.topics().await()).contains("sales");
        awaitAll.run();

        deleteUser("shop");
        append.run();
        // This wakes the long polls, so that they are refused too.
        node.node().client().appendRecord("sales", TopicRecord.of("other", "other")).await();
        sent.add(read.size(), "other");
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(() -> client.topics().await()).hasMessageContaining("UNAUTHORIZED");
        }
        Policies.createUser(node.node(), "shop", "pencil");
        awaitAll.run();
        client.close().await();
    }

    private void deleteUser(String user) {
        Policies.apply(
                node.node(),
                ChangeAccess.ofCredentials(
                        Stream.of("SCRAM-SHA-256", "SCRAM-SHA-512")
                                .map(
                                        name ->
                                                new ChangeAccess.Credential(
                                                        user, name, Optional.empty()))
                                .toList()));
    }

    @Test
    void renewalCannotChangeTheUser() throws IOException {
        try (RawClient client = node.connect();
                var kafka = new RawKafkaClient(node.node().kafkaPort())) {
            assertThat(client.ask("AUTH " + provider.token("alice", HOUR))).isEqualTo("OK");
            assertThat(client.ask("AUTH " + provider.token("eve", HOUR))).contains("another user");
            assertThat(client.ask("PUT orders a")).isEqualTo("OK");

            assertThat(logIn(kafka, provider.token("alice", HOUR)).sessionLifetimeMs())
                    .isBetween(1L, HOUR);
            assertThat(logIn(kafka, provider.token("alice", 2 * HOUR)).sessionLifetimeMs())
                    .isGreaterThan(HOUR);
            assertThat(logIn(kafka, provider.token("eve", HOUR)).errorMessage())
                    .contains("another user");
            assertThat(kafka.isClosedByNode()).isTrue();
        }
    }

    @Test
    void idleConnectionsAreClosedWhenTheirLoginEnds() throws IOException {
        JsonObject claims = provider.claims("alice", System.currentTimeMillis() + HOUR);
        try (RawClient client = node.connect();
                var kafka = new RawKafkaClient(node.node().kafkaPort())) {
            assertThat(client.ask("AUTH " + LoopbackProvider.sign(withdrawn, claims)))
                    .isEqualTo("OK");
            assertThat(logIn(kafka, LoopbackProvider.sign(withdrawn, claims)).errorCode()).isZero();

            ECKey next = LoopbackProvider.newKey("next");
            provider.published = List.of(provider.key, next);
            assertThat(topics(options().setToken(LoopbackProvider.sign(next, claims))))
                    .contains("orders");

            assertThat(client.receive()).startsWith("ERR UNAUTHORIZED the login has expired");
            assertThat(client.isClosedByServer()).isTrue();
            assertThat(kafka.isClosedByNode()).isTrue();
        }
    }

    @Test
    void nodeRestartsWithoutItsProviderAndReportsIt(@TempDir Path dir) {
        try (var own = new LoopbackProvider()) {
            try (NodeFixture first = nodeOf(dir, own);
                    RawClient client = first.connect()) {
                assertThat(client.ask("HELLO")).contains("\"auth\":true", "\"oidc\"");
                assertThat(client.ask("TOPICS")).startsWith("ERR UNAUTHORIZED");
                Policies.add(
                        first.node(),
                        Acl.allow("oidc:alice", Operation.ALL, Resource.CLUSTER, Acl.CLUSTER_NAME));
                await().until(() -> Files.exists(dir.resolve("oidc-keys.json")));
            }
            own.isDown = true;
            try (NodeFixture second = nodeOf(dir, own);
                    RawClient client = second.connect()) {
                assertThat(client.ask("AUTH " + own.token("alice", HOUR))).isEqualTo("OK");
                await().untilAsserted(
                                () ->
                                        assertThat(client.ask("HEALTH"))
                                                .contains("oidc_provider_down"));
            }
        }
    }

    @Test
    void certificateIsTheIdentityOnBothProtocols(@TempDir Path dir) throws Exception {
        var pem = new PemFiles(dir);
        pem.authority("ca");
        pem.signed("node", "ca");
        pem.signed("shop", "ca");
        try (NodeFixture secured =
                NodeFixture.start(
                        dir.resolve("data"),
                        draft -> {
                            draft.tlsCert = pem.crt("node").toString();
                            draft.tlsKey = pem.key("node").toString();
                            draft.tlsCa = pem.crt("ca").toString();
                            draft.logins = List.of("certificate");
                            draft.tlsPrincipalRules = "RULE:CN=(shop)/$1/U";
                            draft.clusterSecret = "s";
                            draft.kafkaPort = 0;
                        })) {
            secured.node().client().register("orders").await();
            secured.node().client().register("salaries").await();
            Policies.add(
                    secured.node(), Acl.allow("SHOP", Operation.WRITE, Resource.TOPIC, "orders"));
            String address = "127.0.0.1:" + secured.node().clientPort();
            String put = "put orders a --tls-ca " + pem.crt("ca") + " --tls-cert ";

            assertThat(
                            CliResult.of(
                                            address,
                                            put + pem.crt("shop") + " --tls-key " + pem.key("shop"),
                                            "")
                                    .exitCode())
                    .isZero();
            assertThat(
                            CliResult.of(
                                            address,
                                            put + pem.crt("node") + " --tls-key " + pem.key("node"),
                                            "")
                                    .err())
                    .contains("UNAUTHORIZED");
            assertRenewedCertificateIsUsed(pem, address);
            try (Admin admin =
                    Admin.create(
                            Map.of(
                                    "bootstrap.servers",
                                    secured.node().kafkaBootstrapServers(),
                                    "security.protocol",
                                    "SSL",
                                    "ssl.truststore.type",
                                    "PEM",
                                    "ssl.truststore.location",
                                    pem.crt("ca").toString(),
                                    "ssl.keystore.type",
                                    "PEM",
                                    "ssl.keystore.key",
                                    Files.readString(pem.key("shop")),
                                    "ssl.keystore.certificate.chain",
                                    Files.readString(pem.crt("shop"))))) {
                assertThat(admin.listTopics().names().get()).containsExactly("orders");
            }
        }
    }

    private void assertRenewedCertificateIsUsed(PemFiles pem, String address) throws IOException {
        pem.selfSigned("other");
        var tls =
                new NetClientOptions()
                        .setSsl(true)
                        .setHostnameVerificationAlgorithm("HTTPS")
                        .setTrustOptions(
                                new PemTrustOptions().addCertPath(pem.crt("ca").toString()))
                        .setKeyCertOptions(
                                new PemKeyCertOptions()
                                        .setCertPath(pem.crt("other").toString())
                                        .setKeyPath(pem.key("other").toString()));
        WalrusClient client =
                WalrusClient.create(
                        vertx,
                        options()
                                .setAddresses(address)
                                .setNetClientOptions(tls)
                                .setConnectRoundsMax(1));
        assertThatThrownBy(() -> client.topics().await()).isInstanceOf(WalrusClientException.class);

        Files.write(pem.crt("other"), Files.readAllBytes(pem.crt("shop")));
        Files.write(pem.key("other"), Files.readAllBytes(pem.key("shop")));

        assertThat(client.topics().await()).containsExactly("orders");
        client.close().await();
    }

    private static boolean hasReauthenticated(KafkaProducer<?, ?> producer) {
        return producer.metrics().values().stream()
                .filter(
                        metric ->
                                metric.metricName()
                                        .name()
                                        .equals("successful-reauthentication-total"))
                .anyMatch(metric -> (double) metric.metricValue() > 0);
    }

    static SaslAuthenticateResponseData logIn(RawKafkaClient client, String token)
            throws IOException {
        client.call(
                new SaslHandshakeRequestData().setMechanism("OAUTHBEARER"),
                1,
                SaslHandshakeResponseData.class);
        byte[] message = ("n,,\1auth=Bearer " + token + "\1extension=x\1\1").getBytes(UTF_8);
        return client.call(
                new SaslAuthenticateRequestData().setAuthBytes(message),
                2,
                SaslAuthenticateResponseData.class);
    }

    private static NodeFixture nodeOf(Path dir, LoopbackProvider provider) {
        return NodeFixture.start(
                dir,
                draft -> {
                    draft.oidcIssuer = provider.issuer();
                    draft.oidcAudience = "walrus";
                    draft.clusterSecret = "s";
                    draft.kafkaPort = 0;
                });
    }

    private WalrusClientOptions options() {
        return new WalrusClientOptions()
                .setAddresses("127.0.0.1:" + node.node().clientPort())
                .setRequestTimeoutMillis(60_000);
    }

    private List<String> topics(WalrusClientOptions options) {
        WalrusClient client = WalrusClient.create(vertx, options);
        return NodeFixture.await(client.topics().eventually(client::close));
    }

    /** Gives Kafka's client short-lived tokens of the provider in its configuration. */
    public static final class KafkaTokens implements AuthenticateCallbackHandler {
        private record Token(
                String value,
                Set<String> scope,
                long lifetimeMs,
                String principalName,
                Long startTimeMs)
                implements OAuthBearerToken {}

        private Optional<LoopbackProvider> source = Optional.empty();

        @Override
        public void configure(
                Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> jaas) {
            source = Optional.ofNullable((LoopbackProvider) configs.get("provider"));
        }

        @Override
        public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
            if (!(callbacks[0] instanceof OAuthBearerTokenCallback callback)) {
                throw new UnsupportedCallbackException(callbacks[0]);
            }
            long now = System.currentTimeMillis();
            callback.token(
                    new Token(
                            source.orElseThrow().token("alice", SHORT_MILLIS),
                            Set.of(),
                            now + SHORT_MILLIS / 2,
                            "alice",
                            now));
        }

        @Override
        public void close() {}
    }
}
