package io.walrus.metadata;

import java.util.Comparator;
import java.util.Locale;
import java.util.Objects;

/**
 * A rule that allows or denies a principal an operation on some resources, as in Kafka. The
 * constants of its enums have the same names as Kafka's.
 *
 * @param principal {@code User:NAME}, or {@link #EVERY_USER}
 * @param host the client's IP address, or {@link #WILDCARD}
 * @param name the resource's name or a prefix of it. A literal {@link #WILDCARD} matches every name
 */
public record Acl(
        String principal,
        String host,
        Resource resource,
        Pattern pattern,
        String name,
        Operation operation,
        Permission permission)
        implements Comparable<Acl> {
    public static final String WILDCARD = "*";

    /** The start of every user's principal. */
    public static final String USER_PREFIX = "User:";

    public static final String EVERY_USER = USER_PREFIX + WILDCARD;

    /** The name of the only resource of type {@link Resource#CLUSTER}. */
    public static final String CLUSTER_NAME = "kafka-cluster";

    private static final Comparator<Acl> ORDER =
            Comparator.comparing(Acl::principal)
                    .thenComparing(Acl::resource)
                    .thenComparing(Acl::name)
                    .thenComparing(Acl::pattern)
                    .thenComparing(Acl::operation)
                    .thenComparing(Acl::host)
                    .thenComparing(Acl::permission);

    /** The type of a resource. The last two can be stored for Kafka's tools, and guard nothing. */
    public enum Resource {
        TOPIC,
        GROUP,
        CLUSTER,
        TRANSACTIONAL_ID,
        DELEGATION_TOKEN,
        USER
    }

    /** Whether a rule names one resource, or all that begin with its name. */
    public enum Pattern {
        LITERAL,
        PREFIXED
    }

    /** What a principal does with a resource. */
    public enum Operation {
        ALL,
        READ,
        WRITE,
        CREATE,
        DELETE,
        ALTER,
        DESCRIBE,
        CLUSTER_ACTION,
        DESCRIBE_CONFIGS,
        ALTER_CONFIGS,
        IDEMPOTENT_WRITE,
        CREATE_TOKENS,
        DESCRIBE_TOKENS,
        TWO_PHASE_COMMIT
    }

    /** The effect of a rule. If rules of both kinds match, the request is denied. */
    public enum Permission {
        ALLOW,
        DENY
    }

    public Acl {
        Objects.requireNonNull(principal, "principal");
        Objects.requireNonNull(host, "host");
        Objects.requireNonNull(resource, "resource");
        Objects.requireNonNull(pattern, "pattern");
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(operation, "operation");
        Objects.requireNonNull(permission, "permission");
    }

    /**
     * Returns a rule that allows a user an operation from any host.
     *
     * @param names a name, a prefix followed by {@code *}, or {@code *} alone
     */
    public static Acl allow(String user, Operation operation, Resource resource, String names) {
        boolean isPrefix = names.length() > 1 && names.endsWith(WILDCARD);
        return new Acl(
                USER_PREFIX + user,
                WILDCARD,
                resource,
                isPrefix ? Pattern.PREFIXED : Pattern.LITERAL,
                isPrefix ? names.substring(0, names.length() - 1) : names,
                operation,
                Permission.ALLOW);
    }

    /** Returns the rule that denies what this one matches. */
    public Acl denied() {
        return new Acl(principal, host, resource, pattern, name, operation, Permission.DENY);
    }

    /**
     * Returns whether the rule applies to an operation. Allowing the use of a resource also allows
     * describing it, whereas a denial implies nothing.
     */
    public boolean covers(Operation requested) {
        if (operation == requested || operation == Operation.ALL) {
            return true;
        }
        return permission == Permission.ALLOW
                && switch (operation) {
                    case READ, WRITE, DELETE, ALTER -> requested == Operation.DESCRIBE;
                    case ALTER_CONFIGS -> requested == Operation.DESCRIBE_CONFIGS;
                    default -> false;
                };
    }

    @Override
    public int compareTo(Acl other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return "%s %s %s on %s %s'%s'%s"
                .formatted(
                        wordOf(permission),
                        principal,
                        wordOf(operation),
                        wordOf(resource),
                        pattern == Pattern.PREFIXED ? "prefix " : "",
                        name,
                        host.equals(WILDCARD) ? "" : " from " + host);
    }

    private static String wordOf(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
