package io.walrus.node.adapter.kafka.admin;

import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Range.between;
import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.DOUBLE;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LIST;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.adapter.spi.KafkaOptions;
import io.walrus.node.operation.topic.SettingsChange;
import io.walrus.node.storage.write.SegmentLimits;
import io.walrus.node.task.EscapingLogger;
import io.walrus.protocol.internal.TopicOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ValidList;
import org.apache.kafka.common.config.ConfigDef.ValidString;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's topic configs, and how they map to a topic's settings and retention rule.
 *
 * <p>Every config that a client sets is stored in the settings. The retention rule is derived from
 * three of them. The native protocol can change that rule too, so the rule has the last word when
 * the configs are described. A value that cannot take effect is accepted, because Kafka Streams and
 * MirrorMaker set such values on their own, and is reported in the log.
 */
final class TopicConfigs {

    static final String CLEANUP_POLICY = TopicSettings.CLEANUP_POLICY;
    static final String RETENTION_MS = "retention.ms";
    static final String RETENTION_BYTES = "retention.bytes";

    /** The configs from which the retention rule is derived. */
    static final Set<String> OF_RETENTION = Set.of(CLEANUP_POLICY, RETENTION_MS, RETENTION_BYTES);

    private static final System.Logger LOG = EscapingLogger.named(TopicConfigs.class.getName());

    private static final String OWN_CODEC =
            "Walrus compresses sealed segments with zstd, at its own level";

    private static final String OWN_FILES = "Walrus manages its files itself";
    private static final String OWN_SYNCS = "the node's --fsync decides when records are synced";
    private static final String OWN_RATE =
            "the node's --rebalance-rate limits the copying of segments";
    private static final int SHOWN_LENGTH_MAX = 200;
    private static final int LOGGED_TOPICS_MAX = 10;
    private static final Validator ANY = (name, value) -> {};

    /** Why some values of a config do not take effect, or not fully. */
    private record Shortfall(Predicate<String> appliesTo, String reason) {}

    private record Row(
            ConfigDef.Type type, Object byDefault, Validator validator, String documentation) {}

    private final SortedMap<String, Row> rows = new TreeMap<>();
    private final Map<String, Shortfall> shortfalls = new TreeMap<>();

    /**
     * @param recordBytesMax the limit of a batch after decompression
     */
    TopicConfigs(KafkaOptions options, int recordBytesMax) {
        addRetentionAndSegments(options);
        addCompressionAndCompaction();
        addRulesForProducers(options, recordBytesMax);
        addTiering();
        addIgnored();
        for (TopicOption option : TopicOption.values()) {
            if (!rows.containsKey(option.key())) {
                throw new IllegalStateException("describe the topic option " + option + " here");
            }
        }
    }

    private void addRetentionAndSegments(KafkaOptions options) {
        applied(
                TopicOption.CLEANUP_POLICY,
                "With 'delete', the retention limits apply. With 'compact', a record needs a key, and only the latest record of each key is kept.");
        applied(
                RETENTION_MS,
                LONG,
                -1,
                atLeast(-1),
                "The time after their append at which segments are removed, or -1 for no limit.");
        applied(
                RETENTION_BYTES,
                LONG,
                -1,
                ANY,
                "The size of a partition above which segments are removed, or -1 for no limit.");
        String whileFew =
                " It is suspended while "
                        + SegmentLimits.SEGMENTS_MAX
                        + " small segments wait to be merged, or the partition retains "
                        + SegmentLimits.RETAINED_MAX
                        + " segments.";
        applied(
                TopicOption.SEGMENT_BYTES,
                Math.min(options.segmentBytesMax(), Integer.MAX_VALUE),
                "The uncompressed size at which a segment is rolled over." + whileFew);
        applied(
                TopicOption.SEGMENT_MILLIS,
                "The age at which a segment is rolled over." + whileFew);
        applied(
                TopicOption.SEGMENT_JITTER_MILLIS,
                "The most that is subtracted from segment.ms, so that partitions roll over at different times.");
    }

