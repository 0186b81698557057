package io.walrus.node.security.access;

import io.walrus.internal.PasswordToken;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Makes the gates of HTTP requests, each of which carries its credentials. It remembers the outcome
 * for recent passwords until the rules change, because checking one takes milliseconds. One event
 * loop only.
 */
public final class RequestLogins {
    private static final int REMEMBERED_MAX = 1_024;

    private final AccessControl control;
    private final String salt = UUID.randomUUID().toString();

    /** By a salted hash of the host and the credentials, the least recently used first. */
    private final Map<String, CompletableFuture<AccessGate>> gates =
            new LinkedHashMap<>(16, 0.75f, true);

    private @Nullable AccessRules checkedWith;

    public RequestLogins(AccessControl control) {
        this.control = control;
    }

    /**
     * Returns a gate, which is anonymous if the credentials are wrong. It may complete on another
     * thread, and fails if the node cannot check them now.
     *
     * @param user the name of basic authentication, or empty. A token works with any name
     * @param secret a password, anything that AUTH takes, or empty
     */
    public CompletableFuture<AccessGate> gateOf(String host, String user, String secret) {
        AccessRules rules = control.rules();
        boolean isPassword =
                !user.isEmpty()
                        && !rules.policy().users().isEmpty()
                        && rules.tokens().ofHash(TokenHash.of(secret)).isEmpty();
        String token = isPassword ? new PasswordToken(user, secret).text() : secret;
        if (PasswordToken.parse(token).isEmpty()) {
            return logIn(host, token);
        }
        if (!rules.equals(checkedWith)) {
            gates.clear();
            checkedWith = rules;
        }
        CompletableFuture<AccessGate> gate =
                gates.compute(
                        TokenHash.of(salt + host + " " + token),
                        (key, known) ->
                                known == null || known.isCompletedExceptionally()
                                        ? logIn(host, token)
                                        : known);
        if (gates.size() > REMEMBERED_MAX) {
            gates.remove(gates.keySet().iterator().next());
        }
        return gate;
    }

    private CompletableFuture<AccessGate> logIn(String host, String token) {
        AccessGate gate = control.newGate(Origin.of(host));
        return token.isEmpty()
                ? CompletableFuture.completedFuture(gate)
                : gate.login()
                        .authenticate(token)
                        .thenApply(outcome -> ifDecided(gate, outcome))
                        .toCompletableFuture();
    }

    private static AccessGate ifDecided(AccessGate gate, Login.Outcome outcome) {
        if (outcome.isTemporary()) {
            throw new IllegalStateException(outcome.refusal());
        }
        return gate;
    }
}
