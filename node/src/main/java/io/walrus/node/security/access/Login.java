package io.walrus.node.security.access;

import io.walrus.internal.PasswordToken;

/** Establishes the identity of one connection. A failed attempt changes nothing. Thread-safe. */
public final class Login {
    private final AccessControl control;
    private final Origin origin;
    private volatile Identity identity = Identity.ANONYMOUS;

    Login(AccessControl control, Origin origin) {
        this.control = control;
        this.origin = origin;
    }

    public Origin origin() {
        return origin;
    }

    /** Returns the same object until the next login. */
    public Identity identity() {
        return identity;
    }

    /** Accepts a token of the file, or the {@link PasswordToken} of a user of the cluster. */
    public boolean introduce(String token) {
        return useFile(TokenHash.of(token))
                || PasswordToken.parse(token)
                        .filter(
                                given ->
                                        !control.rules().tokens().users().containsKey(given.user()))
                        .filter(given -> checkPassword(given.user(), given.password()))
                        .isPresent();
    }

    /** Accepts a token with any user name, or a user's name and password. */
    public boolean introduce(String user, String password) {
        return useFile(TokenHash.of(password)) || checkPassword(user, password);
    }

    /** Costs one key derivation, whether or not the user exists. */
    private boolean checkPassword(String user, String password) {
        AccessRules rules = control.rules();
        // Clients with a revoked token retry in a loop, and must not cost a derivation each time.
        if ((rules.tokens().users().isEmpty() && rules.policy().users().isEmpty())
                || NewToken.looksLikeOne(password)) {
            return false;
        }
        ScramVerifier verifier = rules.verifierOf(user, ScramVerifier.Mechanism.SHA_256);
        return verifier.matches(password) && introduceProven(user, verifier);
    }

    /** Accepts a user after a proof of the verifier's password, if that is still in force. */
    public boolean introduceProven(String user, ScramVerifier verifier) {
        return useFile(Tokens.loginOf(user, verifier))
                || use(new Identity(Identity.Source.METADATA, user, verifier.text()));
    }

    private boolean useFile(String credential) {
        return control.rules()
                .tokens()
                .ofHash(credential)
                .map(entry -> Identity.TOKEN_PREFIX + entry.name())
                .map(user -> use(new Identity(Identity.Source.TOKENS_FILE, user, credential)))
                .orElse(false);
    }

    private boolean use(Identity proved) {
        boolean isValid = control.rules().rightsOf(proved, origin).isPresent();
        if (isValid) {
            identity = proved;
        }
        return isValid;
    }
}
