package io.walrus.client;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.ObjectCodec;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.type.TypeFactory;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.JacksonDefaults.Mappers;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** The JSON codec. Only the classes named after Jackson may use Databind, which is optional. */
final class JacksonJson<T> implements Codec<T> {

    private static final String KOTLIN_ADVICE =
            "for a Kotlin class, add the dependency com.fasterxml.jackson.module:jackson-module-kotlin, and register it if you pass your own mapper";

    /** Each mapper resolves this itself, because its modules can change what a type means. */
    private final Type type;

    private final JavaType declared;

    /** Its readers and writers are not kept, because the application may configure it later. */
    private final @Nullable ObjectMapper given;

    private final Map<Class<?>, JacksonProperties> properties = new ConcurrentHashMap<>();
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    JacksonJson(Type type, @Nullable ObjectCodec mapper) {
        if (mapper != null && !(mapper instanceof ObjectMapper)) {
            throw new IllegalArgumentException(
                    "expected an ObjectMapper, got a " + mapper.getClass().getName());
        }
        this.type = type;
        this.declared = TypeFactory.defaultInstance().constructType(type);
        this.given = (ObjectMapper) mapper;
    }

    @Override
    public Buffer encode(T value) {
        Mappers mappers = mappers();
        try {
            return encodeWith(mappers.plain(), mappers, value);
        } catch (IllegalArgumentException refused) {
            if (mappers.kotlin() == null) {
                throw refused;
            }
            return encodeWith(mappers.kotlin(), mappers, value);
        }
    }

    @Override
    public T decode(Buffer bytes) {
        Mappers mappers = mappers();
        var reading = new Reading(mappers);
        try {
            byte[] json = bytes.getBytes();
            T value = reading.read(json);
            if (value != null) {
                reading.requireWritten(json, value);
            }
            return value;
        } catch (IOException failure) {
            throw new IllegalArgumentException(
                    reasonOf(failure) + (reading.lacksKotlinModule() ? "; " + KOTLIN_ADVICE : ""),
                    failure);
        }
    }

    private Buffer encodeWith(ObjectMapper mapper, Mappers mappers, T value) {
        byte[] json = write(mapper, value);
        // Only Kotlin's module sees every property of a Kotlin class.
        byte[] complete = mapper.equals(mappers.best()) ? json : write(mappers.best(), value);
        var reading = new Reading(mappers);
        try {
            reading.requireSame(value, complete, reading.read(json));
        } catch (IOException failure) {
            if (!reading.isWriteOnly()) {
                throw reading.refusal(reasonOf(failure), failure);
            }
            warnOfWriteOnlyType(failure);
        }
        return Buffer.buffer(json);
    }

    private byte[] write(ObjectMapper mapper, T value) {
        try {
            return writer(mapper).writeValueAsBytes(value);
        } catch (IOException failure) {
            throw new IllegalArgumentException(
                    "cannot encode %s as JSON: %s"
                            .formatted(declared.toCanonical(), failure.getMessage()),
                    failure);
        }
    }

    private void warnOfWriteOnlyType(IOException failure) {
        if (!hasWarned.getAndSet(true)) {
            PullLoop.LOGGER.log(
                    Level.WARNING,
                    "Codec.json writes {0}, but a reader of that type will fail until you use a record or add @JsonCreator: {1}",
                    declared.toCanonical(),
                    reasonOf(failure));
        }
    }

    private boolean isReducedToSuperclass(T value, Object read) {
        return declared.hasRawClass(read.getClass())
                && !declared.hasRawClass(value.getClass())
                && !declared.isContainerType()
                && !value.getClass().isAnonymousClass()
                && !read.equals(value);
    }

    private Mappers mappers() {
        return given != null ? new Mappers(given, null, false) : JacksonDefaults.mappersFor(type);
    }

    private ObjectWriter writer(ObjectMapper mapper) {
        // Without the declared type, the elements of a collection would lose their type ids.
        return declared.hasGenericTypes()
                ? mapper.writerFor(mapper.constructType(type))
                : mapper.writer();
    }

    private ObjectReader reader(ObjectMapper mapper) {
        return mapper.readerFor(mapper.constructType(type))
                .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    }

    private static String reasonOf(IOException failure) {
        return String.valueOf(
                failure instanceof JacksonException json
                        ? json.getOriginalMessage()
                        : failure.getMessage());
    }

    /** Reads and checks one value. It notes problems, and leaves their handling to the mapper. */
    private final class Reading extends DeserializationProblemHandler {

        private final Mappers mappers;

        // These are the skipped fields that a class does not have, and those that it cannot set.
        private final Set<String> unknown = new HashSet<>();
        private final Set<String> misnamed = new HashSet<>();

