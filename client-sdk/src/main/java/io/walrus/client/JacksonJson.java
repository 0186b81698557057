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
import io.vertx.core.buffer.Buffer;
import io.walrus.client.JacksonDefaults.Mappers;
import io.walrus.client.JacksonProperties.Kind;
import io.walrus.client.JacksonVerdicts.OpenPairs;
import io.walrus.internal.ClientLog;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The JSON codec. Only the classes named after Jackson may use Databind, which is optional.
 *
 * <p>A value is read back unless each of its classes is known to be readable in the field that has
 * it. A class that can lose a field is therefore checked in every value, so that its harmless
 * values are still accepted.
 */
final class JacksonJson<T> implements Codec<T> {

    private static final String KOTLIN_ADVICE =
            "for a Kotlin class, add the dependency com.fasterxml.jackson.module:jackson-module-kotlin, keep USE_ANNOTATIONS enabled, and register the module if you pass your own mapper";

    private static final byte[] NULL = {'n', 'u', 'l', 'l'};

    /** A writer, which is valid for as long as the mapper has these settings. */
    private record Writing(JacksonDefaults.Settings settings, ObjectWriter writer) {}

    /** Each mapper resolves this itself, because its modules can change what a type means. */
    private final Type type;

    private final @Nullable ObjectMapper given;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /** Replaced when the application has configured its mapper again. */
    private volatile @Nullable Mappers latest;

    private volatile @Nullable Writing writing;

    /** A reading that no thread is using. Its reader is expensive to build. */
    private final AtomicReference<@Nullable Reading> spare = new AtomicReference<>();

    JacksonJson(Type type, @Nullable ObjectCodec mapper) {
        // The class literal makes this fail at once if Databind is missing.
        if (!ObjectMapper.class.isInstance(mapper) && mapper != null) {
            throw new IllegalArgumentException(
                    "expected an ObjectMapper, got a " + mapper.getClass().getName());
        }
        this.type = Objects.requireNonNull(type, "type");
        this.given = (ObjectMapper) mapper;
    }

    @Override
    public Buffer encode(T value) {
        Mappers mappers = mappers();
        OpenPairs pairs = mappers.verdicts().new OpenPairs();
        try {
            Buffer json = writeWatched(mappers, value, pairs);
            if (pairs.needCheck() || isNull(json)) {
                new Reading(mappers).check(value, json.getBytes(), pairs);
            }
            return json;
        } catch (IllegalArgumentException refused) {
            if (mappers.kotlin() == null) {
                throw refused;
            }
            byte[] json = write(mappers, mappers.kotlin(), value);
            new Reading(mappers).check(value, json, mappers.verdicts().new OpenPairs());
            return Buffer.buffer(json);
        }
    }

    @Override
    public T decode(Buffer bytes) {
        Mappers mappers = mappers();
        Reading used = spare.getAndSet(null);
        Reading reading =
                used != null && used.mappers.settings().equals(mappers.settings())
                        ? used
                        : new Reading(mappers);
        try {
            byte[] json = bytes.getBytes();
            T value = reading.read(json);
            if (value != null) {
                reading.requireWritten(json, value);
            }
            spare.lazySet(reading.cleared());
            return value;
        } catch (IOException failure) {
            throw new IllegalArgumentException(
                    reasonOf(failure) + (reading.lacksKotlinModule() ? "; " + KOTLIN_ADVICE : ""),
                    failure);
        }
    }

    private static boolean isNull(Buffer json) {
        return json.length() == NULL.length && Arrays.equals(json.getBytes(), NULL);
    }

    private Buffer writeWatched(Mappers mappers, T value, OpenPairs pairs) {
        try {
            return JacksonWatcher.write(plainWriter(mappers), value, pairs);
        } catch (IOException | RuntimeException unwatchable) {
            // A serializer may insist on the generator of its own format.
            return Buffer.buffer(write(mappers, mappers.plain(), value));
        }
    }

    private byte[] write(Mappers mappers, ObjectMapper mapper, T value) {
        try {
            return writer(mappers, mapper).writeValueAsBytes(value);
        } catch (IOException failure) {
            throw new IllegalArgumentException(
                    "cannot encode %s as JSON: %s"
                            .formatted(mappers.declared().toCanonical(), failure.getMessage()),
                    failure);
        }
    }

    private Mappers mappers() {
        Mappers previous = latest;
        Mappers current = JacksonDefaults.mappersFor(type, given, previous);
        if (previous == null || !previous.settings().equals(current.settings())) {
            latest = current;
        }
        return current;
    }

    private ObjectWriter plainWriter(Mappers mappers) {
        Writing known = writing;
        if (known == null || !known.settings().equals(mappers.settings())) {
            known = new Writing(mappers.settings(), writer(mappers, mappers.plain()));
            writing = known;
        }
        return known.writer();
    }

