package io.walrus.internal;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Some of a cluster's users, ACLs and quotas, as the verbs POLICY, POLSET and POLCHECK carry them.
 * {@code ReportJson} converts this record and its nested ones, so their components are part of the
 * protocol.
 *
 * @param isEnforced whether every node requires a login; empty in a change that keeps the setting
 */
public record Policy(
        Optional<Boolean> isEnforced, List<User> users, List<Rule> acls, List<Quota> quotas) {
    public static final Policy EMPTY = ofUsers(List.of());

    /**
     * A user. A change gives either its password or its verifiers.
     *
     * @param verifiers by the name of their SCRAM mechanism. A listing leaves the values empty
     *     unless it was asked for them
     * @param exists whether a change requires the user to exist, or to be new
     * @param salt replaces the password's random salt, so that a resent change equals the first
     */
    public record User(
            String name,
            Optional<String> password,
            Map<String, String> verifiers,
            Optional<Boolean> exists,
            Optional<String> salt) {
        public User(String name, Optional<String> password, Map<String, String> verifiers) {
            this(name, password, verifiers, Optional.empty(), Optional.empty());
        }

        /** Omits the secrets. */
        @Override
        public String toString() {
            return name;
        }
    }

    /** An ACL. Kafka's constants are in lower case with hyphens, as in {@code alter-configs}. */
    public record Rule(
            String principal,
            String host,
            String resource,
            String pattern,
            String name,
            String operation,
            String permission) {}

    /** One limit of a user, or a default limit if the user's name is empty. */
    public record Quota(String user, String name, double limit) {}

    /** The lists of a policy. */
    public enum Part {
        USERS,
        ACLS,
        QUOTAS
    }

    /** Asks for the page that follows a user or an ACL. An empty page ends the list. */
    public record Query(
            Part part, Optional<String> afterUser, Optional<Rule> afterAcl, boolean withVerifiers) {
        public Query {
            Objects.requireNonNull(part, "part");
        }
    }

    /** Removes some users, ACLs and quotas, and then adds or replaces others. */
    public record Change(Policy set, Policy remove, boolean isDryRun) {}

    /**
     * The reply to a change.
     *
     * @param existing how many of the users, ACLs and quotas that it names existed before
     * @param locksOut whether the caller loses the right to change users and ACLs
     */
    public record Effects(int existing, boolean locksOut, List<String> warnings) {}

    /** Asks whether a user may do something. An empty user stands for the caller. */
    public record Question(
            String user, String host, String operation, String resource, String name) {}

    /** The reply to a question, with the ACL that decides it, if there is one. */
    public record Verdict(
            String user,
            boolean isAllowed,
            Optional<Rule> rule,
            String reason,
            List<String> notes) {}

    public static Policy ofUsers(List<User> users) {
        return new Policy(Optional.empty(), users, List.of(), List.of());
    }

    public static Policy ofAcls(List<Rule> acls) {
        return new Policy(Optional.empty(), List.of(), acls, List.of());
    }

    public static Policy ofQuotas(List<Quota> quotas) {
        return new Policy(Optional.empty(), List.of(), List.of(), quotas);
    }

    public Policy enforcing(boolean enforces) {
        return new Policy(Optional.of(enforces), users, acls, quotas);
    }

    /** Concatenates the lists. The last part that sets enforcement decides it. */
    public static Policy join(List<Policy> parts) {
        return new Policy(
                parts.stream()
                        .flatMap(part -> part.isEnforced.stream())
                        .reduce((earlier, later) -> later),
                parts.stream().flatMap(part -> part.users.stream()).toList(),
                parts.stream().flatMap(part -> part.acls.stream()).toList(),
                parts.stream().flatMap(part -> part.quotas.stream()).toList());
    }
}
