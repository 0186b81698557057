package io.walrus.node.security.access;

import static io.walrus.node.security.access.Tokens.require;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.walrus.node.security.access.ScramVerifier.Mechanism;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;

/**
 * A user name and password with which Kafka clients get the rights of a token.
 *
 * @param tokenHash the {@code sha256} of that token; the user is disabled while it is not listed
 */
public record ScramUser(String name, String tokenHash, Map<Mechanism, ScramVerifier> verifiers) {

    private static final String TOKEN = "token";

    /** Returns whether Kafka's SCRAM messages can carry the name. */
    public static boolean isValidName(String name) {
        return name.matches("[ -~]{1,255}");
    }

    /** Creates a user with a verifier for each mechanism. The password may be the token. */
    public static ScramUser of(String name, String token, String password) {
        var verifiers = new EnumMap<Mechanism, ScramVerifier>(Mechanism.class);
        for (Mechanism mechanism : Mechanism.values()) {
            verifiers.put(mechanism, ScramVerifier.of(mechanism, password));
        }
        return new ScramUser(name, TokenHash.of(token), verifiers);
    }

    /** Reads one member of the file's {@code scram} object. Errors never quote its values. */
    static ScramUser parse(String name, JsonNode entry) {
        require(isValidName(name), "SCRAM user names of 1 to 255 ASCII characters", "another name");
        var verifiers = new EnumMap<Mechanism, ScramVerifier>(Mechanism.class);
        for (Map.Entry<String, JsonNode> field : entry.properties()) {
            if (field.getKey().equals(TOKEN)) {
                continue;
            }
            Optional<Mechanism> mechanism = Mechanism.named(field.getKey());
            require(
                    mechanism.isPresent(),
                    "the keys token, SCRAM-SHA-256 and SCRAM-SHA-512 for the SCRAM user " + name,
                    field.getKey());
            Optional<ScramVerifier> verifier =
                    ScramVerifier.parse(mechanism.orElseThrow(), field.getValue().asText());
            require(
                    verifier.isPresent(),
                    "a verifier with 4096 to 16384 iterations in the '%s' of %s"
                            .formatted(field.getKey(), name),
                    "something else; use 'walrus token' to generate an entry");
            verifiers.put(mechanism.orElseThrow(), verifier.orElseThrow());
        }
        require(!verifiers.isEmpty(), "a verifier for the SCRAM user " + name, "none");
        return new ScramUser(name, Tokens.hashIn(entry, TOKEN, name), verifiers);
    }

    /** Returns the user as a member of the file's {@code scram} object. */
    public String entry() {
        ObjectNode entry = JsonNodeFactory.instance.objectNode().put(TOKEN, tokenHash);
        verifiers.forEach(
                (mechanism, verifier) -> entry.put(mechanism.saslName(), verifier.text()));
        return TextNode.valueOf(name) + ": " + entry;
    }
}
