package io.walrus.node.adapter.verb;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.protocol.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** The troubleshooting page says what to do about every error. */
class ErrorsPageTest {

    private static String page() throws IOException {
        return Files.readString(
                Path.of(System.getProperty("walrus.root", ".."))
                        .resolve("node/docs/troubleshooting.md"));
    }

    @Test
    void everyErrorThatANodeAnswersIsExplained() throws IOException {
        String page = page();
        String table = page.substring(page.indexOf("## Error codes"));

        assertThat(ErrorCode.values())
                .filteredOn(code -> code != ErrorCode.UNRECOGNISED)
                .allSatisfy(code -> assertThat(table).contains("`" + code.name() + "`"));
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
