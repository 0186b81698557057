package io.walrus.node.security.access;

import io.walrus.metadata.AccessPolicy;
import io.walrus.node.options.LoginMethod;
import io.walrus.node.security.access.ScramVerifier.Mechanism;
import java.util.Map;
import java.util.Optional;

/**
 * One version of a node's rules: its tokens file and the cluster's policy. The policy's ACLs never
 * apply to a token, so the file is a way back for an operator who is locked out. Immutable.
 */
public final class AccessRules {
    private final Tokens tokens;
    private final AccessPolicy policy;
    private final AclIndex acls;

    public AccessRules(Tokens tokens, AccessPolicy policy) {
        this(tokens, policy, new AclIndex(policy.acls()));
    }

    private AccessRules(Tokens tokens, AccessPolicy policy, AclIndex acls) {
        this.tokens = tokens;
        this.policy = policy;
        this.acls = acls;
    }

    // An unchanged part is the same object, and comparing contents would slow every request.
    @SuppressWarnings("ReferenceEquality")
    boolean consistsOf(Tokens otherTokens, AccessPolicy otherPolicy) {
        return tokens == otherTokens && policy == otherPolicy;
    }

    AccessRules with(Tokens nextTokens, AccessPolicy next) {
        return next.acls().equals(policy.acls())
                ? new AccessRules(nextTokens, next, acls)
                : new AccessRules(nextTokens, next);
    }

    public Tokens tokens() {
        return tokens;
    }

    public AccessPolicy policy() {
        return policy;
    }

    /** Returns whether clients must log in, except on a listener that is explicitly anonymous. */
    public boolean isEnforced() {
        return tokens.requiresLogin() || policy.isEnforced();
    }

    /** Returns whether the metadata has anything that could admit or refuse a client. */
    boolean hasPolicy() {
        return policy.isEnforced() || !policy.acls().isEmpty() || !policy.users().isEmpty();
    }

    /** Returns whether a client that has not logged in is admitted. */
    public boolean admitsAnonymous(Origin origin) {
        return origin.methods().contains(LoginMethod.ANONYMOUS)
                || (!isEnforced() && origin.listener().isEmpty());
    }

    /** Returns a client's rights, or empty if it must log in or its login has been revoked. */
    Optional<Rights> rightsOf(Identity identity, Origin origin) {
        return switch (identity.source()) {
            case TOKENS_FILE -> tokens.ofHash(identity.credential()).map(Tokens.Entry::rights);
            case METADATA ->
                    rightsIf(
                            verifiersOf(identity.user()).containsValue(identity.credential()),
                            identity,
                            origin);
            case NONE -> rightsIf(admitsAnonymous(origin), identity, origin);
            case EXPIRED -> Optional.empty();
            case CERTIFICATE, OIDC -> rightsIf(true, identity, origin);
        };
    }

    private Optional<Rights> rightsIf(boolean isAdmitted, Identity identity, Origin origin) {
        return isAdmitted
                ? Optional.of(rightsOf(identity.principal(), origin.host()))
                : Optional.empty();
    }

    /**
     * Returns what the policy allows a principal. Until logins are enforced, an anonymous client
     * may also use every resource that no ACL matches.
     */
    public Rights rightsOf(String principal, String host) {
        boolean usesUnguarded = !isEnforced() && principal.equals(Identity.ANONYMOUS.principal());
        return usesUnguarded && policy.acls().isEmpty()
                ? Rights.ALL
                : acls.rightsOf(principal, host, usesUnguarded);
    }

    /** Returns whether a user may write a topic although no rule allows it anything on another. */
    boolean hasWriterOutside(String topic, String other) {
        return acls.hasWriterOutside(topic, other);
    }

    /** Returns a user's verifier or a decoy. A user of the file hides one of the policy. */
    public ScramVerifier verifierOf(String user, Mechanism mechanism) {
        ScramVerifier ofFile = tokens.verifierOf(user, mechanism, policy);
        String stored = verifiersOf(user).get(mechanism.saslName());
        return stored == null || tokens.users().containsKey(user)
                ? ofFile
                : ScramVerifier.parse(mechanism, stored).orElse(ofFile);
    }

    private Map<String, String> verifiersOf(String user) {
        return policy.users().getOrDefault(user, Map.of());
    }
}
