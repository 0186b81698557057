package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.ChangeAccess;
import io.walrus.metadata.Outcome;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.task.Stages;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * An administrator who adds and removes users, each with an ACL and a quota, during the faults. In
 * the end, every node must have each acknowledged change, and any other whole or not at all.
 */
final class PolicyChanges {
    private final Cluster cluster;
    private final List<String> users = new ArrayList<>();
    private final NavigableSet<String> added = new TreeSet<>();
    private final Set<String> removed = new TreeSet<>();

    PolicyChanges(Clients clients) {
        this.cluster = clients.cluster;
        clients.repeat(1_500, this::change);
    }

    /** Does not wait, because a node that is killed never answers. */
    private Future<?> change() {
        if (!added.isEmpty() && cluster.time.chance(0.3)) {
            String user = added.first();
            added.remove(user);
            propose(changeOf(user, false), () -> removed.add(user));
        } else {
            String user = "user" + users.size();
            users.add(user);
            propose(changeOf(user, true), () -> added.add(user));
        }
        return Future.succeededFuture();
    }

    private void propose(ChangeAccess change, Runnable acknowledged) {
        Consumer<Outcome> answered =
                outcome -> {
                    if (outcome.isApplied()) {
                        acknowledged.run();
                    }
                };
        List<Node> nodes = cluster.serving();
        if (!nodes.isEmpty()) {
            Node node = cluster.time.oneOf(nodes);
            node.process()
                    .run(
                            () ->
                                    Stages.onSuccess(
                                            Upgrades.guard(node.member()).propose(change),
                                            answered));
        }
    }

    private static ChangeAccess changeOf(String user, boolean exists) {
        var acl = List.of(Acl.allow(user, Acl.Operation.READ, Acl.Resource.TOPIC, user));
        return new ChangeAccess(
                exists ? acl : List.of(),
                acl,
                List.of(
                        new ChangeAccess.Credential(
                                user,
                                "SCRAM-SHA-256",
                                exists ? Optional.of("verifier") : Optional.empty())),
                List.of(
                        new ChangeAccess.Quota(
                                user,
                                AccessPolicy.PRODUCE_RATE,
                                exists ? Optional.of(1e6) : Optional.empty())),
                Optional.empty());
    }

    /**
     * Call it when the cluster has converged.
     *
     * @param others what other administrators have set
     */
    void check(AccessPolicy others) {
        Set<String> stored = cluster.consensus.state().access().users().keySet();
        AccessPolicy expected = others;
        for (String user : users) {
            expected =
                    expected.with(
                            changeOf(
                                    user,
                                    added.contains(user)
                                            || (stored.contains(user) && !removed.contains(user))));
        }
        for (Node node : cluster.serving()) {
            AccessPolicy found = node.member().view().access();
            if (!found.equals(expected)) {
                cluster.time.fail(
                        "node %d has %s with %s, expected %s"
                                .formatted(
                                        node.id(),
                                        found,
                                        found.users().keySet(),
                                        expected.users().keySet()));
            }
        }
    }
}
