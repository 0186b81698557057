package io.walrus.node.operation.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.cli.access.PolicyCalls;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.client.WalrusClientOptions;
import io.walrus.internal.Policy;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Permission;
import io.walrus.metadata.Acl.Resource;
import io.walrus.metadata.ChangeAccess;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.node.NodeFixture;
import io.walrus.node.Policies;
import io.walrus.node.RawClient;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.LoginChecks;
import io.walrus.node.security.access.Origin;
import io.walrus.node.security.access.PeerSecurity;
import io.walrus.node.security.access.ScramVerifier;
import io.walrus.node.security.access.ScramVerifier.Mechanism;
import io.walrus.node.security.access.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class AccessAdminTest {
    private static final Acl GRANT = Acl.allow("shop", Operation.READ, Resource.TOPIC, "*");

    @Test
    void policyOfManyPagesAndProposalsIsCopiedWhole(@TempDir Path dir) {
        String verifier = ScramVerifier.of(Mechanism.SHA_256, "password").text();
        List<String> names = IntStream.range(1_000, 2_001).mapToObj(i -> "u" + i).toList();
        var policy =
                new Policy(
                        Optional.of(false),
                        names.stream()
                                .map(
                                        name ->
                                                new Policy.User(
                                                        name,
                                                        Optional.empty(),
                                                        Map.of("SCRAM-SHA-256", verifier)))
                                .toList(),
                        names.stream()
                                .map(
                                        name ->
                                                Acl.allow(
                                                        name,
                                                        Operation.READ,
                                                        Resource.GROUP,
                                                        "ö".repeat(600)))
                                .map(PolicyForms::ruleOf)
                                .toList(),
                        names.stream()
                                .map(name -> new Policy.Quota(name, AccessPolicy.PRODUCE_RATE, 0.5))
                                .toList());
        try (NodeFixture node = NodeFixture.start(dir);
                var server =
                        new ServerConnection(
                                new WalrusClientOptions()
                                        .setAddresses("127.0.0.1:" + node.node().clientPort()))) {
            var calls = new PolicyCalls(server::call);
            calls.apply(policy);

            assertThat(calls.read(true)).isEqualTo(policy);
            assertThat(calls.read(false).users())
                    .allMatch(user -> user.verifiers().equals(Map.of("SCRAM-SHA-256", "")));
            assertThat(node.node().view().toString()).doesNotContain(verifier);

            String ada = Policies.createUser(node.node(), "ada", "password");
            Policies.add(
                    node.node(),
                    Acl.allow("ada", Operation.DESCRIBE, Resource.CLUSTER, Acl.CLUSTER_NAME));
            try (RawClient client = node.connect()) {
                client.ask("AUTH " + ada);
                assertThat(client.ask("POLICY {\"part\":\"users\"}")).contains("u1000");
                assertThat(client.ask("POLICY {\"part\":\"users\",\"with_verifiers\":true}"))
                        .startsWith("ERR FORBIDDEN");
                for (String malformed :
                        List.of(
                                "POLSET {\"set\":{\"users\":\"hunter2\"}}",
                                "POLSET hunter2",
                                "POLSET null",
                                "POLICY {}",
                                "POLCHECK []")) {
                    assertThat(client.ask(malformed))
                            .startsWith("ERR BAD_REQUEST")
                            .doesNotContain("hunter2");
                }
            }
        }
    }

    @Test
    void onlyOneOfTwoCreationsSucceedsAndItMayBeResent(@TempDir Path dir) {
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient client = node.connect()) {
            var admin = new AccessAdmin(Policies.metadataOf(node.node()));
            AccessGate gate = AccessGate.trusted();
            String verifier = ScramVerifier.of(Mechanism.SHA_256, "slower").text();
            ChangeAccess slower =
                    ChangeAccess.ofCredentials(
                            List.of(
                                    new ChangeAccess.Credential(
                                            "ada",
                                            "SCRAM-SHA-256",
                                            Optional.of(verifier),
                                            Optional.of(false))));
            ChangeAccess checked =
                    admin.prepare(gate, slower, () -> slower).toCompletableFuture().join();
            String faster =
                    "POLSET {'set':{'users':[{'name':'ada','password':'faster','exists':false,'salt':'MDEyMzQ1Njc4OWFiY2RlZg=='}]}}"
                            .replace('\'', '"');

            assertThat(client.ask(faster)).contains("\"existing\":0");
            assertThatThrownBy(() -> admin.store(gate, checked).toCompletableFuture().join())
                    .hasMessageContaining("another request has created it");
            assertThat(client.ask(faster)).contains("\"existing\":1");
            assertThat(client.ask(faster.replace("faster", "other"))).contains("already exists");
            assertThat(client.ask(faster.replace("MDEy", ""))).contains("a salt must be");
        }
    }

    @Test
    void nodeThatWasBehindRefusesAFormerAdministrator(@TempDir Path dir) {
        try (NodeFixture node = NodeFixture.start(dir)) {
            Policies.add(
                    node.node(),
                    Acl.allow("ada", Operation.ALL, Resource.CLUSTER, Acl.CLUSTER_NAME));
            var known = new AtomicReference<>(AccessPolicy.NONE);
            AccessGate anonymous =
                    new AccessControl(
                                    Tokens::open,
                                    known::get,
                                    AccessControl.Freshness.CURRENT,
                                    () -> PeerSecurity.PROTECTED,
                                    () -> LoginChecks.INLINE)
                            .newGate(Origin.of(""));
            Executor afterCatchingUp =
                    task -> {
                        known.set(node.node().view().access());
                        task.run();
                    };
            var admin =
                    new AccessAdmin(
                            Policies.metadataOf(node.node()), AccessGate::control, afterCatchingUp);
            ChangeAccess change = ChangeAccess.ofAcls(List.of(GRANT), List.of());

            assertThatThrownBy(() -> admin.change(anonymous, change).toCompletableFuture().join())
                    .hasMessageContaining("not allowed");
        }
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void onlyTheOwnerCanReadStoredVerifiers(@TempDir Path dir) throws IOException {
        NodeFixture.start(dir).close();
        List<Path> holders;
        try (Stream<Path> paths = Files.walk(dir)) {
            Path vote = paths.filter(path -> path.endsWith("vote")).findAny().orElseThrow();
            holders = List.of(vote.resolveSibling("log"), vote.resolveSibling("snapshots"));
        }
        for (Path holder : holders) {
            assertThat(Files.getPosixFilePermissions(holder)).hasSize(3);
            // Earlier releases used the default permissions.
            Files.setPosixFilePermissions(holder, PosixFilePermissions.fromString("rwxr-xr-x"));
        }

        NodeFixture.start(dir).close();

        for (Path holder : holders) {
            assertThat(Files.getPosixFilePermissions(holder)).hasSize(3);
        }
    }

    @Test
    void largeChangeStoresDenialsBeforeGrants() {
        var acls = new ArrayList<>(List.of(GRANT));
        for (int i = 0; i < 500; i++) {
            acls.add(
                    Acl.allow("shop", Operation.READ, Resource.TOPIC, i + "\1".repeat(1_000))
                            .denied());
        }
        List<ChangeAccess> parts = ChangeParts.split(ChangeAccess.ofAcls(acls, List.of()));

        assertThat(parts)
                .allMatch(part -> new MetadataCodec().encode("command", part).length < 1_000_000);
        assertThat(parts).flatMap(ChangeAccess::added).hasSameSizeAs(acls).endsWith(GRANT);
    }

    @Test
    void passwordsNeedTlsBetweenMachines() {
        Map<Integer, String> remote = Map.of(1, "a.invalid:1", 2, "b.invalid:1");
        assertThat(
                        PeerSecurity.exposed(
                                1,
                                Map.of(1, "127.0.0.2:1", 2, "[::1]:1", 3, "localhost:1"),
                                id -> false))
                .isEmpty();
        assertThat(PeerSecurity.exposed(1, remote, id -> id == 2)).isEmpty();
        var control =
                new AccessControl(
                        Tokens::open,
                        () -> AccessPolicy.NONE,
                        AccessControl.Freshness.CURRENT,
                        () -> new PeerSecurity(true, PeerSecurity.exposed(1, remote, id -> false)),
                        () -> LoginChecks.INLINE);

        assertThatThrownBy(
                        () ->
                                ChangeRules.checked(
                                        credential(
                                                Optional.of(
                                                        ScramVerifier.of(Mechanism.SHA_256, "p")
                                                                .text())),
                                        control))
                .hasMessageContainingAll("node 2", "--raft-tls required");
        assertThat(ChangeRules.checked(credential(Optional.empty()), control).credentials())
                .hasSize(1);
    }

    @Test
    void aclsThatKafkaAcceptsAreStoredUnchanged() {
        var acl =
                new Acl(
                        "Group:ops",
                        "localhost",
                        Resource.TOPIC,
                        Acl.Pattern.PREFIXED,
                        "a b*",
                        Operation.CLUSTER_ACTION,
                        Permission.ALLOW);

        assertThat(
                        ChangeRules.checked(
                                        ChangeAccess.ofAcls(List.of(acl), List.of()),
                                        AccessControl.of(Tokens::open))
                                .added())
                .containsExactly(acl);
    }

    private static ChangeAccess credential(Optional<String> verifier) {
        return ChangeAccess.ofCredentials(
                List.of(new ChangeAccess.Credential("ada", "SCRAM-SHA-256", verifier)));
    }
}
