package io.walrus.node.segment.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicSettings;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Each table gives the age that one setting asks for on its own. An empty value is not set. */
final class TieredSealTest {
    private static final long HOUR = Duration.ofHours(1).toMillis();
    private static final long DAY = 24 * HOUR;
    private static final long WEEK = 7 * DAY;
    private static final String HUGE = Long.toString(Long.MAX_VALUE);
    private static final SegmentSize OPEN = new SegmentSize(10, 1_000, 1, 1);

    private record History(int segments, boolean hasBacklog) {}

    private static final Map<String, Long> SEGMENT_AGES =
            Map.of("", WEEK, "1", 1L, "7200000", 2 * HOUR, HUGE, WEEK);
    private static final Map<String, Long> LOCAL_AGES =
            Map.of(
                    "",
                    WEEK,
                    "-2",
                    WEEK,
                    "-1",
                    WEEK,
                    "0",
                    0L,
                    "60000",
                    60_000L,
                    "172800000",
                    2 * DAY,
                    HUGE,
                    WEEK);
    private static final Map<String, Long> LOCAL_SIZES =
            Map.of("", WEEK, "-2", WEEK, "-1", WEEK, "0", 0L, "4000", 0L, "4004", WEEK, HUGE, WEEK);
    private static final Map<RetentionRule, Long> RULES =
            Map.of(
                    RetentionRule.EVERYTHING,
                    WEEK,
                    new RetentionRule(0, 0, 0, true),
                    WEEK,
                    new RetentionRule(DAY, 0, 0, false),
                    6 * HOUR,
                    new RetentionRule(365 * DAY, 4_004, 44, true),
                    WEEK,
                    new RetentionRule(0, 4_000, 0, false),
                    0L,
                    new RetentionRule(0, 0, 40, false),
                    0L);
    private static final Map<History, Long> FLOORS =
            Map.of(
                    new History(0, false),
                    10_000L,
                    new History(1_000, false),
                    110_000L,
                    new History(Integer.MAX_VALUE, false),
                    HOUR,
                    new History(256, true),
                    DAY);

    @Test
    void strictestSettingCountsInEveryCombination() {
        for (var segment : SEGMENT_AGES.entrySet()) {
            for (var age : LOCAL_AGES.entrySet()) {
                for (var size : LOCAL_SIZES.entrySet()) {
                    var settings = new HashMap<String, String>();
                    settings.put(TopicSettings.SEGMENT_MILLIS, segment.getKey());
                    settings.put(TopicSettings.LOCAL_RETENTION_MILLIS, age.getKey());
                    settings.put(TopicSettings.LOCAL_RETENTION_BYTES, size.getKey());
                    settings.values().removeIf(String::isEmpty);
                    long asked =
                            Collections.min(
                                    List.of(segment.getValue(), age.getValue(), size.getValue()));
                    RULES.forEach((rule, millis) -> check(settings, rule, Math.min(asked, millis)));
                }
            }
        }
    }

    private static void check(Map<String, String> settings, RetentionRule rule, long asked) {
        for (var floor : FLOORS.entrySet()) {
            History history = floor.getKey();
            assertThat(
                            TieredSeal.ageMillis(
                                    settings, rule, OPEN, history.segments(), history.hasBacklog()))
                    .as("%s, %s, %s", settings, rule, history)
                    .isEqualTo(Math.max(floor.getValue(), asked));
        }
    }
}
