package io.walrus.client;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The names of the JSON properties of a class, by what a difference in them means.
 *
 * @param written all properties that the class writes
 * @param exempt those that need not read back as they were written, because they are computed,
 *     declared as read-only, or have a representation of their own
 * @param misnamed those whose field Jackson does not find, such as {@code isBlocked} for "blocked"
 */
record JacksonProperties(Set<String> written, Set<String> exempt, Set<String> misnamed) {

    static JacksonProperties of(ObjectMapper mapper, Class<?> type) {
        List<BeanPropertyDefinition> properties =
                mapper.getSerializationConfig()
                        .introspect(mapper.constructType(type))
                        .findProperties();
        DeserializationConfig config = mapper.getDeserializationConfig();
        BeanDescription reading = config.introspect(mapper.constructType(type));
        Set<String> fields = fieldsOf(reading);
        Set<String> unmapped = new HashSet<>(fields);
        properties.forEach(property -> unmapped.remove(fieldNameOf(property)));
        reading.findProperties().forEach(property -> unmapped.remove(fieldNameOf(property)));
        Set<String> ignored = ignoredBy(config, reading);
        unmapped.removeAll(ignored);

        var names = new JacksonProperties(new HashSet<>(), new HashSet<>(), new HashSet<>());
        for (BeanPropertyDefinition property : properties) {
            String name = property.getName();
            names.written.add(name);
            // A getter may return any field that Jackson does not know.
            boolean isComputed = unmapped.isEmpty() && !fields.contains(fieldNameOf(property));
            if (isComputed || ignored.contains(name) || hasOwnForm(mapper, property)) {
                names.exempt.add(name);
            } else if (unmapped.stream().anyMatch(field -> isVariant(field, property))) {
                names.misnamed.add(name);
            }
        }
        return names;
    }

    private static Set<String> fieldsOf(BeanDescription type) {
        var names = new HashSet<String>();
        for (AnnotatedField field : type.getClassInfo().fields()) {
            if (!field.isTransient()) {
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

    private static String fieldNameOf(BeanPropertyDefinition property) {
        return property.hasField() ? property.getField().getName() : property.getInternalName();
    }

    private static boolean hasOwnForm(ObjectMapper mapper, BeanPropertyDefinition property) {
        AnnotatedMember getter = property.getAccessor();
        if (getter == null || !property.couldDeserialize()) {
            return false;
        }
        var annotations = mapper.getSerializationConfig().getAnnotationIntrospector();
        JsonFormat.Value format = annotations.findFormat(getter);
        return annotations.findSerializer(getter) != null
                || (format != null && format.hasPattern());
    }

    private static boolean isVariant(String field, BeanPropertyDefinition property) {
        return field.matches("(?i)(is|m)?_?" + Pattern.quote(property.getInternalName()) + "_?");
    }
}