    private void addCompressionAndCompaction() {
        applied(
                TopicOption.COMPRESSION_TYPE,
                "With 'uncompressed', sealed segments are left as they are, and consumers receive records uncompressed. Otherwise, sealed segments are compressed with zstd. Naming a codec declares that all consumers can read it.");
        shortfalls.put(
                TopicSettings.COMPRESSION_TYPE,
                new Shortfall(Set.of("gzip", "snappy", "lz4")::contains, OWN_CODEC));
        applied(
                TopicOption.TOMBSTONE_MILLIS,
                "How long a tombstone stays after it was first compacted.");
        applied(
                TopicOption.COMPACTION_LAG_MILLIS_MIN,
                "How long a record is safe from compaction.");
        applied(
                TopicOption.COMPACTION_LAG_MILLIS_MAX,
                "The age at which a record makes compaction start, even in the open segment.");
        applied(
                TopicOption.DIRTY_RATIO_MIN,
                "The share of a partition that must be uncompacted for compaction to start.");
    }

    private void addRulesForProducers(KafkaOptions options, int recordBytesMax) {
        String limit = "a batch may have at most " + recordBytesMax + " bytes after decompression";
        applied(
                TopicOption.MESSAGE_BYTES_MAX,
                options.messageBytesDefault(),
                "The maximum size of a batch as it is sent. Unless this is set, a larger batch of smaller records is accepted too. In any case, "
                        + limit
                        + ".");
        shortfalls.put(
                TopicSettings.MESSAGE_BYTES_MAX,
                new Shortfall(bytes -> isAbove(bytes, recordBytesMax), limit));
        applied(
                TopicOption.TIMESTAMP_TYPE,
                "Whether a record keeps the timestamp of its producer, or gets the time of its append.");
        applied(
                TopicOption.TIMESTAMP_BEFORE_MILLIS_MAX,
                "How far the timestamp of a record may be in the past.");
        applied(
                TopicOption.TIMESTAMP_AFTER_MILLIS_MAX,
                "How far the timestamp of a record may be in the future.");
        applied(
                TopicOption.IN_SYNC_REPLICAS_MIN,
                "How many replicas must be live for a batch with acks=all. A batch is always acknowledged once a majority has it.");
    }

    private static boolean isAbove(String number, int limit) {
        return number.matches("\\d{1,18}") && Long.parseLong(number) > limit;
    }

    private void addTiering() {
        applied(
                TopicOption.REMOTE_STORAGE,
                "Whether sealed segments are uploaded, if the cluster has an object store and the topic is not compacted.");
        applied(
                TopicOption.REMOTE_COPY_DISABLED,
                "Whether uploading and offloading are paused. Offloaded records remain readable.");
        applied(
                TopicOption.LOCAL_RETENTION_MILLIS,
                "The age at which an uploaded segment leaves the nodes. A negative value sets no local limit.");
        applied(
                TopicOption.LOCAL_RETENTION_BYTES,
                "The local size of a partition above which uploaded segments leave the nodes. A negative value sets no local limit.");
    }

    private void addIgnored() {
        ignored("compression.gzip.level", INT, -1, between(-1, 9), OWN_CODEC);
        ignored("compression.lz4.level", INT, 9, between(1, 17), OWN_CODEC);
        ignored("compression.zstd.level", INT, 3, between(-131_072, 22), OWN_CODEC);
        ignored("file.delete.delay.ms", LONG, 60_000, atLeast(0), OWN_FILES);
        ignored("flush.messages", LONG, Long.MAX_VALUE, atLeast(1), OWN_SYNCS);
        ignored("flush.ms", LONG, Long.MAX_VALUE, atLeast(0), OWN_SYNCS);
        ignored("follower.replication.throttled.replicas", LIST, "", ANY, OWN_RATE);
        ignored("index.interval.bytes", INT, 4_096, atLeast(0), OWN_FILES);
        ignored("leader.replication.throttled.replicas", LIST, "", ANY, OWN_RATE);
        ignored("preallocate", BOOLEAN, false, ANY, OWN_FILES);
        ignored(
                "remote.log.delete.on.disable",
                BOOLEAN,
                false,
                ANY,
                "offloaded records stay until retention or a deletion removes them");
        ignored("segment.index.bytes", INT, 10 << 20, atLeast(4), OWN_FILES);
        ignored(
                "unclean.leader.election.enable",
                BOOLEAN,
                false,
                ANY,
                "only an operator can give up acknowledged records");
    }

