package io.walrus.node.operation.access;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Permission;
import io.walrus.metadata.ChangeAccess;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Divides a change into proposals, and into the actions of the audit log. */
final class ChangeParts {
    /** A proposal may have 1 MiB. */
    private static final int PART_BYTES_MAX = 1_000_000;

    /** Covers the keys and constants of an item in JSON, and a verifier. */
    private static final int ITEM_BYTES = 400;

    private static final int ESCAPED_CHAR_BYTES = 6;

    private final List<ChangeAccess> parts = new ArrayList<>();
    private final List<Acl> added = new ArrayList<>();
    private final List<Acl> removed = new ArrayList<>();
    private final List<ChangeAccess.Credential> credentials = new ArrayList<>();
    private final List<ChangeAccess.Quota> quotas = new ArrayList<>();
    private int bytes;

    private ChangeParts() {}

    /**
     * Returns the proposals of a change. Restrictions come first, so that no user gains an
     * unintended right between two proposals.
     */
    static List<ChangeAccess> split(ChangeAccess change) {
        return new ChangeParts().collect(change);
    }

    private List<ChangeAccess> collect(ChangeAccess change) {
        var kept = new HashSet<>(change.added());
        List<Acl> dropped = change.removed().stream().filter(acl -> !kept.contains(acl)).toList();
        addAcls(removed, dropped, Permission.ALLOW);
        addAcls(added, change.added(), Permission.DENY);
        addCredentials(change.credentials());
        addAcls(removed, dropped, Permission.DENY);
        addAcls(added, change.added(), Permission.ALLOW);
        change.quotas().forEach(one -> add(quotas, List.of(one), one.user().length()));
        endPart();
        change.enforced().ifPresent(this::enforce);
        return parts;
    }

    private void enforce(boolean isOn) {
        int at = isOn ? 0 : parts.size() - 1;
        parts.set(at, parts.get(at).enforcing(isOn));
    }

    private void addAcls(List<Acl> target, List<Acl> acls, Permission permission) {
        for (Acl acl : acls) {
            if (acl.permission() == permission) {
                add(
                        target,
                        List.of(acl),
                        acl.principal().length() + acl.host().length() + acl.name().length());
            }
        }
    }

    /** A new user's verifiers stay together, because it would exist after the first one. */
    private void addCredentials(List<ChangeAccess.Credential> all) {
        all.stream()
                .collect(
                        Collectors.groupingBy(
                                ChangeAccess.Credential::user,
                                LinkedHashMap::new,
                                Collectors.toList()))
                .forEach((user, own) -> add(credentials, own, user.length()));
    }

    private <T> void add(List<T> target, List<T> items, int charsEach) {
        int addedBytes = items.size() * (ITEM_BYTES + ESCAPED_CHAR_BYTES * charsEach);
        if (bytes + addedBytes > PART_BYTES_MAX) {
            endPart();
        }
        target.addAll(items);
        bytes += addedBytes;
    }

    private void endPart() {
        parts.add(new ChangeAccess(added, removed, credentials, quotas, Optional.empty()));
        List.of(added, removed, credentials, quotas).forEach(List::clear);
        bytes = 0;
    }

    /** Describes each item of a change, without verifiers. */
    static Stream<String> actionsOf(ChangeAccess change) {
        return Stream.of(
                        change.enforced().stream()
                                .map(isOn -> isOn ? "enforce logins" : "stop enforcing logins"),
                        change.removed().stream().map(acl -> "remove ACL: " + acl),
                        change.added().stream().map(acl -> "add ACL: " + acl),
                        change.credentials().stream().map(ChangeAccess.Credential::toString),
                        change.quotas().stream().map(ChangeParts::actionOf))
                .flatMap(actions -> actions);
    }

    private static String actionOf(ChangeAccess.Quota quota) {
        String what =
                quota.user().equals(AccessPolicy.DEFAULT_USER)
                        ? "the default " + quota.name()
                        : "the %s of '%s'".formatted(quota.name(), quota.user());
        return quota.limit()
                .map(limit -> "set " + what + " to " + Math.round(limit))
                .orElse("remove " + what);
    }
}
