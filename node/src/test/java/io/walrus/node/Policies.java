package io.walrus.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.PasswordToken;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.ChangeAccess;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.node.security.access.ScramVerifier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;

/** Sets up users, ACLs and quotas through a node's metadata service. */
public final class Policies {
    private Policies() {}

    /** Returns once this node applies the change. Other nodes may apply it later. */
    public static void apply(WalrusNode node, ChangeAccess change) {
        assertThat(node.metadata().propose(change).toCompletableFuture().join())
                .isInstanceOf(Outcome.Applied.class);
    }

    /** Returns the policy once the node has applied every earlier change. */
    public static AccessPolicy caughtUp(WalrusNode node) {
        Awaitility.await()
                .pollDelay(Duration.ZERO)
                .until(() -> node.metadata().catchUp().toCompletableFuture().get());
        return node.metadata().view().access();
    }

    public static MetadataService metadataOf(WalrusNode node) {
        return node.metadata();
    }

    public static void add(WalrusNode node, Acl... acls) {
        apply(node, ChangeAccess.ofAcls(List.of(acls), List.of()));
    }

    public static void remove(WalrusNode node, Acl... acls) {
        apply(node, ChangeAccess.ofAcls(List.of(), List.of(acls)));
    }

    /** Creates a user, makes the cluster require logins, and returns the user's token for AUTH. */
    public static String createUser(WalrusNode node, String user, String password) {
        var credentials = new ArrayList<ChangeAccess.Credential>();
        for (ScramVerifier.Mechanism mechanism : ScramVerifier.Mechanism.values()) {
            String verifier = ScramVerifier.of(mechanism, password).text();
            credentials.add(
                    new ChangeAccess.Credential(user, mechanism.saslName(), Optional.of(verifier)));
        }
        apply(node, ChangeAccess.ofCredentials(credentials).enforcing(true));
        return new PasswordToken(user, password).text();
    }
}
