package io.walrus.node.options;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.walrus.text.PathText;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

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
     * @throws IllegalArgumentException if a value is malformed or out of range
     */
    public static OptionValues ofEnvironment(Map<String, String> environment) {
        return of(OptionVariables.read(environment));
    }

    /** These values, replaced by the others where both have one. */
    public OptionValues replacedBy(OptionValues others) {
        OptionValues merged = of(values);
        merged.values.putAll(others.values);
        return merged;
    }

    /** These values, except for those of the given options. */
    public OptionValues without(Set<NodeOption> options) {
        OptionValues rest = of(values);
        rest.values.keySet().removeAll(options);
        return rest;
    }

    /**
     * These values, with each path as {@link PathText} reads it.
     *
     * @throws IllegalArgumentException if a path is refused
     */
    public OptionValues withExpandedPaths(Map<String, String> environment) {
        OptionValues expanded = of(values);
        expanded.values.replaceAll(
                (option, value) ->
                        option.kind() == NodeOption.Kind.PATH && !value.equals(option.byDefault())
                                ? expanded(option, value.toString(), environment)
                                : value);
        return expanded;
    }

    private static String expanded(
            NodeOption option, String text, Map<String, String> environment) {
        try {
            return PathText.parse(text, environment).toString();
        } catch (IllegalArgumentException refused) {
            throw new IllegalArgumentException(
                    "%s (%s): %s"
                            .formatted(option.flags().get(0), option.key(), refused.getMessage()),
                    refused);
        }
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
