package io.walrus.node.options;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.walrus.text.JsonText;
import io.walrus.text.NearNames;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A node's options as JSON with comments. A string may spell a value as its variable would. Each
 * refusal names the line, and how to correct it.
 */
public final class OptionsText {

    private static final ObjectMapper JSON =
            new ObjectMapper(JsonText.factory())
                    .enable(DeserializationFeature.ACCEPT_SINGLE_VALUE_AS_ARRAY);

    private static final Map<String, NodeOption> OPTIONS =
            Arrays.stream(NodeOption.values())
                    .collect(Collectors.toMap(NodeOption::key, option -> option));

    private final String source;
    private final ObjectNode tree;
    private final Map<String, Integer> lines = new LinkedHashMap<>();
    private final boolean isOneLine;

    /**
     * @param source what messages call the text, such as the file it comes from
     * @throws IllegalArgumentException if it is no JSON object, or has an unknown option or a value
     *     of another type
     */
    public OptionsText(String source, String json) {
        this.source = source;
        this.isOneLine = json.strip().indexOf('\n') < 0;
        try {
            JsonText.checkUnambiguous(json);
            JsonNode root = JSON.readTree(json);
            if (!(root instanceof ObjectNode object)) {
                throw new IllegalArgumentException(
                        source + ": expected a JSON object, got " + kindOf(root));
            }
            tree = object;
            findLines(json);
        } catch (JsonProcessingException unreadable) {
            // Without its cause, whose message quotes the text and may contain the secret.
            throw new IllegalArgumentException(source + ", " + JsonText.explain(unreadable));
        } catch (IOException impossible) {
            throw new IllegalStateException("cannot read the JSON text", impossible);
        }
        lines.keySet().forEach(this::check);
    }

    /**
     * Makes options of the text.
     *
     * @param others values that replace those of the text, such as flags
     * @param maker makes options from the defaults, after it has let its argument change a draft
     *     whose public fields are named like the options
     * @throws IllegalArgumentException if they contradict each other or one is out of range; names
     *     the line if one option of the text alone is refused
     */
    public <D, T> T with(OptionValues others, Function<Consumer<D>, T> maker) {
        try {
            return maker.apply(
                    draft -> {
                        read(tree, draft);
                        others.applyTo(draft);
                    });
        } catch (IllegalArgumentException refused) {
            throw placeOf(refused, maker)
                    .map(place -> new IllegalArgumentException(place + refused.getMessage()))
                    .orElse(refused);
        }
    }

    /** Returns the paths that the text sets. */
    public OptionValues paths() {
        return OptionValues.of(
                lines.keySet().stream()
                        .map(OPTIONS::get)
                        .filter(option -> option.kind() == NodeOption.Kind.PATH)
                        .collect(
                                Collectors.toMap(
                                        option -> option,
                                        option -> tree.get(option.key()).asText())));
    }

    private void findLines(String json) throws IOException {
        try (JsonParser parser = JSON.createParser(json)) {
            while (parser.nextToken() != null) {
                if (parser.currentToken() == JsonToken.FIELD_NAME
                        && parser.getParsingContext().getParent().inRoot()) {
                    lines.put(parser.currentName(), parser.currentTokenLocation().getLineNr());
                }
            }
        }
    }

    private void check(String name) {
        if (!OPTIONS.containsKey(name)) {
            String question = NearNames.question(name, OPTIONS.keySet());
            throw refused(
                    name,
                    "unknown option '%s'; %s'walrus node --print-config' lists all options"
                            .formatted(name, question.isEmpty() ? "" : question + " "));
        }
        JsonNode value = tree.get(name);
        boolean hasNull = value.isNull();
        for (JsonNode element : value) {
            hasNull |= element.isNull();
        }
        if (hasNull) {
            throw refused(
                    name,
                    "expected a value for '%s', got null; omit the option to use its default"
                            .formatted(name));
        }
        NodeOption option = OPTIONS.get(name);
        if (option.kind() == NodeOption.Kind.PATH
                && value.asText().chars().anyMatch(Character::isISOControl)) {
            throw refused(
                    name,
                    "'%s' contains a tab or a line break; in a path, write each backslash twice (\\\\) or use / instead"
                            .formatted(name));
        }
        boolean isCut = value.isFloatingPointNumber() && value.doubleValue() % 1 != 0;
        JsonNode parsed = parsed(option, value);
        if (isCut || !isOfType(option, parsed)) {
            throw refused(
                    name,
                    "expected %s for '%s', got %s"
                            .formatted(expected(option), name, shown(option, value)));
        }
        tree.set(name, parsed);
    }