    private void applied(TopicOption option, String documentation) {
        applied(option, option.byDefault(), documentation);
    }

    /**
     * @param byDefault what applies on this node if the option is not set
     */
    private void applied(TopicOption option, Object byDefault, String documentation) {
        String name = option.key();
        switch (option.accepted()) {
            case TopicOption.Millis millis ->
                    applied(name, LONG, byDefault, atLeast(millis.min()), documentation);
            case TopicOption.Count count ->
                    applied(name, INT, byDefault, atLeast(count.min()), documentation);
            case TopicOption.Limit _ ->
                    applied(name, LONG, byDefault, atLeast(TopicOption.Limit.UNSET), documentation);
            case TopicOption.Ratio _ ->
                    applied(name, DOUBLE, byDefault, between(0, 1), documentation);
            case TopicOption.Flag _ -> applied(name, BOOLEAN, byDefault, ANY, documentation);
            case TopicOption.OneOf one -> {
                String[] words = one.words().toArray(String[]::new);
                applied(name, STRING, byDefault, ValidString.in(words), documentation);
            }
            case TopicOption.AnyOf any -> {
                String[] words = any.words().toArray(String[]::new);
                applied(name, LIST, byDefault, ValidList.in(words), documentation);
            }
        }
    }

    private void applied(
            String name,
            ConfigDef.Type type,
            Object byDefault,
            Validator validator,
            String documentation) {
        rows.put(name, new Row(type, byDefault, validator, documentation));
    }

    /** Turning off what Walrus never does needs no warning. */
    private void ignored(
            String name,
            ConfigDef.Type type,
            Object byDefault,
            Validator validator,
            String reason) {
        rows.put(
                name,
                new Row(type, byDefault, validator, "This config has no effect: " + reason + "."));
        shortfalls.put(
                name, new Shortfall(value -> !value.isEmpty() && !value.equals("false"), reason));
    }

