package io.walrus.node.topic;

import static io.walrus.metadata.TopicSettings.CLEANUP_POLICY;
import static io.walrus.metadata.TopicSettings.COMPACTION_ENABLED;
import static io.walrus.metadata.TopicSettings.COMPACTION_LAG_MILLIS_MAX;
import static io.walrus.metadata.TopicSettings.COMPACTION_LAG_MILLIS_MIN;

import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.PartitionCommand.ChangeSettings;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Turns the settings that a client asks for into those that are stored, for both protocols. Only
 * this class decides whether a topic gets {@link TopicSettings#COMPACTION_ENABLED}.
 *
 * <p>Every method throws an {@link IllegalArgumentException} for settings that contradict each
 * other or exceed a limit.
 */
public final class SettingsChange {

    private SettingsChange() {}

    /** Returns the settings to store for a new topic. */
    public static SortedMap<String, String> ofNewTopic(Map<String, String> wanted) {
        return stored(Map.of(), wanted, false);
    }

    /**
     * Returns the commands that replace a topic's settings and rule for a Kafka client. A topic
     * that had the policy {@code compact} without being compacted remains so, because tools repeat
     * their configs on their own.
     */
    public static List<MetadataCommand> replacing(
            TopicMetadata topic, Map<String, String> wanted, Optional<RetentionRule> rule) {
        return commands(topic, stored(topic.settings(), wanted, false), rule);
    }

    /** Returns the commands for CONFIG, in which the policy {@code compact} is an opt-in. */
    static List<MetadataCommand> editing(TopicMetadata topic, Map<String, String> edits) {
        Map<String, String> wanted = new TreeMap<>(topic.settings());
        wanted.putAll(edits);
        edits.keySet().forEach(name -> wanted.remove(name, ""));
        Optional<RetentionRule> rule = topic.retention();
        boolean optsIn = TopicSettings.isCompacted(edits);
        if (optsIn && TopicSettings.isCompacted(topic.settings())) {
            wanted.put(CLEANUP_POLICY, topic.settings().get(CLEANUP_POLICY));
        } else if (optsIn && rule.filter(RetentionRule::isLimited).isPresent()) {
            wanted.put(CLEANUP_POLICY, "compact,delete");
        } else if (optsIn && rule.isEmpty()) {
            // The cluster's rule would remove the only record of a key that is rarely written.
            rule = Optional.of(RetentionRule.EVERYTHING);
        }
        return commands(topic, stored(topic.settings(), wanted, optsIn), rule);
    }

    private static SortedMap<String, String> stored(
            Map<String, String> current, Map<String, String> wanted, boolean optsIn) {
        checkLags(current, wanted);
        SortedMap<String, String> stored = new TreeMap<>(wanted);
        stored.remove(COMPACTION_ENABLED);
        if (TopicSettings.isCompacted(wanted) && (optsIn || !TopicSettings.awaitsOptIn(current))) {
            stored.put(COMPACTION_ENABLED, "true");
        }
        return TopicSettings.checked(stored);
    }

    /** Version 0.2.0 accepted conflicting lags, and they must not block other changes. */
    private static void checkLags(Map<String, String> current, Map<String, String> wanted) {
        long min = TopicSettings.number(wanted, COMPACTION_LAG_MILLIS_MIN, 0);
        long max = TopicSettings.number(wanted, COMPACTION_LAG_MILLIS_MAX, Long.MAX_VALUE);
        boolean isChanged =
                List.of(COMPACTION_LAG_MILLIS_MIN, COMPACTION_LAG_MILLIS_MAX).stream()
                        .anyMatch(name -> !Objects.equals(current.get(name), wanted.get(name)));
        if (isChanged && min > max) {
            throw new IllegalArgumentException(
                    "the minimum compaction lag must not exceed the maximum, got %s=%d and %s=%d"
                            .formatted(
                                    COMPACTION_LAG_MILLIS_MIN,
                                    min,
                                    COMPACTION_LAG_MILLIS_MAX,
                                    max));
        }
    }

    /**
     * The rule changes first, so that a topic never looks compacted while it can lose records. The
     * exception is {@code unread} without a limit, which removes what has been read unless the
     * topic is only compacted.
     */
    private static List<MetadataCommand> commands(
            TopicMetadata topic, SortedMap<String, String> stored, Optional<RetentionRule> rule) {
        List<MetadataCommand> commands = new ArrayList<>();
        SortedSet<String> removed = new TreeSet<>(topic.settings().keySet());
        removed.removeAll(stored.keySet());
        SortedMap<String, String> set = new TreeMap<>(stored);
        set.entrySet().removeAll(topic.settings().entrySet());
        if (!set.isEmpty() || !removed.isEmpty()) {
            commands.add(new ChangeSettings(topic.name(), topic.id(), set, removed));
        }
        if (!rule.equals(topic.retention())) {
            boolean isLast = rule.filter(own -> own.unread() && !own.isLimited()).isPresent();
            commands.add(
                    isLast ? commands.size() : 0,
                    new MetadataCommand.SetRetention(topic.name(), topic.id(), rule));
        }
        return commands;
    }
}
