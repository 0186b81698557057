package io.walrus.internal;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.walrus.text.JsonText;
import java.util.Base64;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Recognizes a signed JSON Web Token, and reads its expiry. Nothing here verifies a token. */
public final class WebTokens {
    private static final Pattern FORM = Pattern.compile("e[\\w-]{15,}+\\.([\\w-]++)\\.[\\w-]*+");

    private WebTokens() {}

    public static boolean looksLikeOne(String token) {
        return FORM.matcher(token).matches();
    }

    /** Returns the expiry in milliseconds since 1970, or empty if the token does not state one. */
    public static OptionalLong expiryMillis(String token) {
        Matcher parts = FORM.matcher(token);
        if (!parts.matches()) {
            return OptionalLong.empty();
        }
        try {
            var claims =
                    JsonText.parseObject(
                            Buffer.buffer(Base64.getUrlDecoder().decode(parts.group(1))));
            return claims.getValue("exp") instanceof Number seconds
                    ? OptionalLong.of((long) (seconds.doubleValue() * 1_000))
                    : OptionalLong.empty();
        } catch (IllegalArgumentException | DecodeException opaque) {
            return OptionalLong.empty();
        }
    }
}
