package io.walrus.client;

import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns an entry into a dead letter at once, because another delivery would fail too. Throw it from
 * the handler of a worker or a {@link GroupStream}, fail the handler's future with it, or pass it
 * to {@link Delivery#reject}. It also takes effect as the cause of another exception.
 *
 * @see TopicGroup#deadLetter
 */
@SuppressWarnings("exports")
public final class DeadLetterException extends RuntimeException {

    private static final long serialVersionUID = 1;

    /** Causes can form a cycle. */
    private static final int CAUSES_MAX = 16;

    /**
     * Creates the exception.
     *
     * @param why the reason, of which the dead letter records the first 200 characters
     */
    public DeadLetterException(String why) {
        this(why, null);
    }

    /** Creates the exception with a cause, which the dead letter does not record. */
    public DeadLetterException(String why, @Nullable Throwable cause) {
        super(why, cause);
    }

    /** Returns the reason if a failure is this exception, or was caused by it. */
    static Optional<String> reasonIn(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(CAUSES_MAX)
                .filter(DeadLetterException.class::isInstance)
                .findFirst()
                .map(found -> Objects.requireNonNullElse(found.getMessage(), ""));
    }
}
