package io.walrus.protocol.internal;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.function.Function;

/**
 * The name and the type of an optional value in a request or a reply. {@link KnownFields} declares
 * those of this release.
 */
public final class Field<T> {

    static final int NAME_LENGTH_MAX = 32;
    static final int VALUE_LENGTH_MAX = 256;

    /**
     * Starts the names that only nodes may send. The name carries this restriction, so that a node
     * also refuses such a field from a client if it does not know the field.
     */
    static final String OF_NODES = "node.";

    private final String name;
    private final String expected;
    private final Function<T, String> writer;
    private final Function<String, T> reader;

    private Field(
            String name, String expected, Function<T, String> writer, Function<String, T> reader) {
        if (!isName(name)) {
            throw new IllegalArgumentException("expected a valid name, got " + name);
        }
        this.name = name;
        this.expected = expected;
        this.writer = writer;
        this.reader = reader;
    }

    /** Returns a field for any long, which is sent as a decimal number. */
    public static Field<Long> number(String name) {
        return new Field<>(name, "a decimal number", String::valueOf, Long::valueOf);
    }

    /** Returns a field for a constant of an enum, which is sent by its name. */
    public static <E extends Enum<E>> Field<E> choice(String name, Class<E> type) {
        return new Field<>(
                name,
                "one of " + Arrays.toString(type.getEnumConstants()),
                Enum::name,
                text -> Enum.valueOf(type, text));
    }

    /** Returns a field for 1 to 128 bytes, which are sent as hexadecimal digits. */
    public static Field<byte[]> bytes(String name) {
        HexFormat hex = HexFormat.of();
        return new Field<>(name, "pairs of hexadecimal digits", hex::formatHex, hex::parseHex);
    }

    static Field<SeparateOutcome> separateOutcome(String name) {
        return new Field<>(
                name,
                "three numbers, separated by colons",
                SeparateOutcome::text,
                SeparateOutcome::parse);
    }

    static boolean isName(String text) {
        for (int at = 0; at < text.length(); at++) {
            char one = text.charAt(at);
            boolean isLetter = 'a' <= one && one <= 'z';
            if (!isLetter
                    && (at == 0 || !(('0' <= one && one <= '9') || one == '_' || one == '.'))) {
                return false;
            }
        }
        return !text.isEmpty() && text.length() <= NAME_LENGTH_MAX;
    }

    public String name() {
        return name;
    }

    String write(T value) {
        return writer.apply(value);
    }

    T read(String text) {
        try {
            return reader.apply(text);
        } catch (IllegalArgumentException malformed) {
            throw new IllegalArgumentException(
                    "the field %s must be %s, got %s".formatted(name, expected, text), malformed);
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
