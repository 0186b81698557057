package io.walrus.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.client.TopicOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.internal.PasswordToken;
import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.Policies;
import io.walrus.node.RawClient;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import io.walrus.protocol.TransactionalProducer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What one team can do to a node that it shares with another. Team stats may only read. */
@Tag("slow")
final class SharedClusterTest {

    private static final int LIMIT = 20;

    private final List<RawClient> clients = new ArrayList<>();
    private Path dir;
    private NodeFixture node;
    private RawClient admin;
    private RawClient stats;
    private RawClient shop;

    @BeforeEach
    void start(@TempDir Path directory) {
        dir = directory;
        node =
                NodeFixture.start(
                        dir.resolve("data"),
                        draft -> {
                            draft.topicsMax = LIMIT;
                            draft.connectionsMax = LIMIT;
                            draft.kafkaPort = 0;
                        });
        List.of("admin", "stats", "shop")
                .forEach(user -> Policies.createUser(node.node(), user, "pencil"));
        Policies.add(
                node.node(),
                Acl.allow("admin", Operation.ALL, Resource.CLUSTER, Acl.CLUSTER_NAME),
                Acl.allow("admin", Operation.ALL, Resource.TOPIC, "*"),
                Acl.allow("*", Operation.ALL, Resource.GROUP, "*"),
                Acl.allow("stats", Operation.READ, Resource.TOPIC, "web"),
                Acl.allow("shop", Operation.CREATE, Resource.TOPIC, "web.shop*"),
                Acl.allow("shop", Operation.WRITE, Resource.TOPIC, "web.shop*"));
        admin = logIn("admin");
        stats = logIn("stats");
        shop = logIn("shop");
        assertThat(admin.ask("PARTS web 2")).isEqualTo("OK");
    }

    @AfterEach
    void stop() {
        clients.forEach(RawClient::close);
        node.close();
    }

    @Test
    void readerCannotFillTheTopicsWithGroups() {
        assertThat(admin.ask("REGISTER odd")).isEqualTo("OK");
        for (int i = 0; i < 7; i++) {
            assertThat(group("g" + i)).isEqualTo("OK");
        }

        // There is room for it in one partition, but not in both.
        assertThat(group("last")).startsWith("ERR AT_LIMIT").contains("'stats'");
        assertThat(stats.ask("GROUPS web")).doesNotContain("last");
        assertThat(shop.ask("REGISTER web.shop")).isEqualTo("OK");
        assertThat(admin.ask("PARTS rest 2")).isEqualTo("OK");
    }

    @Test
    void groupsCreatorIsChargedForWhatTheGroupCreatesLater() {
        group("g");
        admin.ask("PUT web@0 poison");
        admin.ask("PARTS web 3");
        await().until(
                        () -> {
                            stats.ask("TAKE web@0 g 1 999 100 0");
                            return view().topics().size() == 7;
                        });

        assertThat(view().topics().values())
                .filteredOn(one -> one.creator().equals("stats"))
                .hasSize(4);
        assertThat(stats.ask("GROUPDEL web g")).isEqualTo("OK");
        assertThat(group("g")).isEqualTo("OK");
    }

    @Test
    void connectionsOfBothPortsCountUntilTheyClose() throws IOException {
        String address = node.node().kafkaBootstrapServers();
        int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
        try (var kafka = new RawKafkaClient(port)) {
            kafka.logIn("stats", "pencil");
            for (int i = 2; i < 16; i++) {
                logIn("stats");
            }
            logIn("shop");
            try (RawClient further = node.connect()) {
                assertThat(further.ask(auth("stats")))
                        .startsWith("ERR BUSY")
                        .contains("its allowance");
                assertThat(further.isClosedByServer()).isTrue();
            }
            try (var further = new RawKafkaClient(port)) {
                assertThatThrownBy(() -> further.logIn("stats", "pencil"))
                        .isInstanceOf(IOException.class);
            }
        }
        stats.close();
        await().until(
                        () -> {
                            try (RawClient next = node.connect()) {
                                return next.ask(auth("stats")).equals("OK");
                            }
                        });
    }

    @Test
    void topicIsCreatedWithItsSettingsOrNotAtAll() throws IOException {
        assertThat(run("shop", "topic create web.shop --keep-age 1h --compact --partitions 2"))
                .contains("OK");
        assertThat(view().partitionsOf("web.shop"))
                .hasSize(2)
                .allSatisfy(
                        one -> {
                            assertThat(one.retention().orElseThrow().ageMillis())
                                    .isEqualTo(3_600_000);
                            assertThat(one.settings())
                                    .containsEntry("cleanup.policy", "compact,delete");
                        });
        assertThat(shop.ask("CREATE web.shop 1 0 age=3600000 cleanup.policy=compact"))
                .contains("true");
        assertThat(shop.ask("CREATE web.shop 1 0 age=1 -")).contains("false");

        var conflict = new TopicOptions().setCompactionLagMillisMin(9).setCompactionLagMillisMax(1);
        assertThatThrownBy(() -> node.node().client().register("odd", conflict).await())
                .hasMessageContaining("compaction lag");
        assertThat(view().topic("odd")).isEmpty();
    }

