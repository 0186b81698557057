package io.walrus.node.security.access;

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
    OIDC
}
