package io.walrus.metadata;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Identifies the topic that stores the state of a group. Its name has the reserved form {@code
 * __group.<topicId>.<group>}.
 *
 * @param topicId the id of the topic that the group reads; because it is an id, a recreated topic
 *     starts without groups
 * @param group the name of the group
 */
public record GroupTopic(long topicId, String group) {

    /** The start of every such name. */
    public static final String PREFIX = "__group.";

    /**
     * The setting of such a topic that says through which protocol the group was created. From
     * {@link FeatureLevel#RESILIENCE} on, a new topic has {@link #NATIVE} until the Kafka port
     * changes that. Older ones may lack the setting.
     */
    public static final String ORIGIN = "walrus.group.origin";

    /** The {@link #ORIGIN} of a group that was not created by a Kafka client. */
    public static final String NATIVE = "native";

    static final Pattern NAME = Pattern.compile("__group\\.(\\d{1,18})\\.(.+)");

    /** Parses a topic name, and returns empty if it is not the name of a group's topic. */
    public static Optional<GroupTopic> of(String topic) {
        if (!isOne(topic)) {
            return Optional.empty();
        }
        Matcher name = NAME.matcher(topic);
        return name.matches()
                ? Optional.of(new GroupTopic(Long.parseLong(name.group(1)), name.group(2)))
                : Optional.empty();
    }

    /** Returns whether the name is that of a topic that stores a group's state. */
    public static boolean isOne(String topic) {
        return TopicKind.of(topic) == TopicKind.GROUP_STATE;
    }

    /** Returns the names of the topics that hold the state of a group, in order. */
    public static Stream<String> allIn(ClusterMetadata view) {
        return withPrefix(view, PREFIX).filter(GroupTopic::isOne);
    }

    /** Returns the names of the groups that have their state in a partition, in order. */
    public static Stream<String> namesIn(ClusterMetadata view, long topicId) {
        return withPrefix(view, new GroupTopic(topicId, "").name())
                .flatMap(name -> of(name).stream())
                .map(GroupTopic::group);
    }

    private static Stream<String> withPrefix(ClusterMetadata view, String prefix) {
        return view.topics().subMap(prefix, prefix + Character.MAX_VALUE).keySet().stream();
    }

    /** Returns the name of the topic that stores the group's state. */
    public String name() {
        return PREFIX + topicId + "." + group;
    }
}
