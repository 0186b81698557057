package io.walrus.cli.output;

import com.github.freva.asciitable.AsciiTable;
import com.github.freva.asciitable.Column;
import com.github.freva.asciitable.HorizontalAlign;
import io.walrus.internal.ControlCharacters;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Rows under headings, in columns split by spaces. The only class that knows the table library.
 *
 * <p>No lines are drawn and no cell is ever cut or wrapped: a row stays one line, for {@code grep}
 * and {@code awk}.
 */
public final class TextTable {

    private final List<Column> columns = new ArrayList<>();
    private final List<String[]> rows = new ArrayList<>();

    /** A column of words. */
    public TextTable words(String heading) {
        return column(heading, HorizontalAlign.LEFT);
    }

    /** A column of numbers. */
    public TextTable numbers(String heading) {
        return column(heading, HorizontalAlign.RIGHT);
    }

    /** Hides these columns unless they are needed. Each row still has cells for them. */
    public TextTable showOnlyIf(boolean isNeeded, String... headings) {
        columns.stream()
                .filter(column -> List.of(headings).contains(column.getHeader()))
                .forEach(column -> column.visible(isNeeded));
        return this;
    }

    /** Returns the cell for a text that is empty if it was not reported. */
    public static @Nullable String unknownIfEmpty(String text) {
        return text.isEmpty() ? null : text;
    }

    /** A row; null is a cell about which nothing is known. */
    public TextTable row(@Nullable Object... cells) {
        String[] texts = new String[cells.length];
        for (int i = 0; i < cells.length; i++) {
            texts[i] = cells[i] == null ? "-" : ControlCharacters.escape(cells[i].toString());
        }
        rows.add(texts);
        return this;
    }

    /** The table, without a newline at the end. */
    public String text() {
        return AsciiTable.builder()
                .border(AsciiTable.NO_BORDERS)
                .data(columns.toArray(Column[]::new), rows.toArray(String[][]::new))
                .asString()
                .lines()
                .map(String::stripTrailing)
                .map(line -> line.startsWith(" ") ? line.substring(1) : line)
                .collect(Collectors.joining("\n"));
    }

    private TextTable column(String heading, HorizontalAlign align) {
        columns.add(
                new Column()
                        .header(heading)
                        .headerAlign(align)
                        .dataAlign(align)
                        .maxWidth(Integer.MAX_VALUE));
        return this;
    }
}
