package io.walrus.client;

import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectWriter;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.JacksonDefaults.Mappers;
import io.walrus.client.JacksonProperties.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Finds what reading has lost, by encoding the result again. Only the fields that a class cannot
 * restore are compared, so a setter or a deserializer may change the others.
 */
record JacksonLosses(Mappers mappers, ObjectWriter writer) {

    /** A document, with the classes of its objects by the field names that lead to them. */
    private record Outline(JsonNode tree, Map<List<String>, Set<Class<?>>> classes) {

        /** Ignores the order, and whether something is absent, null or empty. */
        List<String> valuesAt(List<String> path) {
            Stream<JsonNode> nodes = Stream.of(tree);
            for (String name : path) {
                nodes = nodes.flatMap(JacksonLosses::elementsOf).map(node -> node.path(name));
            }
            return nodes.flatMap(JacksonLosses::leavesOf).sorted().toList();
        }

        boolean differsAt(List<String> path, Outline other) {
            return !valuesAt(path).equals(other.valuesAt(path));
        }
    }

    /**
     * Returns the path of a field that a value has and its copy has not.
     *
     * @param skipped the fields that reading the copy has skipped
     * @param doubtful gets the classes that could lose a field of another value
     */
    Optional<String> lostField(
            Object value, Object copy, Set<String> skipped, Set<Class<?>> doubtful)
            throws IOException {
        Outline before = outline(value);
        Outline after = outline(copy);
        var lost = new ArrayList<List<String>>();
        // An object that was read as a map has kept all its fields.
        before.classes.keySet().retainAll(after.classes.keySet());
        for (var objects : before.classes.entrySet()) {
            List<String> path = objects.getKey();
            for (Class<?> type : objects.getValue()) {
                JacksonProperties own = mappers.propertiesOf(type);
                Set<Class<?>> readAs = after.classes.getOrDefault(path, Set.of());
                List<String> atRisk =
                        own.stored()
                                .filter(
                                        name ->
                                                skipped.contains(name)
                                                        || !restores(readAs, type, name))
                                .toList();
                if (!atRisk.isEmpty()) {
                    doubtful.add(type);
                    lost.addAll(lostAmong(atRisk, own, path, before, after));
                }
            }
        }
        // Whatever depends on a clock or on chance also differs between two encodings of one value.
        Outline again = lost.isEmpty() ? before : outline(value);
        return lost.stream()
                .filter(path -> !before.differsAt(path, again))
                .map(path -> String.join(".", path))
                .findFirst();
    }

    private boolean restores(Set<Class<?>> readAs, Class<?> written, String name) {
        return (readAs.contains(written) ? Stream.of(written) : readAs.stream())
                .anyMatch(type -> mappers.propertiesOf(type).kinds().get(name) == Kind.READABLE);
    }

    private static List<List<String>> lostAmong(
            List<String> atRisk,
            JacksonProperties own,
            List<String> owner,
            Outline before,
            Outline after) {
        List<String> changed =
                own.stored().filter(name -> before.differsAt(append(owner, name), after)).toList();
        // An uncertain getter may merely follow a field that a setter has changed.
        boolean mayFollowSetter =
                changed.stream().anyMatch(name -> own.kinds().get(name) != Kind.UNCERTAIN);
        var lost = new ArrayList<List<String>>();
        for (String name : changed) {
            List<String> path = append(owner, name);
            Kind kind = own.kinds().get(name);
            boolean isNormalized =
                    kind == Kind.OMITS_DEFAULT
                            ? before.valuesAt(path).size() == after.valuesAt(path).size()
                            : kind == Kind.UNCERTAIN && mayFollowSetter;
            if (atRisk.contains(name) && !isNormalized) {
                lost.add(path);
            }
        }
        return lost;
    }

    /** Returns one of the skipped fields whose stored value the result lacks. */
    Optional<String> droppedField(byte[] stored, Object read, Set<String> skipped)
            throws IOException {
        JsonNode before = treeOf(stored);
        JsonNode after = treeOf(writer.writeValueAsBytes(read));
        return skipped.stream()
                .filter(name -> !valuesOf(name, after).containsAll(valuesOf(name, before)))
                .findFirst();
    }

    private static Set<String> valuesOf(String name, JsonNode tree) {
        return tree.findValues(name).stream().flatMap(JacksonLosses::leavesOf).collect(toSet());
    }

    /**
     * Describes an outermost object that has none of the fields of its type. A nested one may have
     * only new fields, since its owner shows that the document has the expected type.
     */
    Optional<String> foreignObject(byte[] stored, Object read, Set<String> unknown)
            throws IOException {
        List<Set<String>> found = outermost(stored);
        Predicate<Set<String>> isUnknown = names -> !names.isEmpty() && unknown.containsAll(names);
        List<Set<String>> again =
                found.stream().anyMatch(isUnknown)
                        ? outermost(writer.writeValueAsBytes(read))
                        : List.of();
        return IntStream.range(0, Math.min(found.size(), again.size()))
                .filter(i -> isUnknown.test(found.get(i)) && !again.get(i).isEmpty())
                .filter(i -> Collections.disjoint(found.get(i), again.get(i)))
                .mapToObj(
                        i ->
                                "expected an object with any of the fields %s, got one with %s"
                                        .formatted(again.get(i), found.get(i)))
                .findFirst();
    }

    /** Returns the field names of each outermost object. */
    private List<Set<String>> outermost(byte[] json) throws IOException {
        Stream<JsonNode> nodes = Stream.of(treeOf(json));
        if (mappers.best().isEnabled(DeserializationFeature.UNWRAP_ROOT_VALUE)) {
            nodes = nodes.flatMap(JacksonLosses::childrenOf);
        }
        for (JavaType type = mappers.declared();
                type.isContainerType();
                type = type.getContentType()) {
            nodes = nodes.flatMap(JacksonLosses::childrenOf);
        }
        return nodes.map(JacksonLosses::namesOf).toList();
    }

    private static Set<String> namesOf(JsonNode node) {
        var names = new TreeSet<String>();
        node.fieldNames().forEachRemaining(names::add);
        return names;
    }

    private static Stream<JsonNode> childrenOf(JsonNode node) {
        return StreamSupport.stream(node.spliterator(), false);
    }

    private static Stream<JsonNode> elementsOf(JsonNode node) {
        return node.isArray()
                ? childrenOf(node).flatMap(JacksonLosses::elementsOf)
                : Stream.of(node);
    }

    private static Stream<String> leavesOf(JsonNode node) {
        return node.isContainerNode()
                ? childrenOf(node).flatMap(JacksonLosses::leavesOf)
                : Stream.of(node.asText("")).filter(text -> !text.isEmpty());
    }

    private JsonNode treeOf(byte[] json) throws IOException {
        return mappers.best().reader().withRootName("").readTree(json);
    }

    private Outline outline(Object value) throws IOException {
        var classes = new LinkedHashMap<List<String>, Set<Class<?>>>();
        Buffer json =
                JacksonWatcher.write(
                        writer,
                        value,
                        (type, place) -> {
                            if (JacksonWatcher.isBean(type)) {
                                classes.computeIfAbsent(pathOf(place), first -> new HashSet<>())
                                        .add(type);
                            }
                        });
        return new Outline(treeOf(json.getBytes()), classes);
    }

    private static List<String> pathOf(JsonStreamContext place) {
        List<String> outer = place.inRoot() ? List.of() : pathOf(place.getParent());
        return place.inObject() ? append(outer, place.getCurrentName()) : outer;
    }

    private static List<String> append(List<String> path, String name) {
        return Stream.concat(path.stream(), Stream.of(name)).toList();
    }
}
