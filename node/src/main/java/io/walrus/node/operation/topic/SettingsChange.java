package io.walrus.node.operation.topic;

import static io.walrus.metadata.RetentionRule.NEUTRAL;
import static io.walrus.metadata.TopicSettings.CLEANUP_POLICY;
import static io.walrus.metadata.TopicSettings.COMPACTION_ENABLED;
import static io.walrus.metadata.TopicSettings.COMPACTION_LAG_MILLIS_MAX;
import static io.walrus.metadata.TopicSettings.COMPACTION_LAG_MILLIS_MIN;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.PartitionCommand.ChangeSettings;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.protocol.internal.TopicOption;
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
 * <p>Turning one kind of removal off never starts another, neither in the result nor between two of
 * the returned commands.
 *
 * <p>Every method throws an {@link IllegalArgumentException} for settings that contradict each
 * other or exceed a limit.
 */
public final class SettingsChange {

    /**
     * Holds compaction back for the slowest reader, but removes read entries from any other topic.
     */
    private static final RetentionRule UNREAD = new RetentionRule(0, 0, 0, true);

    private static final long LOCAL_MILLIS_DEFAULT = 3_600_000;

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
            ClusterMetadata view,
            TopicMetadata topic,
            Map<String, String> wanted,
            Optional<RetentionRule> rule) {
        SortedMap<String, String> stored = stored(topic.settings(), wanted, false);
        boolean holdsCompactionBack =
                TopicSettings.isCompactionEnabled(topic.settings())
                        && TopicSettings.isCompactionEnabled(stored)
                        && view.retentionOf(topic).unread();
        if (holdsCompactionBack
                && !rule.equals(topic.retention())
                && !rule.orElse(view.retention()).isLimited()) {
            // Version 0.3.0 removes read records under the policy compact,delete.
            boolean isSafe =
                    TopicSettings.isOnlyCompacted(stored)
                            || view.featureLevel() >= FeatureLevel.SAFEGUARDS;
            return commands(view, topic, stored, Optional.of(isSafe ? UNREAD : NEUTRAL));
        }
        return commands(view, topic, stored, rule);
    }

    /** Returns a topic's own rule, without the placeholder that an interrupted change can leave. */
    public static Optional<RetentionRule> ownRuleOf(TopicMetadata topic) {
        return topic.retention().map(rule -> rule.meantFor(topic.settings()));
    }

    /** Returns the commands for KEEP. A compacted topic never gets the cluster's limits from it. */
    public static List<MetadataCommand> keeping(
            ClusterMetadata view, TopicMetadata topic, Optional<RetentionRule> rule) {
        if (!TopicSettings.isCompactionEnabled(topic.settings())) {
            return List.of(setting(topic, rule));
        }
        RetentionRule own =
                rule.orElse(view.retentionOf(topic).unread() ? UNREAD : RetentionRule.EVERYTHING);
        var settings = new TreeMap<>(topic.settings());
        if (own.equals(UNREAD)) {
            // Version 0.3.0 removes read records under the policy compact,delete.
            settings.put(CLEANUP_POLICY, "compact");
        }
        return commands(view, topic, settings, Optional.of(own));
    }

    /** Returns the commands for CONFIG, in which the policy {@code compact} is an opt-in. */
    public static List<MetadataCommand> editing(
            ClusterMetadata view, TopicMetadata topic, Map<String, String> edits) {
        Edited next = edit(topic.settings(), topic.retention(), edits);
        return commands(view, topic, next.settings(), next.rule());
    }

    /** Returns a new topic as CONFIG would leave it, given its settings as the edits. */
    static NewTopic edited(NewTopic asked) {
        Edited next = edit(Map.of(), asked.retention(), asked.settings());
        return new NewTopic(
                asked.name(),
                asked.partitions(),
                asked.replicas(),
                next.rule(),
                next.settings(),
                asked.assigned(),
                asked.user());
    }

    private record Edited(SortedMap<String, String> settings, Optional<RetentionRule> rule) {}

    private static Edited edit(
            Map<String, String> current,
            Optional<RetentionRule> retention,
            Map<String, String> edits) {
        Map<String, String> wanted = new TreeMap<>(current);
        wanted.putAll(edits);
        if ("true".equals(edits.get(TopicSettings.REMOTE_STORAGE))) {
            startTiering(wanted);
        }
        edits.keySet().forEach(name -> wanted.remove(name, ""));
        Optional<RetentionRule> own = retention.map(set -> set.meantFor(current));
        Optional<RetentionRule> rule = TopicSettings.isCompacted(wanted) ? retention : own;
        boolean optsIn = TopicSettings.isCompacted(edits);
        if (optsIn && TopicSettings.isCompacted(current)) {
            wanted.put(CLEANUP_POLICY, current.get(CLEANUP_POLICY));
        } else if (optsIn && own.filter(RetentionRule::isLimited).isPresent()) {
            wanted.put(CLEANUP_POLICY, "compact,delete");
        } else if (optsIn && rule.isEmpty()) {
            // The cluster's rule would remove the only record of a key that is rarely written.
            rule = Optional.of(RetentionRule.EVERYTHING);
        }
        return new Edited(stored(current, wanted, optsIn), rule);
    }

    private static void startTiering(Map<String, String> wanted) {
        wanted.remove(TopicSettings.REMOTE_COPY_DISABLED);
        if (!wanted.containsKey(TopicSettings.LOCAL_RETENTION_BYTES)) {
            // With Kafka's default, nothing would ever leave the nodes.
            wanted.putIfAbsent(
                    TopicSettings.LOCAL_RETENTION_MILLIS, Long.toString(LOCAL_MILLIS_DEFAULT));
        }
    }

    /** Returns the metadata as these commands would leave it. */
    public static ClusterMetadata resultOf(ClusterMetadata before, List<MetadataCommand> commands) {
        ClusterMetadata view = before;
        for (MetadataCommand command : commands) {
            view = view.apply(command).next();
        }
        return view;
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
        long min = TopicOption.COMPACTION_LAG_MILLIS_MIN.numberIn(wanted);
        long max = TopicOption.COMPACTION_LAG_MILLIS_MAX.numberIn(wanted);
        boolean isChanged =
                List.of(COMPACTION_LAG_MILLIS_MIN, COMPACTION_LAG_MILLIS_MAX).stream()
                        .anyMatch(name -> !Objects.equals(current.get(name), wanted.get(name)));
        if (isChanged && min > max) {
            throw new IllegalArgumentException(
                    "the minimum compaction lag must not exceed the maximum, got %s=%s and %s=%s"
                            .formatted(
                                    COMPACTION_LAG_MILLIS_MIN,
                                    min,
                                    COMPACTION_LAG_MILLIS_MAX,
                                    max));
        }
    }

    /** The settings and the rule change separately, so the state between them must be safe too. */
    private static List<MetadataCommand> commands(
            ClusterMetadata view,
            TopicMetadata topic,
            SortedMap<String, String> stored,
            Optional<RetentionRule> asked) {
        boolean stopsCompacting =
                TopicSettings.isCompactionEnabled(topic.settings())
                        && !TopicSettings.isCompactionEnabled(stored);
        Optional<RetentionRule> rule =
                stopsCompacting ? afterCompaction(view, topic, asked) : asked;
        boolean hasSameRule = rule.equals(topic.retention());
        if (stored.equals(topic.settings())) {
            return hasSameRule ? List.of() : List.of(setting(topic, rule));
        }
        MetadataCommand settings = storing(topic, stored);
        // The rule may change first, and must stay as it is if the settings are refused.
        if (view.refusalOf(settings).orElse(null) instanceof Outcome.Refused refused
                && refused.code() == RefusalCode.WRONG_STATE) {
            throw new IllegalArgumentException(refused.message());
        }
        if (hasSameRule) {
            return List.of(settings);
        }
        RetentionRule current = topic.retention().orElse(view.retention());
        RetentionRule next = rule.orElse(view.retention());
        if (mayReplace(topic.settings(), current, next)) {
            return List.of(setting(topic, rule), settings);
        }
        if (topic.retention().isPresent() && mayReplace(stored, next, current)) {
            return List.of(settings, setting(topic, rule));
        }
        return List.of(setting(topic, Optional.of(NEUTRAL)), settings, setting(topic, rule));
    }

    /** A rule that removed nothing from the compacted topic must not start to do so. */
    private static Optional<RetentionRule> afterCompaction(
            ClusterMetadata view, TopicMetadata topic, Optional<RetentionRule> rule) {
        boolean startsRemoving =
                rule.orElse(view.retention()).equals(UNREAD)
                        || (rule.isEmpty() && !view.limitsApplyTo(topic));
        return startsRemoving ? Optional.of(RetentionRule.EVERYTHING) : rule;
    }

    /** Whether these settings may briefly have another rule than the one that is meant for them. */
    private static boolean mayReplace(
            Map<String, String> settings, RetentionRule meant, RetentionRule other) {
        boolean compactsUnread =
                TopicSettings.isCompactionEnabled(settings) && meant.unread() && !other.unread();
        return !compactsUnread && !other.equals(UNREAD);
    }

    private static MetadataCommand storing(TopicMetadata topic, SortedMap<String, String> stored) {
        SortedSet<String> removed = new TreeSet<>(topic.settings().keySet());
        removed.removeAll(stored.keySet());
        SortedMap<String, String> set = new TreeMap<>(stored);
        set.entrySet().removeAll(topic.settings().entrySet());
        return new ChangeSettings(topic.name(), topic.id(), set, removed);
    }

    private static MetadataCommand setting(TopicMetadata topic, Optional<RetentionRule> rule) {
        return new MetadataCommand.SetRetention(topic.name(), topic.id(), rule);
    }
}
