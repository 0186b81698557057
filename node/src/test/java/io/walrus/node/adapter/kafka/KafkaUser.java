package io.walrus.node.adapter.kafka;

import static io.walrus.metadata.Acl.Resource.CLUSTER;

import io.walrus.metadata.Acl;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.Policies;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;

/** A new user on a cluster of {@link #NODES} nodes. Each change returns once all nodes apply it. */
final class KafkaUser {
    static final int NODES = 2;
    private static final AtomicInteger NUMBERS = new AtomicInteger();
    private static final String PASSWORD = "a-long-password";

    /** Also names the user's own topic, group and transactional id. */
    final String name = "team" + NUMBERS.incrementAndGet();

    private final KafkaCluster cluster;

    KafkaUser(KafkaCluster cluster) {
        this.cluster = cluster;
        setPassword(PASSWORD);
    }

    void setPassword(String password) {
        Policies.createUser(cluster.node(1), name, password);
        awaitAllNodes();
    }

    /** Returns an ACL on the user's own resource, or on the cluster. */
    Acl acl(Acl.Operation operation, Acl.Resource resource) {
        return Acl.allow(name, operation, resource, resource == CLUSTER ? Acl.CLUSTER_NAME : name);
    }

    void allow(Acl.Resource resource, Acl.Operation... operations) {
        change(
                Arrays.stream(operations).map(operation -> acl(operation, resource)).toList(),
                List.of());
    }

    void revoke(Acl.Resource resource, Acl.Operation operation) {
        change(List.of(), List.of(acl(operation, resource)));
    }

    void change(List<Acl> added, List<Acl> removed) {
        Policies.apply(cluster.node(1), ChangeAccess.ofAcls(added, removed));
        awaitAllNodes();
    }

    private void awaitAllNodes() {
        Policies.caughtUp(cluster.node(NODES));
    }

    /** Adds the login to the settings of one of Kafka's clients. */
    Object[] with(Object... settings) {
        String login =
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\";"
                        .formatted(name, PASSWORD);
        return Stream.concat(
                        Stream.of(
                                "security.protocol",
                                "SASL_PLAINTEXT",
                                "sasl.mechanism",
                                "PLAIN",
                                "sasl.jaas.config",
                                login),
                        Arrays.stream(settings))
                .toArray();
    }

    RawKafkaClient connect(int node) throws IOException {
        return cluster.connect(node).logIn(name, PASSWORD);
    }

    /** Connects to the coordinator of the user's group once that answers. */
    RawKafkaClient connectToCoordinator() throws Exception {
        Admin admin = cluster.admin(with());
        admin.listConsumerGroupOffsets(name).all().get();
        var find = new FindCoordinatorRequestData().setKey(name);
        return connect(connect(1).call(find, 3, FindCoordinatorResponseData.class).nodeId());
    }
}
