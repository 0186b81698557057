package io.walrus.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.ObjectCodec;
import com.fasterxml.jackson.core.type.TypeReference;
import io.vertx.core.buffer.Buffer;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Converts the keys or values of a {@link TypedTopic} to and from bytes.
 *
 * <p>A codec must be thread-safe and must not block. It never receives null, and must not return
 * it. A codec for keys must always encode equal keys to the same bytes, because partitions,
 * compaction and tables compare the bytes.
 */
public interface Codec<T> {

    /** Returns the bytes of a value, which must not be modified afterwards. */
    Buffer encode(T value);

    /** Returns the value of some bytes without modifying them, or throws if they are invalid. */
    T decode(Buffer bytes);

    /** Returns a codec that calls the given functions. */
    static <T> Codec<T> of(Function<T, Buffer> encoder, Function<Buffer, T> decoder) {
        Objects.requireNonNull(encoder, "encoder");
        Objects.requireNonNull(decoder, "decoder");
        return new Codec<>() {
            @Override
            public Buffer encode(T value) {
                return encoder.apply(value);
            }

            @Override
            public T decode(Buffer bytes) {
                return decoder.apply(bytes);
            }
        };
    }

    /**
     * Returns a codec for UTF-8. It rejects malformed bytes and unpaired surrogates, because
     * replacing them would make different keys equal.
     */
    static Codec<String> string() {
        return of(Codec::encodeUtf8, Codec::decodeUtf8);
    }

    /** Returns a codec that copies the bytes unchanged. */
    static Codec<byte[]> bytes() {
        return of(Buffer::buffer, Buffer::getBytes);
    }

    /**
     * Returns a codec for the JSON of a class, such as a record. It supports {@code java.time} and
     * {@code Optional}, and skips unknown fields. Otherwise it follows the settings of Vert.x's
     * {@code DatabindCodec.mapper()}, without changing them.
     *
     * <p>Kotlin's data classes need {@code jackson-module-kotlin}, which is used if it is present.
     *
     * <p>The codec reads a value back whenever it meets a class for the first time in a field, and
     * throws {@link IllegalArgumentException} if that fails or loses a field. A setter or a
     * deserializer may change a value. A class that can lose a field, such as one with a getter
     * whose field Jackson cannot set, is checked in every value. The codec cannot check state that
     * Jackson does not write. A Java class that only lacks a constructor for Jackson is written
     * with a warning.
     *
     * <p>Decoding throws if the outermost object, or an element of an outermost collection, has
     * only unknown fields.
     *
     * @throws IllegalStateException if the application does not have Jackson Databind
     */
    static <T> Codec<T> json(Class<T> type) {
        return jsonOf(type, null);
    }

    /** Like {@link #json(Class)}, for a generic type such as {@code List<Order>}. */
    static <T> Codec<T> json(TypeReference<T> type) {
        return jsonOf(type.getType(), null);
    }

    /**
     * Like {@link #json(Class)}, with exactly the modules and settings of your own mapper.
     *
     * @param mapper an {@code ObjectMapper}. It is declared as its superclass, so that programs
     *     without Jackson Databind can use this interface.
     */
    static <T> Codec<T> json(Class<T> type, ObjectCodec mapper) {
        return jsonOf(type, Objects.requireNonNull(mapper, "mapper"));
    }

    /** Like {@link #json(Class, ObjectCodec)}, for a generic type. */
    static <T> Codec<T> json(TypeReference<T> type, ObjectCodec mapper) {
        return jsonOf(type.getType(), Objects.requireNonNull(mapper, "mapper"));
    }

    private static <T> Codec<T> jsonOf(Type type, @Nullable ObjectCodec mapper) {
        try {
            return new JacksonJson<>(type, mapper);
        } catch (NoClassDefFoundError missing) {
            throw new IllegalStateException(
                    "Codec.json needs Jackson Databind, which was not found; add the dependency"
                            + " com.fasterxml.jackson.core:jackson-databind, and in a module also"
                            + " 'requires com.fasterxml.jackson.databind'",
                    missing);
        }
    }

    private static Buffer encodeUtf8(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))) {
                return encodeStrictly(text);
            }
        }
        return Buffer.buffer(text.getBytes(UTF_8));
    }

    private static Buffer encodeStrictly(String text) {
        try {
            ByteBuffer bytes = UTF_8.newEncoder().encode(CharBuffer.wrap(text.toCharArray()));
            return Buffer.buffer(bytes.limit())
                    .appendBytes(bytes.array(), bytes.arrayOffset(), bytes.limit());
        } catch (CharacterCodingException malformed) {
            throw new IllegalArgumentException(
                    "expected Unicode text, got a string with an unpaired surrogate", malformed);
        }
    }

    /** The fast decoder replaces whatever is malformed with U+FFFD. */
    private static String decodeUtf8(Buffer bytes) {
        String text = bytes.toString(UTF_8);
        return text.indexOf(0xFFFD) < 0 ? text : decodeStrictly(bytes);
    }

    private static String decodeStrictly(Buffer bytes) {
        ByteBuffer input = ByteBuffer.wrap(bytes.getBytes());
        try {
            return UTF_8.newDecoder().decode(input).toString();
        } catch (CharacterCodingException malformed) {
            throw new IllegalArgumentException(
                    "expected UTF-8, got a malformed sequence at byte " + input.position(),
                    malformed);
        }
    }
}