    @Test
    void refusedRequestsLeaveNoGroupAndMoveNoCursor() throws IOException {
        assertThat(stats.ask("GROUPSET web@0 g 1 4294967296 1 web.g.dead"))
                .startsWith("ERR BAD_REQUEST");
        assertThat(
                        stats.ask(
                                "TXCURSOR web@0 c 1 0 %s 1 0"
                                        .formatted(TransactionalProducer.anonymousId())))
                .startsWith("ERR FORGOTTEN");
        admin.ask("PUT web@1 a");
        stats.ask("COMMIT web@1 c 1 1");
        assertThat(run("stats", "cursor commit web c beginning")).contains("CURSOR_BACK");

        assertThat(view().topics()).hasSize(2);
        assertThat(view().topic("web").orElseThrow().namedCursors()).isEmpty();
    }

    @Test
    void defaultDeadLetterTopicIsNoWayIntoAnotherTopic() {
        admin.ask("REGISTER web.eu");
        admin.ask("REGISTER web.links.dead");

        assertThat(List.of("shop", "eu.mail", "links"))
                .map(this::group)
                .allMatch(reply -> reply.startsWith("ERR FORBIDDEN"));

        Policies.add(
                node.node(),
                Acl.allow("stats", Operation.READ, Resource.TOPIC, "web.links.dead"),
                Acl.allow("stats", Operation.WRITE, Resource.TOPIC, "web.shop.dead"));
        assertThat(List.of("shop", "us.mail", "links")).map(this::group).containsOnly("OK");
    }

    @Test
    void renamedCopyWritesItsOwnDeadLetters() throws IOException {
        Policies.add(
                node.node(), Acl.allow("admin", Operation.ALL, Resource.TRANSACTIONAL_ID, "*"));
        group("g");
        group("h");
        admin.ask("GROUPSET web chosen 1 0 1 failures");
        admin.ask("PUT web@1 poison");
        admin.ask("REGISTER copy.h.dead");
        onBackup("backup");
        onBackup("restore --topic web --as copy");

        assertThat(admin.ask("GROUP copy@0 g")).contains("copy.g.dead");
        assertThat(admin.ask("GROUP copy@1 h")).contains("copy.2.h.dead");
        assertThat(admin.ask("GROUP copy@1 chosen")).contains("failures");
        await().until(
                        () -> {
                            admin.ask("TAKE copy@1 g 1 999 100 0");
                            return admin.ask("PEEK copy.g.dead").contains("poison");
                        });
        assertThat(view().topic("web.g.dead")).isEmpty();

        // A later choice survives the next load, which a restore under the same name forces.
        admin.ask("GROUPSET copy g 1 0 1 web.g.dead");
        onBackup("backup");
        admin.ask("DELETE web");
        admin.ask("DELETE copy");
        await().until(() -> view().topics().size() == 2);
        onBackup("restore --topic copy");
        assertThat(admin.ask("GROUP copy@0 g")).contains("web.g.dead");
        assertThat(admin.ask("GROUP copy@1 h")).contains("copy.2.h.dead");
    }

    @Test
    void topicIsNotCreatedForARefusedUse() throws IOException {
        Policies.add(node.node(), Acl.allow("shop", Operation.CREATE, Resource.TOPIC, "bare"));
        assertThat(run("shop", "bench put bare --count 1")).contains("FORBIDDEN");
        assertThat(run("shop", "bench put web.shop --count 1 --verify")).contains("cannot read");
        assertThat(run("shop", "bench put web.shop@1 --count 1")).contains("NO_TOPIC");
        assertThat(run("shop", "bench put web.shop --count 1 --size 1048576")).contains("--size");
        assertThat(run("shop", "put web.shop a")).contains("NO_TOPIC");
        Vertx vertx = Vertx.vertx();
        try {
            var login =
                    new WalrusClientOptions()
                            .setAddresses("127.0.0.1:" + node.node().clientPort())
                            .setLogin("shop", "pencil");
            var bus =
                    DurableEventBus.create(
                            vertx, WalrusClient.create(vertx, login), new DurableEventBusOptions());
            assertThatThrownBy(() -> bus.send("bare", "a").await())
                    .hasMessageContaining("FORBIDDEN");
            assertThatThrownBy(
                            () -> bus.consumer("web.shop", any -> Future.succeededFuture()).await())
                    .hasMessageContaining("NO_TOPIC");
            assertThat(view().topics()).hasSize(2);
            bus.send("web.shop", "a").await();
        } finally {
            vertx.close().await();
        }
    }

    @Test
    void refusedCreationNamesTheTopicsBeforeIt() throws IOException {
        assertThat(run("shop", "topic create web.shop other web.shop2"))
                .contains("FORBIDDEN", "stopped at other, and already done: web.shop");
    }

    private String group(String name) {
        return stats.ask("GROUPSET web %s 1 0 1 web.%s.dead".formatted(name, name));
    }

    private void onBackup(String command) throws IOException {
        cli("admin", command + " " + dir.resolve("backup")).succeeded();
    }

    private String run(String user, String command) throws IOException {
        return cli(user, command).err();
    }

    private CliResult cli(String user, String command) throws IOException {
        Path token =
                Files.writeString(dir.resolve("token"), new PasswordToken(user, "pencil").text());
        return CliResult.of(
                "127.0.0.1:" + node.node().clientPort(), command + " --token-file " + token, "");
    }

    private ClusterMetadata view() {
        return Policies.metadataOf(node.node()).view();
    }

    private RawClient logIn(String user) {
        RawClient client = node.connect();
        clients.add(client);
        assertThat(client.ask(auth(user))).isEqualTo("OK");
        return client;
    }

    private static String auth(String user) {
        return "AUTH " + new PasswordToken(user, "pencil").text();
    }
}
