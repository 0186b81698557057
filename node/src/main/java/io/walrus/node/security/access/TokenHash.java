package io.walrus.node.security.access;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * What is kept of a token. A plain SHA-256 is enough for tokens of {@link NewToken}, which nobody
 * can guess.
 */
final class TokenHash {

    static final int HEX_DIGITS = 64;

    private TokenHash() {}

    static String of(String token) {
        return HexFormat.of().formatHex(digest("SHA-256", token.getBytes(StandardCharsets.UTF_8)));
    }

    static byte[] digest(String algorithm, byte[] bytes) {
        try {
            return MessageDigest.getInstance(algorithm).digest(bytes);
        } catch (NoSuchAlgorithmException everyJdkHasIt) {
            throw new IllegalStateException(everyJdkHasIt);
        }
    }
}
