package io.walrus.node.security.access;

import io.walrus.metadata.AccessPolicy;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The clients to which a quota applies: those of a user, those with a Kafka client id, or those
 * with both. A part is null if it does not matter, and {@link #DEFAULT} to give each name a limit
 * of its own.
 */
public record QuotaEntity(@Nullable String user, @Nullable String clientId) {
    public static final String DEFAULT = AccessPolicy.DEFAULT_USER;

    private static final String CLIENT_PREFIX = "client-id:";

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
