package io.walrus.node.operation.access;

import io.walrus.internal.Policy;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.security.access.AccessRules;
import io.walrus.node.security.access.Identity;
import io.walrus.node.security.access.IpAddresses;
import io.walrus.node.security.access.Login;
import io.walrus.node.security.access.Tokens;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.stream.Stream;

/** Finds the consequences of a change that an operator may not intend. */
final class ChangeEffects {
    private static final int WARNINGS_MAX = 20;

    private final Tokens tokens;
    private final ChangeAccess change;
    private final AccessPolicy before;
    private final AccessPolicy after;

    ChangeEffects(AccessRules rules, ChangeAccess change) {
        this.tokens = rules.tokens();
        this.change = change;
        this.before = rules.policy();
        this.after = before.with(change);
    }

    Policy.Effects on(Login caller) {
        long existing =
                users().filter(user -> before.users().containsKey(user)).count()
                        + Stream.concat(change.added().stream(), change.removed().stream())
                                .filter(acl -> before.acls().contains(acl))
                                .count()
                        + change.quotas().stream().filter(this::exists).count();
        List<String> warnings =
                Stream.of(
                                enforcement().stream(),
                                unknownUsers(),
                                hostNames(),
                                users().flatMap(user -> leftOver(user).stream()))
                        .flatMap(some -> some)
                        .distinct()
                        .limit(WARNINGS_MAX)
                        .toList();
        return new Policy.Effects(
                (int) existing,
                administers(caller, before) && !administers(caller, after),
                warnings);
    }

    private Stream<String> users() {
        return change.credentials().stream().map(ChangeAccess.Credential::user).distinct();
    }

    private boolean exists(ChangeAccess.Quota quota) {
        return before.quotas().getOrDefault(quota.user(), Map.of()).containsKey(quota.name());
    }

    private boolean administers(Login caller, AccessPolicy policy) {
        Identity identity = caller.identity();
        if (identity.source() == Identity.Source.TOKENS_FILE) {
            return true;
        }
        // Indexing the other ACLs would take much longer, and cannot change the answer.
        List<Acl> ofCluster =
                policy.acls().stream().filter(acl -> acl.resource() == Resource.CLUSTER).toList();
        var rules =
                new AccessRules(
                        tokens,
                        AccessPolicy.NONE.with(
                                ChangeAccess.ofAcls(ofCluster, List.of())
                                        .enforcing(policy.isEnforced())));
        boolean isAdmitted =
                switch (identity.source()) {
                    case NONE -> rules.admitsAnonymous(caller.origin());
                    case METADATA -> policy.users().containsKey(identity.user());
                    default -> true;
                };
        return isAdmitted
                && rules.rightsOf(identity.principal(), caller.origin().host())
                        .decide(Operation.ALTER, Resource.CLUSTER, Acl.CLUSTER_NAME)
                        .isAllowed();
    }

    private Optional<String> enforcement() {
        if (after.isEnforced()) {
            return before.isEnforced()
                    ? Optional.empty()
                    : Optional.of(
                            "this makes every node require a login, even one without a tokens file");
        }
        if (before.isEnforced()) {
            return Optional.of(
                    "this lets anonymous clients use every resource that no ACL matches, through any node without a tokens file");
        }
        if (tokens.requiresLogin()) {
            return change.equals(ChangeAccess.ofQuotas(change.quotas()))
                    ? Optional.empty()
                    : Optional.of(
                            "only the nodes with a tokens file, OIDC or certificate logins require a login; 'walrus acl enforce' makes all of them require one");
        }
        return Optional.of(
                "the cluster does not enforce logins, so anonymous clients can use every resource that no ACL matches; 'walrus acl enforce' changes that");
    }

    private Stream<String> unknownUsers() {
        Stream<String> ofAcls =
                change.added().stream()
                        .map(Acl::principal)
                        .filter(principal -> principal.startsWith(Acl.USER_PREFIX))
                        .map(principal -> principal.substring(Acl.USER_PREFIX.length()));
        Stream<String> ofQuotas =
                change.quotas().stream()
                        .filter(quota -> quota.limit().isPresent())
                        .map(ChangeAccess.Quota::user);
        return Stream.concat(ofAcls, ofQuotas)
                .distinct()
                .flatMap(user -> ifUnknown(user, tokens, after).stream());
    }

    /** Returns a warning if no client is likely to log in under a name. */
    static Optional<String> ifUnknown(String user, Tokens tokens, AccessPolicy policy) {
        if (tokens.users().containsKey(user)) {
            return Optional.of(
                    "'%s' is a SCRAM user of the tokens file, which has the rights and the quota of its token (token:NAME)"
                            .formatted(user));
        }
        if (user.startsWith(Identity.TOKEN_PREFIX)) {
            return tokens.rightsOfUser(user).isEmpty()
                    ? Optional.of("'%s' is not in this node's tokens file".formatted(user))
                    : Optional.empty();
        }
        boolean isExternal = user.startsWith("oidc:") || user.contains("=");
        if (isExternal
                || policy.users().containsKey(user)
                || Set.of(AccessPolicy.DEFAULT_USER, Acl.WILDCARD, Identity.ANONYMOUS.user())
                        .contains(user)) {
            return Optional.empty();
        }
        return Optional.of(
                "there is no user '%s'; unless it logs in with a certificate, check the name or run 'walrus user create'"
                        .formatted(user));
    }

    private Stream<String> hostNames() {
        return change.added().stream()
                .map(Acl::host)
                .filter(host -> !host.equals(Acl.WILDCARD) && !IpAddresses.isAddress(host))
                .map("the host '%s' is not an IP address, so its ACLs never match"::formatted);
    }

    private Optional<String> leftOver(String user) {
        boolean existed = before.users().containsKey(user);
        if (existed == after.users().containsKey(user)) {
            return Optional.empty();
        }
        if (!existed) {
            return hasAcls(before, user)
                    ? Optional.of(
                            "ACLs for '%1$s' already exist, and apply to the new user; see 'walrus acl list --user %1$s'"
                                    .formatted(user))
                    : Optional.empty();
        }
        return hasAcls(after, user)
                ? Optional.of(
                        "the ACLs of '%1$s' remain, and would apply to a new user of that name; remove them with 'walrus acl remove --user %1$s --all'"
                                .formatted(user))
                : Optional.empty();
    }

    /** ACLs are sorted by principal, and the probe precedes every valid ACL of its user. */
    private static boolean hasAcls(AccessPolicy policy, String user) {
        Acl probe = Acl.allow(user, Operation.ALL, Resource.TOPIC, "");
        SortedSet<Acl> later = policy.acls().tailSet(probe);
        return !later.isEmpty() && later.first().principal().equals(probe.principal());
    }
}
