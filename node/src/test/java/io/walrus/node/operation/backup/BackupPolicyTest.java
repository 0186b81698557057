package io.walrus.node.operation.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.ChangeAccess;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.node.Policies;
import io.walrus.node.security.access.NewToken;
import io.walrus.node.security.access.Quotas;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Snapshot 1 of a cluster with users has no passwords, and snapshot 2 has them. */
@Tag("slow")
final class BackupPolicyTest {
    private static final List<String> ALL = List.of("*");
    private static final NewToken ROOT = NewToken.of("root", ALL, ALL, ALL);

    @TempDir private static Path shared;
    private static Path backup;
    private static String asRoot;
    private static String alice;
    private static AccessPolicy policy;

    @TempDir private Path dir;

    @BeforeAll
    static void backUp() throws IOException {
        Files.writeString(shared.resolve("tokens"), "{\"tokens\":[" + ROOT.entry() + "]}");
        asRoot = " --token-file " + Files.writeString(shared.resolve("root"), ROOT.token());
        backup = shared.resolve("backup");
        try (var source = withTokens(shared.resolve("source"))) {
            source.run("AUTH " + ROOT.token(), "REGISTER t", "PUT t first");
            alice = Policies.createUser(source.node(1), "alice", "password");
            Policies.add(
                    source.node(1),
                    Acl.allow("alice", Acl.Operation.READ, Acl.Resource.TOPIC, "t"),
                    Acl.allow("bob", Acl.Operation.ALL, Acl.Resource.CLUSTER, Acl.CLUSTER_NAME)
                            .denied());
            setDefaultQuota(source, Optional.of(1e6));
            policy = source.node(1).view().access();
            assertThat(source.cli("backup " + backup + asRoot).succeeded().err())
                    .contains("1 user, 2 ACLs and 1 quota", "no passwords");
            assertThat(source.cli("backup --with-passwords " + backup + asRoot).succeeded().err())
                    .contains("Keep it secret");
        }
    }

