package io.walrus.node.security.access;

import io.walrus.metadata.AccessPolicy;
import java.util.function.Supplier;

/** A node's current rules, and the source of each connection's gate. Any thread may call. */
public final class AccessControl {
    private final Supplier<Tokens> tokens;
    private volatile Supplier<PeerSecurity> peers = () -> PeerSecurity.PROTECTED;
    private final Supplier<AccessPolicy> policy;
    private final AuditLog audit = new AuditLog();
    private volatile AccessRules rules = new AccessRules(Tokens.open(), AccessPolicy.NONE);

    /** The suppliers return the same object for as long as its content is unchanged. */
    public AccessControl(Supplier<Tokens> tokens, Supplier<AccessPolicy> policy) {
        this.tokens = tokens;
        this.policy = policy;
    }

    /** Returns an instance without a cluster's policy. */
    public static AccessControl of(Supplier<Tokens> tokens) {
        return new AccessControl(tokens, () -> AccessPolicy.NONE);
    }

    /** Returns the same object until the tokens file or the policy changes. */
    public AccessRules rules() {
        AccessRules known = rules;
        return known.consistsOf(tokens.get(), policy.get()) ? known : refresh();
    }

    /** The lock keeps an older version from replacing a newer one. */
    private synchronized AccessRules refresh() {
        Tokens file = tokens.get();
        AccessPolicy stored = policy.get();
        if (!rules.consistsOf(file, stored)) {
            rules = rules.with(file, stored);
        }
        return rules;
    }

    /** Sets the source of {@link #peerSecurity}, once the node has joined its cluster. */
    public void watchPeers(Supplier<PeerSecurity> source) {
        peers = source;
    }

    public PeerSecurity peerSecurity() {
        return peers.get();
    }

    public AuditLog audit() {
        return audit;
    }

    public AccessGate newGate(Origin origin) {
        return new AccessGate(this, new Login(this, origin));
    }
}
