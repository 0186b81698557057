package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import java.util.List;

/**
 * One append between its call and its answer, with the number under which it was sent while its
 * outcome is unknown. After the call it is touched on the client's event loop only.
 */
final class PendingAppend {

    /** The same for a server that numbers nothing, and for messages. */
    final Command plain;

    final List<Buffer> entries;
    final long bytes;
    final long deadlineNanos;

    /** Where the answer is given: the caller's context, or else that of the client. */
    final Context caller;

    final Promise<Place> promise;

    /** Its rank among the appends to its topic. */
    long number;

    /** Which topic of that name it was last sent to, see {@link SegmentLookup.Found}. */
    long topicId;

    /** Why the last try came back; null if it was not tried. */
    WalrusClientException lastFailure;

    private Command.AppendNumbered sent;
    private boolean isOutcomeUnknown;
    private boolean isSettled;

    PendingAppend(
            Command plain, List<Buffer> entries, long bytes, long deadlineNanos, Context caller) {
        this.plain = plain;
        this.entries = entries;
        this.bytes = bytes;
        this.deadlineNanos = deadlineNanos;
        this.caller = caller;
        this.promise = Contexts.promise(caller);
    }

    /** Gives it a segment and a number, to be sent. */
    Command.AppendNumbered numbered(String topic, int segment, long producer, long sequence) {
        sent = new Command.AppendNumbered(topic, segment, producer, sequence, entries);
        return sent;
    }

    /** What was sent, as it was. */
    Command.AppendNumbered sent() {
        return sent;
    }

    /** Whether a try of it may have been stored. */
    boolean isOutcomeUnknown() {
        return isOutcomeUnknown;
    }

    void setOutcomeUnknown() {
        isOutcomeUnknown = true;
    }

    /** No try of it was stored, or will be. */
    void notStored() {
        isOutcomeUnknown = false;
        sent = null;
    }

    /** True the first time. */
    boolean settle() {
        boolean isFirst = !isSettled;
        isSettled = true;
        return isFirst;
    }

    boolean isSettled() {
        return isSettled;
    }

    boolean isDue(long nowNanos) {
        return deadlineNanos - nowNanos <= 0;
    }
}
