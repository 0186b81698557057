package io.walrus.text;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.EncodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.jackson.JacksonCodec;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and parses the JSON that Walrus sends and stores. Vert.x's own methods, such as {@link
 * JsonObject#encode}, cannot do that, because they use a mapper that the application may configure.
 *
 * <p>This class also supports JSON configuration files, which may contain comments ({@code //},
 * {@code /* *}{@code /} and {@code #}) and trailing commas. Syntax errors are explained in terms
 * that the author of the file can act on.
 *
 * <p>The configuration file and the tokens file may be in UTF-8 or UTF-16. A key with two different
 * values is refused, and so is text after the closing brace.
 */
@SuppressWarnings("exports")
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

    /** The limits are explicit, because an application can override Jackson's defaults. */
    private static final JsonFactory MESSAGES =
            JsonFactory.builder()
                    .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
                    .streamReadConstraints(StreamReadConstraints.builder().build())
                    .build();

    /** A generator writes these without a mapper. */
    private static final Set<Class<?>> SCALARS =
            Set.of(
                    String.class,
                    Boolean.class,
                    Byte.class,
                    Short.class,
                    Integer.class,
                    Long.class,
                    Float.class,
                    Double.class,
                    BigInteger.class,
                    BigDecimal.class);

    private interface Opener<T> {
        T open() throws IOException;
    }

    private JsonText() {}

    /** Returns a {@link JsonObject}, or any value that one can hold, as one line of JSON. */
    public static String encode(@Nullable Object value) {
        var text = new StringWriter();
        writeDocument(value, () -> MESSAGES.createGenerator(text));
        return text.toString();
    }

    /** Like {@link #encode}, but with line breaks and indentation. */
    public static String encodePrettily(Object value) {
        var text = new StringWriter();
        writeDocument(value, () -> MESSAGES.createGenerator(text).useDefaultPrettyPrinter());
        return text.toString();
    }

    /** Like {@link #encode}, but returns UTF-8. */
    public static Buffer toBuffer(Object value) {
        var bytes = new ByteArrayOutputStream();
        writeDocument(value, () -> MESSAGES.createGenerator(bytes));
        return Buffer.buffer(bytes.toByteArray());
    }

    /** Parses an object, or throws {@link DecodeException}. */
    public static JsonObject parseObject(String json) {
        return require(JsonObject.class, "object", parse(json));
    }

    /** Parses an object, or throws {@link DecodeException}. */
    public static JsonObject parseObject(Buffer json) {
        return require(JsonObject.class, "object", parse(json));
    }

    /** Parses an array, or throws {@link DecodeException}. */
    public static JsonArray parseArray(String json) {
        return require(JsonArray.class, "array", parse(json));
    }

    /** Parses a value of any kind, or throws {@link DecodeException}. */
    public static @Nullable Object parse(String json) {
        return readDocument(() -> MESSAGES.createParser(json));
    }

    /** Parses a value of any kind, or throws {@link DecodeException}. */
    public static @Nullable Object parse(Buffer json) {
        return readDocument(() -> MESSAGES.createParser(json.getBytes()));
    }

    private static @Nullable Object readDocument(Opener<JsonParser> source) {
        try {
            // Unlike its subclass for Databind, this codec only follows the parser's tokens.
            return JacksonCodec.fromParser(source.open(), Object.class);
        } catch (IOException malformed) {
            throw new DecodeException(malformed.getMessage(), malformed);
        }
    }

    private static <T> T require(Class<T> type, String kind, @Nullable Object value) {
        if (!type.isInstance(value)) {
            throw new DecodeException("expected a JSON " + kind + ", got another kind of value");
        }
        return type.cast(value);
    }

    private static void writeDocument(@Nullable Object value, Opener<JsonGenerator> target) {
        try (JsonGenerator out = target.open()) {
            write(value, out);
        } catch (IOException failure) {
            throw new EncodeException(failure.getMessage(), failure);
        }
    }

    private static void write(@Nullable Object value, JsonGenerator out) throws IOException {
        if (value instanceof JsonObject object) {
            write(object.getMap(), out);
        } else if (value instanceof JsonArray array) {
            write(array.getList(), out);
        } else if (value instanceof Map<?, ?> members) {
            out.writeStartObject();
            for (Map.Entry<?, ?> member : members.entrySet()) {
                out.writeFieldName(String.valueOf(member.getKey()));
                write(member.getValue(), out);
            }
            out.writeEndObject();
        } else if (value instanceof Collection<?> elements) {
            out.writeStartArray();
            for (Object element : elements) {
                write(element, out);
            }
            out.writeEndArray();
        } else if (value == null || SCALARS.contains(value.getClass())) {
            out.writeObject(value);
        } else if (new JsonArray().add(value).getValue(0) instanceof String text) {
            // Vert.x defines a text for bytes, instants and enums.
            out.writeString(text);
        } else {
            // Only the application's mapper knows the application's own classes.
            out.writeRawValue(Json.encode(value).replace("\n", ""));
        }
    }

    /** Returns a new factory for parsers of such files. Each mapper needs its own. */
    public static JsonFactory factory() {
        return JsonFactory.builder()
                .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
                .enable(JsonReadFeature.ALLOW_YAML_COMMENTS)
                .enable(JsonReadFeature.ALLOW_TRAILING_COMMA)
                .build();
    }

    /**
     * Checks that a parser would not ignore a part of the text: an object must not give a key two
     * different values, and only comments may follow the top-level value.
     *
     * @throws JsonProcessingException if it would, or if the syntax is wrong; see {@link #explain}
     */
    public static void checkUnambiguous(String json) throws JsonProcessingException {
        try (JsonParser parser = factory().createParser(json)) {
            if (parser.nextToken() != null) {
                readValue(parser);
                requireEnd(parser);
            }
        } catch (JsonProcessingException refused) {
            throw refused;
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    /** Reads the current value, and returns something that is equal for equal values. */
    private static Object readValue(JsonParser parser) throws IOException {
        if (parser.currentToken() == JsonToken.START_ARRAY) {
            var elements = new ArrayList<Object>();
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                elements.add(readValue(parser));
            }
            return elements;
        }
        if (parser.currentToken() != JsonToken.START_OBJECT) {
            return List.of(parser.currentToken(), parser.getText());
        }
        var members = new HashMap<String, Object>();
        var lines = new HashMap<String, Integer>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String key = parser.currentName();
            JsonLocation place = parser.currentTokenLocation();
            parser.nextToken();
            Object value = readValue(parser);
            lines.putIfAbsent(key, place.getLineNr());
            if (!members.computeIfAbsent(key, first -> value).equals(value)) {
                throw new Ambiguous(
                        "'%s' was already set to another value on line %d; keep only one of them"
                                .formatted(key, lines.get(key)),
                        place);
            }
        }
        return members;
    }

    private static void requireEnd(JsonParser parser) throws IOException {
        JsonLocation place;
        try {
            if (parser.nextToken() == null) {
                return;
            }
            place = parser.currentTokenLocation();
        } catch (JsonProcessingException notJson) {
            place = parser.currentLocation();
        }
        throw new Ambiguous(
                "expected the end of the text after the first JSON value, found more; put all keys into one {object}",
                place);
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
        if (failure.getLocation() == null) {
            return "a value is too long or too deeply nested";
        }
        return "line %s, column %s: %s"
                .formatted(
                        failure.getLocation().getLineNr(),
                        failure.getLocation().getColumnNr(),
                        failure instanceof Ambiguous ? said : meaning);
    }

    /** A failure whose message is already meant for the author of the file. */
    private static final class Ambiguous extends JsonProcessingException {

        private static final long serialVersionUID = 1;

        Ambiguous(String message, JsonLocation place) {
            super(message, place);
        }
    }
}
