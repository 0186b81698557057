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
        String scheme = header == null ? "" : header.toLowerCase(Locale.ROOT);
        if (isBearer(header)) {
            return header.substring(BEARER.length()).strip();
        }
        return scheme.startsWith(BASIC) ? passwordIn(header.substring(BASIC.length())) : "";
    }

    private static String passwordIn(String encoded) {
        try {
            byte[] decoded = Base64.getDecoder().decode(encoded.strip());
            String pair = new String(decoded, StandardCharsets.UTF_8);
            return pair.substring(pair.indexOf(':') + 1);
        } catch (IllegalArgumentException notBase64) {
            return "";
        }
    }
}
