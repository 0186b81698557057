package io.walrus.node.adapter.kafka.api;

import io.walrus.metadata.Acl.Operation;
import io.walrus.node.security.access.AccessGate;

/**
 * What a connection may do, by the tokens file that is currently in force. Rights belong to a whole
 * topic, so the methods take Kafka's name of a topic. Any thread may call them.
 *
 * <p>Any token may describe the cluster, its brokers and its quorum. ElectLeaders requires the
 * {@code admin} right on all topics.
 *
 * <p>A token needs the {@code read} right on a topic to commit its offsets, and to subscribe to it.
 * Tokens have no rights on groups, so a token needs its right on all topics of a group: those to
 * which its members subscribe, and those in which it has committed or pending offsets.
 *
 * <p>Any valid token may use a group that has no topics. Deleting a group's offsets in one topic
 * needs the admin right on that topic only. ListConfigResources needs the admin right on every
 * topic.
 */
public final class KafkaRights {
    private final AccessGate gate;

    public KafkaRights(AccessGate gate) {
        this.gate = gate;
    }

    public AccessGate gate() {
        return gate;
    }

    /** Whether it may fetch from the topic and commit offsets for it. */
    public boolean mayRead(String topic) {
        return gate.mayOnTopic(Operation.READ, topic);
    }

    public boolean mayWrite(String topic) {
        return gate.mayOnTopic(Operation.WRITE, topic);
    }

    /** Whether it may create, configure, trim and delete the topic. */
    public boolean mayAdminister(String topic) {
        return gate.mayOnTopic(Operation.ALTER, topic);
    }

    /** Whether it has the admin right on every topic. */
    public boolean mayAdministerAll() {
        return gate.mayAdministerAll();
    }

    /** Whether it may use a transactional id, and thereby fence its holder. */
    public boolean mayUseTransactionalId(String id) {
        return gate.mayUseTransactionalId(id);
    }

    /** Whether it has any right on the topic, which corresponds to Kafka's Describe. */
    public boolean mayDescribe(String topic) {
        return mayRead(topic) || mayWrite(topic) || mayAdminister(topic);
    }
}
