package io.walrus.protocol;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * CONFIG, which changes how all partitions of a topic are compressed, compacted and tiered. The
 * settings are Kafka's topic configs of the same names, and those that the request omits stay as
 * they are.
 *
 * <p>The policy {@code compact} turns compaction on, even for a topic that was given that policy by
 * a release which kept every record. The topic's own retention limits continue to apply, and the
 * policy then becomes {@code compact,delete}. The cluster's rule no longer applies.
 *
 * <p>{@code remote.storage.enable=true} also sets a local retention of one hour, unless the topic
 * or the request has a local limit. It removes Kafka's {@code remote.log.copy.disable}.
 *
 * @param settings at least one name and its value; an empty value restores the default
 */
public record ConfigCommand(String topic, Map<String, String> settings)
        implements Command.OnRecords {

    public static final String CLEANUP_POLICY = "cleanup.policy";
    public static final String COMPRESSION_TYPE = "compression.type";
    public static final String TOMBSTONE_MILLIS = "delete.retention.ms";
    public static final String COMPACTION_LAG_MILLIS_MIN = "min.compaction.lag.ms";
    public static final String COMPACTION_LAG_MILLIS_MAX = "max.compaction.lag.ms";
    public static final String DIRTY_RATIO_MIN = "min.cleanable.dirty.ratio";
    public static final String SEGMENT_MILLIS = "segment.ms";
    public static final String REMOTE_STORAGE = "remote.storage.enable";
    public static final String LOCAL_RETENTION_MILLIS = "local.retention.ms";
    public static final String LOCAL_RETENTION_BYTES = "local.retention.bytes";

    private static final long TOMBSTONE_MILLIS_DEFAULT = TimeUnit.DAYS.toMillis(1);
    private static final int SHOWN_LENGTH_MAX = 64;

    private record Rule(String expected, Predicate<String> accepts) {}

    private static final Map<String, Rule> RULES =
            Map.of(
                    CLEANUP_POLICY,
                    oneOf("compact", "delete"),
                    COMPRESSION_TYPE,
                    oneOf("zstd", "uncompressed"),
                    TOMBSTONE_MILLIS,
                    millis(0),
                    COMPACTION_LAG_MILLIS_MIN,
                    millis(0),
                    COMPACTION_LAG_MILLIS_MAX,
                    millis(1),
                    SEGMENT_MILLIS,
                    millis(1),
                    REMOTE_STORAGE,
                    oneOf("true", "false"),
                    LOCAL_RETENTION_MILLIS,
                    limit("milliseconds"),
                    LOCAL_RETENTION_BYTES,
                    limit("bytes"),
                    DIRTY_RATIO_MIN,
                    new Rule(
                            "a number from 0 to 1",
                            text -> text.matches("0(\\.\\d{1,30})?|1(\\.0{1,30})?")));

    public ConfigCommand {
        TopicName.check(topic);
        if (settings.isEmpty()) {
            throw new IllegalArgumentException("expected at least one setting, got none");
        }
        settings = Collections.unmodifiableMap(new TreeMap<>(settings));
        settings.forEach(ConfigCommand::check);
    }

    /** Returns how long a topic keeps its tombstones, given the settings in its STATE. */
    public static long tombstoneMillisIn(Map<String, ?> settings) {
        Object text = settings.get(TOMBSTONE_MILLIS);
        try {
            return text == null
                    ? TOMBSTONE_MILLIS_DEFAULT
                    : Long.parseLong(text.toString().strip());
        } catch (NumberFormatException notANumber) {
            return TOMBSTONE_MILLIS_DEFAULT;
        }
    }

    /** Reads settings that are separated by spaces, each as {@code name=value}. */
    static ConfigCommand parse(String topic, String text) {
        var settings = new TreeMap<String, String>();
        for (String setting : text.split(" ", RULES.size() + 1)) {
            String[] pair = setting.split("=", 2);
            if (pair.length < 2 || settings.put(pair[0], pair[1]) != null) {
                throw new IllegalArgumentException(
                        "expected each setting once, as name=value, got " + shown(setting));
            }
        }
        return new ConfigCommand(topic, settings);
    }

    String text() {
        return settings.entrySet().stream()
                .map(setting -> setting.getKey() + "=" + setting.getValue())
                .collect(Collectors.joining(" "));
    }

    private static void check(String name, String value) {
        Rule rule = RULES.get(name);
        if (rule == null) {
            throw new IllegalArgumentException(
                    "expected one of the settings %s, got %s"
                            .formatted(new TreeSet<>(RULES.keySet()), shown(name)));
        }
        if (!value.isEmpty() && !rule.accepts().test(value)) {
            throw new IllegalArgumentException(
                    "%s must be %s, got %s".formatted(name, rule.expected(), shown(value)));
        }
    }

    private static Rule oneOf(String... values) {
        return new Rule(String.join(" or ", values), List.of(values)::contains);
    }

    private static Rule limit(String unit) {
        return new Rule(
                "a number of " + unit + ", or -1 for no limit",
                millis(0).accepts().or("-1"::equals));
    }

    private static Rule millis(long min) {
        return new Rule(
                "a number of milliseconds, at least " + min,
                text -> {
                    try {
                        return text.matches("0|[1-9]\\d*") && Long.parseLong(text) >= min;
                    } catch (NumberFormatException tooLarge) {
                        return false;
                    }
                });
    }

    static String shown(String text) {
        String start = text.substring(0, Math.min(text.length(), SHOWN_LENGTH_MAX));
        return "'" + start.replaceAll("[^ -~]", "?") + "'";
    }
}
