package io.walrus.node.operation.access;

import io.walrus.internal.Policy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import io.walrus.metadata.TopicKind;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.AccessRules;
import io.walrus.node.security.access.Identity;
import io.walrus.node.security.access.IpAddresses;
import io.walrus.node.security.access.Rights;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Explains the decision that a node makes for a user or a token. */
final class AccessCheck {
    private final AccessRules rules;
    private final AccessGate gate;
    private final String user;
    private final boolean isCaller;
    private final String host;
    private final Operation operation;
    private final Resource resource;
    private final String name;
    private final List<String> notes = new ArrayList<>();

    AccessCheck(AccessRules rules, AccessGate gate, Policy.Question question) {
        Stream.of(question.user(), question.host(), question.name())
                .forEach(text -> ChangeRules.checkLength("a name", text));
        String caller = gate.login().identity().user();
        this.rules = rules;
        this.gate = gate;
        this.user = question.user().isEmpty() ? caller : question.user();
        this.isCaller = user.equals(caller);
        this.host = IpAddresses.normalized(question.host());
        this.operation = PolicyForms.constantOf(Operation.class, question.operation());
        this.resource = PolicyForms.constantOf(Resource.class, question.resource());
        this.name = resource == Resource.CLUSTER ? Acl.CLUSTER_NAME : question.name();
    }

    Policy.Verdict verdict() {
        if (!isCaller) {
            AccessAdmin.require(gate, Operation.DESCRIBE, "check the rights of other users");
        }
        ChangeRules.require(
                host.isEmpty() || IpAddresses.isAddress(host),
                "the host must be an IP address, got '" + host + "'");
        boolean isToken = user.startsWith(Identity.TOKEN_PREFIX);
        Rights.Decision decision = isToken ? ofToken() : ofUser();
        String reason;
        if (isToken) {
            reason =
                    decision.isAllowed()
                            ? "the tokens file grants it: " + decision.rule()
                            : "the tokens file does not grant it";
        } else if (decision.rule() != null) {
            reason = "this ACL decides: " + decision.rule();
        } else {
            reason =
                    decision.isAllowed()
                            ? "no ACL matches the resource, and no login is required"
                            : "no ACL allows it";
        }
        return new Policy.Verdict(
                user,
                decision.isAllowed(),
                Optional.ofNullable(decision.rule()).map(PolicyForms::ruleOf),
                reason,
                notes);
    }

    private Rights.Decision ofToken() {
        ChangeRules.require(
                resource != Resource.GROUP,
                "a token's rights on a group follow from the group's topics; check a topic instead");
        if (resource == Resource.CLUSTER
                && (operation == Operation.DESCRIBE || operation == Operation.DESCRIBE_CONFIGS)) {
            notes.add(
                    "this answer is about listing users, ACLs and quotas; every token may see the cluster's nodes");
        }
        List<Rights> entries =
                isCaller ? List.of(gate.rights()) : rules.tokens().rightsOfUser(user);
        ChangeRules.require(!entries.isEmpty(), "'" + user + "' is not in this node's tokens file");
        ChangeRules.require(
                entries.stream().map(rights -> decide(rights).isAllowed()).distinct().count() == 1,
                "the answer differs between the tokens that are named '"
                        + user
                        + "'; log in with one of them, and check without a user");
        return decide(entries.get(0));
    }

    private Rights.Decision ofUser() {
        if (isCaller && host.isEmpty()) {
            return decide(gate.rights());
        }
        if (!isCaller) {
            ChangeEffects.ifUnknown(user, rules.tokens(), rules.policy()).ifPresent(notes::add);
        }
        if (user.equals(Identity.ANONYMOUS.user()) && rules.isEnforced()) {
            notes.add(
                    "logins are enforced, so this applies only to listeners that admit anonymous clients");
        }
        if (host.isEmpty() && rules.policy().acls().stream().anyMatch(this::dependsOnHost)) {
            notes.add("the ACLs for specific hosts were ignored; use --host to include them");
        }
        return decide(rules.rightsOf(Acl.USER_PREFIX + user, host.isEmpty() ? Acl.WILDCARD : host));
    }

    private boolean dependsOnHost(Acl acl) {
        return !acl.host().equals(Acl.WILDCARD)
                && acl.resource() == resource
                && acl.covers(operation)
                && (acl.principal().equals(Acl.USER_PREFIX + user)
                        || acl.principal().equals(Acl.EVERY_USER));
    }

    private Rights.Decision decide(Rights rights) {
        Rights.Decision decision = rights.decide(operation, resource, name);
        if (resource != Resource.TOPIC || user.startsWith(Identity.TOKEN_PREFIX)) {
            return decision;
        }
        if (TopicKind.of(name).isInternal()) {
            notes.add(
                    "an internal topic also needs rights on the whole cluster, which this answer omits");
            return decision;
        }
        return decision.isAllowed() ? decision : orByCluster(rights, decision);
    }

    private Rights.Decision orByCluster(Rights rights, Rights.Decision onTopic) {
        Rights.Decision onCluster = rights.decide(operation, Resource.CLUSTER, Acl.CLUSTER_NAME);
        if (!onCluster.isAllowed()
                || (operation != Operation.CREATE && operation != Operation.DELETE)) {
            return onTopic;
        }
        notes.add(
                "this answer is about the cluster, whose right overrides the topic's ACLs"
                        + (operation == Operation.DELETE
                                ? "; it allows deleting the topic, but not trimming it"
                                : ""));
        return onCluster;
    }
}
