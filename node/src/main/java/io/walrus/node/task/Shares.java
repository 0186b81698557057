package io.walrus.node.task;

import io.walrus.metadata.WithinShare;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps each user within {@linkplain WithinShare#allows its share} of a limit. An instance counts
 * what users hold on this node, whereas the owner of a stored state counts for itself. Thread-safe;
 * the lock guards the counts.
 */
public final class Shares {

    /** Stands for a client that may use a whole limit, such as an administrator or a node. */
    public static final String EXEMPT = "";

    private final Limit limit;
    private final Map<String, Long> heldByUser = new HashMap<>();

    public Shares(Limit limit) {
        this.limit = limit;
    }

    /** Returns why a user may not hold this much of a limit while that much stays free. */
    public static Optional<String> refusal(Limit limit, String user, long held, long free) {
        return user.equals(EXEMPT) || WithinShare.allows(held, free)
                ? Optional.empty()
                : Optional.of(
                        "'%s' would hold %d and leave other users only %d, which exceeds its allowance of %s"
                                .formatted(user, held, Math.max(0, free), limit.explanation("")));
    }

    /**
     * Adds to what a user holds, or returns why it may not.
     *
     * @param free what remains of the limit after this addition
     */
    public Optional<String> tryAdd(String user, long count, long free) {
        if (user.equals(EXEMPT)) {
            return Optional.empty();
        }
        synchronized (this) {
            long held = heldByUser.getOrDefault(user, 0L) + count;
            Optional<String> refusal = refusal(limit, user, held, free);
            if (refusal.isEmpty()) {
                heldByUser.put(user, held);
            }
            return refusal;
        }
    }

    public void remove(String user, long count) {
        if (!user.equals(EXEMPT)) {
            synchronized (this) {
                heldByUser.computeIfPresent(
                        user, (same, held) -> held == count ? null : held - count);
            }
        }
    }
}
