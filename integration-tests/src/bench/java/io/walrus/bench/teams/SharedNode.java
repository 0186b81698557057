package io.walrus.bench.teams;

import io.vertx.core.Vertx;
import io.walrus.bench.Build;
import io.walrus.bench.wire.LocalNodes;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.internal.PasswordToken;
import io.walrus.metadata.AccessPolicy;
import io.walrus.node.security.access.NewToken;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.plain.PlainLoginModule;

/** A node with two users, which is managed through Kafka's admin client. */
final class SharedNode implements Closeable {
    static final String MEASURED = "alice";
    static final String OTHER = "bob";
    static final String SMALL_TOPIC = "alice.small";
    static final String LARGE_TOPIC = "alice.large";
    static final String OTHER_TOPIC = "bob.events";
    static final int ACLS = 10_000;

    private static final int ACLS_PER_REQUEST = 1_000;

    final Vertx vertx = Vertx.vertx();

    /** On a shared event loop, one client's work would count as the other's latency. */
    private final Vertx measuredVertx = Vertx.vertx();

    private final String password = UUID.randomUUID().toString();
    private final LocalNodes nodes;
    private final Admin admin;

    SharedNode(Path dir, Path logPrefix) throws IOException {
        nodes = new LocalNodes(Build.current(), 1, dir, logPrefix);
        NewToken root = NewToken.of("root", List.of(), List.of(), List.of("*"));
        Path tokens = nodes.dataDir(0).resolveSibling("tokens.json");
        Files.writeString(tokens, "{\"tokens\": [" + root.entry() + "]}");
        nodes.launch(
                        0,
                        List.of(
                                "--kafka-port",
                                Integer.toString(nodes.kafkaPort(0)),
                                // Compressing what one window wrote would disturb the next.
                                "--compression-rate",
                                "0",
                                "--tokens",
                                tokens.toString()),
                        Map.of(
                                "WALRUS_CLUSTER_SECRET",
                                UUID.randomUUID().toString(),
                                "WALRUS_WARM_UP",
                                "0",
                                "XDG_CACHE_HOME",
                                "/dev/null",
                                "JDK_JAVA_OPTIONS",
                                "-Xmx1g"))
                .awaitReady();
        admin = Admin.create(kafkaSettings("root", root.token()));
    }

    void createUsersAndTopics() throws Exception {
        var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4_096);
        for (String user : List.of(MEASURED, OTHER)) {
            admin.alterUserScramCredentials(
                            List.of(new UserScramCredentialUpsertion(user, scram, password)))
                    .all()
                    .get();
        }
        admin.createTopics(
                        Stream.of(SMALL_TOPIC, LARGE_TOPIC, OTHER_TOPIC)
                                .map(name -> new NewTopic(name, 1, (short) 1))
                                .toList())
                .all()
                .get();
        setAcls(0);
    }

    /** Replaces all ACLs with one grant for each user, and fills them up to this number. */
    void setAcls(int count) throws Exception {
        admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();
        List<AclBinding> acls = new ArrayList<>();
        for (String user : List.of(MEASURED, OTHER)) {
            acls.add(acl(user, user + ".", true, true));
        }
        for (int i = acls.size(); i < count; i++) {
            // These names sort on both sides of the measured topic's, and do not match it.
            String name = (i % 3 == 0 ? SMALL_TOPIC : "alice.sma") + i;
            acls.add(acl(i % 2 == 0 ? MEASURED : "user" + i % 500, name, i % 4 < 2, i % 5 != 0));
        }
        for (int from = 0; from < acls.size(); from += ACLS_PER_REQUEST) {
            admin.createAcls(acls.subList(from, Math.min(acls.size(), from + ACLS_PER_REQUEST)))
                    .all()
                    .get();
        }
    }

    private static AclBinding acl(String user, String name, boolean isPrefix, boolean allows) {
        return new AclBinding(
                new ResourcePattern(
                        ResourceType.TOPIC,
                        name,
                        isPrefix ? PatternType.PREFIXED : PatternType.LITERAL),
                new AccessControlEntry(
                        "User:" + user,
                        "*",
                        AclOperation.ALL,
                        allows ? AclPermissionType.ALLOW : AclPermissionType.DENY));
    }

    void setQuotas(double bytesPerSecond) throws Exception {
        var user = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, MEASURED));
        var limits =
                Stream.of(AccessPolicy.PRODUCE_RATE, AccessPolicy.CONSUME_RATE)
                        .map(name -> new ClientQuotaAlteration.Op(name, bytesPerSecond))
                        .toList();
        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(user, limits))).all().get();
    }

    WalrusClient connect(String user) {
        return WalrusClient.create(
                user.equals(MEASURED) ? measuredVertx : vertx,
                new WalrusClientOptions()
                        .setAddresses("127.0.0.1:" + nodes.clientPort(0))
                        .setToken(new PasswordToken(user, password).text()));
    }

    Map<String, Object> kafkaSettings() {
        return kafkaSettings(MEASURED, password);
    }

    private Map<String, Object> kafkaSettings(String user, String secret) {
        var settings = new HashMap<String, Object>();
        settings.put("bootstrap.servers", "127.0.0.1:" + nodes.kafkaPort(0));
        settings.put("security.protocol", "SASL_PLAINTEXT");
        settings.put("sasl.mechanism", "PLAIN");
        settings.put(
                "sasl.jaas.config",
                "%s required username=\"%s\" password=\"%s\";"
                        .formatted(PlainLoginModule.class.getName(), user, secret));
        return settings;
    }

    @Override
    public void close() throws IOException {
        admin.close(Duration.ZERO);
        vertx.close().await();
        measuredVertx.close().await();
        nodes.close();
    }
}
