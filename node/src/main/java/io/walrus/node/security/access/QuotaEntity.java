package io.walrus.node.security.access;

import io.walrus.metadata.AccessPolicy;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The clients to which a quota applies: those of a user, those with a Kafka client id, or those
 * with both. A part is null if it does not matter, and {@link #DEFAULT} to give each name a limit
 * of its own.
 */
public record QuotaEntity(@Nullable String user, @Nullable String clientId) {
    public static final String DEFAULT = AccessPolicy.DEFAULT_USER;

    /** Clients choose their ids, so this bounds the memory of a quota for each id. */
    public static final int CLIENT_ID_CHARS_MAX = 255;

    private static final String CLIENT_PREFIX = "client-id:";

    /** Returns whether any quota depends on the client id. */
    static boolean usesClientIds(AccessPolicy policy) {
        var rest = policy.quotas().tailMap(CLIENT_PREFIX);
        return !rest.isEmpty() && rest.firstKey().startsWith(CLIENT_PREFIX);
    }

    /** Returns the entities that include a Kafka client, in Kafka's order of precedence. */
    static List<QuotaEntity> including(String user, String clientId) {
        return List.of(
                new QuotaEntity(user, clientId),
                new QuotaEntity(user, DEFAULT),
                new QuotaEntity(user, null),
                new QuotaEntity(DEFAULT, clientId),
                new QuotaEntity(DEFAULT, DEFAULT),
                new QuotaEntity(DEFAULT, null),
                new QuotaEntity(null, clientId),
                new QuotaEntity(null, DEFAULT));
    }

    /** Returns the clients that share this entity's quota with the given one. */
    QuotaEntity narrowedTo(String actualUser, String actualClientId) {
        return new QuotaEntity(
                user == null ? null : actualUser, clientId == null ? null : actualClientId);
    }

    /** The inverse of {@link #key}. */
    public static QuotaEntity ofKey(String key) {
        if (!key.startsWith(CLIENT_PREFIX)) {
            return new QuotaEntity(key, null);
        }
        String[] parts = key.substring(CLIENT_PREFIX.length()).split(":", 2);
        return new QuotaEntity(
                parts.length > 1 ? parts[1] : null,
                parts[0].replace("%3A", ":").replace("%25", "%"));
    }

    /**
     * Returns the key in {@link AccessPolicy#quotas}: {@code USER}, {@code client-id:ID} or {@code
     * client-id:ID:USER}.
     */
    public String key() {
        if (clientId == null) {
            return Objects.requireNonNull(user, "a quota needs a user or a client id");
        }
        return CLIENT_PREFIX
                + clientId.replace("%", "%25").replace(":", "%3A")
                + (user == null ? "" : ":" + user);
    }
}
