package io.walrus.text;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Support for JSON configuration files, which may contain comments ({@code //}, {@code /* *}{@code
 * /} and {@code #}) and trailing commas. Syntax errors are explained in terms that the author of
 * the file can act on.
 */
public final class JsonText {

    private static final String ESCAPE =
            "a backslash in a string must be doubled (\\\\); in a path, you can use / instead";

    private static final String VALUE =
            "expected a value: a \"string\", a number, true, false, a [list] or an {object}";

    /** What the library's message says, and what it means; the first that fits counts. */
    private static final Map<String, String> MEANINGS = new LinkedHashMap<>();

    static {
        MEANINGS.put("double-quote to start", "expected a key in \"double quotes\"");
        MEANINGS.put("comma to separate", "expected a comma before this element");
        MEANINGS.put("colon to separate", "expected a colon between the key and its value");
        MEANINGS.put("character escape", ESCAPE);
        MEANINGS.put("hex-digit", ESCAPE);
        MEANINGS.put("end-of-input", "unexpected end of input; a closing \", ] or } is missing");
        MEANINGS.put("Illegal unquoted", "the string on this line has no closing \"");
        MEANINGS.put("close marker", "this bracket has no matching opening bracket");
        MEANINGS.put("expecting", VALUE);
        MEANINGS.put("valid value", VALUE);
        MEANINGS.put("Non-standard token", VALUE);
    }

    private JsonText() {}

    /** Returns a new factory for parsers of such files. Each mapper needs its own. */
    public static JsonFactory factory() {
        return JsonFactory.builder()
                .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
                .enable(JsonReadFeature.ALLOW_YAML_COMMENTS)
                .enable(JsonReadFeature.ALLOW_TRAILING_COMMA)
                .build();
    }

    /**
     * Describes a syntax error: its line and column, and what was expected there. The description
     * never quotes the input, which may contain a secret.
     */
    public static String explain(JsonProcessingException failure) {
        String said = failure.getOriginalMessage();
        String meaning =
                MEANINGS.entrySet().stream()
                        .filter(known -> said.contains(known.getKey()))
                        .map(Map.Entry::getValue)
                        .findFirst()
                        .orElse("this is not valid JSON");
        return "line %d, column %d: %s"
                .formatted(
                        failure.getLocation().getLineNr(),
                        failure.getLocation().getColumnNr(),
                        meaning);
    }
}
