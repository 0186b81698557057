package io.walrus.node.operation.transaction.participant;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Encodes the records that describe transactions, between nodes and in the coordinator's log. The
 * names of their components are therefore part of those formats. Thread-safe.
 */
public final class TransactionJson {

    private static final ObjectMapper JSON =
            JsonMapper.builder()
                    .disable(
                            MapperFeature.AUTO_DETECT_GETTERS, MapperFeature.AUTO_DETECT_IS_GETTERS)
                    .visibility(PropertyAccessor.FIELD, JsonAutoDetect.Visibility.ANY)
                    .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                    .build();

    private TransactionJson() {}

    public static Buffer encode(Object value) {
        try {
            return Buffer.buffer(JSON.writeValueAsBytes(value));
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    /** Throws {@link IllegalArgumentException} if the bytes are not a value of that type. */
    public static <T> T decode(Buffer json, Class<T> type) {
        try {
            return JSON.readValue(json.getBytes(), type);
        } catch (IOException malformed) {
            throw new IllegalArgumentException(
                    "expected %s as JSON: %s"
                            .formatted(type.getSimpleName(), malformed.getMessage()),
                    malformed);
        }
    }
}
