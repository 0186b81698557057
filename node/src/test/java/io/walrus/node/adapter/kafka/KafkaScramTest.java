package io.walrus.node.adapter.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.NodeFixture;
import io.walrus.node.Policies;
import io.walrus.node.security.access.NewToken;
import io.walrus.node.security.access.ScramUser;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's own clients log in to a real node with user names and passwords. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class KafkaScramTest {

    private static final String SHA_256 = "SCRAM-SHA-256";
    private static final String SHA_512 = "SCRAM-SHA-512";
    private static final String PASSWORD = "pässword, = and more";
    private static final NewToken ROOT = NewToken.of("root", List.of(), List.of(), List.of("*"));
    private static final NewToken SHOP =
            NewToken.of("shop", List.of(), List.of("orders"), List.of());
    private static final NewToken TEMP = NewToken.of("temp", List.of("*"), List.of(), List.of());
    private static final String USERS =
            String.join(
                    ",",
                    ScramUser.of("root", ROOT.token(), ROOT.token()).entry(),
                    ScramUser.of("temp", TEMP.token(), TEMP.token()).entry(),
                    ScramUser.of("CN=a,O=b", SHOP.token(), PASSWORD).entry());
    private static final MetadataRequestData METADATA = new MetadataRequestData();

    private Path tokens;
    private NodeFixture node;

    @BeforeAll
    void start(@TempDir Path dir) throws Exception {
        tokens = dir.resolve("tokens.json");
        writeTokens(ROOT.entry(), SHOP.entry(), TEMP.entry());
        node =
                NodeFixture.start(
                        dir.resolve("node"),
                        draft -> {
                            draft.kafkaPort = 0;
                            draft.tokensFile = tokens.toString();
                            draft.clusterSecret = "secret";
                        });
        try (Admin root = Admin.create(config(SHA_512, "root", ROOT.token()))) {
            root.createTopics(
                            List.of(
                                    new NewTopic("orders", 1, (short) 1),
                                    new NewTopic("salaries", 1, (short) 1)))
                    .all()
                    .get();
        }
    }

    @AfterAll
    void stop() {
        node.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {SHA_256, SHA_512, "PLAIN"})
    void userHasTheRightsOfItsToken(String mechanism) throws Exception {
        Map<String, Object> config = config(mechanism, "CN=a,O=b", PASSWORD);
        try (Admin shop = Admin.create(config);
                var producer =
                        new KafkaProducer<>(
                                config, new StringSerializer(), new StringSerializer())) {
            assertThat(producer.send(new ProducerRecord<>("orders", "eggs")).get().offset())
                    .isNotNegative();
            assertThat(shop.listTopics().names().get()).containsExactly("orders");
            assertThatThrownBy(() -> shop.describeUserScramCredentials().all().get())
                    .hasCauseInstanceOf(ClusterAuthorizationException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {SHA_256, SHA_512, "PLAIN"})
    void unknownUserFailsLikeAWrongPassword(String mechanism) {
        Throwable wrong = failureOf(config(mechanism, "root", "guess"));

        assertThat(wrong).hasCauseInstanceOf(SaslAuthenticationException.class);
        assertThat(failureOf(config(mechanism, "stranger", "guess")))
                .hasMessage(wrong.getMessage());
    }

    @Test
    void unknownUserGetsTheSameChallengeOnEveryConnection() throws IOException {
        String salt = saltAndIterationsOf("stranger");

        assertThat(salt)
                .isEqualTo(saltAndIterationsOf("stranger"))
                .hasSameSizeAs(saltAndIterationsOf("root"))
                .endsWith(",i=4096");
    }

    @Test
    void firstVersionOfTheHandshakeWorksUntilTheTokenIsDeleted() throws Exception {
        var scram = new ScramSaslClient(ScramMechanism.SCRAM_SHA_512, KafkaScramTest::logInAsTemp);
        try (RawKafkaClient client = afterHandshake(SHA_512, 0)) {
            byte[] message = scram.evaluateChallenge(new byte[0]);
            while (!scram.isComplete()) {
                client.write(
                        ByteBuffer.allocate(4 + message.length)
                                .putInt(message.length)
                                .put(message)
                                .array());
                message = scram.evaluateChallenge(Utils.toArray(client.readFrame()));
            }
            assertThat(client.call(METADATA, 12, MetadataResponseData.class).brokers()).hasSize(1);

            writeTokens(ROOT.entry(), SHOP.entry());

            await().atMost(Duration.ofMinutes(1))
                    .until(() -> failureOf(config(SHA_256, "temp", TEMP.token())) != null);
            client.send(METADATA, 12);
            assertThat(client.isClosedByNode()).isTrue();
        }
    }

    @Test
    void unfinishedLoginGivesNoAccess() throws IOException {
        try (RawKafkaClient client = afterHandshake(SHA_256, 1)) {
            assertThat(authenticate(client, "n,,n=root,r=abc").errorCode()).isZero();

            client.send(METADATA, 12);

            assertThat(client.isClosedByNode()).isTrue();
        }
    }

    @Test
    void malformedMessageEndsTheConnectionAndIsNotQuoted() throws IOException {
        for (String message :
                List.of(
                        "",
                        "\0root\0hunter2",
                        "n,a=hunter2,n=root,r=abc",
                        "n,,n=hunter2,r=abc,tokenauth=true",
                        "n,,n=" + "a".repeat(1_000) + "=,r=abc",
                        "n,,n=" + "a".repeat(15_000) + ",r=abc")) {
            try (RawKafkaClient client = afterHandshake(SHA_256, 1)) {
                SaslAuthenticateResponseData reply = authenticate(client, message);

                assertThat(reply.errorCode()).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
                assertThat(reply.errorMessage()).startsWith("expected").doesNotContain("hunter2");
                assertThat(client.isClosedByNode()).isTrue();
            }
        }
    }

    @Test
    void administratorListsTheUsers() throws Exception {
        try (Admin root = Admin.create(config(SHA_256, "root", ROOT.token()))) {
            assertThat(root.describeUserScramCredentials().users().get())
                    .contains("root", "CN=a,O=b");
            var two = root.describeUserScramCredentials(List.of("root", "stranger"));
            assertThat(two.description("root").get().credentialInfos())
                    .extracting(ScramCredentialInfo::iterations)
                    .containsExactly(4096, 4096);
            assertThatThrownBy(() -> two.description("stranger").get())
                    .hasCauseInstanceOf(ResourceNotFoundException.class);
        }
    }

    @Test
    void ordinaryTokenSeesItsOwnQuotaAndNoAcls() throws Exception {
        var quotas =
                Stream.of("token:shop", "stranger")
                        .map(
                                user ->
                                        new ChangeAccess.Quota(
                                                user, AccessPolicy.PRODUCE_RATE, Optional.of(1e9)));
        Policies.apply(node.node(), ChangeAccess.ofQuotas(quotas.toList()));

        try (Admin shop = Admin.create(config(SHA_256, "CN=a,O=b", PASSWORD))) {
            assertThat(shop.describeClientQuotas(ClientQuotaFilter.all()).entities().get())
                    .containsOnlyKeys(new ClientQuotaEntity(Map.of("user", "token:shop")));
            assertThatThrownBy(() -> shop.describeAcls(AclBindingFilter.ANY).values().get())
                    .hasCauseInstanceOf(ClusterAuthorizationException.class);
        }
    }

    private static void logInAsTemp(Callback[] callbacks) {
        for (Callback callback : callbacks) {
            if (callback instanceof NameCallback name) {
                name.setName("temp");
            } else if (callback instanceof PasswordCallback password) {
                password.setPassword(TEMP.token().toCharArray());
            }
        }
    }

    private String saltAndIterationsOf(String user) throws IOException {
        try (RawKafkaClient client = afterHandshake(SHA_256, 1)) {
            var challenge =
                    new String(authenticate(client, "n,,n=" + user + ",r=abc").authBytes(), UTF_8);
            return challenge.substring(challenge.indexOf(",s="));
        }
    }

    private RawKafkaClient afterHandshake(String mechanism, int version) throws IOException {
        var client = new RawKafkaClient(node.node().kafkaPort());
        var request = new SaslHandshakeRequestData().setMechanism(mechanism);
        assertThat(client.call(request, version, SaslHandshakeResponseData.class).errorCode())
                .isZero();
        return client;
    }

    private static SaslAuthenticateResponseData authenticate(RawKafkaClient client, String message)
            throws IOException {
        var request = new SaslAuthenticateRequestData().setAuthBytes(message.getBytes(UTF_8));
        return client.call(request, 2, SaslAuthenticateResponseData.class);
    }

    private static Throwable failureOf(Map<String, Object> config) {
        try (Admin admin = Admin.create(config)) {
            return catchThrowable(() -> admin.listTopics().names().get());
        }
    }

    private void writeTokens(String... entries) throws IOException {
        Files.writeString(
                tokens,
                "{\"tokens\": [%s], \"scram\": {%s}}".formatted(String.join(",", entries), USERS));
    }

    private Map<String, Object> config(String mechanism, String user, String password) {
        String module =
                mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        return Map.of(
                "bootstrap.servers",
                node.node().kafkaBootstrapServers(),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                "org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";"
                        .formatted(module, user, password));
    }
}
