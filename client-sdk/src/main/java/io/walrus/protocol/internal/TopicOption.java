package io.walrus.protocol.internal;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The name, the default and the valid values of each option of a topic that Walrus acts on. The
 * names are those of Kafka's topic configs. CONFIG, the Kafka listener, the command line and the
 * node all read them here.
 *
 * <p>A topic stores only the options that were set, as text. An earlier release or a restore may
 * have stored an invalid value, which counts as the default.
 */
public enum TopicOption {
    CLEANUP_POLICY("cleanup.policy", "delete", new AnyOf(List.of("compact", "delete")), SetBy.ALL),
    COMPRESSION_TYPE(
            "compression.type",
            "producer",
            new OneOf(
                    List.of("producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"),
                    List.of("zstd", "uncompressed")),
            SetBy.ALL),
    TOMBSTONE_MILLIS("delete.retention.ms", TimeUnit.DAYS.toMillis(1), new Millis(0), SetBy.ALL),
    COMPACTION_LAG_MILLIS_MIN("min.compaction.lag.ms", 0, new Millis(0), SetBy.ALL),
    COMPACTION_LAG_MILLIS_MAX("max.compaction.lag.ms", Long.MAX_VALUE, new Millis(1), SetBy.ALL),
    DIRTY_RATIO_MIN("min.cleanable.dirty.ratio", 0.5, new Ratio(), SetBy.ALL),
    /** A compacted topic has another default; see {@link #segmentMillisIn}. */
    SEGMENT_MILLIS("segment.ms", Long.MAX_VALUE, new Millis(1), SetBy.ALL),
    SEGMENT_JITTER_MILLIS("segment.jitter.ms", 0, new Millis(0), SetBy.KAFKA),
    /** By default, only the node's limit applies. */
    SEGMENT_BYTES("segment.bytes", 0, new Count(1 << 20), SetBy.KAFKA),
    /** By default, only the node's limit applies. */
    MESSAGE_BYTES_MAX("max.message.bytes", Long.MAX_VALUE, new Count(0), SetBy.KAFKA),
    TIMESTAMP_TYPE(
            "message.timestamp.type",
            "CreateTime",
            new OneOf(List.of("CreateTime", "LogAppendTime"), List.of()),
            SetBy.KAFKA),
    TIMESTAMP_BEFORE_MILLIS_MAX(
            "message.timestamp.before.max.ms", Long.MAX_VALUE, new Millis(0), SetBy.KAFKA),
    TIMESTAMP_AFTER_MILLIS_MAX(
            "message.timestamp.after.max.ms",
            TimeUnit.HOURS.toMillis(1),
            new Millis(0),
            SetBy.KAFKA),
    /** A majority is required in any case. */
    IN_SYNC_REPLICAS_MIN("min.insync.replicas", 1, new Count(1), SetBy.KAFKA),
    REMOTE_STORAGE("remote.storage.enable", false, new Flag(), SetBy.ALL),
    REMOTE_COPY_DISABLED("remote.log.copy.disable", false, new Flag(), SetBy.KAFKA),
    LOCAL_RETENTION_MILLIS("local.retention.ms", Limit.UNSET, new Limit("milliseconds"), SetBy.ALL),
    LOCAL_RETENTION_BYTES("local.retention.bytes", Limit.UNSET, new Limit("bytes"), SetBy.ALL);

    /** Kafka's default for {@code segment.ms}, which only a compacted topic needs. */
    private static final long COMPACTED_SEGMENT_MILLIS = TimeUnit.DAYS.toMillis(7);

    /** Which clients can set an option. */
    public enum SetBy {
        /** Kafka's clients, and those that send CONFIG. */
        ALL,
        KAFKA
    }

    /** The values that an option accepts. */
    public sealed interface Values {
        /** Describes what CONFIG accepts, to follow "must be". */
        String expected();

        /** Returns whether CONFIG accepts this text. Kafka's own parser allows more spellings. */
        boolean accepts(String text);
    }

    /** A duration. */
    public record Millis(long min) implements Values {
        @Override
        public String expected() {
            return "a number of milliseconds, at least " + min;
        }

        @Override
        public boolean accepts(String text) {
            return isWithin(text, min, Long.MAX_VALUE);
        }
    }

