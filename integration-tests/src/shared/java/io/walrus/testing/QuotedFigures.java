package io.walrus.testing;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Copies figures from the tables of one page into the prose of another, so that they agree. A quote
 * names the first cell of its row and the title of its column, and keeps its number of decimals:
 *
 * <pre>{@code
 * <!-- figure: One consumer | Walrus ÷ Redis -->2.0<!-- /figure -->
 * }</pre>
 *
 * @param source the text of the page with the tables
 */
public record QuotedFigures(String source) {
    private static final String OPENING = "<!-- figure:";
    private static final Pattern QUOTE =
            Pattern.compile(
                    "(" + OPENING + " ([^|>]+) \\| ([^|>]+) -->)([\\d,.]+)(<!-- /figure -->)");
    private static final Pattern MEDIAN = Pattern.compile("\\d[\\d,]*(\\.\\d+)?");

    /**
     * Returns the text with the current figures.
     *
     * @throws IllegalArgumentException if a quote is malformed, or does not name exactly one number
     */
    public String updated(String text) {
        if (QUOTE.matcher(text).replaceAll("").contains(OPENING)) {
            throw new IllegalArgumentException(
                    "expected every quote to be "
                            + OPENING
                            + " ROW | COLUMN -->1.0<!-- /figure -->");
        }
        return QUOTE.matcher(text).replaceAll(quote -> Matcher.quoteReplacement(updated(quote)));
    }

    private String updated(MatchResult quote) {
        int decimals = number(quote.group(4)).scale();
        BigDecimal figure =
                median(quote.group(2), quote.group(3)).setScale(decimals, RoundingMode.HALF_UP);
        return quote.group(1)
                + String.format(Locale.ROOT, "%,." + decimals + "f", figure)
                + quote.group(5);
    }

    private BigDecimal median(String row, String column) {
        List<String> found = cellsAt(row, column);
        Matcher median = MEDIAN.matcher(found.size() == 1 ? found.get(0) : "");
        if (!median.lookingAt()) {
            throw new IllegalArgumentException(
                    "expected one number in the row '%s' and the column '%s', found %s"
                            .formatted(row, column, found));
        }
        return number(median.group());
    }

    private List<String> cellsAt(String row, String column) {
        List<String> found = new ArrayList<>();
        List<String> titles = List.of();
        for (String line : source.lines().toList()) {
            List<String> cells = cellsOf(line);
            if (cells.isEmpty() || titles.isEmpty()) {
                titles = cells;
            } else if (cells.get(0).equals(row) && titles.contains(column)) {
                found.add(cells.get(titles.indexOf(column)));
            }
        }
        return found;
    }

    private static List<String> cellsOf(String line) {
        return line.startsWith("|")
                ? Stream.of(line.substring(1).split("\\|", -1)).map(String::strip).toList()
                : List.of();
    }

    private static BigDecimal number(String text) {
        return new BigDecimal(text.replace(",", ""));
    }
}
