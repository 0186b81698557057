package io.walrus.node.security.access;

import io.walrus.metadata.Acl;

/**
 * Who a client has proved to be.
 *
 * @param user its name in ACLs, quotas and the audit log
 * @param credential identifies the token or password, so that a change revokes the login; empty for
 *     other sources
 */
public record Identity(Source source, String user, String credential) {
    public static final Identity ANONYMOUS = new Identity(Source.NONE, "ANONYMOUS", "");

    /** Keeps the names of tokens apart from those of users, which contain no colon. */
    public static final String TOKEN_PREFIX = "token:";

    /** Does the same for the subjects of an OIDC provider. */
    public static final String OIDC_PREFIX = "oidc:";

    /** What vouches for an identity. */
    public enum Source {
        NONE,
        TOKENS_FILE,
        METADATA,
        CERTIFICATE,
        OIDC,
        /** Nothing vouches for it any longer, so it has no rights. */
        EXPIRED
    }

    public String principal() {
        return Acl.USER_PREFIX + user;
    }

    /** Omits the credential. */
    @Override
    public String toString() {
        return principal();
    }
}
