package io.walrus.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RetentionTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "everything",
                "unread",
                "age=604800000",
                "age=1,bytes=2,entries=3,unread",
                "bytes=999999999999999999"
            })
    void ruleIsWrittenAsItWasRead(String word) {
        assertThat(Retention.parse(word).orElseThrow().word()).isEqualTo(word);
        assertThat(Retention.word(Retention.parse(word))).isEqualTo(word);
    }

    @Test
    void ruleOfTheClusterIsNone() {
        assertThat(Retention.parse("as-cluster")).isEmpty();
        assertThat(Retention.word(Retention.parse("as-cluster"))).isEqualTo("as-cluster");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "nothing",
                "age",
                "age=",
                "age=0",
                "age=-1",
                "age=7d",
                "unread=1",
                "unread,",
                "everything,unread",
                "bytes=9999999999999999999"
            })
    void anythingElseIsRefused(String word) {
        assertThatThrownBy(() -> Retention.parse(word))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageEndingWith(", got " + word);
    }
}
