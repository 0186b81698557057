package io.walrus.node.options;

import java.util.Set;

/** A way in which a client proves who it is. */
public enum LoginMethod {
    /** No login. ACLs name such a client {@code User:ANONYMOUS}. */
    ANONYMOUS,
    /** A token of the tokens file. */
    TOKEN,
    /** A user's password, sent as it is with AUTH or SASL/PLAIN. */
    PASSWORD,
    SCRAM,
    /** The subject of a TLS client certificate. */
    CERTIFICATE,
    /** An access token of an OpenID Connect provider. */
    OIDC;

    /** The logins of a listener that names none. */
    public static final Set<LoginMethod> DEFAULTS = Set.of(TOKEN, PASSWORD, SCRAM, OIDC);
}
