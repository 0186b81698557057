package io.walrus.client;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.jackson.DatabindCodec;
import java.io.IOException;
import java.lang.reflect.Type;

/** The JSON codec. No other class of this module may use Jackson Databind, which is optional. */
final class JacksonJson<T> implements Codec<T> {

    /** Its readers and writers are not kept, because the application may configure it later. */
    private final ObjectMapper mapper = DatabindCodec.mapper();

    private final JavaType type;

    JacksonJson(Type type) {
        this.type = mapper.constructType(type);
    }

    @Override
    public Buffer encode(T value) {
        // Without the declared type, the elements of a collection would lose their type ids.
        ObjectWriter writer = type.hasGenericTypes() ? mapper.writerFor(type) : mapper.writer();
        try {
            return Buffer.buffer(writer.writeValueAsBytes(value));
        } catch (IOException failure) {
            throw new IllegalArgumentException(
                    "cannot encode %s as JSON: %s"
                            .formatted(type.toCanonical(), failure.getMessage()),
                    failure);
        }
    }

    @Override
    public T decode(Buffer bytes) {
        try {
            return mapper.readerFor(type)
                    .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .readValue(bytes.getBytes());
        } catch (IOException failure) {
            String reason =
                    failure instanceof JacksonException json
                            ? json.getOriginalMessage()
                            : failure.getMessage();
            throw new IllegalArgumentException(reason, failure);
        }
    }
}
