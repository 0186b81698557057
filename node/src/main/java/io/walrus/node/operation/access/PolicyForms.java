package io.walrus.node.operation.access;

import io.walrus.internal.Policy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Permission;
import io.walrus.metadata.Acl.Resource;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.security.access.ScramVerifier.Mechanism;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Converts between the policy in the metadata and the form that clients use. */
final class PolicyForms {
    private PolicyForms() {}

    /**
     * @param derive returns the verifier of a user's password
     */
    static ChangeAccess changeOf(
            Policy.Change change, BiFunction<Mechanism, Policy.User, String> derive) {
        var credentials = new ArrayList<ChangeAccess.Credential>();
        for (Policy.User user : change.remove().users()) {
            credentials.addAll(credentialsOf(user, Map.of()));
        }
        for (Policy.User user : change.set().users()) {
            ChangeRules.require(
                    user.password().isPresent() == user.verifiers().isEmpty(),
                    "each user needs either a password or verifiers");
            var verifiers = new TreeMap<>(user.verifiers());
            if (user.password().isPresent()) {
                for (Mechanism mechanism : Mechanism.values()) {
                    verifiers.put(mechanism.saslName(), derive.apply(mechanism, user));
                }
            }
            credentials.addAll(credentialsOf(user, verifiers));
        }
        var quotas = new ArrayList<ChangeAccess.Quota>();
        for (Policy.Quota quota : change.remove().quotas()) {
            quotas.add(new ChangeAccess.Quota(quota.user(), quota.name(), Optional.empty()));
        }
        for (Policy.Quota quota : change.set().quotas()) {
            try {
                quotas.add(
                        new ChangeAccess.Quota(
                                quota.user(), quota.name(), Optional.of(quota.limit())));
            } catch (IllegalArgumentException notPositive) {
                throw ChangeRules.invalid(String.valueOf(notPositive.getMessage()));
            }
        }
        return new ChangeAccess(
                change.set().acls().stream().map(PolicyForms::aclOf).toList(),
                change.remove().acls().stream().map(PolicyForms::aclOf).toList(),
                credentials,
                quotas,
                change.set().isEnforced());
    }

    /** Also removes the verifiers of other mechanisms, which would keep an old password valid. */
    private static List<ChangeAccess.Credential> credentialsOf(
            Policy.User user, Map<String, String> verifiers) {
        return Stream.concat(
                        Stream.of(Mechanism.values()).map(Mechanism::saslName),
                        verifiers.keySet().stream())
                .distinct()
                .map(
                        name ->
                                new ChangeAccess.Credential(
                                        user.name(),
                                        name,
                                        Optional.ofNullable(verifiers.get(name)),
                                        user.exists()))
                .toList();
    }

    static Acl aclOf(Policy.Rule rule) {
        return new Acl(
                rule.principal(),
                rule.host(),
                constantOf(Resource.class, rule.resource()),
                constantOf(Acl.Pattern.class, rule.pattern()),
                rule.name(),
                constantOf(Operation.class, rule.operation()),
                constantOf(Permission.class, rule.permission()));
    }

    static Policy.Rule ruleOf(Acl acl) {
        return new Policy.Rule(
                acl.principal(),
                acl.host(),
                wordOf(acl.resource()),
                wordOf(acl.pattern()),
                acl.name(),
                wordOf(acl.operation()),
                wordOf(acl.permission()));
    }

    static <E extends Enum<E>> E constantOf(Class<E> type, String word) {
        for (E constant : type.getEnumConstants()) {
            if (wordOf(constant).equals(word)) {
                return constant;
            }
        }
        String what = "the " + type.getSimpleName().toLowerCase(Locale.ROOT);
        ChangeRules.checkLength(what, word);
        List<String> words = Stream.of(type.getEnumConstants()).map(PolicyForms::wordOf).toList();
        throw ChangeRules.invalid("%s must be one of %s, got '%s'".formatted(what, words, word));
    }

    static String wordOf(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
