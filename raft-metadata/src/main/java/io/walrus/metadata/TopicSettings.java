package io.walrus.metadata;

import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The limits of a topic's settings, and the meaning of those that nodes act on. Settings are named
 * strings, such as Kafka's topic configs, that the metadata stores without interpreting them.
 */
public final class TopicSettings {

    /** The maximum number of settings of a topic. */
    public static final int COUNT_MAX = 64;

    /** The maximum total length of all names and values. */
    public static final int CHARACTERS_MAX = 4_096;

    public static final String CLEANUP_POLICY = "cleanup.policy";
    public static final String MESSAGE_BYTES_MAX = "max.message.bytes";
    public static final String TIMESTAMP_TYPE = "message.timestamp.type";
    public static final String TIMESTAMP_BEFORE_MILLIS_MAX = "message.timestamp.before.max.ms";
    public static final String TIMESTAMP_AFTER_MILLIS_MAX = "message.timestamp.after.max.ms";
    public static final String IN_SYNC_REPLICAS_MIN = "min.insync.replicas";
    public static final String SEGMENT_BYTES = "segment.bytes";
    public static final String SEGMENT_MILLIS = "segment.ms";
    public static final String SEGMENT_JITTER_MILLIS = "segment.jitter.ms";
    public static final String COMPRESSION_TYPE = "compression.type";
    public static final String TOMBSTONE_MILLIS = "delete.retention.ms";
    public static final String COMPACTION_LAG_MILLIS_MIN = "min.compaction.lag.ms";
    public static final String COMPACTION_LAG_MILLIS_MAX = "max.compaction.lag.ms";
    public static final String DIRTY_RATIO_MIN = "min.cleanable.dirty.ratio";
    public static final String REMOTE_STORAGE = "remote.storage.enable";
    public static final String REMOTE_COPY_DISABLED = "remote.log.copy.disable";
    public static final String LOCAL_RETENTION_MILLIS = "local.retention.ms";
    public static final String LOCAL_RETENTION_BYTES = "local.retention.bytes";

    /**
     * Set to {@code true} where a topic's policy may take effect. Version 0.2.0 accepted the policy
     * {@code compact} but promised to keep every record, so its topics lack this setting.
     */
    public static final String COMPACTION_ENABLED = "walrus.compaction.enabled";

    /** Kafka's default: a record may be dated up to an hour after its append. */
    public static final long TIMESTAMP_AFTER_MILLIS_DEFAULT = 3_600_000;

    static final String RULE =
            "at most " + COUNT_MAX + " settings with " + CHARACTERS_MAX + " characters in total";

    private TopicSettings() {}

    /**
     * Returns an immutable copy of the settings.
     *
     * @throws IllegalArgumentException if they exceed a limit
     */
    public static SortedMap<String, String> checked(Map<String, String> settings) {
        Optional<String> excess = excessOf(settings);
        if (excess.isPresent()) {
            throw new IllegalArgumentException(
                    "a topic must have " + RULE + ", got " + excess.get());
        }
        return settings.isEmpty()
                ? Collections.emptySortedMap()
                : Collections.unmodifiableSortedMap(new TreeMap<>(Map.copyOf(settings)));
    }

    /** Returns a setting that is a whole number, or the default if it is not set to one. */
    public static long number(Map<String, String> settings, String name, long byDefault) {
        String text = settings.get(name);
        try {
            return text == null ? byDefault : Long.parseLong(text.strip());
        } catch (NumberFormatException notANumber) {
            return byDefault;
        }
    }

    /** Returns whether tiering is turned on, and no Kafka client has paused it. */
    public static boolean asksForUploads(Map<String, String> settings) {
        return isTrue(settings, REMOTE_STORAGE) && !isTrue(settings, REMOTE_COPY_DISABLED);
    }

    private static boolean isTrue(Map<String, String> settings, String name) {
        return Boolean.parseBoolean(settings.getOrDefault(name, "").strip());
    }

    /** Returns whether the cleanup policy asks for compaction. */
    public static boolean isCompacted(Map<String, String> settings) {
        return settings.getOrDefault(CLEANUP_POLICY, "").contains("compact");
    }

    /** Returns whether records may be removed once their key has a newer one. */
    public static boolean isCompactionEnabled(Map<String, String> settings) {
        return isCompacted(settings) && "true".equals(settings.get(COMPACTION_ENABLED));
    }

    /** Returns whether the topic is compacted, and its policy does not also have {@code delete}. */
    public static boolean isOnlyCompacted(Map<String, String> settings) {
        return isCompactionEnabled(settings)
                && !settings.getOrDefault(CLEANUP_POLICY, "").contains("delete");
    }

    /** Returns whether the policy asks for compaction, but an operator has yet to allow it. */
    public static boolean awaitsOptIn(Map<String, String> settings) {
        return isCompacted(settings) && !isCompactionEnabled(settings);
    }

    /** Returns how long a tombstone stays after its first cleaning. Kafka's default is a day. */
    public static long tombstoneMillis(Map<String, String> settings) {
        return number(settings, TOMBSTONE_MILLIS, 86_400_000);
    }

    /** Returns whether sealed segments may be compressed. */
    public static boolean isCompressionEnabled(Map<String, String> settings) {
        return !"uncompressed".equals(settings.get(COMPRESSION_TYPE));
    }

    /** Returns whether records are dated with the time of their append. */
    public static boolean usesAppendTime(Map<String, String> settings) {
        return "LogAppendTime".equals(settings.get(TIMESTAMP_TYPE));
    }

    /** Returns how far a record's timestamp may be ahead of the time of its append. */
    public static long timestampAfterMillisMax(Map<String, String> settings) {
        return number(settings, TIMESTAMP_AFTER_MILLIS_MAX, TIMESTAMP_AFTER_MILLIS_DEFAULT);
    }

    /** Describes the size of the settings if they exceed a limit. */
    static Optional<String> excessOf(Map<String, String> settings) {
        long characters = 0;
        for (Map.Entry<String, String> setting : settings.entrySet()) {
            characters += (long) setting.getKey().length() + setting.getValue().length();
        }
        return settings.size() > COUNT_MAX || characters > CHARACTERS_MAX
                ? Optional.of(settings.size() + " with " + characters + " characters")
                : Optional.empty();
    }
}