    private ObjectWriter writer(Mappers mappers, ObjectMapper mapper) {
        // Without the declared type, the elements of a collection would lose their type ids.
        return mappers.declared().hasGenericTypes()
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
        private final JavaType declared;

        // These are the skipped fields that a class does not have, and those that it cannot set.
        private final Set<String> unknown = new HashSet<>();
        private final Set<String> misnamed = new HashSet<>();

        /** The class that had the last problem. */
        private Class<?> suspect;

        private boolean lacksConstructor;

        private @Nullable ObjectReader best;

        Reading(Mappers mappers) {
            this.mappers = mappers;
            this.declared = mappers.declared();
            this.suspect = declared.getRawClass();
        }

        /** Forgets what the last value has shown. */
        Reading cleared() {
            unknown.clear();
            misnamed.clear();
            suspect = declared.getRawClass();
            lacksConstructor = false;
            return this;
        }

        T read(byte[] json) throws IOException {
            if (best == null) {
                best = reader(mappers.best()).withHandler(this);
            }
            try {
                return best.readValue(json);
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

        /** Throws unless a value can be read back, and gives its classes their verdicts. */
        void check(T value, byte[] json, OpenPairs pairs) {
            T copy;
            try {
                copy = read(json);
            } catch (IOException failure) {
                acceptAsWriteOnly(failure);
                pairs.markWriteOnly(suspect);
                return;
            }
            if (copy == null) {
                throw refusal("it would be read as null", null);
            }
            if (isReducedToSuperclass(value, copy)) {
                String name = value.getClass().getName();
                throw refusal("a %s would be read as its superclass".formatted(name), null);
            }
            Optional<String> lost;
            try {
                if (!pairs.hasNew() && isWrittenAlike(value, json, copy)) {
                    return;
                }
                var doubtful = new HashSet<Class<?>>();
                lost = losses().lostField(value, copy, unknown, doubtful);
                pairs.markReadableExcept(doubtful);
            } catch (IOException | RuntimeException failure) {
                // A getter of the copy may need a transient field, so only a skipped field counts.
                lost = misnamed.stream().findAny().or(() -> unknown.stream().findAny());
            }
            if (lost.isPresent()) {
                throw refusal("the field '%s' would be lost".formatted(lost.get()), null);
            }
        }

        /** Only Kotlin's module sees every property of a Kotlin class. */
        private boolean isWrittenAlike(T value, byte[] json, T copy) throws IOException {
            ObjectWriter best = writer(mappers, mappers.best());
            byte[] complete = mappers.kotlin() == null ? json : best.writeValueAsBytes(value);
            return Arrays.equals(complete, best.writeValueAsBytes(copy));
        }

        private boolean isReducedToSuperclass(T value, Object read) {
            return declared.hasRawClass(read.getClass())
                    && !declared.hasRawClass(value.getClass())
                    && !declared.isContainerType()
                    && !value.getClass().isAnonymousClass()
                    && !read.equals(value);
        }

        /** The JSON may come from a writer that has not checked it, or that has another type. */
        void requireWritten(byte[] json, T value) throws IOException {
            Optional<String> dropped =
                    misnamed.isEmpty()
                            ? Optional.empty()
                            : losses().droppedField(json, value, misnamed);
            if (dropped.isPresent()) {
                throw new IOException(
                        "%s writes the field '%s' but cannot read it; add a setter, or give its field that name with @JsonProperty"
                                .formatted(declared.toCanonical(), dropped.get()));
            }
            Optional<String> foreign =
                    mappers.skipsUnasked() && !unknown.isEmpty()
                            ? losses().foreignObject(json, value, unknown)
                            : Optional.empty();
            if (foreign.isPresent()) {
                throw new IllegalArgumentException(
                        foreign.get()
                                + "; read it as the type that was written, or accept it with @JsonIgnoreProperties(ignoreUnknown = true)");
            }
        }

        /** The JSON is complete, so another type can read it, and this one fails loudly. */
        private void acceptAsWriteOnly(IOException failure) {
            if (given != null
                    || !lacksConstructor
                    || Modifier.isAbstract(suspect.getModifiers())
                    || JacksonDefaults.isKotlin(suspect)) {
                throw refusal(reasonOf(failure), failure);
            }
            if (!hasWarned.getAndSet(true)) {
                ClientLog.LOGGER.log(
                        Level.WARNING,
                        "Codec.json writes {0}, but a reader of that type will fail until you use a record or add @JsonCreator: {1}",
                        declared.toCanonical(),
                        reasonOf(failure));
            }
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
            Kind kind = mappers.propertiesOf(ownerType).kinds().get(name);
            if (kind == Kind.MISNAMED) {
                misnamed.add(name);
                suspect = ownerType;
            } else if (kind == null) {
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
            return new JacksonLosses(mappers, writer(mappers, mappers.best()));
        }
    }
}
