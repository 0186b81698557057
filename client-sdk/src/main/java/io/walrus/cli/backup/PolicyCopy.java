package io.walrus.cli.backup;

import static io.walrus.cli.output.EntryWriter.countedInThousands;

import io.walrus.cli.access.PolicyCalls;
import io.walrus.cli.output.CliFailure;
import io.walrus.internal.Policy;
import io.walrus.internal.backup.ClusterCatalog;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;

/**
 * Copies the users, ACLs and quotas from a cluster to a snapshot, and back.
 *
 * <p>A restore stores them before it begins. Every node applies the metadata in order, so none can
 * show a restored topic without its ACLs. It also follows that an unfinished restore has stored
 * them, and that any difference from the snapshot is an operator's change.
 */
final class PolicyCopy {
    static final String RESUMED =
            "The users, ACLs and quotas were left as they are, because a restore stores them only when it begins.";
    static final String SKIPPED =
            "The snapshot's users, ACLs and quotas were not restored, so this cluster's own rules apply to the topics.";

    private static final int READS_MAX = 10;
    private static final int NAMED_USERS_MAX = 20;
    private static final String SKIP_ADVICE =
            "To restore the data without its users, ACLs and quotas, add --skip-access";

    private final PolicyCalls calls;

    PolicyCopy(BackupCalls calls) {
        this.calls = new PolicyCalls(calls::call);
    }

    /**
     * Returns the policy, if a reply to CATALOG says that there is one. It reads until two results
     * agree, because the pages of one read could have a new grant but miss its denial.
     */
    Optional<Policy> read(ClusterCatalog catalog, boolean withVerifiers) {
        if (!catalog.hasPolicy()) {
            return Optional.empty();
        }
        Policy before = calls.read(withVerifiers);
        for (int reads = 1; reads < READS_MAX; reads++) {
            Policy now = calls.read(withVerifiers);
            if (now.equals(before)) {
                return Optional.of(now);
            }
            before = now;
        }
        throw CliFailure.refused(
                "the users, ACLs or quotas kept changing, so no snapshot was made; run the backup again");
    }

    /**
     * Adds what the cluster lacks of a policy, and returns a report for the operator. A password or
     * quota that the cluster already has is newer than the snapshot, so it stays.
     */
    String restore(Policy policy, ClusterCatalog catalog) {
        if (!catalog.hasLevel(BackupCalls.SAFEGUARDS_LEVEL)) {
            throw refused(
                    "they require feature level 10; upgrade all nodes, and run 'walrus cluster upgrade'");
        }
        String caller = calls.caller();
        if (mayLockOut(policy, caller)) {
            throw refused(
                    "they could lock out '%s' during the restore; start a node with --tokens, and use a token that has the admin right on all topics"
                            .formatted(caller));
        }
        try {
            Policy added = lacking(policy, caller);
            calls.apply(added);
            return describeRestored(added) + describeKept(policy, added);
        } catch (CliFailure failure) {
            throw failure.followedBy("No topic was restored. " + SKIP_ADVICE);
        }
    }

    private Policy lacking(Policy policy, String caller) {
        var users = new HashSet<>(Set.of(caller));
        var quotas = new HashSet<List<String>>();
        // Reading either list needs a right that the caller may not need otherwise.
        if (!policy.users().isEmpty()) {
            calls.read(Policy.Part.USERS, false).users().forEach(user -> users.add(user.name()));
        }
        if (!policy.quotas().isEmpty()) {
            calls.read(Policy.Part.QUOTAS, false)
                    .quotas()
                    .forEach(quota -> quotas.add(keyOf(quota)));
        }
        return new Policy(
                policy.isEnforced(),
                policy.users().stream().filter(user -> !users.contains(user.name())).toList(),
                policy.acls(),
                policy.quotas().stream().filter(quota -> !quotas.contains(keyOf(quota))).toList());
    }

    private static List<String> keyOf(Policy.Quota quota) {
        return List.of(quota.user(), quota.name());
    }

    private static String describeKept(Policy saved, Policy added) {
        int users = saved.users().size() - added.users().size();
        int quotas = saved.quotas().size() - added.quotas().size();
        return users + quotas == 0
                ? ""
                : " The cluster already had %s and %s of the snapshot, which were not changed."
                        .formatted(
                                countedInThousands(users, "user"),
                                countedInThousands(quotas, "quota"));
    }

    /** No ACL applies to a token, whereas any ACL takes its resource from anonymous clients. */
    private static boolean mayLockOut(Policy policy, String caller) {
        if (caller.equals("ANONYMOUS")) {
            return policy.isEnforced().orElse(false) || !policy.acls().isEmpty();
        }
        return !caller.startsWith("token:")
                && policy.acls().stream()
                        .filter(acl -> acl.permission().equals("deny"))
                        .map(Policy.Rule::principal)
                        .anyMatch(List.of("User:*", "User:" + caller)::contains);
    }

    private static CliFailure refused(String why) {
        return CliFailure.refused(
                "nothing was changed, because the snapshot has users, ACLs or quotas, and %s. %s"
                        .formatted(why, SKIP_ADVICE));
    }

    /** Tells the operator what a snapshot contains. */
    static String describeSaved(Policy policy) {
        String saved =
                "The snapshot has %s, %s."
                        .formatted(
                                countedInThousands(policy.users().size(), "user"), rulesOf(policy));
        if (policy.users().isEmpty()) {
            return saved;
        }
        return saved
                + (withoutPassword(policy).isEmpty()
                        ? " Keep it secret, because its verifiers let a reader test guesses of the passwords."
                        : " It has no passwords, so the users must be created again after a restore; --with-passwords includes them.");
    }

    /** Tells the operator what a restore has brought back, and what is left to do. */
    private static String describeRestored(Policy policy) {
        var sentences = new StringJoiner(" ").add("Restored " + rulesOf(policy) + ".");
        if (policy.isEnforced().orElse(false)) {
            sentences.add("Every node now requires a login.");
        }
        List<String> missing = withoutPassword(policy);
        if (!missing.isEmpty()) {
            sentences.add(
                    "The snapshot has no passwords, so run 'walrus user create' for each of these users that the cluster lacks: %s%s."
                            .formatted(
                                    String.join(
                                            ", ",
                                            missing.subList(
                                                    0, Math.min(missing.size(), NAMED_USERS_MAX))),
                                    missing.size() > NAMED_USERS_MAX
                                            ? ", and the others that 'walrus snapshot list -o json' shows"
                                            : ""));
        } else if (!policy.users().isEmpty()) {
            sentences.add(
                    "Restored %s with the passwords from the time of the backup."
                            .formatted(countedInThousands(policy.users().size(), "user")));
        }
        return sentences.toString();
    }

    private static List<String> withoutPassword(Policy policy) {
        return policy.users().stream()
                .filter(user -> user.verifiers().containsValue(""))
                .map(Policy.User::name)
                .toList();
    }

    private static String rulesOf(Policy policy) {
        return countedInThousands(policy.acls().size(), "ACL")
                + " and "
                + countedInThousands(policy.quotas().size(), "quota");
    }
}