    @Test
    void verifiersAreSavedOnlyOnRequestAndPrivately() throws IOException {
        String[] verifiers =
                policy.users().values().stream()
                        .flatMap(user -> user.values().stream())
                        .toArray(String[]::new);
        assertThat(backup.resolve("snapshots/00000001.jsonl"))
                .content()
                .doesNotContain(verifiers)
                .contains("\"policy\":{\"enforced\":true,\"users\":[{\"name\":\"alice\"");
        Path secret = backup.resolve("snapshots/00000002.jsonl");
        assertThat(secret).content().contains(verifiers);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(secret)))
                .isEqualTo("rw-------");
    }

    @Test
    void policyIsInForceBeforeAnyTopicAppears() throws IOException {
        try (var target = withTokens(dir)) {
            var atFinish = new AtomicReference<AccessPolicy>();
            target.cli(
                            "restore " + backup + asRoot,
                            "\"finish\"",
                            () -> atFinish.set(target.node(1).view().access()))
                    .succeeded();
            assertThat(atFinish).hasValue(policy);
            target.run("AUTH " + alice);
            assertThat(target.ask("FETCH t 1 0")).isEqualTo("OK 1 first");
            assertThat(target.ask("PUT t second")).startsWith("ERR FORBIDDEN");
        }
    }

    @Test
    void resumedRestoreKeepsAnOperatorsChanges() throws IOException {
        try (var target = withTokens(dir)) {
            interruptRestore(target, "");
            target.cli("user delete alice --yes" + asRoot).succeeded();
            Policies.remove(target.node(1), policy.acls().toArray(Acl[]::new));
            setDefaultQuota(target, Optional.empty());
            target.cli("cluster retention --keep-age 9d --yes" + asRoot).succeeded();
            ClusterMetadata changed = target.node(1).view();

            target.cli("restore " + backup + asRoot).succeeded();

            assertThat(target.node(1).view().access()).isEqualTo(changed.access());
            assertThat(target.node(1).view().retention()).isEqualTo(changed.retention());
        }
    }

    @Test
    void repeatedRestoreReplacesNoPasswordOrQuota() throws IOException {
        try (var target = withTokens(dir)) {
            interruptRestore(target, "");
            var catalogs = new AtomicInteger();
            UnaryOperator<String> abortWhileVerifying =
                    request -> {
                        if (request.startsWith("CATALOG") && catalogs.incrementAndGet() == 2) {
                            target.cli("restore --abort" + asRoot).succeeded();
                        }
                        return request;
                    };
            assertThat(target.cli("restore " + backup + asRoot, abortWhileVerifying).failedWith(1))
                    .contains("aborted");
            Policies.createUser(target.node(1), "alice", "rotated");
            setDefaultQuota(target, Optional.of(2e6));
            AccessPolicy changed = target.node(1).view().access();

            assertThat(target.cli("restore " + backup + asRoot).succeeded().err())
                    .contains("already had 1 user and 1 quota");

            assertThat(target.node(1).view().access()).isEqualTo(changed);
        }
    }

    @Test
    void restoreWithoutThePolicyIsResumedOnlyAsSuch() throws IOException {
        try (var target = withTokens(dir)) {
            interruptRestore(target, " --skip-access --snapshot 1");
            assertThat(target.cli("restore " + backup + asRoot).failedWith(1))
                    .contains("began with --skip-access");
            target.cli("restore --skip-access " + backup + asRoot).succeeded();
            assertThat(target.node(1).view().access()).isEqualTo(AccessPolicy.NONE);
        }
    }

    @Test
    void restoreThatCannotBeginStoresNoPolicy() throws IOException {
        try (var target = withTokens(dir)) {
            String line = "restore " + backup + asRoot;
            UnaryOperator<String> enlarge =
                    step -> step.replace("\"partitions\":1", "\"partitions\":99999999");
            assertThat(target.cli(line, enlarge).failedWith(1)).contains("--topics-max");
            assertThat(target.node(1).view().access()).isEqualTo(AccessPolicy.NONE);

            // An earlier release does not know the step that checks this.
            target.cli(line, step -> step.replace("\"check\"", "\"unknown\"")).succeeded();
        }
    }

    @Test
    void quotasApplyOnlyAfterTheRestore() throws IOException {
        try (var target = withTokens(dir)) {
            interruptRestore(target, "");
            setDefaultQuota(target, Optional.of(100.0));
            String step = "RESTORE {\"step\":\"abort\",\"backup\":\"" + "x".repeat(300) + "\"}";

            target.run("AUTH " + ROOT.token(), step, step);

            assertThat(target.ask("HELLO")).doesNotContain("\"throttled\":true");
            target.cli("restore " + backup + asRoot).succeeded();
            assertThat(Quotas.policyIn(target.node(1).view()).quotas()).hasSize(1);
        }
    }

    private static void interruptRestore(BackupCluster target, String options) throws IOException {
        UnaryOperator<String> breakLoads = request -> request.startsWith("LOAD") ? "LOAD" : request;
        assertThat(target.cli("restore " + backup + options + asRoot, breakLoads).err())
                .contains("The restore is unfinished");
    }

    private static void setDefaultQuota(BackupCluster cluster, Optional<Double> limit) {
        var quota = new ChangeAccess.Quota("", AccessPolicy.PRODUCE_RATE, limit);
        Policies.apply(cluster.node(1), ChangeAccess.ofQuotas(List.of(quota)));
    }

    @Test
    void usersWithoutPasswordsAreNamed() throws IOException {
        try (var target = withTokens(dir)) {
            assertThat(target.cli("restore --snapshot 1 " + backup + asRoot).succeeded().err())
                    .contains("walrus user create", "alice");
            assertThat(target.node(1).view().access())
                    .isEqualTo(
                            new AccessPolicy(
                                    true, new TreeMap<>(), policy.acls(), policy.quotas()));
        }
    }

    @Test
    void restoreNeverLocksOutItsUser() throws IOException {
        try (var target = withTokens(dir.resolve("data"))) {
            assertThat(target.cli("restore " + backup + asNewAdmin(target, "bob")).failedWith(1))
                    .contains("lock out 'bob'");
            String login = asNewAdmin(target, "alice");
            target.cli("restore " + backup + login).succeeded();
            target.cli("topic list" + login).succeeded();
        }
    }

    @Test
    void openClusterGetsProtectedDataOnlyOnRequest() throws IOException {
        try (var target = new BackupCluster(dir, 1)) {
            assertThat(target.cli("restore " + backup).failedWith(1))
                    .contains("--tokens", "--skip-access");
            assertThat(target.node(1).view().restore()).isEmpty();
            assertThat(target.cli("restore --skip-access " + backup).succeeded().err())
                    .contains("were not restored");
            target.cli("restore --topic t --as u " + backup).succeeded();
            assertThat(target.node(1).view().access()).isEqualTo(AccessPolicy.NONE);
        }
    }

    @Test
    void backupThatMayNotReadThePolicyFailsBeforeItCopies() throws IOException {
        try (var source = withTokens(dir.resolve("data"))) {
            source.run("AUTH " + ROOT.token(), "REGISTER t", "PUT t first");
            String login = asNewAdmin(source, "bob");
            Policies.add(
                    source.node(1),
                    Acl.allow(
                                    "bob",
                                    Acl.Operation.DESCRIBE_CONFIGS,
                                    Acl.Resource.CLUSTER,
                                    Acl.CLUSTER_NAME)
                            .denied());
            var hasCopied = new AtomicBoolean();
            var result =
                    source.cli(
                            "backup " + dir.resolve("backup") + login,
                            "DUMP",
                            () -> hasCopied.set(true));
            assertThat(result.err()).contains("describe-configs");
            assertThat(hasCopied).isFalse();
        }
    }

    @Test
    void olderFeatureLevelIsRefused() throws IOException {
        try (var target = new BackupCluster(dir, 1, draft -> draft.initialFeatureLevel = 9)) {
            assertThat(target.cli("restore " + backup).failedWith(1))
                    .contains("walrus cluster upgrade");
        }
    }

    private String asNewAdmin(BackupCluster cluster, String user) throws IOException {
        String login = Policies.createUser(cluster.node(1), user, "another");
        for (Acl.Resource resource : Acl.Resource.values()) {
            Policies.add(cluster.node(1), Acl.allow(user, Acl.Operation.ALL, resource, "*"));
        }
        return " --token-file " + Files.writeString(dir.resolve(user), login);
    }

    private static BackupCluster withTokens(Path data) throws IOException {
        return new BackupCluster(
                data,
                1,
                draft -> {
                    draft.tokensFile = shared.resolve("tokens").toString();
                    draft.clusterSecret = "secret";
                });
    }
}
