package io.walrus.internal;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;

/**
 * A user name and a password in the form of a token, so that AUTH and everything else that takes a
 * token can carry them. The text is {@code basic:} and then {@code USER:PASSWORD} in Base64.
 */
public record PasswordToken(String user, String password) {
    private static final String PREFIX = "basic:";

    /** Returns empty if the token has another form. */
    public static Optional<PasswordToken> parse(String token) {
        if (!token.startsWith(PREFIX)) {
            return Optional.empty();
        }
        try {
            byte[] decoded = Base64.getDecoder().decode(token.substring(PREFIX.length()));
            String[] parts = new String(decoded, StandardCharsets.UTF_8).split(":", 2);
            return parts.length == 2
                    ? Optional.of(new PasswordToken(parts[0], parts[1]))
                    : Optional.empty();
        } catch (IllegalArgumentException notBase64) {
            return Optional.empty();
        }
    }

    public String text() {
        return PREFIX
                + Base64.getEncoder()
                        .encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public String toString() {
        return user + " (password hidden)";
    }
}