    /** Leaves a value as it is unless it is a string that {@link OptionSpelling} understands. */
    private static JsonNode parsed(NodeOption option, JsonNode value) {
        if (option.kind() == NodeOption.Kind.LIST && value.isArray()) {
            ArrayNode items = JSON.createArrayNode();
            for (JsonNode item : value) {
                if (item.isTextual() && item.asText().contains(",")) {
                    parsed(option, item).forEach(items::add);
                } else {
                    items.add(item);
                }
            }
            return items;
        }
        if (!value.isTextual()) {
            return value;
        }
        if (option == NodeOption.LISTENERS && ListenerText.isSingle(value.asText())) {
            return JSON.createArrayNode().add(value);
        }
        return OptionSpelling.parse(option.kind(), value.asText())
                .<JsonNode>map(JSON::valueToTree)
                .orElse(value);
    }

    private static boolean isOfType(NodeOption option, JsonNode value) {
        try {
            JavaType type =
                    option.kind() == NodeOption.Kind.LIST
                            ? JSON.getTypeFactory()
                                    .constructCollectionType(List.class, String.class)
                            : JSON.constructType(option.byDefault().getClass());
            JSON.readerFor(type).readValue(value);
            return true;
        } catch (JsonProcessingException otherType) {
            return false;
        } catch (IOException impossible) {
            throw new IllegalStateException("cannot read the JSON tree", impossible);
        }
    }

    private static String expected(NodeOption option) {
        boolean isInt = option.byDefault() instanceof Integer;
        return switch (option.kind()) {
            case NUMBER, PORT -> "a whole number" + (isInt ? " up to " + Integer.MAX_VALUE : "");
            case BYTES ->
                    "a size such as \"64MiB\""
                            + (isInt ? ", up to " + Integer.MAX_VALUE + " bytes," : "");
            case MILLIS -> "milliseconds or a duration such as \"30s\"";
            case SWITCH -> "true or false";
            case TEXT, PATH -> "a string in \"double quotes\"";
            case LIST ->
                    option == NodeOption.JOIN
                            ? "a list of strings, such as [\"10.0.0.1:6000\"],"
                            : "a list of strings";
        };
    }

    /** A text may be a secret. */
    private static String shown(NodeOption option, JsonNode value) {
        boolean isText = option.byDefault() instanceof String;
        return !isText && value.isValueNode() ? value.toString() : "a value of another type";
    }

    private static void read(JsonNode object, Object draft) {
        try {
            JSON.readerForUpdating(draft).readValue(object);
        } catch (IOException impossible) {
            throw new IllegalStateException(
                    "cannot convert the options, although their types are valid", impossible);
        }
    }

    /** The place of the option that is refused in the same words when it stands alone. */
    private <D, T> Optional<String> placeOf(
            IllegalArgumentException refused, Function<Consumer<D>, T> maker) {
        return lines.keySet().stream()
                .filter(name -> isRefusedAlone(name, refused.getMessage(), maker))
                .findFirst()
                .map(this::place);
    }

    private <D, T> boolean isRefusedAlone(
            String name, String message, Function<Consumer<D>, T> maker) {
        JsonNode alone = JSON.createObjectNode().set(name, tree.get(name));
        try {
            maker.apply(draft -> read(alone, draft));
            return false;
        } catch (IllegalArgumentException refusal) {
            return message.equals(refusal.getMessage());
        }
    }

    private IllegalArgumentException refused(String name, String message) {
        return new IllegalArgumentException(place(name) + message);
    }

    private String place(String name) {
        return isOneLine ? source + ": " : source + ", line " + lines.get(name) + ": ";
    }

    private static String kindOf(JsonNode tree) {
        return tree.isMissingNode()
                ? "nothing"
                : tree.getNodeType().name().toLowerCase(Locale.ROOT);
    }
}
