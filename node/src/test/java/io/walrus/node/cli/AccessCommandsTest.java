package io.walrus.node.cli;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.internal.PasswordToken;
import io.walrus.metadata.AccessPolicy;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.security.access.NewToken;
import io.walrus.node.security.access.ScramUser;
import io.walrus.protocol.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands for users, ACLs and quotas, against a real node. */
@Tag("slow")
class AccessCommandsTest {
    private static final NewToken ROOT = NewToken.of("root", List.of(), List.of(), List.of("*"));
    private static final NewToken READER =
            NewToken.of("reader", List.of("logs*"), List.of(), List.of());

    @TempDir private Path dir;
    private String address = "";

    @Test
    void userCanDoOnlyWhatItsAclsAllow() throws IOException {
        try (NodeFixture node = start("secret", true);
                RawClient open = node.connect()) {
            String shop = createUser(ROOT.token(), "shop");
            root("topic create orders").succeeded();
            assertThat(open.ask("AUTH " + shop)).isEqualTo("OK");
            assertThat(open.ask("PUT orders a")).startsWith("ERR");
            assertThat(root("acl add --user shop --producer --topic ord*").rows())
                    .contains("User:shop allow write topic ord* *", "Added 3 ACLs.");
            assertThat(open.ask("PUT orders a")).isEqualTo("OK");

            String check = "acl check --operation write --topic orders";
            assertThat(run(shop, check).succeeded().out()).contains("Allowed", "prefix 'ord'");
            assertThat(run(shop, check + " --user other").failedWith(1)).contains("FORBIDDEN");
            for (String line :
                    List.of(
                            "user list",
                            "acl list",
                            "quota list",
                            "user create x --generate",
                            "acl enforce --off",
                            "quota set --default --produce 1")) {
                assertThat(run(shop, line).failedWith(1)).contains("FORBIDDEN");
                assertThat(run(READER.token(), line).failedWith(1)).contains("FORBIDDEN");
            }
            root("acl add --user shop --deny --operation Write --topic orders --host ::1")
                    .succeeded();
            assertThat(root(check + " --user shop").succeeded().err()).contains("--host");
            CliResult denied = root(check + " --user shop --host 0::1 -o json");
            denied.failedWith(1);
            assertThat(denied.out()).contains("\"allowed\":false", "\"host\":\"0:0:0:0:0:0:0:1\"");
            root("acl check --user token:reader --operation read --topic logs1").succeeded();
            assertThat(root(check + " --user token:reader").out()).startsWith("Denied");
            assertThat(root("acl list --topic ordinary").rows()).hasSize(1 + 3);

            assertThat(root("user delete shop").succeeded().err())
                    .contains("ACLs of 'shop' remain");
            assertThat(run(shop, check).exitCode()).isNotZero();
            assertThat(root("acl remove --user shop --all").rows()).contains("Removed 4 ACLs.");
        }
    }

    @Test
    @SuppressWarnings("try") // The commands reach the node by its address.
    void removalsAskOnlyAtThePrompt() throws IOException {
        try (NodeFixture node = start("secret", true)) {
            createUser(ROOT.token(), "ada");
            root("quota set --user ada --produce 1MiB").succeeded();
            root("acl add --user ada --producer --topic orders").succeeded();
            String login = "--token-file " + Files.writeString(dir.resolve("login"), ROOT.token());

            for (String line :
                    List.of(
                            "quota remove --user ada",
                            "acl remove --user ada --all",
                            "user delete ada")) {
                assertThat(CliResult.atTerminal(address, login, line + "\nn\n", dir).err())
                        .contains("[y/N]", "nothing was changed");
                CliResult.atTerminal(address, login + " " + line, "", dir).succeeded();
            }
            assertThat(root("user list").out()).doesNotContain("ada");
        }
    }

    @Test
    void checkAgreesWithTheNodeAboutRightsOnTheCluster() throws IOException {
        try (NodeFixture node = start("secret", true)) {
            String ops = createUser(ROOT.token(), "ops");
            root("acl add --user ops --operation create --operation delete --cluster").succeeded();
            root("topic create orders").succeeded();

            run(ops, "acl check --operation create --topic orders").succeeded();
            assertThat(run(ops, "acl check --operation delete --topic orders").succeeded().err())
                    .contains("not trimming");
            run(ops, "topic delete orders --yes").succeeded();
            assertThat(node.node().view().topics()).doesNotContainKey("orders");
        }
    }

