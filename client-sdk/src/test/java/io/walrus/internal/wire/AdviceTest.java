package io.walrus.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.protocol.Verb;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class AdviceTest {
    @ParameterizedTest
    @EnumSource
    void commandLineRecommendsNoVerb(Advice advice) {
        String shown = Advice.inCommands("refused; " + advice.about("orders"));
        assertThat(shown).startsWith("refused; ").doesNotContain("%");
        assertThat(shown.split("\\W+", -1))
                .doesNotContainAnyElementsOf(Stream.of(Verb.values()).map(Verb::name).toList());
    }

    @Test
    void onlyTheAdviceToCreateATopicDropsThePartition() {
        assertThat(Advice.inMethods(Advice.CREATE_TOPIC.about("orders@2")))
                .isEqualTo("create it with register(\"orders\")");
        assertThat(Advice.inCommands(Advice.SKIP_ENTRY.about("orders@2")))
                .isEqualTo("'walrus cursor skip orders@2' moves");
    }

    @Test
    void wordingOfAnEarlierReleaseIsRecognized() {
        assertThat(Advice.inMethods("STATE tells its segments"))
                .isEqualTo("topicState() lists its segments");
    }
}
