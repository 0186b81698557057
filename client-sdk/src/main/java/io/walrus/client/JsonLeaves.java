package io.walrus.client;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.ZonedDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The scalar values of a JSON document, each with the field names that lead to it.
 *
 * <p>It leaves out what reading may change without losing data: the order of fields and elements,
 * the notation of a number or an instant, and whether something is absent, null or empty.
 */
final class JsonLeaves {

    private static final Pattern ZONED_TIME =
            Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+[Z+-].*");

    private record Leaf(List<String> path, Object value) {}

    private final Map<Leaf, Integer> counts = new LinkedHashMap<>();

    /** Reads a document, and closes its parser. */
    JsonLeaves(JsonParser parser) throws IOException {
        try (parser) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                Object value = token.isScalarValue() ? valueAt(parser) : "";
                if (!value.equals("")) {
                    counts.merge(
                            new Leaf(pathOf(parser.getParsingContext()), value), 1, Integer::sum);
                }
            }
        }
    }

    /** Returns the paths of the values that the other document lacks. */
    Set<List<String>> missingIn(JsonLeaves other) {
        var paths = new LinkedHashSet<List<String>>();
        for (Map.Entry<Leaf, Integer> leaf : counts.entrySet()) {
            if (leaf.getValue() > other.counts.getOrDefault(leaf.getKey(), 0)) {
                paths.add(leaf.getKey().path());
            }
        }
        return paths;
    }

    /** Returns the paths of the values that only one of the documents has. */
    Set<List<String>> differencesFrom(JsonLeaves other) {
        Set<List<String>> paths = missingIn(other);
        paths.addAll(other.missingIn(this));
        return paths;
    }

    static List<String> pathOf(JsonStreamContext position) {
        var path = new ArrayList<String>();
        for (JsonStreamContext level = position; level != null; level = level.getParent()) {
            if (level.inObject()) {
                path.add(level.getCurrentName());
            }
        }
        Collections.reverse(path);
        return path;
    }

    private static Object valueAt(JsonParser parser) throws IOException {
        return switch (parser.currentToken()) {
            case VALUE_NULL -> "";
            case VALUE_NUMBER_INT -> parser.getDecimalValue().stripTrailingZeros();
            case VALUE_NUMBER_FLOAT -> numberOf(parser.getDoubleValue());
            default -> instantOrText(String.valueOf(parser.getText()));
        };
    }

    private static Object numberOf(double number) {
        return Double.isFinite(number) ? BigDecimal.valueOf(number).stripTrailingZeros() : number;
    }

    /** By default, Jackson's time module converts each time that it reads to UTC. */
    private static Object instantOrText(String text) {
        try {
            return ZONED_TIME.matcher(text).matches()
                    ? ZonedDateTime.parse(text).toInstant()
                    : text;
        } catch (DateTimeParseException notATime) {
            return text;
        }
    }
}
