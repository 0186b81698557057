package io.walrus.node.kafka.api;

/**
 * What a connection may do, by the tokens file that is currently in force. Rights belong to a whole
 * topic, so the methods take Kafka's name of a topic. Any thread may call them.
 */
public interface KafkaRights {

    /** Whether it may fetch from the topic and commit offsets for it. */
    boolean mayRead(String topic);

    boolean mayWrite(String topic);

    /** Whether it may create, configure, trim and delete the topic. */
    boolean mayAdminister(String topic);

    /** Whether it has the admin right on every topic. */
    boolean mayAdministerAll();

    /** Whether it has any right on the topic, which corresponds to Kafka's Describe. */
    default boolean mayDescribe(String topic) {
        return mayRead(topic) || mayWrite(topic) || mayAdminister(topic);
    }
}
