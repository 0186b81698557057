package io.walrus.protocol;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The holder of a transactional id during one epoch. It has at most one open transaction. Ending
 * that with {@code TXEND} starts the next epoch, so a delayed request can never reach a later
 * transaction.
 *
 * @param id the transactional id: any text of 1 to {@value #ID_BYTES_MAX} bytes in UTF-8
 * @param producerId assigned by the coordinator, and replaced when the epochs run out
 * @param epoch from 0 to 32,767
 */
public record TransactionalProducer(String id, long producerId, int epoch) {

    /** The maximum length of a transactional id. */
    public static final int ID_BYTES_MAX = 512;

    /** The longest timeout that a transaction may have. */
    public static final int TIMEOUT_MILLIS_MAX = 3_600_000;

    private static final Pattern ANONYMOUS = Pattern.compile("_[0-9a-f]{32}");
    private static final int SHOWN_LENGTH = 9;

    public TransactionalProducer {
        checkId(id);
        if (producerId < 0 || epoch < 0 || epoch > Short.MAX_VALUE) {
            throw new IllegalArgumentException(
                    "expected a producer id of at least 0 and an epoch from 0 to 32767, got %d and %d"
                            .formatted(producerId, epoch));
        }
    }

    /** Throws {@link IllegalArgumentException} unless the text is a valid transactional id. */
    public static void checkId(String id) {
        int bytes = id.getBytes(StandardCharsets.UTF_8).length;
        if (bytes == 0 || bytes > ID_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "a transactional id must have 1 to %d bytes, got %d"
                            .formatted(ID_BYTES_MAX, bytes));
        }
    }

    /** Throws {@link IllegalArgumentException} unless a transaction may have this timeout. */
    public static void checkTimeout(long millis) {
        if (millis < 1 || millis > TIMEOUT_MILLIS_MAX) {
            throw new IllegalArgumentException(
                    "the timeout of a transaction must be from 1 to %d ms, got %d"
                            .formatted(TIMEOUT_MILLIS_MAX, millis));
        }
    }

    /**
     * Returns a random id for a producer that fences no other. Every token may use such an id,
     * because it cannot be guessed.
     */
    public static String anonymousId() {
        return "_" + UUID.randomUUID().toString().replace("-", "");
    }

    /** Returns whether an id has the form of {@link #anonymousId}. */
    public static boolean isAnonymous(String id) {
        return ANONYMOUS.matcher(id).matches();
    }

    /** Returns an id as lists and messages show it, which keeps an anonymous one secret. */
    public static String shown(String id) {
        return isAnonymous(id) ? id.substring(0, SHOWN_LENGTH) + "..." : id;
    }

    /** Returns the same producer in another epoch. */
    public TransactionalProducer at(int otherEpoch) {
        return new TransactionalProducer(id, producerId, otherEpoch);
    }

    static String readId(Arguments in) {
        return decodeId(in.text());
    }

    static String decodeId(String word) {
        try {
            return URLDecoder.decode(word, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException malformed) {
            throw new IllegalArgumentException(
                    "a transactional id must be URL-encoded, got " + Escaped.text(word), malformed);
        }
    }

    static ArgumentWriter writeId(String id, ArgumentWriter out) {
        return out.word(encodeId(id));
    }

    static String encodeId(String id) {
        return URLEncoder.encode(id, StandardCharsets.UTF_8);
    }

    static TransactionalProducer read(Arguments in) {
        return new TransactionalProducer(readId(in), in.number(), in.integer());
    }

    ArgumentWriter write(ArgumentWriter out) {
        return writeId(id, out).number(producerId).number(epoch);
    }

    @Override
    public String toString() {
        return "'%s' at epoch %d".formatted(shown(id), epoch);
    }
}
