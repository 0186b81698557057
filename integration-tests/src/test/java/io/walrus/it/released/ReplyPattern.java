package io.walrus.it.released;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What an answer has to look like: text in which {@code <n>} stands for a number and {@code <text>}
 * for anything up to the end of the line. {@code <8 bytes>} matches any eight bytes.
 *
 * <p>In JSON the same words stand for values, and {@code "<any>"} for every value. An answer may
 * have more keys than its form; an array may have more elements if the form's one ends with {@code
 * "<more>"}.
 */
final class ReplyPattern {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Pattern PLACEHOLDER = Pattern.compile("<(n|text|(\\d+) bytes)>");

    private ReplyPattern() {}

    /** Empty if the answer has the form; else what is wrong with it. */
    static String fault(String form, String answer) {
        if (form.startsWith("{") || form.startsWith("[")) {
            return faultOfJson(form, answer);
        }
        return pattern(form).matcher(answer).matches() ? "" : wrong("", form, answer);
    }

    private static Pattern pattern(String form) {
        var pattern = new StringBuilder();
        Matcher placeholder = PLACEHOLDER.matcher(form);
        int done = 0;
        while (placeholder.find()) {
            pattern.append(Pattern.quote(form.substring(done, placeholder.start())));
            pattern.append(
                    switch (placeholder.group(1)) {
                        case "n" -> "\\d+";
                        case "text" -> "[^\n]*";
                        default -> "(?s:.{" + placeholder.group(2) + "})";
                    });
            done = placeholder.end();
        }
        return Pattern.compile(pattern.append(Pattern.quote(form.substring(done))).toString());
    }

    private static String faultOfJson(String form, String answer) {
        List<JsonNode> expected = values(form);
        List<JsonNode> found;
        try {
            found = values(answer);
        } catch (IllegalArgumentException notJson) {
            return wrong("", form, answer);
        }
        if (expected.size() != found.size()) {
            return wrong("", form, answer);
        }
        for (int i = 0; i < found.size(); i++) {
            String fault = fault("", expected.get(i), found.get(i));
            if (!fault.isEmpty()) {
                return fault;
            }
        }
        return "";
    }

    /** One value, or as many as there are lines. */
    private static List<JsonNode> values(String text) {
        var values = new ArrayList<JsonNode>();
        try (JsonParser parser = JSON.createParser(text)) {
            JsonNode value;
            while ((value = JSON.readTree(parser)) != null) {
                values.add(value);
            }
            return values;
        } catch (IOException unreadable) {
            throw new IllegalArgumentException("expected JSON, got " + text, unreadable);
        }
    }

    private static String fault(String at, JsonNode form, JsonNode answer) {
        if (form.isObject() && answer.isObject()) {
            for (Map.Entry<String, JsonNode> field : form.properties()) {
                String name = at + "." + field.getKey();
                JsonNode found = answer.get(field.getKey());
                String fault =
                        found == null ? name + " is gone" : fault(name, field.getValue(), found);
                if (!fault.isEmpty()) {
                    return fault;
                }
            }
            return "";
        }
        if (form.isArray() && answer.isArray()) {
            return faultOfArray(at, form, answer);
        }
        boolean fits =
                switch (form.asText()) {
                    case "<any>" -> true;
                    case "<n>" -> answer.isNumber();
                    case "<bool>" -> answer.isBoolean();
                    default ->
                            form.isTextual()
                                    ? answer.isTextual()
                                            && pattern(form.asText())
                                                    .matcher(answer.asText())
                                                    .matches()
                                    : form.equals(answer);
                };
        return fits ? "" : wrong(at, form.toString(), answer.toString());
    }

    /** With {@code <more>} the order is free, and so are elements that the form does not name. */
    private static String faultOfArray(String at, JsonNode form, JsonNode answer) {
        boolean mayHaveMore =
                !form.isEmpty() && form.get(form.size() - 1).asText().equals("<more>");
        if (!mayHaveMore && form.size() != answer.size()) {
            return wrong(at, form.toString(), answer.toString());
        }
        for (int i = 0; i < (mayHaveMore ? form.size() - 1 : form.size()); i++) {
            String name = at + "[" + i + "]";
            String fault = mayHaveMore ? "" : fault(name, form.get(i), answer.get(i));
            if (mayHaveMore && !holds(answer, form.get(i))) {
                fault = at + " lacks " + form.get(i);
            }
            if (!fault.isEmpty()) {
                return fault;
            }
        }
        return "";
    }

    private static boolean holds(JsonNode array, JsonNode form) {
        for (JsonNode element : array) {
            if (fault("", form, element).isEmpty()) {
                return true;
            }
        }
        return false;
    }

    private static String wrong(String at, String form, String answer) {
        return (at.isEmpty() ? "" : at + ": ") + "expected " + form + ", got " + answer;
    }
}
