package io.walrus.client;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.ObjectCodec;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.type.TypeFactory;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The JSON codec. Only it and {@link JacksonDefaults} may use Databind, which is optional. */
final class JacksonJson<T> implements Codec<T> {

    /** Each mapper resolves this itself, because its modules can change what a type means. */
    private final Type type;

    private final JavaType declared;

    /** Its readers and writers are not kept, because the application may configure it later. */
    private final @Nullable ObjectMapper given;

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
        ObjectMapper mapper = mapper();
        byte[] json;
        try {
            json = writer(mapper).writeValueAsBytes(value);
        } catch (IOException failure) {
            throw new IllegalArgumentException(
                    "cannot encode %s as JSON: %s"
                            .formatted(declared.toCanonical(), failure.getMessage()),
                    failure);
        }
        try {
            requireReadable(mapper, value, json);
        } catch (IOException failure) {
            throw unreadable(reasonOf(failure), failure);
        }
        return Buffer.buffer(json);
    }

    @Override
    public T decode(Buffer bytes) {
        try {
            return reader(mapper()).readValue(bytes.getBytes());
        } catch (IOException failure) {
            throw new IllegalArgumentException(reasonOf(failure), failure);
        }
    }

    /** Equality is enough but cannot be required, because arrays and many classes have none. */
    private void requireReadable(ObjectMapper mapper, T value, byte[] json) throws IOException {
        var skipped = new SkippedFields();
        Object read = reader(mapper).withHandler(skipped).readValue(json);
        if (read == null) {
            throw unreadable("it would be read as null", null);
        }
        if (read.equals(value) && read.getClass() == value.getClass()) {
            return;
        }
        if (isReducedToSuperclass(value, read)) {
            throw unreadable(
                    "a %s would be read as its superclass".formatted(value.getClass().getName()),
                    null);
        }
        if (!skipped.names.isEmpty()) {
            // The field of a helper method is computed again, whereas a lost one is missing.
            JsonNode again =
                    mapper.reader()
                            .withRootName("")
                            .readTree(writer(mapper).writeValueAsBytes(read));
            for (String name : skipped.names) {
                if (again.findValues(name).stream().allMatch(JsonNode::isNull)) {
                    throw unreadable("the field '%s' would be lost".formatted(name), null);
                }
            }
        }
    }

    private boolean isReducedToSuperclass(T value, Object read) {
        return declared.hasRawClass(read.getClass())
                && !declared.hasRawClass(value.getClass())
                && !declared.isContainerType()
                && !value.getClass().isAnonymousClass()
                && !read.equals(value);
    }

    private IllegalArgumentException unreadable(String reason, @Nullable IOException cause) {
        return new IllegalArgumentException(
                "cannot encode %s as JSON that can be read back: %s; use records or @JsonCreator, declare subtypes with @JsonTypeInfo, or pass a suitable mapper to Codec.json"
                        .formatted(declared.toCanonical(), reason),
                cause);
    }

    private ObjectMapper mapper() {
        return given != null ? given : JacksonDefaults.mapperFor(type);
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

    /** Notes the unknown fields that have a value, and leaves their handling to the mapper. */
    private static final class SkippedFields extends DeserializationProblemHandler {

        final Set<String> names = new TreeSet<>();

        @Override
        public boolean handleUnknownProperty(
                DeserializationContext context,
                JsonParser parser,
                JsonDeserializer<?> deserializer,
                Object owner,
                String name) {
            if (!parser.hasToken(JsonToken.VALUE_NULL)) {
                names.add(name);
            }
            return false;
        }
    }
}