        /** The class that had the last problem. */
        private Class<?> suspect = declared.getRawClass();

        private boolean lacksConstructor;

        Reading(Mappers mappers) {
            this.mappers = mappers;
        }

        T read(byte[] json) throws IOException {
            try {
                return reader(mappers.best()).withHandler(this).readValue(json);
            } catch (IOException failure) {
                if (mappers.kotlin() == null) {
                    throw failure;
                }
                return readAsJavaBean(json, failure);
            }
        }

        /** Kotlin's module insists on the primary constructor, even if another one would do. */
        private T readAsJavaBean(byte[] json, IOException failure) throws IOException {
            try {
                return reader(mappers.plain()).withHandler(this).readValue(json);
            } catch (IOException second) {
                failure.addSuppressed(second);
                throw failure;
            }
        }

        void requireSame(T value, byte[] json, @Nullable T copy) {
            if (copy == null) {
                throw refusal("it would be read as null", null);
            }
            if (isReducedToSuperclass(value, copy)) {
                throw refusal(
                        "a %s would be read as its superclass"
                                .formatted(value.getClass().getName()),
                        null);
            }
            Optional<String> changed;
            try {
                changed = losses().changedField(value, json, copy);
            } catch (IOException failure) {
                // A getter of the copy may need a transient field, so only a skipped field counts.
                changed = misnamed.stream().findAny().or(() -> unknown.stream().findAny());
            }
            if (changed.isPresent()) {
                String what =
                        changed.get().isEmpty() ? "the value" : "the field '" + changed.get() + "'";
                throw refusal(what + " would be lost or changed", null);
            }
        }

        /** The JSON may come from a writer that has not checked it, or that has another type. */
        void requireWritten(byte[] json, T value) throws IOException {
            if (unknown.isEmpty() && misnamed.isEmpty()) {
                return;
            }
            Optional<String> dropped = losses().droppedField(json, value, misnamed);
            if (dropped.isPresent()) {
                throw new IOException(
                        "%s writes the field '%s' but cannot read it; add a setter, or give its field that name with @JsonProperty"
                                .formatted(declared.toCanonical(), dropped.get()));
            }
            Optional<String> foreign =
                    mappers.skipsUnasked()
                            ? losses().foreignObject(json, value, unknown)
                            : Optional.empty();
            if (foreign.isPresent()) {
                throw new IllegalArgumentException(
                        foreign.get()
                                + "; read it as the type that was written, or accept it with @JsonIgnoreProperties(ignoreUnknown = true)");
            }
        }

        /** The JSON is complete, so another type can read it, and this one fails loudly. */
        boolean isWriteOnly() {
            return given == null
                    && lacksConstructor
                    && !Modifier.isAbstract(suspect.getModifiers())
                    && !JacksonDefaults.isKotlin(suspect);
        }

        boolean lacksKotlinModule() {
            return JacksonDefaults.isKotlin(suspect)
                    && !JacksonDefaults.hasKotlinModule(mappers.best());
        }

        IllegalArgumentException refusal(String reason, @Nullable IOException cause) {
            String advice =
                    lacksKotlinModule()
                            ? KOTLIN_ADVICE
                            : "use records, setters or @JsonCreator, declare subtypes with @JsonTypeInfo, or use Codec.json(Object.class) if you only write";
            return new IllegalArgumentException(
                    "cannot encode %s as JSON that can be read back: %s; %s"
                            .formatted(declared.toCanonical(), reason, advice),
                    cause);
        }

        @Override
        public boolean handleUnknownProperty(
                DeserializationContext context,
                JsonParser parser,
                JsonDeserializer<?> deserializer,
                Object owner,
                String name) {
            Class<?> ownerType = owner instanceof Class<?> named ? named : owner.getClass();
            JacksonProperties known = propertiesOf(ownerType);
            if (known.misnamed().contains(name)) {
                misnamed.add(name);
                suspect = ownerType;
            } else if (!known.written().contains(name)) {
                unknown.add(name);
            }
            return false;
        }

        @Override
        public Object handleMissingInstantiator(
                DeserializationContext context,
                Class<?> missing,
                ValueInstantiator instantiator,
                JsonParser parser,
                String message) {
            suspect = missing;
            lacksConstructor = true;
            return NOT_HANDLED;
        }

        private JacksonLosses losses() {
            return new JacksonLosses(mappers.best(), writer(mappers.best()), this::propertiesOf);
        }

        private JacksonProperties propertiesOf(Class<?> owner) {
            return properties.computeIfAbsent(
                    owner, first -> JacksonProperties.of(mappers.best(), first));
        }
    }
}
