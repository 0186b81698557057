package io.walrus.metadata;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * The cluster's users, ACLs and quotas. Immutable; {@link ChangeAccess} changes it.
 *
 * @param isEnforced whether every node requires a login, even one without a tokens file
 * @param users the SCRAM verifiers of each user, by the name of their mechanism
 * @param quotas the limits of each user, by their names in Kafka. Those of {@link #DEFAULT_USER}
 *     apply to users without a limit of their own
 */
public record AccessPolicy(
        boolean isEnforced,
        SortedMap<String, Map<String, String>> users,
        SortedSet<Acl> acls,
        SortedMap<String, Map<String, Double>> quotas) {
    /** The maximum number of users, and of users with quotas. */
    public static final int USERS_MAX = 10_000;

    public static final int ACLS_MAX = 50_000;

    /** The key of the default quotas. */
    public static final String DEFAULT_USER = "";

    /** The bytes per second that a user may append through each node. */
    public static final String PRODUCE_RATE = "producer_byte_rate";

    /** The bytes per second that a user may read through each node. */
    public static final String CONSUME_RATE = "consumer_byte_rate";

    private static final Pattern LOOPBACK =
            Pattern.compile("(?i)(localhost|127(\\.\\d+){3}|\\[[0:]+1]):\\d+");

    /** The policy of a new cluster. */
    public static final AccessPolicy NONE =
            new AccessPolicy(
                    false,
                    Collections.emptySortedMap(),
                    Collections.emptySortedSet(),
                    Collections.emptySortedMap());

    public AccessPolicy {
        users = frozen(users);
        acls = acls instanceof PSortedSet<Acl> same ? same : TreePSet.from(acls);
        quotas = frozen(quotas);
    }

    private static <V> SortedMap<String, Map<String, V>> frozen(
            SortedMap<String, Map<String, V>> byUser) {
        if (byUser instanceof PSortedMap) {
            return byUser;
        }
        var copy = new TreeMap<>(byUser);
        copy.replaceAll((user, values) -> Map.copyOf(values));
        // ClusterMetadata needs NONE while it initializes, so its helpers cannot be used here.
        return TreePMap.from(copy);
    }

    /** Returns the policy after a change. Parts that it does not affect are shared. */
    public AccessPolicy with(ChangeAccess change) {
        SortedMap<String, Map<String, String>> nextUsers = users;
        for (ChangeAccess.Credential one : change.credentials()) {
            nextUsers = withValue(nextUsers, one.user(), one.mechanism(), one.verifier());
        }
        SortedMap<String, Map<String, Double>> nextQuotas = quotas;
        for (ChangeAccess.Quota one : change.quotas()) {
            nextQuotas = withValue(nextQuotas, one.user(), one.name(), one.limit());
        }
        return new AccessPolicy(
                change.enforced().orElse(isEnforced),
                nextUsers,
                ((PSortedSet<Acl>) acls).minusAll(change.removed()).plusAll(change.added()),
                nextQuotas);
    }

    private static <V> SortedMap<String, Map<String, V>> withValue(
            SortedMap<String, Map<String, V>> byUser, String user, String key, Optional<V> value) {
        var values = new HashMap<>(byUser.getOrDefault(user, Map.of()));
        value.ifPresentOrElse(present -> values.put(key, present), () -> values.remove(key));
        return values.isEmpty()
                ? ClusterMetadata.without(byUser, user)
                : ClusterMetadata.with(byUser, user, Map.copyOf(values));
    }

    /**
     * Returns whether verifiers need TLS between these Raft addresses, because one is not a
     * loopback address.
     */
    public static boolean needsTlsBetween(Stream<String> raftAddresses) {
        return !raftAddresses.allMatch(LOOPBACK.asMatchPredicate());
    }

    /** Omits the verifiers. */
    @Override
    public String toString() {
        return "%d users, %d ACLs and %d quotas"
                .formatted(users.size(), acls.size(), quotas.size());
    }
}
