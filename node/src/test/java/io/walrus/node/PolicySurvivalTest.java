package io.walrus.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.ChangeAccess;
import io.walrus.metadata.raft.RaftMetadata;
import io.walrus.node.storage.directory.ClusterRecovery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users, ACLs and quotas stay in force whatever happens to the nodes. */
@Tag("slow")
final class PolicySurvivalTest {
    @Test
    void policySurvivesAFailoverASnapshotAndARecovery(@TempDir Path dir) throws IOException {
        String alice;
        AccessPolicy policy;
        NodeOptions survivor;
        try (var nodes = ThreeNodes.start(dir, draft -> draft.clusterSecret = "secret")) {
            await().until(
                            () ->
                                    Stream.of(1, 2, 3)
                                            .allMatch(
                                                    id ->
                                                            nodes.node(id)
                                                                            .raftStatus()
                                                                            .voters()
                                                                            .size()
                                                                    == 3));
            int leader = await().until(() -> nodes.node(1).raftStatus().leader(), id -> id > 0);
            int other = leader % 3 + 1;
            alice = Policies.createUser(nodes.node(leader), "alice", "password");
            Policies.add(nodes.node(leader), allowing("shop*"), allowing("shop-private").denied());

            nodes.stopAtOnce(leader);
            var quota =
                    ChangeAccess.ofQuotas(
                            List.of(
                                    new ChangeAccess.Quota(
                                            "alice", AccessPolicy.PRODUCE_RATE, Optional.of(1e6))));
            await().untilAsserted(() -> Policies.apply(nodes.node(other), quota));
            policy = nodes.node(other).view().access();
            assertInForce(nodes.node(other), policy, alice);

            ((RaftMetadata) nodes.node(other).metadata()).snapshot().toCompletableFuture().join();
            nodes.startAgain(leader);
            assertInForce(nodes.node(leader), policy, alice);
            nodes.stopAtOnce(other);
            nodes.startAgain(other);
            assertInForce(nodes.node(other), policy, alice);
            survivor = nodes.node(other).options();
        }

        try (var recovery = ClusterRecovery.open(survivor.directory())) {
            recovery.apply();
        }
        try (var alone =
                NodeFixture.start(
                        survivor.directory(),
                        draft -> {
                            draft.nodeId = survivor.nodeId();
                            draft.raftPort = survivor.raftPort();
                            draft.clusterSecret = "secret";
                        })) {
            assertInForce(alone.node(), policy, alice);
        }
    }

    private static Acl allowing(String topics) {
        return Acl.allow("alice", Acl.Operation.ALL, Acl.Resource.TOPIC, topics);
    }

    private static void assertInForce(WalrusNode node, AccessPolicy policy, String login) {
        try (var client = RawClient.connect(node.clientPort())) {
            assertThat(client.ask("REGISTER shop")).startsWith("ERR UNAUTHORIZED");
            assertThat(client.ask("AUTH " + login)).isEqualTo("OK");
            await().untilAsserted(() -> assertThat(client.ask("REGISTER shop")).isEqualTo("OK"));
            assertThat(client.ask("REGISTER shop-private")).startsWith("ERR FORBIDDEN");
        }
        await().until(() -> node.view().access().equals(policy));
    }
}