    /** A number that fits into an {@code int}. */
    public record Count(int min) implements Values {
        @Override
        public String expected() {
            return "a number from " + min + " to " + Integer.MAX_VALUE;
        }

        @Override
        public boolean accepts(String text) {
            return isWithin(text, min, Integer.MAX_VALUE);
        }
    }

    /** A limit, which a negative value turns off. */
    public record Limit(String unit) implements Values {
        /** Kafka's value for a limit that is not set. */
        public static final long UNSET = -2;

        @Override
        public String expected() {
            return "a number of " + unit + ", or -1 for no limit";
        }

        @Override
        public boolean accepts(String text) {
            return text.equals("-1") || isWithin(text, 0, Long.MAX_VALUE);
        }
    }

    /** A number from 0 to 1. */
    public record Ratio() implements Values {
        @Override
        public String expected() {
            return "a number from 0 to 1";
        }

        @Override
        public boolean accepts(String text) {
            return text.matches("0(\\.\\d{1,30})?|1(\\.0{1,30})?");
        }
    }

    /** True or false. */
    public record Flag() implements Values {
        @Override
        public String expected() {
            return "true or false";
        }

        @Override
        public boolean accepts(String text) {
            return text.equals("true") || text.equals("false");
        }
    }

    /**
     * One word.
     *
     * @param ofConfig those of the words that CONFIG accepts
     */
    public record OneOf(List<String> words, List<String> ofConfig) implements Values {
        @Override
        public String expected() {
            return String.join(" or ", ofConfig);
        }

        @Override
        public boolean accepts(String text) {
            return ofConfig.contains(text);
        }
    }

    /** A list of words. CONFIG takes one of them, and the node derives the list. */
    public record AnyOf(List<String> words) implements Values {
        @Override
        public String expected() {
            return String.join(" or ", words);
        }

        @Override
        public boolean accepts(String text) {
            return words.contains(text);
        }
    }

    private final String key;
    private final String byDefault;

    /** Produce requests read some options, so the default is parsed only once. */
    private final long numberByDefault;

    // All implementations are records of immutable values.
    @SuppressWarnings("ImmutableEnumChecker")
    private final Values accepted;

    private final SetBy setBy;

    TopicOption(String key, Object byDefault, Values accepted, SetBy setBy) {
        this.key = key;
        this.byDefault = byDefault.toString();
        this.numberByDefault = byDefault instanceof Number number ? number.longValue() : 0;
        this.accepted = accepted;
        this.setBy = setBy;
    }

    /** Returns the name under which the option is sent and stored. */
    public String key() {
        return key;
    }

    public String byDefault() {
        return byDefault;
    }

    public Values accepted() {
        return accepted;
    }

    public SetBy setBy() {
        return setBy;
    }

    /** Returns the option's value among a topic's settings, or its default. */
    public String textIn(Map<String, ?> settings) {
        Object value = settings.get(key);
        return value == null ? byDefault : value.toString();
    }

    /** Like {@link #textIn}, for a whole number. */
    public long numberIn(Map<String, ?> settings) {
        return numberOr(settings, numberByDefault);
    }

    /** Like {@link #textIn}, for a {@link Ratio}. */
    public double ratioIn(Map<String, ?> settings) {
        try {
            return Double.parseDouble(textIn(settings));
        } catch (NumberFormatException notANumber) {
            return Double.parseDouble(byDefault);
        }
    }

    /** Returns the value of {@link #SEGMENT_MILLIS}, whose default depends on the topic. */
    public static long segmentMillisIn(Map<String, ?> settings, boolean isCompacted) {
        return isCompacted
                ? SEGMENT_MILLIS.numberOr(settings, COMPACTED_SEGMENT_MILLIS)
                : SEGMENT_MILLIS.numberIn(settings);
    }

    private long numberOr(Map<String, ?> settings, long otherwise) {
        Object value = settings.get(key);
        try {
            return value == null ? otherwise : Long.parseLong(value.toString().strip());
        } catch (NumberFormatException notANumber) {
            return otherwise;
        }
    }

    private static boolean isWithin(String text, long min, long max) {
        try {
            long number = Long.parseLong(text);
            return text.matches("0|[1-9]\\d*") && min <= number && number <= max;
        } catch (NumberFormatException notANumber) {
            return false;
        }
    }
}
