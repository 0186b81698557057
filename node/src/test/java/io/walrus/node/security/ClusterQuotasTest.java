package io.walrus.node.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.NodeFixture;
import io.walrus.node.Policies;
import io.walrus.node.RawClient;
import io.walrus.node.junit.WalrusExtension;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ClusterQuotasTest {
    @RegisterExtension
    static final WalrusExtension NODES =
            WalrusExtension.nodes(2)
                    .with(draft -> draft.clusterSecret = "a secret that only these nodes know");

    /** Each node lets one entry pass, so a second charge for forwarding it would block the test. */
    @Test
    void onlyTheClientsNodeChargesTheUserWhoLoggedIn() {
        NodeFixture.await(NODES.client().register("events"));
        String auth = "AUTH " + Policies.createUser(NODES.node(1), "alice", "password");
        Policies.add(NODES.node(1), Acl.allow("alice", Acl.Operation.ALL, Acl.Resource.TOPIC, "*"));
        setDefault(Optional.of(1.0));
        Awaitility.await().until(() -> !Policies.caughtUp(NODES.node(2)).quotas().isEmpty());
        byte[] requests = RawClient.frames(auth, "PUT events " + "x".repeat(1_000));

        for (int id = 1; id <= 2; id++) {
            try (RawClient client = connect(id).sendBytes(requests)) {
                assertThat(List.of(client.receive(), client.receive())).containsOnly("OK");
            }
        }
        try (RawClient again = connect(1).sendBytes(requests);
                RawClient asking = connect(1)) {
            asking.ask(auth);
            Awaitility.await().until(() -> asking.ask("HELLO").contains("throttled"));
            assertThat(NodeFixture.await(NODES.client().offsets("events")).end()).isEqualTo(2);
            setDefault(Optional.empty());
            assertThat(List.of(again.receive(), again.receive())).containsOnly("OK");
        }
    }

    private static RawClient connect(int id) {
        return RawClient.connect(NODES.node(id).clientPort());
    }

    private static void setDefault(Optional<Double> rate) {
        var quota =
                new ChangeAccess.Quota(AccessPolicy.DEFAULT_USER, AccessPolicy.PRODUCE_RATE, rate);
        Policies.apply(NODES.node(1), ChangeAccess.ofQuotas(List.of(quota)));
    }
}
