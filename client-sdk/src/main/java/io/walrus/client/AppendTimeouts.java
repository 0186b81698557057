package io.walrus.client;

import io.walrus.client.WalrusClientException.Kind;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/** Fails the appends of a topic that have timed out. On the client's event loop only. */
final class AppendTimeouts {

    /** A lookup for the same append times out first then, and has the better message. */
    private static final int GRACE_MILLIS = 20;

    private final IdempotentAppends owner;
    private final PendingAppends appends;
    private final BiConsumer<PendingAppend, WalrusClientException> giveUp;
    private final Runnable afterwards;
    private boolean timerIsSet;

    AppendTimeouts(
            IdempotentAppends owner,
            PendingAppends appends,
            BiConsumer<PendingAppend, WalrusClientException> giveUp,
            Runnable afterwards) {
        this.owner = owner;
        this.appends = appends;
        this.giveUp = giveUp;
        this.afterwards = afterwards;
    }

    /** Sets a timer for the next timeout. */
    void watch() {
        PendingAppend next = timerIsSet ? null : appends.firstDue();
        if (next != null) {
            timerIsSet = true;
            long nanos = next.deadlineNanos - owner.nowNanos();
            owner.after(TimeUnit.NANOSECONDS.toMillis(nanos) + GRACE_MILLIS, this::expire);
        }
    }

    /** Those in flight may still be stored, so their outcome is unknown. */
    private void expire() {
        timerIsSet = false;
        long now = owner.nowNanos();
        for (PendingAppend append : appends.sentAndDue(now)) {
            append.setOutcomeUnknown();
            giveUp.accept(append, append.lastFailure);
        }
        for (PendingAppend append : appends.unsentAndDue(now)) {
            giveUp.accept(
                    append, append.lastFailure == null ? notSentInTime() : append.lastFailure);
        }
        afterwards.run();
    }

    private static WalrusClientException notSentInTime() {
        return WalrusClientException.notSent(
                Kind.TIMED_OUT, "the request timed out before it could be sent", null);
    }
}
