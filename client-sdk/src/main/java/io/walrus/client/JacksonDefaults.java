package io.walrus.client;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.Module;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.PropertyNamingStrategies.NamingBase;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.BasicDeserializerFactory;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BasicSerializerFactory;
import com.fasterxml.jackson.databind.ser.ContextualSerializer;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.fasterxml.jackson.databind.util.LRUMap;
import com.fasterxml.jackson.databind.util.LookupCache;
import io.vertx.core.json.jackson.DatabindCodec;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.YearMonth;
import java.time.ZonedDateTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Provides the mapper of a JSON codec that was given none: a copy of Vert.x's mapper, which also
 * supports {@code java.time} and {@code Optional}, and skips unknown fields.
 *
 * <p>The original belongs to the application, and is never changed. Whatever it can encode must
 * have the same bytes in the copy, because keys are compared by their bytes.
 */
final class JacksonDefaults {

    private static final String TIME_MODULE =
            "com.fasterxml.jackson.datatype.jsr310.JavaTimeModule";
    private static final String OPTIONAL_MODULE = "com.fasterxml.jackson.datatype.jdk8.Jdk8Module";
    private static final String KOTLIN_MODULE = "com.fasterxml.jackson.module.kotlin.KotlinModule";
    private static final int CACHED_TYPES_MAX = 200;

    /** The module writes these as numbers by default, which loses their offsets and zones. */
    private static final List<Class<?>> TIME_TYPES =
            List.of(
                    Duration.class,
                    LocalDate.class,
                    LocalDateTime.class,
                    LocalTime.class,
                    OffsetDateTime.class,
                    OffsetTime.class,
                    YearMonth.class,
                    ZonedDateTime.class);

    /**
     * Each type gets a copy when it is first used. Some settings, such as mix-ins, change without a
     * trace, and Jackson applies those only to the types that it has not used yet. The codecs of a
     * type share its copy, which lives only as long as they do.
     */
    private static final Map<Type, WeakReference<Mappers>> COPIES =
            Collections.synchronizedMap(new WeakHashMap<>());

    /**
     * The mappers for one type, and what they have shown about its classes.
     *
     * @param type is kept because it is the weak key of a copy
     * @param settings see {@link Settings}
     * @param kotlin the plain mapper with Kotlin's module, if that could be added. It renames and
     *     reorders fields, so it writes only the values that the plain mapper would damage.
     * @param skipsUnasked whether they skip unknown fields although the application's mapper does
     *     not
     */
    record Mappers(
            Type type,
            JavaType declared,
            Settings settings,
            ObjectMapper plain,
            @Nullable ObjectMapper kotlin,
            boolean skipsUnasked,
            JacksonVerdicts verdicts) {

        Mappers(
                Type type,
                Settings settings,
                ObjectMapper plain,
                @Nullable ObjectMapper kotlin,
                boolean skipsUnasked) {
            this(
                    type,
                    plain.constructType(type),
                    settings,
                    plain,
                    kotlin,
                    skipsUnasked,
                    new JacksonVerdicts());
        }

        ObjectMapper best() {
            return kotlin != null ? kotlin : plain;
        }

        JacksonProperties propertiesOf(Class<?> owner) {
            return verdicts.propertiesOf(owner, first -> JacksonProperties.of(this, first));
        }
    }

    private JacksonDefaults() {}

    /**
     * Returns the mappers for the current settings of the given mapper, or else of Vert.x's.
     *
     * @param previous what the same codec got before
     */
    static Mappers mappersFor(Type type, @Nullable ObjectMapper given, @Nullable Mappers previous) {
        ObjectMapper original = given != null ? given : DatabindCodec.mapper();
        if (previous != null && previous.settings().areThoseOf(original)) {
            return previous;
        }
        Settings settings = Settings.of(original);
        if (given != null) {
            return new Mappers(type, settings, given, null, false);
        }
        WeakReference<Mappers> shared = COPIES.get(type);
        Mappers copy = shared != null ? shared.get() : null;
        if (copy == null || !copy.settings().equals(settings)) {
            ObjectMapper plain = extend(original.copy(), original);
            boolean isStrict =
                    original.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
            copy = new Mappers(type, settings, plain, withKotlin(original), isStrict);
            COPIES.remove(type);
            COPIES.put(type, new WeakReference<>(copy));
        }
        return copy;
    }

