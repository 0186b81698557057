package io.walrus.cli.input;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/**
 * Tells once that lines are in another encoding than the one that everything here expects. They are
 * sent all the same: entries are bytes, and other encodings may be intended.
 */
final class EncodingHint {

    private static final String CURE =
            " and is sent unchanged. Use --encoding %s to convert the input, or --raw to suppress this warning.";

    private final Consumer<String> out;
    private boolean isTold;

    EncodingHint(Consumer<String> out) {
        this.out = out;
    }

    void look(byte[] line, long number) {
        if (isTold) {
            return;
        }
        if (number == 1 && hasOldLineEnd(line)) {
            isTold = true;
            out.accept(
                    "walrus: line 1 contains \\r and is sent as one entry. Use --separator"
                            + " '\\r' to split it, or --raw to suppress this warning.");
            return;
        }
        if (isPlain(line)) {
            return;
        }
        if (hasZeroInEveryPair(line, 1)) {
            tell(number, "looks like UTF-16 without a byte-order mark", "UTF-16LE");
        } else if (hasZeroInEveryPair(line, 0)) {
            tell(number, "looks like UTF-16 without a byte-order mark", "UTF-16BE");
        } else if (!isUtf8(line)) {
            tell(number, "is not valid UTF-8", "windows-1252");
        }
    }

    private void tell(long number, String what, String encoding) {
        isTold = true;
        out.accept("walrus: line " + number + " " + what + CURE.formatted(encoding));
    }

    /** Some programs still end lines with a carriage return alone. */
    private static boolean hasOldLineEnd(byte[] line) {
        boolean isFound = false;
        for (int i = 0; i < line.length - 1; i++) {
            if (line[i] == '\n') {
                return false;
            }
            isFound |= line[i] == '\r' && line[i + 1] != 0;
        }
        return isFound;
    }

    /** ASCII without a zero, as nearly all lines are: the rest is looked at closely. */
    private static boolean isPlain(byte[] line) {
        for (byte octet : line) {
            if (octet <= 0) {
                return false;
            }
        }
        return true;
    }

    private static boolean hasZeroInEveryPair(byte[] line, int place) {
        if (line.length < 2) {
            return false;
        }
        for (int i = place; i < line.length; i += 2) {
            if (line[i] != 0) {
                return false;
            }
        }
        // The other halves are letters, or all of it is zeros.
        return line[1 - place] != 0;
    }

    private static boolean isUtf8(byte[] line) {
        try {
            StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(line));
            return true;
        } catch (CharacterCodingException other) {
            return false;
        }
    }
}
