package io.walrus.node.security.access;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * What a node keeps of a password for one SCRAM mechanism (RFC 5802). It is enough to check a login
 * and not enough to make one. Its text is {@code iterations:salt$storedKey:serverKey}, in Base64.
 *
 * <p>As in Kafka, a password is its UTF-8 bytes, without normalization. Immutable.
 */
public final class ScramVerifier {

    /** The SCRAM mechanisms that Kafka has. */
    public enum Mechanism {
        SHA_256("SHA-256", "HmacSHA256", 32),
        SHA_512("SHA-512", "HmacSHA512", 64);

        private final String digest;
        private final String mac;
        private final int keyBytes;

        Mechanism(String digest, String mac, int keyBytes) {
            this.digest = digest;
            this.mac = mac;
            this.keyBytes = keyBytes;
        }

        /** Its name in SASL and in the tokens file. */
        public String saslName() {
            return "SCRAM-" + digest;
        }

        public static Optional<Mechanism> named(String saslName) {
            return Arrays.stream(values()).filter(one -> one.saslName().equals(saslName)).findAny();
        }
    }

    /** Kafka's limits. Some clients refuse other counts, and the maximum bounds a PLAIN login. */
    private static final int ITERATIONS_MIN = 4096;

    private static final int ITERATIONS_MAX = 16384;
    public static final int SALT_BYTES = 16;
    private static final int SALT_BYTES_MAX = Mechanism.SHA_512.keyBytes;
    private static final int KAFKA_SALT_BITS = 130;
    private static final Pattern TEXT = Pattern.compile("(\\d{1,5}):([^$]+)\\$([^:]+):(.+)");

    private final Mechanism mechanism;
    private final int iterations;
    private final byte[] salt;
    private final byte[] storedKey;
    private final byte[] serverKey;

    private ScramVerifier(
            Mechanism mechanism, int iterations, byte[] salt, byte[] storedKey, byte[] serverKey) {
        this.mechanism = mechanism;
        this.iterations = iterations;
        this.salt = salt;
        this.storedKey = storedKey;
        this.serverKey = serverKey;
    }

    /** Derives a verifier with a new random salt. */
    public static ScramVerifier of(Mechanism mechanism, String password) {
        var salt = new byte[SALT_BYTES];
        new SecureRandom().nextBytes(salt);
        return of(mechanism, password, salt);
    }

    /** Derives a verifier with a salt that the caller has chosen at random. */
    public static ScramVerifier of(Mechanism mechanism, String password, byte[] salt) {
        return derive(mechanism, password, salt.clone(), ITERATIONS_MIN);
    }

