package io.walrus.node.operation.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Resource;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.Identity;
import io.walrus.node.security.access.IpAddresses;
import io.walrus.node.security.access.NewToken;
import io.walrus.node.security.access.PeerSecurity;
import io.walrus.node.security.access.QuotaEntity;
import io.walrus.node.security.access.ScramUser;
import io.walrus.node.security.access.ScramVerifier;
import io.walrus.node.security.access.ScramVerifier.Mechanism;
import io.walrus.node.security.access.Tokens;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import java.util.Base64;
import java.util.List;
import java.util.Objects;

/** Validates a change. Each check throws a {@code RefusedException} that quotes no secret. */
public final class ChangeRules {
    /** Leaves room for a certificate's subject. */
    private static final int TEXT_CHARS_MAX = 1_024;

    private static final int PASSWORD_BYTES_MAX = 256;

    private ChangeRules() {}

    /** Returns the change with normalized hosts. Anything may be removed, even if it is invalid. */
    static ChangeAccess checked(ChangeAccess change, AccessControl control) {
        change.added().forEach(ChangeRules::check);
        change.removed().forEach(ChangeRules::checkLengths);
        change.credentials().forEach(one -> check(one, control.rules().tokens()));
        change.quotas().forEach(ChangeRules::check);
        PeerSecurity peers = control.peerSecurity();
        require(peers.hasSecret() || !change.enforced().orElse(false), PeerSecurity.SECRET_ADVICE);
        if (setsPassword(change) && peers.passwordRisk().isPresent()) {
            throw invalid(peers.passwordRisk().orElseThrow());
        }
        var normalized =
                new ChangeAccess(
                        normalized(change.added()),
                        normalized(change.removed()),
                        change.credentials(),
                        change.quotas(),
                        change.enforced());
        // The metadata checks this too, but only after it has stored the earlier parts of a change.
        AccessPolicy next = control.rules().policy().with(normalized);
        checkCount("ACLs", next.acls().size(), AccessPolicy.ACLS_MAX);
        checkCount("users", next.users().size(), AccessPolicy.USERS_MAX);
        checkCount("users with quotas", next.quotas().size(), AccessPolicy.USERS_MAX);
        return normalized;
    }

    static boolean setsPassword(ChangeAccess change) {
        return change.credentials().stream().anyMatch(one -> one.verifier().isPresent());
    }

    /** Like Kafka, accepts host names and any type of principal, although they never match. */
    public static void check(Acl acl) {
        checkLengths(acl);
        require(!acl.name().isEmpty(), "the resource name of an ACL must not be empty");
        require(
                acl.principal().contains(":"),
                "expected a principal such as User:alice, got '" + acl.principal() + "'");
        require(
                acl.resource() != Resource.CLUSTER || acl.name().equals(Acl.CLUSTER_NAME),
                "the cluster's resource name is "
                        + Acl.CLUSTER_NAME
                        + ", got '"
                        + acl.name()
                        + "'");
        require(
                !acl.principal().startsWith(Acl.USER_PREFIX + Identity.TOKEN_PREFIX),
                "ACLs do not apply to tokens, got "
                        + acl.principal()
                        + "; set the token's rights in the tokens file");
    }

    public static void check(ChangeAccess.Credential credential, Tokens tokens) {
        String user = credential.user();
        checkLength("a user name", user);
        Mechanism mechanism =
                Mechanism.named(credential.mechanism())
                        .orElseThrow(
                                () ->
                                        invalid(
                                                "the mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512"));
        if (credential.verifier().isEmpty()) {
            return;
        }
        require(
                ScramUser.isValidName(user) && !user.contains(":"),
                "a user name must have 1 to 255 printable ASCII characters and no colon, got '"
                        + user
                        + "'");
        require(
                !user.equals(Acl.WILDCARD) && !user.equals(Identity.ANONYMOUS.user()),
                "the user name '" + user + "' is reserved; choose another");
        require(
                !tokens.users().containsKey(user),
                "'"
                        + user
                        + "' is a SCRAM user of the tokens file; remove it there first, or choose another name");
        // A login is tied to the verifier's text, so another spelling would never match.
        String text = credential.verifier().orElseThrow();
        require(
                ScramVerifier.parse(mechanism, text)
                        .filter(parsed -> parsed.text().equals(text))
                        .isPresent(),
                "expected a %s verifier for '%s', with 4096 to 16384 iterations and a salt of 1 to 64 bytes"
                        .formatted(mechanism.saslName(), user));
    }

