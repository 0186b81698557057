package io.walrus.node.security.access;

import io.walrus.metadata.AccessPolicy;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A node's current rules, and the source of each connection's gate. Any thread may call. */
public final class AccessControl {
    /** How long a node without a lease honours the policy, which may have changed meanwhile. */
    private static final long UNCONFIRMED_SECONDS_MAX = 60;

    private final Supplier<Tokens> tokens;
    private volatile Supplier<PeerSecurity> peers = () -> PeerSecurity.PROTECTED;
    private final Supplier<AccessPolicy> policy;
    private final AuditLog audit = new AuditLog();
    private volatile AccessRules rules = new AccessRules(Tokens.open(), AccessPolicy.NONE);

    private volatile LoginChecks loginChecks = LoginChecks.INLINE;
    private volatile boolean isLoaded = true;
    private volatile LongSupplier unconfirmedNanos = () -> 0;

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

    /** Reports an outage until {@link #policyLoaded}, since the stored policy may be outdated. */
    public void awaitPolicy() {
        isLoaded = false;
    }

    /**
     * Notes that the node's view is current.
     *
     * @param leaselessNanos the time since the node's lease expired, which is negative while it
     *     lasts
     */
    public void policyLoaded(LongSupplier leaselessNanos) {
        unconfirmedNanos = leaselessNanos;
        isLoaded = true;
    }

    /** Returns why the policy cannot be relied on now. */
    Optional<String> outage() {
        if (!isLoaded) {
            return Optional.of(
                    "this node is starting, and has not loaded the cluster's users and ACLs yet; try again, or see /health/ready for what it is waiting for");
        }
        return rules().hasPolicy()
                        && unconfirmedNanos.getAsLong()
                                > TimeUnit.SECONDS.toNanos(UNCONFIRMED_SECONDS_MAX)
                ? Optional.of(
                        "this node has had no lease for more than %d seconds, so its users and ACLs may be outdated; try another node, or use a token from its tokens file"
                                .formatted(UNCONFIRMED_SECONDS_MAX))
                : Optional.empty();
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

    /** Applies to later connections, so the node calls it before it opens a port. */
    public void checkLoginsWith(LoginChecks checks) {
        loginChecks = checks;
    }

    LoginChecks loginChecks() {
        return loginChecks;
    }

    public AccessGate newGate(Origin origin) {
        return new AccessGate(this, new Login(this, origin));
    }
}
