package io.walrus.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class TopicNameTest {

    @Test
    void aNameThatIsTooLongIsReportedWithItsLength() {
        assertThatThrownBy(() -> TopicName.check("a".repeat(250)))
                .hasMessageEndingWith("got '" + "a".repeat(40) + "'... (250 characters)");
    }

    @Test
    void lettersOfAnyLanguageAreShownAndWhatMovesACursorIsNot() {
        assertThatThrownBy(() -> TopicName.check("gr\u00f6\u00dfe"))
                .hasMessageEndingWith("got 'gr\u00f6\u00dfe'");
        assertThatThrownBy(() -> TopicName.check("a\u001b[2J\u202e b'"))
                .hasMessageEndingWith("got 'a\\x1b[2J\\xe2\\x80\\xae b\\x27'");
    }

    @Test
    void aTopicMayNameOnePartitionButACursorMayNot() {
        assertThat(List.of("a@0", "a@9999", "n".repeat(249) + "@12"))
                .allMatch(TopicName::isLegal)
                .noneMatch(TopicName::isLegalCursor);
        assertThat(
                        List.of(
                                "a@",
                                "@1",
                                "a@01",
                                "a@10000",
                                "a@-1",
                                "a@1@2",
                                "a@x",
                                "..@1",
                                "n".repeat(250) + "@1"))
                .noneMatch(TopicName::isLegal);
        assertThat(TopicName.isLegalCursor("n".repeat(128))).isTrue();
        assertThat(TopicName.isLegalCursor("n".repeat(129))).isFalse();
    }
}
