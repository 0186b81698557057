package io.walrus.it.released;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Bodies of frames as a person writes them: {@code <entry hello>} is one entry of a batch with its
 * length, {@code <9 entries>} are nine of one letter, {@code <0x00 ff01>} are bytes, and {@code <>}
 * is nothing, where a line would else end with a space. {@code <receipt 1 4 2 hello>} is an entry
 * that starts with a receipt: segment 1, offset 4, second delivery. Inside an entry, {@code \n} is
 * a line feed.
 *
 * <p>Made into text in which each character is one byte.
 */
final class WireText {

    private static final Pattern WRITTEN =
            Pattern.compile(
                    "<(entry ([^>]*)|(\\d+) entries|0x([0-9a-f ]+)|receipt (\\d+) (\\d+) (\\d+) ?([^>]*)|)>");

    private WireText() {}

    static String of(String written) {
        String bytes = new String(written.getBytes(UTF_8), ISO_8859_1);
        return WRITTEN.matcher(bytes).replaceAll(found -> Matcher.quoteReplacement(meant(found)));
    }

    private static String meant(java.util.regex.MatchResult found) {
        if (found.group(2) != null) {
            return withLength(found.group(2).replace("\\n", "\n"));
        }
        if (found.group(5) != null) {
            byte[] receipt =
                    ByteBuffer.allocate(16)
                            .putInt(Integer.parseInt(found.group(5)))
                            .putLong(Long.parseLong(found.group(6)))
                            .putInt(Integer.parseInt(found.group(7)))
                            .array();
            return withLength(
                    new String(receipt, ISO_8859_1) + found.group(8).replace("\\n", "\n"));
        }
        if (found.group(3) != null) {
            return withLength("x").repeat(Integer.parseInt(found.group(3)));
        }
        return found.group(4) == null
                ? ""
                : new String(HexFormat.of().parseHex(found.group(4).replace(" ", "")), ISO_8859_1);
    }

    /**
     * As a frame and as an entry are written: the count of bytes, little-endian, then the bytes.
     */
    static String withLength(String bytes) {
        byte[] length =
                ByteBuffer.allocate(4)
                        .order(ByteOrder.LITTLE_ENDIAN)
                        .putInt(bytes.length())
                        .array();
        return new String(length, ISO_8859_1) + bytes;
    }
}
