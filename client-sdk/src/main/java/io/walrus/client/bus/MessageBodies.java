package io.walrus.client.bus;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.text.JsonText;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes message bodies. The types that Vert.x supports by default are stored as text
 * or raw bytes, so that people and other programs can read and write them. All other types use
 * their codec's wire format.
 */
final class MessageBodies {

    static final String BUFFER = "buffer";
    static final String NULL = "null";

    /** An encoded body and the name of the codec that decodes it. */
    record Encoded(String codec, Buffer body) {}

    /** A type that is stored as text or raw bytes, under the name of its Vert.x codec. */
    private record Plain(String codec, Class<?> type, Function<Buffer, Object> reader) {}

    /** A JSON body is the application's data, so its mapper decides how numbers are read. */
    private static final List<Plain> PLAIN =
            List.of(
                    new Plain(NULL, Void.class, body -> null),
                    new Plain("string", String.class, Buffer::toString),
                    new Plain(BUFFER, Buffer.class, body -> body),
                    new Plain("jsonobject", JsonObject.class, JsonObject::new),
                    new Plain("jsonarray", JsonArray.class, JsonArray::new),
                    new Plain("bytearray", byte[].class, Buffer::getBytes),
                    new Plain("int", Integer.class, body -> Integer.valueOf(line(body))),
                    new Plain("long", Long.class, body -> Long.valueOf(line(body))),
                    new Plain("float", Float.class, body -> Float.valueOf(line(body))),
                    new Plain("double", Double.class, body -> Double.valueOf(line(body))),
                    new Plain("boolean", Boolean.class, body -> Boolean.valueOf(line(body))),
                    new Plain("short", Short.class, body -> Short.valueOf(line(body))),
                    new Plain("char", Character.class, body -> body.toString().charAt(0)),
                    new Plain("byte", Byte.class, body -> Byte.valueOf(line(body))));

    private final RegisteredCodecs registered;

    MessageBodies(EventBus eventBus) {
        registered = new RegisteredCodecs(eventBus);
    }

    /** See {@link DurableEventBus#registerCodec}. */
    void register(Class<?> type, MessageCodec<?, ?> codec) {
        requireOther(codec);
        registered.register(type, codec);
    }

    private static void requireOther(MessageCodec<?, ?> codec) {
        if (PLAIN.stream().anyMatch(plain -> plain.codec().equals(codec.name()))) {
            throw new IllegalArgumentException(
                    "the codec name %s is reserved by Vert.x; omit it, or rename your codec"
                            .formatted(codec.name()));
        }
    }

    /** Returns whether a body can be encoded without naming a codec. */
    boolean hasDefaultCodec(Object body) {
        try {
            return plainFor(body).isPresent() || registered.forBody(body) != null;
        } catch (IllegalArgumentException | IllegalStateException noCodec) {
            return false;
        }
    }

    /**
     * Encodes a body with the codec that the event bus would use for it.
     *
     * @param codecName the codec to use, or null to choose one by the body's class
     * @throws IllegalArgumentException if there is no codec, or if it cannot encode the body
     */
    Encoded encode(@Nullable Object body, String codecName) {
        if (codecName != null) {
            MessageCodec<Object, Object> codec = registered.named(codecName);
            requireOther(codec);
            // Vert.x delivers a null body within a process without calling the codec.
            if (body != null) {
                return encodeWith(codec, body);
            }
        }
        return plainFor(body)
                .map(plain -> new Encoded(plain.codec(), bytes(body)))
                .orElseGet(() -> encodeWith(registered.forBody(body), body));
    }

    private static Optional<Plain> plainFor(Object body) {
        return PLAIN.stream()
                .filter(plain -> body == null || plain.type().isInstance(body))
                .findFirst();
    }

    private static Encoded encodeWith(MessageCodec<Object, Object> codec, Object body) {
        requireOther(codec);
        Buffer bytes = Buffer.buffer();
        try {
            codec.encodeToWire(bytes, body);
        } catch (Throwable thrown) {
            // Stubs also throw errors, such as AssertionError or Kotlin's NotImplementedError.
            throw cannotEncode(codec, body, "threw " + thrown, thrown);
        }
        if (bytes.length() == 0 && !survivesEmptyEncoding(codec, body)) {
            throw cannotEncode(codec, body, "wrote no bytes", null);
        }
        return new Encoded(codec.name(), bytes);
    }

    /**
     * Tells a body whose wire format really is empty, such as a default Protocol Buffers message,
     * from one whose codec is meant for local delivery only.
     */
    private static boolean survivesEmptyEncoding(MessageCodec<Object, Object> codec, Object body) {
        try {
            Object decoded = codec.decodeFromWire(0, Buffer.buffer());
            return decoded != null
                    && (Objects.deepEquals(decoded, body)
                            || (decoded.getClass() == body.getClass()
                                    && isStateless(body.getClass()))
                            || Objects.deepEquals(decoded, codec.transform(body)));
        } catch (Throwable notImplemented) {
            return false;
        }
    }

    private static boolean isStateless(Class<?> type) {
        return type == null
                || (!type.isArray()
                        && Arrays.stream(type.getDeclaredFields())
                                .allMatch(field -> Modifier.isStatic(field.getModifiers()))
                        && isStateless(type.getSuperclass()));
    }

    private static IllegalArgumentException cannotEncode(
            MessageCodec<?, ?> codec, Object body, String problem, Throwable cause) {
        return new IllegalArgumentException(
                ("the codec %s (%s) cannot store a body of type %s: encodeToWire %s; a durable"
                                + " message needs a codec that implements encodeToWire and"
                                + " decodeFromWire")
                        .formatted(
                                codec.name(),
                                codec.getClass().getName(),
                                body.getClass().getName(),
                                problem),
                cause);
    }

    private static Buffer bytes(Object body) {
        if (body instanceof Buffer bytes) {
            return bytes;
        } else if (body instanceof byte[] bytes) {
            return Buffer.buffer(bytes);
        } else if (body instanceof JsonObject || body instanceof JsonArray) {
            return Buffer.buffer(JsonText.encode(body));
        }
        return body == null ? Buffer.buffer() : Buffer.buffer(body.toString());
    }

    /** Decodes a body that {@link #encode} wrote, possibly in another process. */
    Object decode(String codec, Buffer body) {
        try {
            for (Plain plain : PLAIN) {
                if (plain.codec().equals(codec)) {
                    return plain.reader().apply(body);
                }
            }
            return Objects.requireNonNull(
                    registered.named(codec).decodeFromWire(0, body),
                    "decodeFromWire returned null");
        } catch (RuntimeException unreadable) {
            throw new IllegalArgumentException(
                    "the codec %s cannot decode a body of %d bytes: %s"
                            .formatted(codec, body.length(), unreadable.getMessage()),
                    unreadable);
        }
    }

    /** Text that was typed by hand may end in a line feed. */
    private static String line(Buffer body) {
        return body.toString().trim();
    }
}
