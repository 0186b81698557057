package io.walrus.protocol;

import io.walrus.protocol.internal.TopicOption;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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

    private static final int SHOWN_LENGTH_MAX = 64;

    private static final Map<String, TopicOption> OPTIONS =
            Stream.of(TopicOption.values())
                    .filter(option -> option.setBy() == TopicOption.SetBy.ALL)
                    .collect(Collectors.toUnmodifiableMap(TopicOption::key, option -> option));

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
        return TopicOption.TOMBSTONE_MILLIS.numberIn(settings);
    }

    /** Reads settings that are separated by spaces, each as {@code name=value}. */
    static ConfigCommand parse(String topic, String text) {
        var settings = new TreeMap<String, String>();
        for (String setting : text.split(" ", OPTIONS.size() + 1)) {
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
        TopicOption option = OPTIONS.get(name);
        if (option == null) {
            throw new IllegalArgumentException(
                    "expected one of the settings %s, got %s"
                            .formatted(new TreeSet<>(OPTIONS.keySet()), shown(name)));
        }
        if (!value.isEmpty() && !option.accepted().accepts(value)) {
            throw new IllegalArgumentException(
                    "%s must be %s, got %s"
                            .formatted(name, option.accepted().expected(), shown(value)));
        }
    }

    static String shown(String text) {
        String start = text.substring(0, Math.min(text.length(), SHOWN_LENGTH_MAX));
        return "'" + start.replaceAll("[^ -~]", "?") + "'";
    }
}
