package io.walrus.node.assembly.options;

import static java.util.stream.Collectors.joining;

import java.util.Arrays;
import java.util.List;

/** The node's options as a Markdown table, one line for each. */
final class OptionsTable {

    static final String HEADER = "| option | flag | environment variable | default | meaning |";

    private OptionsTable() {}

    static String text() {
        return HEADER
                + "\n|---|---|---|---|---|\n"
                + Arrays.stream(NodeOption.values()).map(OptionsTable::line).collect(joining());
    }

    private static String line(NodeOption option) {
        boolean isText = option.byDefault().equals(option.shownDefault());
        return "| %s | %s | %s | %s | %s |\n"
                .formatted(
                        code(option.key()),
                        option.flags().stream().map(OptionsTable::code).collect(joining(", ")),
                        option.variables().stream().map(OptionsTable::code).collect(joining(", ")),
                        isText ? code(option.shownDefault()) : option.shownDefault(),
                        option.text().replace("<", "&lt;"))
                .replace("|  |", "| |")
                .replace("|  |", "| |");
    }

    private static String code(String text) {
        return text.isEmpty() ? "" : "`" + text + "`";
    }

    /** The lines of the table in a page, from its header to the end of the table. */
    static String in(String page) {
        List<String> lines = page.lines().toList();
        int start = lines.indexOf(HEADER);
        if (start < 0) {
            return "no line is " + HEADER;
        }
        return lines.stream()
                .skip(start)
                .takeWhile(line -> line.startsWith("|"))
                .map(line -> line + "\n")
                .collect(joining());
    }
}
