package io.walrus.node.security;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.jwk.ECKey;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.NodeFixture;
import io.walrus.node.Policies;
import io.walrus.node.RawClient;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** OIDC logins that end or are renewed while their user has a quota. */
@Tag("slow")
final class ThrottledLoginsTest {
    private static final long HOUR = 3_600_000;
    private static final Buffer LARGE = Buffer.buffer("x".repeat(100_000));

    private final LoopbackProvider provider = new LoopbackProvider();
    private final Vertx vertx = Vertx.vertx();
    private NodeFixture node;

    @BeforeEach
    void start(@TempDir Path dir) {
        node =
                NodeFixture.start(
                        dir,
                        draft -> {
                            draft.oidcIssuer = provider.issuer();
                            draft.oidcAudience = "walrus";
                            draft.clusterSecret = "s";
                            draft.kafkaPort = 0;
                        });
        Policies.add(
                node.node(), Acl.allow("oidc:alice", Acl.Operation.ALL, Acl.Resource.TOPIC, "*"));
        await(node.node().client().register("orders"));
        limit(1);
    }

    @AfterEach
    void stop() {
        await(vertx.close());
        node.close();
        provider.close();
    }

    @Test
    void backlogThatOutlastsItsTokenLosesNothing() {
        var options =
                new WalrusClientOptions()
                        .setAddresses("127.0.0.1:" + node.node().clientPort())
                        .setStoredOnce(false)
                        .setTokenSupplier(
                                () -> Future.succeededFuture(provider.token("alice", 6_000)));
        WalrusClient client = WalrusClient.create(vertx, options);
        await(client.append("orders", LARGE));
        var appends = IntStream.range(0, 20).mapToObj(i -> client.append("orders", LARGE)).toList();

        awaitExpiry(provider.token("alice", 7_000));
        limit(1e9);

        assertThat(appends).map(append -> await(append).offset()).isSorted();
        assertThat(await(client.offsets("orders")).end()).isEqualTo(21);
    }

    @Test
    void delayedProduceOutlastsItsToken() throws IOException {
        try (var kafka = new RawKafkaClient(node.node().kafkaPort())) {
            assertThat(LoginsTest.logIn(kafka, provider.token("alice", HOUR)).errorCode()).isZero();
            assertThat(produce(kafka)).isZero();
            assertThat(LoginsTest.logIn(kafka, provider.token("alice", 5_000)).errorCode())
                    .isZero();
            Future<Short> delayed = vertx.executeBlocking(() -> produce(kafka));

            awaitExpiry(provider.token("alice", 6_000));
            limit(1e9);

            assertThat(await(delayed)).isZero();
            assertThat(LoginsTest.logIn(kafka, provider.token("alice", HOUR)).errorCode()).isZero();
        }
    }

    @Test
    void delayedRequestIsNotRefusedWhenTheLoginEnds() {
        try (RawClient client = node.connect()) {
            assertThat(client.ask("AUTH " + provider.token("alice", HOUR))).isEqualTo("OK");
            assertThat(client.ask("PUT orders " + LARGE)).isEqualTo("OK");
            client.send("PUT orders delayed");

            String auth = replaceKey();
            try (RawClient other = node.connect()) {
                Awaitility.await().until(() -> other.ask(auth).equals("OK"));
            }
            limit(1e9);

            assertThatThrownBy(client::receive).hasCauseInstanceOf(EOFException.class);
            assertThat(await(node.node().client().offsets("orders")).end()).isOne();
        }
    }

    /** The node fetches the new key only when it checks the renewal. */
    @Test
    void renewalOvertakesALongPollAndItsRead() {
        try (RawClient client = node.connect()) {
            assertThat(client.ask("AUTH " + provider.token("alice", HOUR))).isEqualTo("OK");
            client.sendBytes(
                    RawClient.frames("REGISTER orders", "WAIT orders 0 0 60000", "GET orders"));
            assertThat(client.receive()).isEqualTo("OK");
            int fetches = provider.fetches.get();

            client.send(replaceKey());

            Awaitility.await()
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> provider.fetches.get() > fetches);
        }
    }

    private void awaitExpiry(String token) {
        try (RawClient idle = node.connect()) {
            assertThat(idle.ask("AUTH " + token)).isEqualTo("OK");
            assertThat(idle.receive()).contains("the login has expired");
        }
    }

    private static short produce(RawKafkaClient kafka) throws IOException {
        ProduceRequestData request =
                RawKafkaClient.produceRequest(
                        "orders",
                        MemoryRecords.withRecords(
                                Compression.NONE, new SimpleRecord(new byte[1_000])));
        var topic = kafka.call(request, 9, ProduceResponseData.class).responses().iterator().next();
        return topic.partitionResponses().get(0).errorCode();
    }

    /** Withdraws the provider's key, and returns an AUTH request for its successor. */
    private String replaceKey() {
        ECKey next = LoopbackProvider.newKey("next");
        provider.published = List.of(next);
        return "AUTH "
                + LoopbackProvider.sign(
                        next, provider.claims("alice", System.currentTimeMillis() + HOUR));
    }

    private void limit(double rate) {
        var quota =
                new ChangeAccess.Quota("oidc:alice", AccessPolicy.PRODUCE_RATE, Optional.of(rate));
        Policies.apply(node.node(), ChangeAccess.ofQuotas(List.of(quota)));
    }
}
