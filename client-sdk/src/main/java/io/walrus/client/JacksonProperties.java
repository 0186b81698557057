package io.walrus.client;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import io.walrus.client.JacksonDefaults.Mappers;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The JSON properties that a class writes, by what reading does to them. */
record JacksonProperties(Map<String, Kind> kinds) {

    enum Kind {
        /** It is computed, or declared as read-only. */
        DERIVED,
        READABLE,
        /** It is readable, but a false or a zero is not written. */
        OMITS_DEFAULT,
        /**
         * Jackson does not find its field, such as {@code isBlocked} for "blocked", or its getter.
         */
        MISNAMED,
        /** Its getter is either computed, or returns a field that Jackson does not know. */
        UNCERTAIN
    }

    static JacksonProperties of(Mappers mappers, Class<?> type) {
        ObjectMapper mapper = mappers.best();
        List<BeanPropertyDefinition> written = writtenBy(mapper, type);
        DeserializationConfig config = mapper.getDeserializationConfig();
        BeanDescription reading = config.introspect(mapper.constructType(type));
        var readable = new ArrayList<>(reading.findProperties());
        readable.removeIf(property -> !property.couldDeserialize());
        Set<String> ignored = ignoredBy(config, reading);
        Set<String> unmapped = fieldsOf(reading);
        unmapped.removeAll(ignored);
        Stream.concat(
                        readable.stream(),
                        written.stream().filter(one -> ignored.contains(one.getName())))
                .forEach(property -> unmapped.removeIf(field -> belongsTo(field, property)));
        // Without Kotlin's module, some properties of a Kotlin class are not written.
        List<String> plain =
                writtenBy(mappers.plain(), type).stream().map(one -> stem(one.getName())).toList();

        var kinds = new TreeMap<String, Kind>();
        for (BeanPropertyDefinition property : written) {
            String name = property.getName();
            if (ignored.contains(name)) {
                kinds.put(name, Kind.DERIVED);
            } else if (readable.stream().anyMatch(one -> one.getName().equals(name))) {
                Kind kind = omitsDefault(mapper, property) ? Kind.OMITS_DEFAULT : Kind.READABLE;
                kinds.put(name, plain.contains(stem(name)) ? kind : Kind.MISNAMED);
            } else if (unmapped.stream().anyMatch(field -> belongsTo(field, property))) {
                kinds.put(name, Kind.MISNAMED);
            } else {
                kinds.put(name, unmapped.isEmpty() ? Kind.DERIVED : Kind.UNCERTAIN);
            }
        }
        return new JacksonProperties(kinds);
    }

    /** Returns the properties that may have a value of their own. */
    Stream<String> stored() {
        return kinds.keySet().stream().filter(name -> kinds.get(name) != Kind.DERIVED);
    }

    private static List<BeanPropertyDefinition> writtenBy(ObjectMapper mapper, Class<?> type) {
        BeanDescription writing =
                mapper.getSerializationConfig().introspect(mapper.constructType(type));
        return writing.findProperties().stream().filter(one -> one.couldSerialize()).toList();
    }

    /** Jackson restores the fields of an exception with deserializers of its own. */
    private static Set<String> fieldsOf(BeanDescription type) {
        var names = new HashSet<String>();
        for (AnnotatedField field : type.getClassInfo().fields()) {
            Class<?> owner = field.getDeclaringClass();
            if (!field.isTransient()
                    && owner != Throwable.class
                    && owner != StackTraceElement.class) {
                names.add(field.getName());
            }
        }
        return names;
    }

    /** Jackson knows these names only after it has listed the properties. */
    private static Set<String> ignoredBy(DeserializationConfig config, BeanDescription type) {
        var names = new HashSet<>(type.getIgnoredPropertyNames());
        JsonIgnoreProperties.Value listed =
                config.getDefaultPropertyIgnorals(type.getBeanClass(), type.getClassInfo());
        if (listed != null) {
            names.addAll(listed.findIgnoredForDeserialization());
        }
        return names;
    }

    /** A false or a zero that is omitted is read as whatever the field starts with. */
    private static boolean omitsDefault(ObjectMapper mapper, BeanPropertyDefinition property) {
        var general = mapper.getSerializationConfig().getDefaultPropertyInclusion();
        Include rule = general.withOverrides(property.findInclusion()).getValueInclusion();
        return rule == Include.NON_DEFAULT && !property.hasConstructorParameter();
    }

    private static boolean belongsTo(String field, BeanPropertyDefinition property) {
        return property.hasField()
                ? field.equals(property.getField().getName())
                : field.matches("(?i)(is|m)?_?" + Pattern.quote(property.getInternalName()) + "_?");
    }

    private static String stem(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("^_?(is)?|[_-]", "");
    }
}
