package io.walrus.node.kafka.admin;

import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Range.between;
import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.DOUBLE;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LIST;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.spi.KafkaOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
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
 * the configs are described.
 */
final class TopicConfigs {

    static final String CLEANUP_POLICY = "cleanup.policy";
    static final String RETENTION_MS = "retention.ms";
    static final String RETENTION_BYTES = "retention.bytes";

    /** The configs from which the retention rule is derived. */
    static final Set<String> OF_RETENTION = Set.of(CLEANUP_POLICY, RETENTION_MS, RETENTION_BYTES);

    private static final String MIN_INSYNC_REPLICAS = "min.insync.replicas";
    private static final String NO_EFFECT = "Walrus stores this config, but it has no effect.";
    private static final int SHOWN_LENGTH_MAX = 200;
    private static final long DAY_MILLIS = 86_400_000;
    private static final Validator ANY = (name, value) -> {};

    private record Row(
            ConfigDef.Type type, Object byDefault, Validator validator, String documentation) {}

    private final SortedMap<String, Row> rows = new TreeMap<>();

    TopicConfigs(KafkaOptions options) {
        rows.put(
                CLEANUP_POLICY,
                new Row(
                        LIST,
                        "delete",
                        ValidList.in("compact", "delete"),
                        "Without 'delete', the topic keeps every record. Walrus does not compact."));
        rows.put(
                RETENTION_MS,
                new Row(
                        LONG,
                        -1,
                        atLeast(-1),
                        "The age at which segments are removed, or -1 for no limit."));
        rows.put(
                RETENTION_BYTES,
                new Row(
                        LONG,
                        -1,
                        ANY,
                        "The size of a partition above which segments are removed, or -1 for no limit."));
        rows.put(
                "message.timestamp.type",
                new Row(
                        STRING,
                        "CreateTime",
                        ValidString.in("CreateTime", "LogAppendTime"),
                        "Whether a record keeps the timestamp of its producer."));
        rows.put(
                "message.timestamp.after.max.ms",
                new Row(
                        LONG,
                        3_600_000,
                        atLeast(0),
                        "How far the timestamp of a record may be in the future."));
        stored(
                "compression.type",
                STRING,
                "producer",
                ValidString.in("producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"));
        stored("compression.gzip.level", INT, -1, between(-1, 9));
        stored("compression.lz4.level", INT, 9, between(1, 17));
        stored("compression.zstd.level", INT, 3, between(-131_072, 22));
        stored("delete.retention.ms", LONG, DAY_MILLIS, atLeast(0));
        stored("file.delete.delay.ms", LONG, 60_000, atLeast(0));
        stored("flush.messages", LONG, Long.MAX_VALUE, atLeast(1));
        stored("flush.ms", LONG, Long.MAX_VALUE, atLeast(0));
        stored("follower.replication.throttled.replicas", LIST, "", ANY);
        stored("index.interval.bytes", INT, 4_096, atLeast(0));
        stored("leader.replication.throttled.replicas", LIST, "", ANY);
        stored("local.retention.bytes", LONG, -2, atLeast(-2));
        stored("local.retention.ms", LONG, -2, atLeast(-2));
        stored("max.compaction.lag.ms", LONG, Long.MAX_VALUE, atLeast(1));
        stored("max.message.bytes", INT, options.connections().frameBytesMax(), atLeast(0));
        stored("message.timestamp.before.max.ms", LONG, Long.MAX_VALUE, atLeast(0));
        stored("min.cleanable.dirty.ratio", DOUBLE, 0.5, between(0, 1));
        stored("min.compaction.lag.ms", LONG, 0, atLeast(0));
        stored(MIN_INSYNC_REPLICAS, INT, 1, atLeast(1));
        stored("preallocate", BOOLEAN, false, ANY);
        stored("remote.log.copy.disable", BOOLEAN, false, ANY);
        stored("remote.log.delete.on.disable", BOOLEAN, false, ANY);
        stored("remote.storage.enable", BOOLEAN, false, ANY);
        stored(
                "segment.bytes",
                INT,
                Math.min(options.segmentBytesMax(), Integer.MAX_VALUE),
                atLeast(1 << 20));
        stored("segment.index.bytes", INT, 10 << 20, atLeast(4));
        stored("segment.jitter.ms", LONG, 0, atLeast(0));
        stored("segment.ms", LONG, 7 * DAY_MILLIS, atLeast(1));
        stored("unclean.leader.election.enable", BOOLEAN, false, ANY);
    }

    private void stored(String name, ConfigDef.Type type, Object byDefault, Validator validator) {
        rows.put(name, new Row(type, byDefault, validator, NO_EFFECT));
    }

    /** Validates the configs of a topic, and returns them in the form in which they are stored. */
    SortedMap<String, String> checked(Map<String, String> configs) {
        try {
            SortedMap<String, String> checked = new TreeMap<>(TopicSettings.checked(configs));
            checked.replaceAll(
                    (name, text) -> {
                        Row row = rowOf(name);
                        Object value = ConfigDef.parseType(name, text, row.type());
                        row.validator().ensureValid(name, value);
                        return ConfigDef.convertToString(value, row.type());
                    });
            return checked;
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
        return items(configs.getOrDefault(CLEANUP_POLICY, "delete")).contains("delete");
    }

    /**
     * Returns the retention rule for a topic with these configs, or empty for the cluster's rule.
     * What Kafka cannot express is carried over from the topic's current rule.
     */
    static Optional<RetentionRule> ruleFor(
            Map<String, String> configs, Optional<RetentionRule> current, RetentionRule ofCluster) {
        if (!deletes(configs)) {
            return Optional.of(RetentionRule.EVERYTHING);
        }
        long entries = current.map(RetentionRule::entries).orElse(0L);
        if (!configs.containsKey(RETENTION_MS)
                && !configs.containsKey(RETENTION_BYTES)
                && entries == 0) {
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
        Optional<RetentionRule> rule = topic.retention();
        if (!deletes(configs) && rule.equals(Optional.of(RetentionRule.EVERYTHING))) {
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
                        RETENTION_MS, configOf(rule.ageMillis()),
                        RETENTION_BYTES, configOf(rule.bytes()),
                        MIN_INSYNC_REPLICAS, Integer.toString(replicas / 2 + 1));
        List<ConfigValue> values = new ArrayList<>();
        rows.forEach(
                (name, row) ->
                        values.add(
                                new ConfigValue(
                                        name,
                                        set.getOrDefault(
                                                name,
                                                defaults.getOrDefault(
                                                        name, row.byDefault().toString())),
                                        set.containsKey(name)
                                                ? ConfigSource.TOPIC_CONFIG
                                                : ConfigSource.DEFAULT_CONFIG,
                                        row.type(),
                                        row.documentation())));
        return values;
    }

    /** An error message must fit into a string of Kafka's protocol. */
    private static String shown(String name) {
        return name.substring(0, Math.min(name.length(), SHOWN_LENGTH_MAX));
    }
}
