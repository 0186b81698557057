package io.walrus.node.options;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;

/** Values for some of a node's options; what is not there keeps its value. */
public final class OptionValues {

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Map<NodeOption, Object> values;

    private OptionValues(Map<NodeOption, Object> values) {
        this.values = values;
    }

    /** Values of the types that the defaults have. */
    public static OptionValues of(Map<NodeOption, ?> values) {
        var copy = new EnumMap<NodeOption, Object>(NodeOption.class);
        copy.putAll(values);
        return new OptionValues(copy);
    }

    /** The default of each option. */
    public static OptionValues defaults() {
        var all = new EnumMap<NodeOption, Object>(NodeOption.class);
        Arrays.stream(NodeOption.values()).forEach(option -> all.put(option, option.byDefault()));
        return new OptionValues(all);
    }

    /**
     * The options that environment variables set; a blank variable counts as absent.
     *
     * @throws IllegalArgumentException if a number is unreadable or too small
     */
    public static OptionValues ofEnvironment(Map<String, String> environment) {
        var found = new EnumMap<NodeOption, Object>(NodeOption.class);
        for (NodeOption option : NodeOption.values()) {
            String text = environment.getOrDefault(option.variable(), "");
            if (!option.variable().isEmpty() && !text.isBlank()) {
                boolean isNumber = option.byDefault() instanceof Number;
                found.put(option, isNumber ? number(option, text) : text);
            }
        }
        return new OptionValues(found);
    }

    private static long number(NodeOption option, String text) {
        try {
            long number = Long.parseLong(text.trim());
            if (number >= option.min()) {
                return number;
            }
        } catch (NumberFormatException notANumber) {
            // refused below, together with numbers that are too small
        }
        throw new IllegalArgumentException(
                "environment variable %s must be a number that is at least %d, got '%s'"
                        .formatted(option.variable(), option.min(), text));
    }

    /** These values, replaced by the others where both have one. */
    public OptionValues replacedBy(OptionValues others) {
        OptionValues merged = of(values);
        merged.values.putAll(others.values);
        return merged;
    }

    public Map<NodeOption, Object> values() {
        return Collections.unmodifiableMap(values);
    }

    /** Sets the public fields of an object that are named like the options. */
    public void applyTo(Object draft) {
        var byKey = new LinkedHashMap<String, Object>();
        values.forEach((option, value) -> byKey.put(option.key(), value));
        try {
            JSON.updateValue(draft, byKey);
        } catch (JsonMappingException otherType) {
            throw new IllegalStateException(
                    "an option value has the wrong type, among " + byKey.keySet(), otherType);
        }
    }
}
