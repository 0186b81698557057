package io.walrus.metadata;

/**
 * Validates topic names. A name consists of 1 to 249 characters from {@code [A-Za-z0-9._-]}, and
 * must not be {@code .} or {@code ..}. Partition 0 of a topic is stored under the topic's name, and
 * any other partition under a name such as {@code orders@3}.
 */
public final class TopicName {
    /** The maximum length of a name, in ASCII characters. */
    public static final int TOPIC_LENGTH_MAX = 249;

    /**
     * The maximum length of a cursor's name, and of a topic's below {@link FeatureLevel#RECORDS}.
     */
    public static final int LENGTH_MAX = 128;

    /** The maximum number of partitions of a topic. */
    public static final int PARTITIONS_MAX = 10_000;

    private static final char SEPARATOR = '@';

    private TopicName() {}

    /** Returns whether the name is valid. The length is checked before the characters. */
    public static boolean isValid(String name) {
        if (name.isEmpty()
                || name.length() > TOPIC_LENGTH_MAX
                || name.equals(".")
                || name.equals("..")) {
            return false;
        }
        return name.chars().allMatch(TopicName::isAllowed);
    }

    /** Returns the name under which a partition of the topic is stored. */
    public static String ofPartition(String topic, int partition) {
        return partition == 0 ? topic : topic + SEPARATOR + partition;
    }

    /** Returns the name of the topic that a stored partition belongs to. */
    public static String topicOf(String storedName) {
        int at = storedName.indexOf(SEPARATOR);
        return at < 0 ? storedName : storedName.substring(0, at);
    }

    static int partitionOf(String storedName) {
        int at = storedName.indexOf(SEPARATOR);
        return at < 0 ? 0 : Integer.parseInt(storedName, at + 1, storedName.length(), 10);
    }

    static boolean isValidForCursor(String name) {
        return name.length() <= LENGTH_MAX && isValid(name);
    }

    /** The feature level that the creation of a topic with this name requires. */
    static int featureLevel(String name) {
        if (name.length() > LENGTH_MAX && isValid(name)) {
            return FeatureLevel.RECORDS;
        }
        return TopicKind.of(name).featureLevel();
    }

    private static boolean isAllowed(int c) {
        return ('a' <= c && c <= 'z')
                || ('A' <= c && c <= 'Z')
                || ('0' <= c && c <= '9')
                || c == '.'
                || c == '_'
                || c == '-';
    }
}