    /**
     * Logs which of the {@linkplain #checked checked} configs that were just set on a topic do not
     * take effect.
     *
     * @param replicas the number of replicas of a segment
     */
    void warnAbout(ClusterMetadata view, String topic, Map<String, String> set, int replicas) {
        List<String> found = shortfallsOf(view, topic, set, replicas);
        if (!found.isEmpty()) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "these configs of topic {0} do not take effect as in Kafka: {1}",
                    topic,
                    String.join("; ", found));
        }
    }

    /** Logs the same for existing topics, whose configs an earlier release or a restore has set. */
    void warnAboutAll(ClusterMetadata view) {
        List<TopicMetadata> affected =
                KafkaTopics.all(view).stream()
                        .filter(
                                topic ->
                                        !shortfallsOf(
                                                        view,
                                                        topic.name(),
                                                        topic.settings(),
                                                        view.replicasOf(topic))
                                                .isEmpty())
                        .toList();
        affected.stream()
                .limit(LOGGED_TOPICS_MAX)
                .forEach(
                        topic ->
                                warnAbout(
                                        view,
                                        topic.name(),
                                        topic.settings(),
                                        view.replicasOf(topic)));
        if (affected.size() > LOGGED_TOPICS_MAX) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "{0} more topics have configs that do not take effect as in Kafka",
                    affected.size() - LOGGED_TOPICS_MAX);
        }
    }

    private List<String> shortfallsOf(
            ClusterMetadata view, String topic, Map<String, String> set, int replicas) {
        List<String> found = new ArrayList<>();
        shortfalls.forEach(
                (name, shortfall) -> {
                    String value = set.get(name);
                    if (value != null && shortfall.appliesTo().test(value)) {
                        found.add("%s=%s (%s)".formatted(name, shown(value), shortfall.reason()));
                    }
                });
        long inSync = TopicOption.IN_SYNC_REPLICAS_MIN.numberIn(set);
        if (Math.min(inSync, replicas) > replicas / 2 + 1) {
            found.add(
                    "%s=%s (that many replicas must be live, but a batch is acknowledged once a majority has it)"
                            .formatted(TopicSettings.IN_SYNC_REPLICAS_MIN, inSync));
        }
        whyNotTiered(view, topic, set)
                .ifPresent(
                        reason ->
                                found.add(
                                        "%s=true (%s)"
                                                .formatted(TopicSettings.REMOTE_STORAGE, reason)));
        return found;
    }

    private static Optional<String> whyNotTiered(
            ClusterMetadata view, String topic, Map<String, String> set) {
        var all = new TreeMap<String, String>();
        view.topic(topic).ifPresent(known -> all.putAll(known.settings()));
        all.putAll(set);
        if (!TopicSettings.asksForUploads(all)) {
            return Optional.empty();
        }
        if (TopicSettings.isCompacted(all)) {
            return Optional.of("a compacted topic stays on the nodes");
        }
        return view.tiering().isPresent()
                ? Optional.empty()
                : Optional.of("the cluster has no object store yet; see --object-store");
    }

    /** Validates the configs of a topic, and returns them in the form in which they are stored. */
    SortedMap<String, String> checked(Map<String, String> configs) {
        SortedMap<String, String> checked =
                new TreeMap<>(valid(() -> TopicSettings.checked(configs)));
        checked.replaceAll((name, text) -> valid(() -> normalized(name, text)));
        return checked;
    }

    private String normalized(String name, String text) {
        Row row = rowOf(name);
        Object value = ConfigDef.parseType(name, text, row.type());
        row.validator().ensureValid(name, value);
        return ConfigDef.convertToString(value, row.type());
    }

    /** Returns the result of a check, or throws Kafka's exception for an invalid config. */
    static <T> T valid(Supplier<T> check) {
        try {
            return check.get();
        } catch (ConfigException | IllegalArgumentException invalid) {
            throw new InvalidConfigurationException(invalid.getMessage(), invalid);
        }
    }

    static String required(String name, @Nullable String value) {
        if (value == null) {
            throw new InvalidConfigurationException(
                    "expected a value for the topic config " + shown(name) + ", got null");
        }
        return value;
    }

    /** Returns the items of a config that is a list, or throws if it is not one. */
    List<String> itemsOf(String name, Map<String, String> configs) {
        Row row = rowOf(name);
        if (row.type() != LIST) {
            throw new InvalidConfigurationException(
                    "the topic config " + name + " is not a list; use SET to change it");
        }
        return items(configs.getOrDefault(name, row.byDefault().toString()));
    }

    static List<String> items(String list) {
        return list.isBlank() ? List.of() : List.of(list.strip().split("\\s*,\\s*"));
    }

    private Row rowOf(String name) {
        Row row = rows.get(name);
        if (row == null) {
            throw new InvalidConfigurationException("Unknown topic config name: " + shown(name));
        }
        return row;
    }

    /** Returns whether the cleanup policy allows records to be removed. */
    static boolean deletes(Map<String, String> configs) {
        return items(TopicOption.CLEANUP_POLICY.textIn(configs)).contains("delete");
    }

    /**
     * Returns the retention rule for a topic with these configs, or empty for the cluster's rule.
     * What Kafka cannot express is carried over from the topic's current rule.
     *
     * <p>Without a limit, {@code unread} holds compaction back in a topic that is only compacted,
     * and removes what has been read from any other. A change never starts such removals.
     *
     * @param before the topic's settings before the change
     */
    static Optional<RetentionRule> ruleFor(
            Map<String, String> configs,
            Map<String, String> before,
            Optional<RetentionRule> current,
            RetentionRule ofCluster) {
        boolean hasUnread = current.filter(RetentionRule::unread).isPresent();
        if (!deletes(configs)) {
            boolean compacts =
                    TopicSettings.isCompacted(configs) && !TopicSettings.awaitsOptIn(before);
            return Optional.of(new RetentionRule(0, 0, 0, hasUnread && compacts));
        }
        long entries = current.map(RetentionRule::entries).orElse(0L);
        if (!configs.containsKey(RETENTION_MS)
                && !configs.containsKey(RETENTION_BYTES)
                && entries == 0
                && (!hasUnread || deletes(before))) {
            return current.filter(rule -> rule.unread() && !rule.isLimited());
        }
        var limits =
                new RetentionRule(
                        limitOf(configs.get(RETENTION_MS), ofCluster.ageMillis()),
                        limitOf(configs.get(RETENTION_BYTES), ofCluster.bytes()),
                        entries,
                        false);
        // Without a limit, 'unread' would remove what has been read, although -1 means to keep it.
        boolean keepsUnread = limits.isLimited() && current.orElse(ofCluster).unread();
        return Optional.of(
                new RetentionRule(limits.ageMillis(), limits.bytes(), entries, keepsUnread));
    }

    /**
     * Returns the rule of an existing topic that gets these configs. The cluster's limits start to
     * apply only if the client asks for them, and never because it turns compaction or another
     * limit off.
     *
     * @param resetsLimit whether the client returns a retention limit to its default
     */
    static Optional<RetentionRule> ruleAfterChange(
            ClusterMetadata view,
            TopicMetadata topic,
            Map<String, String> configs,
            boolean resetsLimit) {
        Optional<RetentionRule> current = SettingsChange.ownRuleOf(topic);
        boolean asksForDefaults =
                deletes(topic.settings()) ? resetsLimit : TopicSettings.isCompacted(configs);
        if (asksForDefaults || view.limitsApplyTo(topic)) {
            return ruleFor(configs, topic.settings(), current, view.retention());
        }
        boolean hasLimit =
                configs.containsKey(RETENTION_MS) || configs.containsKey(RETENTION_BYTES);
        if (deletes(configs) && !hasLimit && !resetsLimit) {
            return current;
        }
        return ruleFor(
                        configs,
                        topic.settings(),
                        current.or(() -> Optional.of(view.retentionOf(topic))),
                        RetentionRule.EVERYTHING)
                .or(() -> Optional.of(RetentionRule.EVERYTHING));
    }

    /** Kafka means no limit by -1, and a rule by 0. */
    private static long limitOf(@Nullable String config, long otherwise) {
        if (config == null) {
            return otherwise;
        }
        long limit = Long.parseLong(config);
        return limit < 0 ? 0 : Math.max(1, limit);
    }

    static String configOf(long limit) {
        return Long.toString(limit == 0 ? -1 : limit);
    }

    /** Returns the configs that are set on a topic, with the limits that are really in force. */
    static SortedMap<String, String> setOn(TopicMetadata topic) {
        SortedMap<String, String> configs = new TreeMap<>(topic.settings());
        configs.remove(TopicSettings.COMPACTION_ENABLED);
        Optional<RetentionRule> rule = SettingsChange.ownRuleOf(topic);
        if (!deletes(configs) && rule.filter(own -> !own.isLimited()).isPresent()) {
            return configs;
        }
        if (rule.isEmpty()) {
            configs.remove(RETENTION_MS);
            configs.remove(RETENTION_BYTES);
        } else {
            correct(configs, RETENTION_MS, rule.get().ageMillis());
            correct(configs, RETENTION_BYTES, rule.get().bytes());
        }
        return configs;
    }

    private static void correct(Map<String, String> configs, String name, long limit) {
        if (limitOf(configs.get(name), 0) != limit) {
            configs.put(name, configOf(limit));
        }
    }

    /**
     * Returns every config of a topic.
     *
     * @param rule the retention rule that is in force
     * @param replicas the number of replicas of a segment
     */
    List<ConfigValue> describe(Map<String, String> set, RetentionRule rule, int replicas) {
        Map<String, String> defaults =
                Map.of(
                        RETENTION_MS,
                        configOf(rule.ageMillis()),
                        RETENTION_BYTES,
                        configOf(rule.bytes()),
                        TopicSettings.SEGMENT_MILLIS,
                        Long.toString(
                                TopicOption.segmentMillisIn(
                                        Map.of(), TopicSettings.isCompacted(set))),
                        TopicSettings.IN_SYNC_REPLICAS_MIN,
                        Integer.toString(replicas / 2 + 1));
        List<ConfigValue> values = new ArrayList<>();
        for (var named : rows.entrySet()) {
            String name = named.getKey();
            var row = named.getValue();
            String value =
                    set.getOrDefault(name, defaults.getOrDefault(name, row.byDefault().toString()));
            ConfigSource source =
                    set.containsKey(name) ? ConfigSource.TOPIC_CONFIG : ConfigSource.DEFAULT_CONFIG;
            values.add(new ConfigValue(name, value, source, row.type(), row.documentation()));
        }
        return values;
    }

    /** An error message must fit into a string of Kafka's protocol. */
    private static String shown(String name) {
        return name.substring(0, Math.min(name.length(), SHOWN_LENGTH_MAX));
    }
}
