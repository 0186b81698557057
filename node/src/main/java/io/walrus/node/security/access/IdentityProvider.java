package io.walrus.node.security.access;

import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Verifies OIDC access tokens. It hides an optional library from the rest of the node. Thread-safe.
 */
public interface IdentityProvider {
    /** The result of verifying a token. */
    sealed interface Verdict {}

    /**
     * A valid token.
     *
     * @param key identifies the key that has signed it
     */
    record Accepted(String subject, long expiryMillis, String key) implements Verdict {}

    /** An invalid token. The reason never quotes it. */
    record Rejected(String reason) implements Verdict {}

    /** A token that may have been signed with a key that is newer than the known ones. */
    record UnknownKey() implements Verdict {}

    /** Uses the known keys, and never waits for the provider. */
    Verdict verify(String token);

    /**
     * Requests the keys as soon as the rate limit allows, and reports whether they have arrived.
     */
    CompletionStage<Boolean> refetch();

    /**
     * Returns how long a token remains valid, which is 0 once it expires or its key is withdrawn.
     */
    long leftMillis(Accepted token);

    /** Returns the time of the clock by which tokens expire. */
    long nowMillis();

    /** Returns why the latest request for keys has failed. */
    Optional<String> problem();

    void stop();
}
