package io.walrus.node.operation.access;

import io.walrus.internal.Policy;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ChangeAccess;
import io.walrus.metadata.MetadataService;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.ScramVerifier;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Lists, changes and checks the policy for one native client. Call it on the worker, because it
 * derives keys. A refusal is thrown or fails the stage.
 */
public final class PolicyRequests {
    private static final int PAGE_ITEMS = 1_000;

    /** Each password occupies the worker for several milliseconds. */
    private static final int PASSWORDS_MAX = 100;

    private final MetadataService metadata;
    private final AccessControl control;
    private final AccessGate gate;
    private final Executor worker;
    private final AccessAdmin admin;

    public PolicyRequests(
            MetadataService metadata, AccessControl control, AccessGate gate, Executor worker) {
        this.metadata = metadata;
        this.control = control;
        this.gate = gate;
        this.worker = worker;
        this.admin = new AccessAdmin(metadata, any -> control, worker);
    }

    public CompletionStage<Policy> list(Policy.Query query) {
        CompletionStage<Policy> page = whenCurrent(() -> page(query));
        String action =
                "read the password verifiers"
                        + query.afterUser().map(" after '%s'"::formatted).orElse("");
        return query.withVerifiers()
                ? page.whenComplete((read, failure) -> admin.audit(gate, action, failure))
                : page;
    }

    private Policy page(Policy.Query query) {
        if (query.withVerifiers()) {
            AccessAdmin.require(gate, Operation.ALTER, "read password verifiers");
        }
        if (query.part() == Policy.Part.QUOTAS) {
            AccessAdmin.require(gate, Operation.DESCRIBE_CONFIGS, "list quotas");
        } else {
            AccessAdmin.require(gate, Operation.DESCRIBE, "list users and ACLs");
        }
        AccessPolicy policy = metadata.view().access();
        Policy page =
                switch (query.part()) {
                    case USERS ->
                            Policy.ofUsers(
                                    pageOf(policy.users(), query)
                                            .map(user -> userOf(user, query))
                                            .toList());
                    case ACLS ->
                            Policy.ofAcls(
                                    aclsAfter(policy, query.afterAcl().map(PolicyForms::aclOf)));
                    case QUOTAS ->
                            Policy.ofQuotas(
                                    pageOf(policy.quotas(), query)
                                            .flatMap(PolicyRequests::quotasOf)
                                            .toList());
                };
        return page.enforcing(policy.isEnforced());
    }

    private static <V> Stream<Map.Entry<String, V>> pageOf(
            SortedMap<String, V> byUser, Policy.Query query) {
        // Appending NUL gives the first string that sorts after a name.
        return query
                .afterUser()
                .map(user -> byUser.tailMap(user + '\0'))
                .orElse(byUser)
                .entrySet()
                .stream()
                .limit(PAGE_ITEMS);
    }

    private static List<Policy.Rule> aclsAfter(AccessPolicy policy, Optional<Acl> last) {
        return last.map(acl -> policy.acls().tailSet(acl).stream().dropWhile(acl::equals))
                .orElseGet(() -> policy.acls().stream())
                .limit(PAGE_ITEMS)
                .map(PolicyForms::ruleOf)
                .toList();
    }

    private static Policy.User userOf(
            Map.Entry<String, Map<String, String>> user, Policy.Query query) {
        var verifiers = new TreeMap<>(user.getValue());
        if (!query.withVerifiers()) {
            verifiers.replaceAll((mechanism, secret) -> "");
        }
        return new Policy.User(user.getKey(), Optional.empty(), verifiers);
    }

    private static Stream<Policy.Quota> quotasOf(Map.Entry<String, Map<String, Double>> user) {
        return user.getValue().entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .map(limit -> new Policy.Quota(user.getKey(), limit.getKey(), limit.getValue()));
    }

    public CompletionStage<Policy.Effects> change(Policy.Change request) {
        ChangeAccess outline;
        try {
            outline = PolicyForms.changeOf(request, (mechanism, user) -> "");
        } catch (RefusedException malformed) {
            admin.audit(gate, "change users, ACLs or quotas", malformed);
            throw malformed;
        }
        return admin.prepare(gate, outline, () -> withVerifiers(request))
                .thenCompose(change -> apply(change, request.isDryRun()));
    }

    private static ChangeAccess withVerifiers(Policy.Change request) {
        List<String> passwords =
                request.set().users().stream().flatMap(user -> user.password().stream()).toList();
        ChangeRules.require(
                passwords.size() <= PASSWORDS_MAX,
                "a request can set at most %d passwords, got %d"
                        .formatted(PASSWORDS_MAX, passwords.size()));
        passwords.forEach(ChangeRules::checkPassword);
        return PolicyForms.changeOf(request, PolicyRequests::verifierOf);
    }

    private static String verifierOf(ScramVerifier.Mechanism mechanism, Policy.User user) {
        String password = user.password().orElseThrow();
        return user.salt()
                .map(salt -> ScramVerifier.of(mechanism, password, ChangeRules.saltOf(salt)))
                .orElseGet(() -> ScramVerifier.of(mechanism, password))
                .text();
    }

    private CompletionStage<Policy.Effects> apply(ChangeAccess change, boolean isDryRun) {
        Policy.Effects effects = new ChangeEffects(control.rules(), change).on(gate.login());
        return isDryRun
                ? CompletableFuture.completedStage(effects)
                : admin.store(gate, change).thenApply(stored -> effects);
    }

    public CompletionStage<Policy.Verdict> check(Policy.Question question) {
        return whenCurrent(() -> new AccessCheck(control.rules(), gate, question).verdict());
    }

    private <T> CompletionStage<T> whenCurrent(Supplier<T> read) {
        return Refusals.caughtUp(metadata).thenApplyAsync(current -> read.get(), worker);
    }
}
