package io.walrus.internal;

import io.walrus.protocol.TopicName;
import java.util.function.Predicate;

/**
 * Keeps a group that was restored under another topic's name out of the original's dead letters.
 */
public final class RenamedGroup {

    /**
     * A setting of the topic with the group's state: the last segment that was written under the
     * old name. A dead-letter topic that is chosen after the restore is in a later segment.
     */
    public static final String LAST_SEGMENT = "walrus.renamed.segment";

    private RenamedGroup() {}

    /** Returns the first free default name, unless the old name was not a default. */
    public static String deadLetters(
            String old, String topic, String group, Predicate<String> isTaken) {
        String suffix = "." + group + ".dead";
        if (!old.endsWith(suffix)) {
            return old;
        }
        String name = joined(topic, suffix);
        for (int number = 2; isTaken.test(name); number++) {
            name = joined(topic, "." + number + suffix);
        }
        return name;
    }

    private static String joined(String topic, String suffix) {
        int room = TopicName.TOPIC_LENGTH_MAX - suffix.length();
        return topic.substring(0, Math.min(topic.length(), room)) + suffix;
    }
}
