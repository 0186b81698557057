package io.walrus.node.security.access;

import io.walrus.metadata.AccessPolicy;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Shares;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A node's current rules, and the source of each connection's gate. Any thread may call. */
public final class AccessControl {
    /** How long a node without a lease honours the policy, which may have changed meanwhile. */
    private static final long UNCONFIRMED_SECONDS_MAX = 60;

    /**
     * How current the node's copy of the policy is.
     *
     * @param isLoaded false until the node has caught up, since the stored policy may be outdated
     * @param leaselessNanos the time since the node's lease expired, which is negative while it
     *     lasts
     * @param obstacle returns what keeps the metadata from having a leader, if the node knows
     */
    public record Freshness(
            BooleanSupplier isLoaded,
            LongSupplier leaselessNanos,
            Supplier<Optional<String>> obstacle) {
        public static final Freshness CURRENT = new Freshness(() -> true, () -> 0, Optional::empty);
    }

    private final Supplier<Tokens> tokens;
    private final Supplier<AccessPolicy> policy;
    private final Freshness freshness;
    private final Supplier<PeerSecurity> peers;
    private final Supplier<LoginChecks> loginChecks;
    private final AuditLog audit = new AuditLog();
    private final Shares connections = new Shares(Limit.CONNECTIONS);
    private volatile AccessRules rules = new AccessRules(Tokens.open(), AccessPolicy.NONE);

    /** The first two suppliers return the same object for as long as its content is unchanged. */
    public AccessControl(
            Supplier<Tokens> tokens,
            Supplier<AccessPolicy> policy,
            Freshness freshness,
            Supplier<PeerSecurity> peers,
            Supplier<LoginChecks> loginChecks) {
        this.tokens = tokens;
        this.policy = policy;
        this.freshness = freshness;
        this.peers = peers;
        this.loginChecks = loginChecks;
    }

    /** Returns an instance without a cluster's policy. */
    public static AccessControl of(Supplier<Tokens> tokens) {
        return new AccessControl(
                tokens,
                () -> AccessPolicy.NONE,
                Freshness.CURRENT,
                () -> PeerSecurity.PROTECTED,
                () -> LoginChecks.INLINE);
    }

    /** Returns the same object until the tokens file or the policy changes. */
    public AccessRules rules() {
        AccessRules known = rules;
        return known.consistsOf(tokens.get(), policy.get()) ? known : refresh();
    }

    /** Returns why the policy cannot be relied on now. */
    Optional<String> outage() {
        return staleness()
                .map(
                        why ->
                                freshness
                                        .obstacle()
                                        .get()
                                        .map(cause -> why + "; " + cause)
                                        .orElse(why));
    }

    private Optional<String> staleness() {
        if (!freshness.isLoaded().getAsBoolean()) {
            return Optional.of(
                    "this node is starting, and has not loaded the cluster's users and ACLs yet; try again, or see /health/ready for what it is waiting for");
        }
        return rules().hasPolicy()
                        && freshness.leaselessNanos().getAsLong()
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

    public PeerSecurity peerSecurity() {
        return peers.get();
    }

    public AuditLog audit() {
        return audit;
    }

    Shares connections() {
        return connections;
    }

    LoginChecks loginChecks() {
        return loginChecks.get();
    }

    public AccessGate newGate(Origin origin) {
        return new AccessGate(this, new Login(this, origin));
    }
}
