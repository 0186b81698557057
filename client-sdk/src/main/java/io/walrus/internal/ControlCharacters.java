package io.walrus.internal;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes text from a client safe to show in a log or on a terminal. Control characters, and those
 * that override the direction of text, are written as {@code \xHH} for each of their UTF-8 bytes.
 * Escaping the result again does not change it.
 */
public final class ControlCharacters {

    private static final String CONTROL = "[\\p{Cc}\\x{2028}-\\x{202e}\\x{2066}-\\x{2069}]";
    private static final Pattern ALL = Pattern.compile(CONTROL);
    private static final Pattern EXCEPT_LAYOUT = Pattern.compile("(?!\t|\r?\n)" + CONTROL);
    private static final HexFormat HEX = HexFormat.of().withPrefix("\\x");

    private ControlCharacters() {}

    /** Returns the text as one line without tabs. */
    public static String escape(String text) {
        return replace(ALL, text);
    }

    /** Like {@link #escape}, but keeps line breaks and tabs. */
    public static String escapeKeepingLines(String text) {
        return replace(EXCEPT_LAYOUT, text);
    }

    private static String replace(Pattern unsafe, String text) {
        return unsafe.matcher(text)
                .replaceAll(found -> Matcher.quoteReplacement(hex(found.group())));
    }

    private static String hex(String character) {
        return HEX.formatHex(character.getBytes(StandardCharsets.UTF_8));
    }
}
