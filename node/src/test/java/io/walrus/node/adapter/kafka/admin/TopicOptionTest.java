package io.walrus.node.adapter.kafka.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.walrus.metadata.TopicSettings;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.internal.TopicOption;
import java.lang.reflect.Field;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The node is the only module that sees both the options and the metadata that stores them. */
final class TopicOptionTest {

    @ParameterizedTest
    @ValueSource(classes = {TopicSettings.class, ConfigCommand.class})
    void releasedConstantsNameTheSameOptions(Class<?> released) throws IllegalAccessException {
        for (Field constant : released.getFields()) {
            if (constant.get(null) instanceof String name
                    && !name.equals(TopicSettings.COMPACTION_ENABLED)) {
                assertThat(TopicOption.valueOf(constant.getName()).key()).isEqualTo(name);
            }
        }
    }

    @Test
    void metadataAppliesTheSameDefaults() {
        assertThat(TopicSettings.tombstoneMillis(Map.of()))
                .isEqualTo(TopicOption.TOMBSTONE_MILLIS.numberIn(Map.of()));
        assertThat(TopicSettings.timestampAfterMillisMax(Map.of()))
                .isEqualTo(TopicOption.TIMESTAMP_AFTER_MILLIS_MAX.numberIn(Map.of()));
    }

    @Test
    void invalidStoredValueCountsAsTheDefault() {
        var stored = Map.of("segment.ms", "soon", "min.cleanable.dirty.ratio", "half");

        assertThat(TopicOption.segmentMillisIn(stored, true)).isEqualTo(604_800_000);
        assertThat(TopicOption.segmentMillisIn(stored, false)).isEqualTo(Long.MAX_VALUE);
        assertThat(TopicOption.DIRTY_RATIO_MIN.ratioIn(stored)).isEqualTo(0.5);
    }

    @Test
    void configRefusesAnOptionThatOnlyKafkaSets() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new ConfigCommand("t", Map.of("segment.jitter.ms", "1")))
                .withMessageContainingAll("segment.ms", "got 'segment.jitter.ms'");
    }
}
