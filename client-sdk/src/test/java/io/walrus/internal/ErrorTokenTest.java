package io.walrus.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.wire.ErrorToken;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class ErrorTokenTest {

    @ParameterizedTest
    @EnumSource
    void rewordedMessageIsClassifiedAlike(ErrorToken token) {
        assertThat(tokensIn(token.mark("other words"))).containsExactly(token);
        assertThat(tokensIn(token + ": other words")).containsExactly(token);
        assertThat(token.numberIn(token.mark(42, "100% of 7"))).hasValue(42);
    }

    @ParameterizedTest
    @EnumSource
    void nameInTheTextIsNotAToken(ErrorToken token) {
        assertThat(tokensIn("cannot read: " + token + ": try again")).isEmpty();
        assertThat(tokensIn(token + " has no leader: try again")).isEmpty();
        assertThat(tokensIn(token + ":1 is sealed")).isEmpty();
        assertThat(tokensIn("END 1: the key " + token.mark(2, "x")))
                .containsExactly(ErrorToken.END);
    }

    /** Each row has what 0.4.0 sends, and what it looks for. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "GAVE_WAY | try again (gave way to later requests) | ' \\(gave way to later requests\\)$'",
                "DOWNLOADING | t is being downloaded from the object store; try again | is being downloaded from the object store",
                "STORE_UNAVAILABLE | cannot read t, because the object store is unavailable: 503 | the object store is unavailable",
                "COPYING | node 2 is copying t and has 5 entries so far | ' is copying '",
                "SEGMENTS_LEFT | node 3 still has to copy 5 segments to others; it | still has to copy 5 segments to others(?! \\()",
                "COPY_FAILED | node 3 still has to copy 5 segments to others (full); it | still has to copy 5 segments to others \\("
            })
    void releasesUnderstandEachOther(ErrorToken token, String sent, String matched) {
        assertThat(token.isIn(sent)).isTrue();
        assertThat(token.mark(5, "other words")).containsPattern(matched);
        assertThat(token.mark(5, sent)).isEqualTo(token + " 5: " + sent);
    }

    @Test
    void tokensStayInFrontOfAddedContext() {
        String message = ErrorToken.withContext("node 2 answered: ", "END 7: GROWN: no");

        assertThat(message).isEqualTo("END 7: GROWN: node 2 answered: no");
        assertThat(tokensIn(message)).containsExactly(ErrorToken.END, ErrorToken.GROWN);
    }

    @Test
    void releasedNodeGivesWayWithTheReplyOfAnUpgradedOne() {
        String forwarded = ErrorToken.DOWNLOADING.mark("wait") + " (gave way to later requests)";

        assertThat(tokensIn(forwarded))
                .containsExactly(ErrorToken.GAVE_WAY, ErrorToken.DOWNLOADING);
    }

    private static List<ErrorToken> tokensIn(String message) {
        return Arrays.stream(ErrorToken.values()).filter(token -> token.isIn(message)).toList();
    }
}
