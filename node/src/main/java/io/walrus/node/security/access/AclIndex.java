package io.walrus.node.security.access;

import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Permission;
import io.walrus.metadata.Acl.Resource;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ACL that decides a request. A lookup reads only the rules of the principal and of all
 * users whose patterns match, so other rules do not slow it. Immutable.
 */
final class AclIndex {
    /** The rules about one type of resource. A wildcard is filed as the empty prefix. */
    private static final class Patterns {
        final List<Acl> all = new ArrayList<>();
        final Map<String, List<Acl>> byName = new HashMap<>();
        final Map<String, List<Acl>> byPrefix = new HashMap<>();
        final BitSet prefixLengths = new BitSet();

        void add(Acl acl) {
            all.add(acl);
            if (isSingle(acl)) {
                byName.computeIfAbsent(acl.name(), name -> new ArrayList<>(1)).add(acl);
            } else {
                byPrefix.computeIfAbsent(prefixOf(acl), name -> new ArrayList<>(1)).add(acl);
                prefixLengths.set(prefixOf(acl).length());
            }
        }

        @Nullable Acl find(String name, Predicate<Acl> test) {
            Acl found = first(byName.get(name), test);
            for (int length = prefixLengths.previousSetBit(name.length());
                    found == null && length >= 0;
                    length = prefixLengths.previousSetBit(length - 1)) {
                found = first(byPrefix.get(name.substring(0, length)), test);
            }
            return found;
        }
    }

    private record Key(String principal, Resource resource, Permission permission) {}

    private record Remembered(
            Operation operation, Resource resource, String name, Rights.Decision decision) {}

    /**
     * The number of decisions that are remembered for each client, which must be a power of two.
     */
    private static final int REMEMBERED_MAX = 64;

    private static final int REMEMBERED_LENGTH_MAX = 255;

    private static final Patterns NO_PATTERNS = new Patterns();

    private final Map<Key, Patterns> byKey = new HashMap<>();
    private final Map<Resource, Patterns> byResource = new EnumMap<>(Resource.class);

    AclIndex(Collection<Acl> acls) {
        for (Acl acl : acls) {
            var key = new Key(acl.principal(), acl.resource(), acl.permission());
            byKey.computeIfAbsent(key, absent -> new Patterns()).add(acl);
            byResource.computeIfAbsent(acl.resource(), absent -> new Patterns()).add(acl);
        }
    }

    /**
     * Returns what a principal may do from a host.
     *
     * @param usesUnguarded whether it may use the resources that no ACL matches, as with Kafka's
     *     {@code allow.everyone.if.no.acl.found}
     */
    Rights rightsOf(String principal, String host, boolean usesUnguarded) {
        return new Indexed(principal, host, usesUnguarded);
    }

    /** See {@link AccessRules#hasWriterOutside}. */
    boolean hasWriterOutside(String topic, String other) {
        Predicate<Acl> isOutside =
                acl ->
                        acl.permission() == Permission.ALLOW
                                && acl.covers(Operation.WRITE)
                                && !allowsAnything(acl.principal(), other);
        return byResource.getOrDefault(Resource.TOPIC, NO_PATTERNS).find(topic, isOutside) != null;
    }

    private boolean allowsAnything(String principal, String topic) {
        var key = new Key(principal, Resource.TOPIC, Permission.ALLOW);
        return byKey.getOrDefault(key, NO_PATTERNS).find(topic, acl -> true) != null;
    }

    private final class Indexed implements Rights {
        private final String principal;
        private final String host;
        private final boolean usesUnguarded;

        /**
         * Threads may race, because the elements are immutable and a lost one is computed again.
         */
        private final @Nullable Remembered[] recent = new Remembered[REMEMBERED_MAX];

        Indexed(String principal, String host, boolean usesUnguarded) {
            this.principal = principal;
            this.host = host;
            this.usesUnguarded = usesUnguarded;
        }

        @Override
        public Decision decide(Operation operation, Resource resource, String name) {
            int slot =
                    (name.hashCode() + operation.hashCode() + resource.hashCode())
                            & (REMEMBERED_MAX - 1);
            Remembered known = recent[slot];
            if (known != null
                    && known.operation == operation
                    && known.resource == resource
                    && known.name.equals(name)) {
                return known.decision;
            }
            Decision decision = lookUp(operation, resource, name);
            if (name.length() <= REMEMBERED_LENGTH_MAX) {
                recent[slot] = new Remembered(operation, resource, name, decision);
            }
            return decision;
        }

        private Decision lookUp(Operation operation, Resource resource, String name) {
            Predicate<Acl> applies = applying(operation);
            Acl denial = find(Permission.DENY, resource, name, applies);
            if (denial != null) {
                return new Decision(false, denial);
            }
            Acl grant = find(Permission.ALLOW, resource, name, applies);
            return new Decision(
                    grant != null
                            || (usesUnguarded
                                    && guarding(resource).find(name, acl -> true) == null),
                    grant);
        }

        @Override
        public boolean mayAll(Operation operation, Resource resource) {
            Predicate<Acl> applies = applying(operation);
            return rules(Permission.DENY, resource).noneMatch(applies)
                    && (find(Permission.ALLOW, resource, "", applies.and(acl -> !isSingle(acl)))
                                    != null
                            || (usesUnguarded && guarding(resource).all.isEmpty()));
        }

        @Override
        public boolean mayAny(Operation operation, Resource resource) {
            Predicate<Acl> applies = applying(operation);
            return (usesUnguarded && !guarding(resource).prefixLengths.get(0))
                    || rules(Permission.ALLOW, resource)
                            .filter(applies)
                            .anyMatch(grant -> !isOverridden(grant, applies));
        }

        /** Returns whether one denial matches every name that the grant does. */
        private boolean isOverridden(Acl grant, Predicate<Acl> applies) {
            Predicate<Acl> isAsWide = denial -> isSingle(grant) || !isSingle(denial);
            return find(Permission.DENY, grant.resource(), prefixOf(grant), applies.and(isAsWide))
                    != null;
        }

        private Predicate<Acl> applying(Operation operation) {
            return acl ->
                    acl.covers(operation)
                            && (acl.host().equals(Acl.WILDCARD) || acl.host().equals(host));
        }

        private @Nullable Acl find(
                Permission permission, Resource resource, String name, Predicate<Acl> test) {
            Acl own = patterns(principal, resource, permission).find(name, test);
            return own != null
                    ? own
                    : patterns(Acl.EVERY_USER, resource, permission).find(name, test);
        }

        private Stream<Acl> rules(Permission permission, Resource resource) {
            return Stream.of(principal, Acl.EVERY_USER)
                    .flatMap(one -> patterns(one, resource, permission).all.stream());
        }

        private Patterns patterns(String owner, Resource resource, Permission permission) {
            return byKey.getOrDefault(new Key(owner, resource, permission), NO_PATTERNS);
        }

        private Patterns guarding(Resource resource) {
            return byResource.getOrDefault(resource, NO_PATTERNS);
        }
    }

    private static boolean isSingle(Acl acl) {
        return acl.pattern() == Acl.Pattern.LITERAL && !acl.name().equals(Acl.WILDCARD);
    }

    private static String prefixOf(Acl acl) {
        return acl.pattern() == Acl.Pattern.PREFIXED || isSingle(acl) ? acl.name() : "";
    }

    private static @Nullable Acl first(@Nullable List<Acl> acls, Predicate<Acl> test) {
        if (acls != null) {
            for (Acl acl : acls) {
                if (test.test(acl)) {
                    return acl;
                }
            }
        }
        return null;
    }
}