    /** Those parts of a mapper that are replaced when it is configured. */
    record Settings(
            Object writing,
            Object reading,
            Object serializers,
            Object provider,
            Object context,
            int generatorFeatures,
            int parserFeatures) {

        static Settings of(ObjectMapper mapper) {
            return new Settings(
                    mapper.getSerializationConfig(),
                    mapper.getDeserializationConfig(),
                    mapper.getSerializerFactory(),
                    mapper.getSerializerProvider(),
                    mapper.getDeserializationContext(),
                    mapper.getFactory().getGeneratorFeatures(),
                    mapper.getFactory().getParserFeatures());
        }

        /** Runs for every value, so it builds nothing. */
        boolean areThoseOf(ObjectMapper mapper) {
            return writing.equals(mapper.getSerializationConfig())
                    && reading.equals(mapper.getDeserializationConfig())
                    && serializers.equals(mapper.getSerializerFactory())
                    && provider.equals(mapper.getSerializerProvider())
                    && context.equals(mapper.getDeserializationContext())
                    && generatorFeatures == mapper.getFactory().getGeneratorFeatures()
                    && parserFeatures == mapper.getFactory().getParserFeatures();
        }
    }

    static boolean isKotlin(Class<?> type) {
        return Arrays.stream(type.getDeclaredAnnotations())
                .anyMatch(one -> one.annotationType().getName().equals("kotlin.Metadata"));
    }

    static boolean hasKotlinModule(ObjectMapper mapper) {
        return mapper.getRegisteredModuleIds().contains(KOTLIN_MODULE);
    }

    private static @Nullable ObjectMapper withKotlin(ObjectMapper original) {
        ObjectMapper copy = original.copy();
        if (!register(copy, KOTLIN_MODULE)) {
            return null;
        }
        DeserializationConfig config = copy.getDeserializationConfig();
        copy.setConfig(config.withAppendedAnnotationIntrospector(new JavaBeanAliases(config)));
        return extend(copy, original);
    }

    private static ObjectMapper extend(ObjectMapper copy, ObjectMapper original) {
        // The original's cache of types is global, and would keep their class loaders alive.
        LookupCache<Object, JavaType> types = new LRUMap<>(16, CACHED_TYPES_MAX);
        copy.setTypeFactory(copy.getTypeFactory().withCache(types));
        copy.disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        copy.registerModule(
                new SimpleModule("walrus-records").setDeserializerModifier(new RecordHelpers()));
        register(copy, OPTIONAL_MODULE);
        if (register(copy, TIME_MODULE)) {
            var texts = new SimpleModule("walrus-times");
            TIME_TYPES.forEach(
                    type ->
                            texts.addSerializer(
                                    type, new IsoText(type, ToStringSerializer.instance)));
            copy.registerModule(texts)
                    .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
        }
        return copy.registerModule(new OriginalFirst(original));
    }

    /** Returns whether the module was added. Reflection finds it on the class or module path. */
    private static boolean register(ObjectMapper mapper, String module) {
        int before = mapper.getRegisteredModuleIds().size();
        try {
            mapper.registerModule(
                    Class.forName(module).asSubclass(Module.class).getConstructor().newInstance());
        } catch (ReflectiveOperationException | LinkageError | IllegalStateException unavailable) {
            // Kotlin's module refuses a mapper that does not use annotations. Jackson names a
            // missing
            // dependency if a value needs it.
            return false;
        }
        return mapper.getRegisteredModuleIds().size() > before;
    }

    /** Adds the original's serializers and deserializers again, because the last one added wins. */
    private static final class OriginalFirst extends SimpleModule {

        private static final long serialVersionUID = 1;

        private final ObjectMapper original;

        OriginalFirst(ObjectMapper original) {
            this.original = original;
        }

