package io.walrus.node.security.access;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;

/**
 * A token that was just made, and its entry for the tokens file.
 *
 * @param token for the client; 256 random bits, not kept anywhere else
 * @param entry for the file: an object of JSON without the token
 */
public record NewToken(String token, String entry) {

    private static final int RANDOM_BYTES = 32;

    /** Makes one with those rights, each a topic or the beginning of one and {@code *}. */
    public static NewToken of(
            String name, List<String> read, List<String> write, List<String> admin) {
        return of(name, read, write, admin, List.of());
    }

    /** Likewise, with the patterns of the transactional ids that it may use. */
    public static NewToken of(
            String name,
            List<String> read,
            List<String> write,
            List<String> admin,
            List<String> transactions) {
        var random = new byte[RANDOM_BYTES];
        new SecureRandom().nextBytes(random);
        String token = "wt-" + Base64.getUrlEncoder().withoutPadding().encodeToString(random);
        ObjectNode entry = JsonNodeFactory.instance.objectNode();
        entry.put("name", name);
        entry.put("sha256", TokenHash.of(token));
        add(entry, Right.READ, read);
        add(entry, Right.WRITE, write);
        add(entry, Right.ADMIN, admin);
        add(entry, Right.TRANSACTIONS, transactions);
        Tokens.parse("{\"tokens\": [" + entry + "]}");
        return new NewToken(token, entry.toString());
    }

    /** Returns whether the text has the form of a token from {@link #of}. */
    public static boolean looksLikeOne(String text) {
        return text.matches("wt-[A-Za-z0-9_-]{43}");
    }

    /** Does not show the token. */
    @Override
    public String toString() {
        return entry;
    }

    private static void add(ObjectNode entry, Right right, List<String> patterns) {
        if (!patterns.isEmpty()) {
            var list = entry.putArray(right.word());
            patterns.forEach(list::add);
        }
    }
}
