package io.walrus.testing;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** A page of the manual, which may have tables that a test generates from the code. */
public record ManualPage(Path file) {

    private static final String UPDATE = "walrus.docs.update";

    /** Returns the page with this path below the repository's root. */
    public static ManualPage at(String path) {
        return new ManualPage(Path.of(System.getProperty("walrus.root", ".."), path));
    }

    public String text() throws IOException {
        return Files.readString(file).replace("\r\n", "\n");
    }

    /**
     * Checks the table between {@code <!-- generated:NAME -->} and {@code <!-- /generated -->}, or
     * rewrites it if {@code -Dwalrus.docs.update=true} is set.
     */
    public void checkTable(String name, List<String> header, Stream<List<String>> rows)
            throws IOException {
        String page = text();
        String rule = "|---".repeat(header.size()) + "|\n";
        String body = rows.map(ManualPage::line).collect(joining());
        String expected = withGenerated(page, name, line(header) + rule + body);
        if (Boolean.getBoolean(UPDATE)) {
            Files.writeString(file, expected);
        } else {
            assertThat(file)
                    .as("the table '%s', which -D%s=true rewrites", name, UPDATE)
                    .usingCharset(StandardCharsets.UTF_8)
                    .hasContent(expected);
        }
    }

    /** Returns a text of this page with new content in one of its generated parts. */
    public String withGenerated(String page, String name, String content) throws IOException {
        String opening = "<!-- generated:" + name + " -->";
        String closing = "<!-- /generated -->";
        int start = page.indexOf(opening);
        int end = page.indexOf(closing, start);
        if (start < 0 || end < 0) {
            throw new IOException(
                    "expected %s and then %s in %s; restore these lines"
                            .formatted(opening, closing, file));
        }
        return page.substring(0, start) + opening + "\n\n" + content + "\n" + page.substring(end);
    }

    /** Formats names as code, separated by commas. */
    public static String code(Stream<String> names) {
        return names.map(name -> "`" + name + "`").collect(joining(", "));
    }

    /** Formats one row of a table. */
    public static String line(List<String> cells) {
        return cells.stream()
                .map(cell -> cell.replace("<", "&lt;").replace("|", "\\|"))
                .collect(joining(" | ", "| ", " |\n"));
    }
}
