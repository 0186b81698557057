package io.walrus.protocol;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
}