        @Override
        public void setupModule(SetupContext copy) {
            if (original.getSerializerFactory() instanceof BasicSerializerFactory factory) {
                reversed(factory.getFactoryConfig().serializers()).forEach(copy::addSerializers);
                reversed(factory.getFactoryConfig().keySerializers())
                        .forEach(copy::addKeySerializers);
            }
            if (original.getDeserializationContext().getFactory()
                    instanceof BasicDeserializerFactory factory) {
                reversed(factory.getFactoryConfig().deserializers())
                        .forEach(copy::addDeserializers);
                reversed(factory.getFactoryConfig().keyDeserializers())
                        .forEach(copy::addKeyDeserializers);
            }
        }

        private static <E> Iterable<E> reversed(Iterable<E> elements) {
            var stack = new ArrayDeque<E>();
            elements.forEach(stack::push);
            return stack;
        }
    }

    /**
     * Selects the module's serializer for ISO 8601, unless the field has a format of its own. A
     * setting on the copy would also change {@code Date}, and fields that name their serializer.
     */
    private static final class IsoText extends JsonSerializer<Object>
            implements ContextualSerializer {

        private static final ObjectMapper ISO = new ObjectMapper();

        static {
            register(ISO, TIME_MODULE);
            JsonFormat.Value text =
                    JsonFormat.Value.forShape(JsonFormat.Shape.STRING)
                            .withFeature(JsonFormat.Feature.WRITE_DATES_WITH_ZONE_ID);
            TIME_TYPES.forEach(type -> ISO.configOverride(type).setFormat(text));
        }

        private final Class<?> type;

        /** It stays wrapped, because the copy would otherwise switch it back to numbers. */
        private final JsonSerializer<Object> selected;

        IsoText(Class<?> type, JsonSerializer<Object> selected) {
            this.type = type;
            this.selected = selected;
        }

        @Override
        public JsonSerializer<?> createContextual(
                SerializerProvider provider, @Nullable BeanProperty field)
                throws JsonMappingException {
            return new IsoText(
                    type,
                    ISO.getSerializerProviderInstance().findPrimaryPropertySerializer(type, field));
        }

        @Override
        public void serialize(Object value, JsonGenerator out, SerializerProvider provider)
                throws IOException {
            selected.serialize(value, out, provider);
        }

        @Override
        public void serializeWithType(
                Object value,
                JsonGenerator out,
                SerializerProvider provider,
                TypeSerializer typeIds)
                throws IOException {
            selected.serializeWithType(value, out, provider, typeIds);
        }
    }

    /** Lets Kotlin's {@code isBlocked} be read from "blocked", which is its name as a JavaBean. */
    private static final class JavaBeanAliases extends NopAnnotationIntrospector {

        private static final long serialVersionUID = 1;
        private static final Pattern RENAMED = Pattern.compile("(?:is|(\\p{Ll}))(\\p{Lu}+)(.*)");

        private final DeserializationConfig config;

        JavaBeanAliases(DeserializationConfig config) {
            this.config = config;
        }

        @Override
        public @Nullable List<PropertyName> findPropertyAliases(Annotated annotated) {
            if (!(annotated instanceof AnnotatedMember member)
                    || !isKotlin(member.getDeclaringClass())) {
                return null;
            }
            String implicit = config.getAnnotationIntrospector().findImplicitPropertyName(member);
            Matcher parts = RENAMED.matcher(implicit != null ? implicit : member.getName());
            if (!parts.matches()) {
                return null;
            }
            // Jackson lowers all leading capitals of a getter, so xCoord becomes "xcoord".
            String start = parts.group(1) != null ? parts.group(1) : "";
            String alias = start + parts.group(2).toLowerCase(Locale.ROOT) + parts.group(3);
            return List.of(
                    PropertyName.construct(
                            config.getPropertyNamingStrategy() instanceof NamingBase naming
                                    ? naming.translate(alias)
                                    : alias));
        }
    }

    /** Stops Jackson from adding elements to a collection that a record's helper method returns. */
    private static final class RecordHelpers extends BeanDeserializerModifier {

        private static final long serialVersionUID = 1;

        @Override
        public List<BeanPropertyDefinition> updateProperties(
                DeserializationConfig config,
                BeanDescription type,
                List<BeanPropertyDefinition> properties) {
            var kept = new ArrayList<>(properties);
            kept.removeIf(one -> type.getBeanClass().isRecord() && one.getMutator() == null);
            return kept;
        }
    }
}
