package io.walrus.testing;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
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
        String opening = "<!-- generated:" + name + " -->\n";
        int start = page.indexOf(opening) + opening.length();
        int end = page.indexOf("<!-- /generated -->", start);
        assertThat(page.contains(opening) && end >= 0)
                .as("%s has both comments around the table '%s'", file, name)
                .isTrue();

        String rule = "|---".repeat(header.size()) + "|\n";
        String body = rows.map(ManualPage::line).collect(joining());
        String table = "\n" + line(header) + rule + body + "\n";
        if (Boolean.getBoolean(UPDATE)) {
            Files.writeString(file, page.substring(0, start) + table + page.substring(end));
        } else {
            assertThat(page.substring(start, end))
                    .as("the table '%s' in %s, which -D%s=true rewrites", name, file, UPDATE)
                    .isEqualTo(table);
        }
    }

    /** Formats names as code, separated by commas. */
    public static String code(Stream<String> names) {
        return names.map(name -> "`" + name + "`").collect(joining(", "));
    }

    private static String line(List<String> cells) {
        return cells.stream()
                .map(cell -> cell.replace("<", "&lt;").replace("|", "\\|"))
                .collect(joining(" | ", "| ", " |\n"));
    }
}
