package io.walrus.node.adapter.verb;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.protocol.ErrorCode;
import io.walrus.testing.ManualPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** The manual explains every error, and says whether a client may retry it. */
class ErrorsPageTest {

    @Test
    void everyErrorThatANodeAnswersIsExplainedWithItsOutcome() throws IOException {
        String page = ManualPage.at("node/docs/reference/errors.md").text();

        assertThat(page).doesNotContain(ErrorCode.UNRECOGNISED.name());
        assertThat(ErrorCode.values())
                .filteredOn(code -> code != ErrorCode.UNRECOGNISED)
                .allSatisfy(code -> assertThat(page).contains("| " + firstCell(code) + " |"));
    }

    private static String firstCell(ErrorCode code) {
        return "`"
                + code
                + "`"
                + (code.mayRetry() ? " (retriable)" : "")
                + (code.mayHaveHappened() ? " (uncertain)" : "");
    }

    @Test
    void javadocOfUnsupportedNamesTheSameCauseAsThePages() throws IOException {
        String source =
                Files.readString(
                        Path.of(System.getProperty("walrus.root", ".."))
                                .resolve(
                                        "client-sdk/src/main/java/io/walrus/protocol/ErrorCode.java"));
        int end = source.indexOf("UNSUPPORTED(");
        String javadoc =
                source.substring(source.lastIndexOf("/**", end), end).replaceAll("[\\s*]+", " ");

        assertThat(javadoc).contains("another member", "feature level", "upgraded");
    }
}
