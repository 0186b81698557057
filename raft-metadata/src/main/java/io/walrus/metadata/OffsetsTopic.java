package io.walrus.metadata;

/** Identifies the internal topic that stores the committed offsets of Kafka consumer groups. */
public final class OffsetsTopic {

    /** The reserved name of the topic. */
    public static final String NAME = "__consumer_offsets";

    private OffsetsTopic() {}

    /** Returns whether the name is that of the topic or of one of its partitions. */
    public static boolean isOne(String topic) {
        return topic.startsWith(NAME) && TopicName.topicOf(topic).equals(NAME);
    }
}
