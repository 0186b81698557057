package io.walrus.node.security.access;

import io.walrus.internal.PasswordToken;
import io.walrus.node.options.LoginMethod;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
    private final Set<LoginMethod> methods =
            EnumSet.of(LoginMethod.TOKEN, LoginMethod.PASSWORD, LoginMethod.OIDC);
    private final String salt = UUID.randomUUID().toString();

    /** By a salted hash of the host and the credentials, the least recently used first. */
    private final Map<String, CompletableFuture<AccessGate>> gates =
            new LinkedHashMap<>(16, 0.75f, true);

    private @Nullable AccessRules checkedWith;

    /**
     * Accepts those of the offered methods that use the Authorization header. Any website could
     * make a browser send an anonymous request, or one with its certificate.
     */
    public RequestLogins(AccessControl control, Set<LoginMethod> offered) {
        this.control = control;
        methods.retainAll(offered);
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
        String key = TokenHash.of(salt + host + " " + token);
        CompletableFuture<AccessGate> known = gates.get(key);
        if (known != null && !known.isCompletedExceptionally()) {
            return known.thenApply(
                    same -> {
                        same.login().repeatRefusal();
                        return same;
                    });
        }
        CompletableFuture<AccessGate> gate = logIn(host, token);
        gates.put(key, gate);
        if (gates.size() > REMEMBERED_MAX) {
            gates.remove(gates.keySet().iterator().next());
        }
        return gate;
    }

    /** Records a request whose credentials cannot be read, if the node requires a login. */
    public void refuseMalformed(String host) {
        if (control.rules().isEnforced()) {
            control.audit()
                    .refusedAttempt(
                            Origin.of(host),
                            "log in",
                            "expected Basic or Bearer credentials in the Authorization header");
        }
    }

    /** Records a connection that has failed, if its certificate was the reason. */
    public void onConnectionFailure(Throwable failure) {
        control.audit().failedHandshake("", failure);
    }

    private CompletableFuture<AccessGate> logIn(String host, String token) {
        AccessGate gate = control.newGate(new Origin("", methods, host, Optional.empty()));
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
