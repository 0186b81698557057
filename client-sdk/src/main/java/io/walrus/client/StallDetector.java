package io.walrus.client;

import java.util.function.BooleanSupplier;

/**
 * Detects that no answer has come for a second although requests are in flight. On the client's
 * event loop only.
 */
final class StallDetector {

    private static final long CHECK_MILLIS = 1_000;

    private final IdempotentAppends owner;
    private final BooleanSupplier isAnswerDue;
    private final BooleanSupplier isThrottled;
    private final Runnable onStall;
    private long answers;
    private long answersBefore;
    private boolean isWatching;

    /**
     * @param isThrottled asked each second; a pause that a quota causes is not a stall
     * @param onStall called for each second without an answer
     */
    StallDetector(
            IdempotentAppends owner,
            BooleanSupplier isAnswerDue,
            BooleanSupplier isThrottled,
            Runnable onStall) {
        this.isThrottled = isThrottled;
        this.owner = owner;
        this.isAnswerDue = isAnswerDue;
        this.onStall = onStall;
    }

    void answered() {
        answers++;
    }

    /** To be called when a request is sent. */
    void watch() {
        if (!isWatching) {
            isWatching = true;
            answersBefore = answers;
            owner.after(CHECK_MILLIS, this::check);
        }
    }

    private void check() {
        isWatching = false;
        if (isAnswerDue.getAsBoolean()) {
            boolean isStalled = !isThrottled.getAsBoolean() && answers == answersBefore;
            watch();
            if (isStalled) {
                onStall.run();
            }
        }
    }
}
