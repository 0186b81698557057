package io.walrus.node.adapter.kafka.api;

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
public interface KafkaRights {
    AccessGate gate();

    /** Whether it may fetch from the topic and commit offsets for it. */
    boolean mayRead(String topic);

    boolean mayWrite(String topic);

    /** Whether it may create, configure, trim and delete the topic. */
    boolean mayAdminister(String topic);

    /** Whether it has the admin right on every topic. */
    boolean mayAdministerAll();

    /** Whether it may use a transactional id, and thereby fence its holder. */
    boolean mayUseTransactionalId(String id);

    /** Whether it has any right on the topic, which corresponds to Kafka's Describe. */
    default boolean mayDescribe(String topic) {
        return mayRead(topic) || mayWrite(topic) || mayAdminister(topic);
    }
}
