package io.walrus.report;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.JsonDocument;
import io.walrus.internal.JsonDocument.NullableKey;
import io.walrus.internal.JsonDocument.Tuple;
import io.walrus.internal.JsonDocument.UnknownKeys;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Converts a report between its record and its JSON, without Jackson Databind, on which the client
 * does not depend.
 *
 * <p>Each component is a key in snake case, without a leading {@code is}. An empty {@link Optional}
 * or {@link OptionalLong} has no key. Nodes of other releases send other keys, so unknown ones are
 * ignored, and a missing one is read as zero, false or empty, or as null for a boxed number or an
 * enum. A component can be a number, a boolean, a string, an enum (in lower case), a record, a
 * list, or a map with strings or integers as keys.
 */
public final class ReportJson {

    /** Marks a record whose keys are in camel case. */
    public interface CamelCase {}

    /** Marks a record whose keys belong to the object of the record that has it as a component. */
    public interface Inline {}

    /** Omits a component's key while it has the value that a missing key is read as. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.RECORD_COMPONENT)
    public @interface OmitEmpty {}

    /** Rejects JSON in which the component's key is missing or null. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.METHOD)
    public @interface Required {}

    /** Gives a component a key that does not follow from its name. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.RECORD_COMPONENT)
    public @interface Key {
        /** The key, which is used as it is. */
        String value();
    }

    private record Field(
            String name,
            String key,
            Method accessor,
            Type type,
            boolean omitsEmpty,
            boolean isRequired) {
        boolean isInline() {
            return Inline.class.isAssignableFrom(accessor.getReturnType());
        }
    }

    private record Shape(Constructor<?> constructor, List<Field> fields) {}

    private static final ClassValue<Shape> SHAPES =
            new ClassValue<>() {
                @Override
                protected Shape computeValue(Class<?> type) {
                    return shapeOf(type);
                }
            };

    private ReportJson() {}

    /** Returns the JSON of a report, with the keys in the order of the components. */
    public static JsonObject write(Record report) {
        return write(report, false);
    }

    /** Like {@link #write(Record)}, with the keys of all records in camel case, as over HTTP. */
    public static JsonObject writeCamelCase(Record report) {
        return write(report, true);
    }

    private static JsonObject write(Record report, boolean isCamelCase) {
        var json = new JsonObject();
        for (Field field : SHAPES.get(report.getClass()).fields()) {
            Object value;
            try {
                value = field.accessor().invoke(report);
            } catch (ReflectiveOperationException failure) {
                throw new IllegalStateException("cannot call " + field.accessor(), failure);
            }
            if (field.omitsEmpty()
                    && (value == null || value.equals(fromJson(null, field.type())))) {
                continue;
            }
            if (value instanceof Optional<?> optional) {
                value = optional.orElseThrow();
            } else if (value instanceof OptionalLong number) {
                value = number.orElseThrow();
            } else if (value instanceof NullableKey<?> key) {
                value = key.value().orElse(null);
            }
            if (value instanceof UnknownKeys unknown) {
                json.getMap().putAll(unknown.values());
            } else if (value instanceof Inline) {
                json.mergeIn(write((Record) value, isCamelCase));
            } else {
                json.put(isCamelCase ? field.name() : field.key(), toJson(value, isCamelCase));
            }
        }
        return json;
    }

    /**
     * Reads a report.
     *
     * @throws DecodeException if a value does not fit its component, or a {@link Required} one is
     *     missing
     */
    public static <R extends Record> R read(JsonObject json, Class<R> type) {
        Shape shape = SHAPES.get(type);
        var values = new ArrayList<@Nullable Object>();
        for (Field field : shape.fields()) {
            values.add(
                    field.type().equals(UnknownKeys.class)
                            ? unknownKeysIn(json, type)
                            : componentOf(json, field, type));
        }
        try {
            return type.cast(shape.constructor().newInstance(values.toArray()));
        } catch (ReflectiveOperationException failure) {
            throw new DecodeException(
                    "invalid " + type.getSimpleName() + ": " + failure.getCause(), failure);
        }
    }

    private static @Nullable Object componentOf(JsonObject json, Field field, Class<?> owner) {
        Object value = field.isInline() ? json : json.getValue(field.key());
        if (value == null && field.isRequired()) {
            throw new DecodeException("the key '" + field.key() + "' is missing");
        }
        Class<?> kind = field.accessor().getReturnType();
        if (value == null && kind == NullableKey.class && json.containsKey(field.key())) {
            return NullableKey.of(Optional.empty());
        }
        boolean isStrict = JsonDocument.class.isAssignableFrom(owner);
        if (isStrict && containsNull(value, kind)) {
            throw new DecodeException("a value is null in '" + field.key() + "'");
        }
        try {
            return fromJson(value, field.type());
        } catch (DecodeException nested) {
            throw isStrict && !field.isInline()
                    ? new DecodeException(nested.getMessage() + " in '" + field.key() + "'", nested)
                    : nested;
        } catch (ClassCastException | NumberFormatException mismatch) {
            throw new DecodeException(
                    "expected a value of type %s for '%s' in a %s, got %s"
                            .formatted(
                                    valueTypeOf(field.type()),
                                    field.key(),
                                    owner.getSimpleName(),
                                    value),
                    mismatch);
        }
    }

    /** Names the type without the wrapper that makes it optional. */
    private static String valueTypeOf(Type type) {
        if (type instanceof ParameterizedType container) {
            Type kind = container.getRawType();
            boolean isWrapper = kind.equals(Optional.class) || kind.equals(NullableKey.class);
            return valueTypeOf(isWrapper ? container.getActualTypeArguments()[0] : kind);
        }
        return ((Class<?>) type).getSimpleName();
    }

    private static boolean containsNull(@Nullable Object value, Class<?> kind) {
        if (kind == Map.class && value instanceof JsonObject map) {
            return map.getMap().values().stream().anyMatch(Objects::isNull);
        }
        return kind == List.class
                && value instanceof JsonArray list
                && list.stream().anyMatch(Objects::isNull);
    }

    private static UnknownKeys unknownKeysIn(JsonObject json, Class<?> type) {
        var unknown = new LinkedHashMap<>(json.getMap());
        removeKeysOf(type, unknown);
        return unknown.isEmpty()
                ? UnknownKeys.NONE
                : new UnknownKeys(Collections.unmodifiableMap(unknown));
    }

    private static void removeKeysOf(Class<?> type, Map<String, ?> keys) {
        for (Field field : SHAPES.get(type).fields()) {
            if (field.isInline()) {
                removeKeysOf(field.accessor().getReturnType(), keys);
            } else if (!field.type().equals(UnknownKeys.class)) {
                keys.remove(field.key());
            }
        }
    }

    /** Gives each item the key of its component. Further items become unknown keys. */
    private static JsonObject withKeys(JsonArray tuple, Class<?> type) {
        List<Field> fields = SHAPES.get(type).fields();
        var json = new JsonObject();
        for (int at = 0; at < tuple.size(); at++) {
            json.put(
                    at < fields.size() ? fields.get(at).key() : Integer.toString(at),
                    tuple.getValue(at));
        }
        return json;
    }

    private static @Nullable Object toJson(@Nullable Object value, boolean isCamelCase) {
        if (value instanceof Record report) {
            JsonObject json = write(report, isCamelCase);
            return report instanceof Tuple
                    ? new JsonArray(new ArrayList<>(json.getMap().values()))
                    : json;
        }
        if (value instanceof Collection<?> items) {
            var array = new JsonArray();
            for (Object item : items) {
                array.add(toJson(item, isCamelCase));
            }
            return array;
        }
        if (value instanceof Map<?, ?> map) {
            var json = new JsonObject();
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                json.put(entry.getKey().toString(), toJson(entry.getValue(), isCamelCase));
            }
            return json;
        }
        return value instanceof Enum<?> word ? word.name().toLowerCase(Locale.ROOT) : value;
    }

    private static @Nullable Object fromJson(@Nullable Object value, Type type) {
        if (type instanceof ParameterizedType container) {
            return containerOf(value, container.getRawType(), container.getActualTypeArguments());
        }
        var kind = (Class<?>) type;
        if (value != null && Tuple.class.isAssignableFrom(kind)) {
            return read(withKeys((JsonArray) value, kind), kind.asSubclass(Record.class));
        }
        if (kind.isRecord()) {
            return read(
                    value == null ? new JsonObject() : (JsonObject) value,
                    kind.asSubclass(Record.class));
        }
        if (kind == OptionalLong.class) {
            return value == null
                    ? OptionalLong.empty()
                    : OptionalLong.of(((Number) value).longValue());
        }
        if (value == null && !kind.isPrimitive()) {
            return kind == String.class ? "" : null;
        }
        if (kind.isEnum()) {
            return Arrays.stream(kind.getEnumConstants())
                    .filter(word -> Objects.equals(toJson(word, false), value))
                    .findAny()
                    .orElseThrow(ClassCastException::new);
        }
        Object given = Objects.requireNonNullElse(value, kind == boolean.class ? false : 0);
        return switch (kind.getSimpleName()) {
            case "int", "Integer" -> (Object) ((Number) given).intValue();
            case "long", "Long" -> (Object) ((Number) given).longValue();
            case "double", "Double" -> (Object) ((Number) given).doubleValue();
            case "boolean" -> (Boolean) given;
            default -> kind.cast(given);
        };
    }

    private static Object containerOf(@Nullable Object value, Type kind, Type[] contents) {
        if (kind.equals(Optional.class)) {
            return Optional.ofNullable(value == null ? null : fromJson(value, contents[0]));
        }
        if (kind.equals(NullableKey.class)) {
            return value == null
                    ? NullableKey.missing()
                    : NullableKey.of(Optional.ofNullable(fromJson(value, contents[0])));
        }
        if (kind.equals(List.class)) {
            var items = new ArrayList<@Nullable Object>();
            for (Object item : value == null ? new JsonArray() : (JsonArray) value) {
                items.add(fromJson(item, contents[0]));
            }
            return Collections.unmodifiableList(items);
        }
        var map = new LinkedHashMap<Object, @Nullable Object>();
        for (Map.Entry<String, Object> entry :
                value == null ? new JsonObject() : (JsonObject) value) {
            map.put(
                    contents[0].equals(Integer.class)
                            ? Integer.valueOf(entry.getKey())
                            : entry.getKey(),
                    fromJson(entry.getValue(), contents[1]));
        }
        return Collections.unmodifiableMap(map);
    }

    private static Shape shapeOf(Class<?> type) {
        var fields = new ArrayList<Field>();
        var parameters = new ArrayList<Class<?>>();
        for (RecordComponent component : type.getRecordComponents()) {
            String name = component.getName();
            if (name.matches("is[A-Z].*")) {
                name = Character.toLowerCase(name.charAt(2)) + name.substring(3);
            }
            String key =
                    CamelCase.class.isAssignableFrom(type)
                            ? name
                            : name.replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT);
            if (component.isAnnotationPresent(Key.class)) {
                key = component.getAnnotation(Key.class).value();
                name = key;
            }
            Method accessor = component.getAccessor();
            accessor.setAccessible(true);
            boolean omitsEmpty =
                    component.isAnnotationPresent(OmitEmpty.class)
                            || component.getType() == Optional.class
                            || component.getType() == OptionalLong.class
                            || component.getType() == NullableKey.class;
            boolean isRequired =
                    accessor.isAnnotationPresent(Required.class)
                            || (JsonDocument.class.isAssignableFrom(type) && !omitsEmpty);
            fields.add(
                    new Field(
                            name,
                            key,
                            accessor,
                            component.getGenericType(),
                            omitsEmpty,
                            isRequired));
            parameters.add(component.getType());
        }
        try {
            Constructor<?> constructor =
                    type.getDeclaredConstructor(parameters.toArray(new Class<?>[0]));
            constructor.setAccessible(true);
            return new Shape(constructor, fields);
        } catch (NoSuchMethodException impossible) {
            throw new IllegalStateException(type + " has no canonical constructor", impossible);
        }
    }
}