    public static void check(ChangeAccess.Quota quota) {
        checkLength("a user name", quota.user());
        checkLength("the name of a quota", quota.name());
        int idChars =
                Objects.requireNonNullElse(QuotaEntity.ofKey(quota.user()).clientId(), "").length();
        require(
                idChars <= QuotaEntity.CLIENT_ID_CHARS_MAX,
                "the client id of a quota must have at most %d characters, got %d"
                        .formatted(QuotaEntity.CLIENT_ID_CHARS_MAX, idChars));
        require(
                quota.name().equals(AccessPolicy.PRODUCE_RATE)
                        || quota.name().equals(AccessPolicy.CONSUME_RATE),
                "expected the quota %s or %s, got '%s'"
                        .formatted(
                                AccessPolicy.PRODUCE_RATE,
                                AccessPolicy.CONSUME_RATE,
                                quota.name()));
    }

    static void checkPassword(String password) {
        require(
                !password.isEmpty() && password.getBytes(UTF_8).length <= PASSWORD_BYTES_MAX,
                "a password must have 1 to " + PASSWORD_BYTES_MAX + " bytes");
        require(
                !NewToken.looksLikeOne(password),
                "a token cannot be a user's password; choose another password");
    }

    static byte[] saltOf(String base64) {
        String expected = "a salt must be " + ScramVerifier.SALT_BYTES + " bytes in Base64";
        try {
            byte[] salt = Base64.getDecoder().decode(base64);
            require(salt.length == ScramVerifier.SALT_BYTES, expected);
            return salt;
        } catch (IllegalArgumentException notBase64) {
            throw invalid(expected);
        }
    }

    /** The metadata decides between concurrent changes, but a dry run never reaches it. */
    static void checkExistence(ChangeAccess.Credential credential, AccessPolicy current) {
        if (credential.conflictsWith(current)) {
            String user = credential.user();
            throw invalid(
                    current.users().containsKey(user)
                            ? "the user '%s' already exists; use 'walrus user password' to change its password"
                                    .formatted(user)
                            : "there is no user '%s'; 'walrus user list' shows the users"
                                    .formatted(user));
        }
    }

    private static List<Acl> normalized(List<Acl> acls) {
        return acls.stream()
                .map(
                        acl ->
                                new Acl(
                                        acl.principal(),
                                        IpAddresses.normalized(acl.host()),
                                        acl.resource(),
                                        acl.pattern(),
                                        acl.name(),
                                        acl.operation(),
                                        acl.permission()))
                .distinct()
                .toList();
    }

    private static void checkLengths(Acl acl) {
        checkLength("a principal", acl.principal());
        checkLength("a host", acl.host());
        checkLength("a resource name", acl.name());
    }

    static void checkLength(String what, String text) {
        if (text.length() > TEXT_CHARS_MAX) {
            throw invalid(
                    "%s must have at most %d characters, got %d"
                            .formatted(what, TEXT_CHARS_MAX, text.length()));
        }
    }

    private static void checkCount(String what, int count, int max) {
        require(
                count <= max,
                "a cluster can have at most %d %s, and this change would make it %d; remove some first"
                        .formatted(max, what, count));
    }

    static void require(boolean isValid, String otherwise) {
        if (!isValid) {
            throw invalid(otherwise);
        }
    }

    static RefusedException invalid(String message) {
        return new RefusedException(ErrorCode.BAD_REQUEST, message);
    }
}