    @Test
    void mistakesAreExplained() throws IOException {
        try (NodeFixture node = start("secret", true)) {
            createUser(ROOT.token(), "shop");
            AccessPolicy before = node.node().view().access();
            String add = "acl add --user shop --operation read ";
            Map<String, String> messages =
                    Map.ofEntries(
                            entry("user create shop --generate", "already exists"),
                            entry("user create x hunter2", "only the user's name"),
                            entry("user create x --password=hunter2", "'--password'"),
                            entry("user list --login-password hunter2", "'--login-password'"),
                            entry("user create a:b --generate", "no colon"),
                            entry("user create ANONYMOUS --generate", "reserved"),
                            entry("user create reader --generate", "tokens file"),
                            entry("user create x", "--password-file FILE or --generate"),
                            entry(
                                    "user create x --password-file " + dir.resolve("token"),
                                    "a token cannot"),
                            entry("user password shpo --generate", "no user 'shpo'"),
                            entry("user delete shpo", "no user 'shpo'"),
                            entry(
                                    "acl add --user token:root --producer --topic t",
                                    "do not apply to tokens"),
                            entry(add + "--topic a*b", "a prefix followed by *"),
                            entry(add + "--cluster", "operations for --cluster"),
                            entry(add + "--topic t --host localhost", "one IP address"),
                            entry(add + "--group " + "g".repeat(1025), "at most 1024"),
                            entry(
                                    "acl remove --user shop --producer --topic t",
                                    "nothing was removed"),
                            entry("quota set --user shop --produce 0", "positive size"),
                            entry("quota remove --default", "is not set"));
            for (Map.Entry<String, String> mistake : messages.entrySet()) {
                CliResult result = root(mistake.getKey());
                assertThat(result.err()).contains(mistake.getValue()).doesNotContain("hunter2");
                assertThat(result.exitCode()).isNotZero();
            }
            assertThat(root("acl add --user shpo --consumer --topic t --dry-run").succeeded().err())
                    .contains("no user 'shpo'", "--group");
            assertThat(node.node().view().access()).isEqualTo(before);

            root("quota set --default --produce 1MiB --consume 2MiB/s").succeeded();
            root("quota set --user shop --consume 1KiB").succeeded();
            root("quota remove --default --produce").succeeded();
            assertThat(root("quota list").rows())
                    .endsWith("(default) consume 2 MiB/s", "shop consume 1 KiB/s");
        }
    }

    @Test
    void tokensFileIsTheWayBackFromALockout() throws IOException {
        String grant = " --user ada --operation all --cluster";
        String ada;
        try (NodeFixture node = start("secret", true)) {
            String first = createUser(ROOT.token(), "ada");
            assertThat(node.node().view().access().isEnforced()).isTrue();
            root("acl add" + grant).succeeded();
            ada =
                    new PasswordToken(
                                    "ada",
                                    run(first, "user password ada --generate")
                                            .succeeded()
                                            .out()
                                            .strip())
                            .text();
            assertThat(run(first, "user list").exitCode()).isNotZero();
        }
        assertThatThrownBy(() -> start("", false).close())
                .hasMessageContaining("WALRUS_CLUSTER_SECRET");
        try (NodeFixture node = start("secret", false);
                RawClient anonymous = node.connect()) {
            assertThat(anonymous.ask("TOPICS")).startsWith("ERR UNAUTHORIZED");
            assertThat(run(ada, "user delete ada").failedWith(2)).contains("add --yes");
            assertThat(run(ada, "acl remove" + grant).failedWith(2)).contains("add --yes");
            run(ada, "acl add --user * --deny --operation all --cluster --yes").succeeded();
            assertThat(run(ada, "user list").failedWith(1)).contains("FORBIDDEN");
        }
        try (NodeFixture node = start("secret", true)) {
            root("acl remove --user * --deny --operation all --cluster").succeeded();
            assertThat(node.node().view().access().acls()).hasSize(1);
            assertThat(run(ada, "user list").rows()).contains("ada SCRAM-SHA-256,SCRAM-SHA-512");
        }
    }

    @Test
    void openClusterNeedsAnUpgradeAndASecret() throws IOException {
        try (NodeFixture node = NodeFixture.start(dir, draft -> draft.initialFeatureLevel = 9);
                RawClient client = node.connect()) {
            address = "127.0.0.1:" + node.node().clientPort();
            assertThat(run("", "user create ada --generate").failedWith(1))
                    .contains("level 9", "walrus cluster upgrade");
            assertThat(client.ask("UPGRADE 10")).isEqualTo("OK");
            assertThat(run("", "user create ada --generate").succeeded().err())
                    .contains("does not enforce logins");
            assertThat(run("", "acl enforce --yes").failedWith(1))
                    .contains("WALRUS_CLUSTER_SECRET");
            var enforce = new Command.SetPolicy("{\"set\":{\"enforced\":true}}");
            assertThat(NodeFixture.await(node.node().client().send(enforce)).toString())
                    .contains("WALRUS_CLUSTER_SECRET");
        }
    }

    private NodeFixture start(String secret, boolean hasTokens) throws IOException {
        Path tokens =
                Files.writeString(
                        dir.resolve("tokens.json"),
                        "{\"tokens\":[%s,%s],\"scram\":{%s}}"
                                .formatted(
                                        ROOT.entry(),
                                        READER.entry(),
                                        ScramUser.of("reader", READER.token(), "password")
                                                .entry()));
        NodeFixture node =
                NodeFixture.start(
                        dir.resolve("data"),
                        draft -> {
                            draft.clusterSecret = secret;
                            draft.tokensFile = hasTokens ? tokens.toString() : "";
                        });
        address = "127.0.0.1:" + node.node().clientPort();
        return node;
    }

    private String createUser(String token, String name) throws IOException {
        Path file = Files.writeString(dir.resolve("password"), " zwölf Eier\n");
        run(token, "user create " + name + " --password-file " + file).succeeded();
        return new PasswordToken(name, " zwölf Eier").text();
    }

    private CliResult root(String line) throws IOException {
        return run(ROOT.token(), line);
    }

    private CliResult run(String token, String line) throws IOException {
        return CliResult.of(
                address,
                token.isEmpty()
                        ? line
                        : line + " --token-file " + Files.writeString(dir.resolve("token"), token),
                "");
    }
}
