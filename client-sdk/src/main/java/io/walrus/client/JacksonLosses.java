package io.walrus.client;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.SerializableString;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Finds what reading has lost, by encoding the result again and comparing the documents. Equality
 * cannot show that, because many classes have none or compare only an id.
 */
record JacksonLosses(
        ObjectMapper mapper,
        ObjectWriter writer,
        Function<Class<?>, JacksonProperties> properties) {

    /** Returns the path of a field that differs between a value, with its JSON, and its copy. */
    Optional<String> changedField(Object value, byte[] json, Object copy) throws IOException {
        byte[] again = writer.writeValueAsBytes(copy);
        if (Arrays.equals(json, again)) {
            return Optional.empty();
        }
        JsonLeaves written = leavesOf(json);
        Set<List<String>> changed = written.differencesFrom(leavesOf(again));
        if (changed.isEmpty()) {
            return Optional.empty();
        }
        Outline before = outline(value);
        Outline after = outline(copy);
        // Whatever depends on a clock or on chance also differs between two encodings of one value.
        changed.removeAll(written.differencesFrom(leavesOf(before.json)));
        return changed.stream()
                .filter(path -> !before.exempts(path, after) && !after.exempts(path, before))
                .map(path -> String.join(".", path))
                .findFirst();
    }

    /** Returns the path of one of the skipped fields whose stored value the result lacks. */
    Optional<String> droppedField(byte[] stored, Object read, Set<String> skipped)
            throws IOException {
        if (skipped.isEmpty()) {
            return Optional.empty();
        }
        return leavesOf(stored).missingIn(leavesOf(writer.writeValueAsBytes(read))).stream()
                .filter(path -> !Collections.disjoint(path, skipped))
                .map(path -> String.join(".", path))
                .findFirst();
    }

    /** Describes a stored object, at any depth, that has none of the fields of its type. */
    Optional<String> foreignObject(byte[] stored, Object read, Set<String> unknown)
            throws IOException {
        if (unknown.isEmpty()) {
            return Optional.empty();
        }
        JsonNode tree = treeOf(stored);
        return hasObjectOfOnly(unknown, tree)
                ? foreignObjectIn(tree, treeOf(writer.writeValueAsBytes(read)), unknown)
                : Optional.empty();
    }

    private static boolean hasObjectOfOnly(Set<String> names, JsonNode tree) {
        for (JsonNode child : tree) {
            if (hasObjectOfOnly(names, child)) {
                return true;
            }
        }
        return isObjectOfOnly(names, tree);
    }

    private static boolean isObjectOfOnly(Set<String> names, JsonNode node) {
        return node.isObject() && !node.isEmpty() && names.containsAll(namesOf(node));
    }

    private static Optional<String> foreignObjectIn(
            JsonNode stored, JsonNode read, Set<String> unknown) {
        Set<String> found = namesOf(stored);
        Set<String> expected = namesOf(read);
        if (isObjectOfOnly(unknown, stored)
                && !expected.isEmpty()
                && Collections.disjoint(found, expected)) {
            return Optional.of(
                    "expected an object with any of the fields %s, got one with %s"
                            .formatted(expected, found));
        }
        var children =
                stored.isArray()
                        ? IntStream.range(0, stored.size())
                                .mapToObj(
                                        i -> foreignObjectIn(stored.path(i), read.path(i), unknown))
                        : found.stream()
                                .map(
                                        name ->
                                                foreignObjectIn(
                                                        stored.path(name),
                                                        read.path(name),
                                                        unknown));
        return children.flatMap(Optional::stream).findFirst();
    }

    private static Set<String> namesOf(JsonNode node) {
        var names = new TreeSet<String>();
        node.fieldNames().forEachRemaining(names::add);
        return names;
    }

    private JsonNode treeOf(byte[] json) throws IOException {
        return mapper.reader().withRootName("").readTree(json);
    }

    private JsonLeaves leavesOf(byte[] json) throws IOException {
        return new JsonLeaves(mapper.createParser(json));
    }

    private Outline outline(Object value) throws IOException {
        var json = new ByteArrayOutputStream();
        var outline = new Outline(writer.createGenerator(json));
        try (outline) {
            writer.writeValue(outline, value);
        }
        outline.json = json.toByteArray();
        return outline;
    }

    /** Notes which classes write the objects of a document, and where their exempt fields are. */
    private final class Outline extends JsonGeneratorDelegate {

        private final Map<List<String>, Set<Class<?>>> classes = new HashMap<>();
        private final Map<List<String>, Boolean> isExempt = new HashMap<>();
        private final Set<List<String>> maps = new HashSet<>();
        private byte[] json = {};

        Outline(JsonGenerator target) {
            super(target, false);
        }

        @Override
        public void writeFieldName(SerializableString name) throws IOException {
            super.writeFieldName(name);
            Object owner = currentValue();
            if (owner != null && !(owner instanceof Map)) {
                List<String> path = JsonLeaves.pathOf(getOutputContext());
                Class<?> type = owner.getClass();
                classes.computeIfAbsent(path.subList(0, path.size() - 1), first -> new HashSet<>())
                        .add(type);
                isExempt.merge(
                        path,
                        properties.apply(type).exempt().contains(name.getValue()),
                        Boolean::logicalAnd);
            }
        }

        @Override
        public void writeFieldName(String name) throws IOException {
            super.writeFieldName(name);
            if (currentValue() instanceof Map) {
                maps.add(JsonLeaves.pathOf(getOutputContext().getParent()));
            }
        }

        /**
         * An object that was read as a map has kept all fields. A computed field does count if its
         * object was read as another class.
         */
        boolean exempts(List<String> path, Outline other) {
            for (int depth = 0; depth < path.size(); depth++) {
                List<String> owner = path.subList(0, depth);
                Set<Class<?>> others = other.classes.get(owner);
                if (others == null && classes.containsKey(owner) && other.maps.contains(owner)) {
                    return true;
                }
                if (isExempt.getOrDefault(path.subList(0, depth + 1), false)) {
                    return others == null || others.equals(classes.get(owner));
                }
            }
            return false;
        }
    }
}
