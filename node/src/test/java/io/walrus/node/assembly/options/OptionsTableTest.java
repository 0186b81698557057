package io.walrus.node.assembly.options;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** The documentation has the table of options as the rows of {@link NodeOption} make it. */
class OptionsTableTest {

    private static final Path PAGE =
            Path.of(System.getProperty("walrus.root", ".."), "node", "docs", "configuration.md");

    @Test
    void tableInTheDocumentationIsThatOfTheRows() throws IOException {
        String expected = OptionsTable.text();
        assertThat(OptionsTable.in(Files.readString(PAGE)))
                .as("the table in %s; it must be:%n%s", PAGE, expected)
                .isEqualTo(expected);
    }
}
