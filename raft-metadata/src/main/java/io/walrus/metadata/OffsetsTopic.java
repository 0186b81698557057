package io.walrus.metadata;

/** Identifies the internal topic that stores the committed offsets of Kafka consumer groups. */
public final class OffsetsTopic {

    /**
     * The name of the topic. It has the form of a {@link GroupTopic}, which clients cannot create,
     * with an id that no topic has. Kafka's name for it may already belong to a user's topic.
     */
    public static final String NAME = "__group.0.kafka-offsets";

    private OffsetsTopic() {}

    /** Returns whether the name is that of the topic or of one of its partitions. */
    public static boolean isOne(String topic) {
        return TopicKind.of(topic) == TopicKind.KAFKA_OFFSETS;
    }
}