    /** Returns nothing unless the text is a verifier of the mechanism, within Kafka's limits. */
    public static Optional<ScramVerifier> parse(Mechanism mechanism, String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches()) {
            return Optional.empty();
        }
        try {
            Base64.Decoder base64 = Base64.getDecoder();
            return Optional.of(
                            new ScramVerifier(
                                    mechanism,
                                    Integer.parseInt(parts.group(1)),
                                    base64.decode(parts.group(2)),
                                    base64.decode(parts.group(3)),
                                    base64.decode(parts.group(4))))
                    .filter(ScramVerifier::isWellFormed);
        } catch (IllegalArgumentException notBase64) {
            return Optional.empty();
        }
    }

    private boolean isWellFormed() {
        return iterations >= ITERATIONS_MIN
                && iterations <= ITERATIONS_MAX
                && salt.length <= SALT_BYTES_MAX
                && storedKey.length == mechanism.keyBytes
                && serverKey.length == mechanism.keyBytes;
    }

    /**
     * Returns a verifier that no password matches. A client sees only the salt and the iterations,
     * which have the form of the model's, and stay the same for the same key and user.
     */
    static ScramVerifier decoy(
            Mechanism mechanism, String key, String user, Optional<ScramVerifier> model) {
        byte[] salt =
                macOf(Mechanism.SHA_512, utf8("walrus-decoy:" + key))
                        .doFinal(utf8(mechanism.saslName() + ":" + user));
        // The salts from Kafka's Java tools are numbers in base 36.
        if (model.isPresent()
                && new String(model.get().salt, StandardCharsets.US_ASCII).matches("[0-9a-z]+")) {
            salt =
                    utf8(
                            new BigInteger(1, salt)
                                    .shiftRight(8 * salt.length - KAFKA_SALT_BITS)
                                    .toString(Character.MAX_RADIX));
        } else {
            salt = Arrays.copyOf(salt, model.map(real -> real.salt.length).orElse(SALT_BYTES));
        }
        var noKey = new byte[mechanism.keyBytes];
        return new ScramVerifier(
                mechanism,
                model.map(ScramVerifier::iterations).orElse(ITERATIONS_MIN),
                salt,
                noKey,
                noKey);
    }

    /** Checks a password that was sent in the clear, which takes a few milliseconds. */
    boolean matches(String password) {
        return !password.isEmpty()
                && MessageDigest.isEqual(
                        derive(mechanism, password, salt, iterations).storedKey, storedKey);
    }

    private static ScramVerifier derive(
            Mechanism mechanism, String password, byte[] salt, int iterations) {
        return ofSalted(mechanism, salted(mechanism, password, salt, iterations), salt, iterations);
    }

    /**
     * Derives a verifier from a password that the client has already salted.
     *
     * @throws IllegalArgumentException if a value is outside the limits
     */
    public static ScramVerifier ofSalted(
            Mechanism mechanism, byte[] saltedPassword, byte[] salt, int iterations) {
        if (iterations < ITERATIONS_MIN || iterations > ITERATIONS_MAX) {
            throw new IllegalArgumentException(
                    "expected %d to %d iterations, got %d"
                            .formatted(ITERATIONS_MIN, ITERATIONS_MAX, iterations));
        }
        if (salt.length == 0 || salt.length > SALT_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "expected a salt of 1 to %d bytes, got %d"
                            .formatted(SALT_BYTES_MAX, salt.length));
        }
        if (saltedPassword.length == 0) {
            throw new IllegalArgumentException("expected a salted password, got an empty one");
        }
        Mac keys = macOf(mechanism, saltedPassword);
        byte[] storedKey = TokenHash.digest(mechanism.digest, keys.doFinal(utf8("Client Key")));
        return new ScramVerifier(
                mechanism, iterations, salt.clone(), storedKey, keys.doFinal(utf8("Server Key")));
    }

    /** SCRAM's function Hi is PBKDF2, for which the JDK encodes a password as UTF-8. */
    private static byte[] salted(
            Mechanism mechanism, String password, byte[] salt, int iterations) {
        var spec = new PBEKeySpec(password.toCharArray(), salt, iterations, 8 * mechanism.keyBytes);
        try {
            return SecretKeyFactory.getInstance("PBKDF2With" + mechanism.mac)
                    .generateSecret(spec)
                    .getEncoded();
        } catch (GeneralSecurityException everyJdkHasIt) {
            throw new IllegalStateException(everyJdkHasIt);
        }
    }

    private static Mac macOf(Mechanism mechanism, byte[] key) {
        try {
            Mac mac = Mac.getInstance(mechanism.mac);
            mac.init(new SecretKeySpec(key, mechanism.mac));
            return mac;
        } catch (GeneralSecurityException everyJdkHasIt) {
            throw new IllegalStateException(everyJdkHasIt);
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    public String text() {
        Base64.Encoder base64 = Base64.getEncoder();
        return iterations
                + ":"
                + base64.encodeToString(salt)
                + "$"
                + base64.encodeToString(storedKey)
                + ":"
                + base64.encodeToString(serverKey);
    }

    public int iterations() {
        return iterations;
    }

    public byte[] salt() {
        return salt.clone();
    }

    public byte[] storedKey() {
        return storedKey.clone();
    }

    public byte[] serverKey() {
        return serverKey.clone();
    }
}
