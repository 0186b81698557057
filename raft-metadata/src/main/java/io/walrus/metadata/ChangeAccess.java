package io.walrus.metadata;

import static io.walrus.metadata.Commands.wrongState;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Changes the {@link AccessPolicy} atomically. It is refused if a credential conflicts, or if the
 * policy would exceed its limits.
 *
 * @param removed the ACLs to remove before the others are added; missing ones are ignored
 * @param enforced the new value of {@link AccessPolicy#isEnforced}, or empty to keep it
 */
public record ChangeAccess(
        List<Acl> added,
        List<Acl> removed,
        List<Credential> credentials,
        List<Quota> quotas,
        Optional<Boolean> enforced)
        implements MetadataCommand {
    /**
     * Sets or removes a SCRAM verifier. A user exists while it has at least one.
     *
     * @param userExists whether the user must exist before the change, or empty if either is
     *     accepted
     */
    public record Credential(
            String user,
            String mechanism,
            Optional<String> verifier,
            Optional<Boolean> userExists) {
        public Credential {
            Objects.requireNonNull(user, "user");
            Objects.requireNonNull(mechanism, "mechanism");
            Objects.requireNonNull(verifier, "verifier");
            Objects.requireNonNull(userExists, "userExists");
        }

        public Credential(String user, String mechanism, Optional<String> verifier) {
            this(user, mechanism, verifier, Optional.empty());
        }

        /**
         * Returns whether the user's existence is unexpected. A repeated change does not conflict.
         */
        public boolean conflictsWith(AccessPolicy policy) {
            Map<String, String> stored = policy.users().getOrDefault(user, Map.of());
            boolean exists = !stored.isEmpty();
            return userExists.orElse(exists) != exists
                    && !verifier.equals(Optional.ofNullable(stored.get(mechanism)));
        }

        /** Omits the verifier. */
        @Override
        public String toString() {
            return "%s the %s password of '%s'"
                    .formatted(verifier.isPresent() ? "set" : "remove", mechanism, user);
        }
    }

    /** Sets or removes one of a user's {@linkplain AccessPolicy#quotas limits}. */
    public record Quota(String user, String name, Optional<Double> limit) {
        public Quota {
            Objects.requireNonNull(user, "user");
            Objects.requireNonNull(name, "name");
            if (limit.isPresent() && !(limit.get() > 0 && Double.isFinite(limit.get()))) {
                throw new IllegalArgumentException(
                        "a quota must be a positive number, got " + limit.get());
            }
        }
    }

    public ChangeAccess {
        added = List.copyOf(added);
        removed = List.copyOf(removed);
        credentials = List.copyOf(credentials);
        quotas = List.copyOf(quotas);
        Objects.requireNonNull(enforced, "enforced");
    }

    public static ChangeAccess ofAcls(List<Acl> added, List<Acl> removed) {
        return new ChangeAccess(added, removed, List.of(), List.of(), Optional.empty());
    }

    public static ChangeAccess ofCredentials(List<Credential> credentials) {
        return new ChangeAccess(List.of(), List.of(), credentials, List.of(), Optional.empty());
    }

    public static ChangeAccess ofQuotas(List<Quota> quotas) {
        return new ChangeAccess(List.of(), List.of(), List.of(), quotas, Optional.empty());
    }

    /** Returns a command that also turns enforcement on or off. */
    public ChangeAccess enforcing(boolean isEnforced) {
        return new ChangeAccess(added, removed, credentials, quotas, Optional.of(isEnforced));
    }

    @Override
    public int featureLevel() {
        return FeatureLevel.SAFEGUARDS;
    }

    ClusterMetadata.Transition applyTo(ClusterMetadata state) {
        for (Credential one : credentials) {
            if (one.conflictsWith(state.access())) {
                boolean mustExist = one.userExists().orElseThrow();
                return wrongState(
                        state,
                        "%s user '%s'".formatted(mustExist ? "the" : "no", one.user()),
                        "that another request has %s it; check 'walrus user list'"
                                .formatted(mustExist ? "deleted" : "created"));
            }
        }
        AccessPolicy next = state.access().with(this);
        if (next.acls().size() > AccessPolicy.ACLS_MAX
                || Math.max(next.users().size(), next.quotas().size()) > AccessPolicy.USERS_MAX) {
            return Commands.refused(
                    state,
                    RefusalCode.TOO_MANY_SETTINGS,
                    "at most %d users, %d ACLs and %d quotas"
                            .formatted(
                                    AccessPolicy.USERS_MAX,
                                    AccessPolicy.ACLS_MAX,
                                    AccessPolicy.USERS_MAX),
                    next);
        }
        return next.equals(state.access())
                ? Commands.unchanged(state)
                : Commands.changed(state.withAccess(next));
    }
}
