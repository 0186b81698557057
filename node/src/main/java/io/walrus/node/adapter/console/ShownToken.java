package io.walrus.node.adapter.console;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The token that a request shows: {@code Bearer TOKEN} from programs and the console, or as the
 * password of {@code Basic}.
 */
final class ShownToken {

    /** Asks for either; the browser shows the text. */
    static final String CHALLENGE = "Basic realm=\"walrus: the password is a token\"";

    /** Makes no browser open a dialog, so that the console can show its own form. */
    static final String PAGE_CHALLENGE = "Bearer realm=\"walrus\"";

    private static final String BEARER = "bearer ";
    private static final String BASIC = "basic ";

    private ShownToken() {}

    static boolean isBearer(@Nullable String header) {
        return header != null && header.toLowerCase(Locale.ROOT).startsWith(BEARER);
    }

    /** Empty if the Authorization header has no token that can be read. */
    static String in(@Nullable String header) {
        if (isBearer(header)) {
            return header.substring(BEARER.length()).strip();
        }
        String pair = pairIn(header);
        return pair.substring(pair.indexOf(':') + 1);
    }

    /** Returns the user name of basic authentication, or an empty string. */
    static String userIn(@Nullable String header) {
        String pair = pairIn(header);
        return pair.substring(0, Math.max(0, pair.indexOf(':')));
    }

    private static String pairIn(@Nullable String header) {
        if (header == null || !header.toLowerCase(Locale.ROOT).startsWith(BASIC)) {
            return "";
        }
        try {
            byte[] decoded = Base64.getDecoder().decode(header.substring(BASIC.length()).strip());
            return new String(decoded, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException notBase64) {
            return "";
        }
    }
}
