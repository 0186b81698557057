package io.walrus.metadata;

import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The limits of a topic's settings. Settings are named strings, such as Kafka's topic configs, that
 * the metadata stores without interpreting them.
 */
public final class TopicSettings {

    /** The maximum number of settings of a topic. */
    public static final int COUNT_MAX = 64;

    /** The maximum total length of all names and values. */
    public static final int CHARACTERS_MAX = 4_096;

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
