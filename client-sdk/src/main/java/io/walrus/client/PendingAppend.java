package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.PartitionFence;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One append between its call and its answer, with the number under which it was sent while its
 * outcome is unknown. After the call it is touched on the client's event loop only.
 */
final class PendingAppend {

    /** The segment and the numbers under which an append was sent. */
    record Numbers(int segment, long producer, long sequence) {}

    /** The same for a server that numbers nothing, and for messages. */
    final Command.OnTopic plain;

    /** The number of partitions by which its records were routed, or 0 if no leader checks that. */
    final int routedBy;

    final List<Buffer> entries;

    /** The name under which it can share a request with others, or null if it cannot. */
    private final @Nullable String joinedTopic;

    private final boolean hasRecords;
    private final boolean isConditional;
    final long bytes;
    final long calledNanos;
    long deadlineNanos;

    /** Where the answer is given: the caller's context, or else that of the client. */
    final Context caller;

    final Promise<Place> promise;

    /** Its rank among the appends to its topic. */
    long number;

    /** Which topic of that name it was last sent to, see {@link SegmentLookup.Found}. */
    long topicId;

    /** Why the last try came back; null if it was not tried. */
    WalrusClientException lastFailure;

    /** Null unless it has a condition on a key. */
    ProducerLanes.@Nullable Lane lane;

    private Numbers sent;
    private boolean isOutcomeUnknown;
    private boolean isSettled;
    private @Nullable Place place;
    private @Nullable WalrusClientException failure;
    private boolean isResumed;

    PendingAppend(
            Command.OnTopic plain,
            long bytes,
            long calledNanos,
            long timeoutNanos,
            Context caller) {
        this.plain = (Command.OnTopic) plain.unpinned();
        this.routedBy = PartitionFence.of(Fields.of(plain));
        this.entries = plain.entries();
        this.isConditional = this.plain instanceof RecordCommand.Conditional;
        this.hasRecords = isConditional || this.plain instanceof RecordCommand.Append;
        this.joinedTopic = entries.size() == 1 && !isConditional ? plain.topic() : null;
        this.bytes = bytes;
        this.calledNanos = calledNanos;
        this.deadlineNanos = calledNanos + timeoutNanos;
        this.caller = caller;
        this.promise = Contexts.promise(caller);
    }

    /** Gives it a segment and a number, to be sent. */
    void number(int segment, long producer, long sequence) {
        sent = new Numbers(segment, producer, sequence);
    }

    /** Fixes its numbers permanently. An earlier process may have stored it under them. */
    void resume(AppendId id) {
        number(id.segment(), id.producer(), id.sequence());
        topicId = id.topicId();
        isOutcomeUnknown = true;
        isResumed = true;
    }

    boolean isResumed() {
        return isResumed;
    }

    /** A resumed append is not in its segment. A long search does not use up its time. */
    void moveToNextSegment(long nowNanos) {
        number(sent.segment() + 1, sent.producer(), sent.sequence());
        deadlineNanos = nowNanos + RetryPolicy.REPEAT_NANOS;
    }

    /** Returns the request that appends it under its numbers. */
    Command.OnTopic numbered(String topic) {
        return numbered(topic, entries);
    }

    /** Likewise, with the entries of the following appends after its own. */
    Command.OnTopic numbered(String topic, List<Buffer> entries) {
        if (plain instanceof RecordCommand.AppendIf append) {
            return new RecordCommand.AppendIf(
                    topic,
                    sent.segment(),
                    sent.producer(),
                    sent.sequence(),
                    append.expectedOffset(),
                    entries);
        }
        if (plain instanceof RecordCommand.AppendIfUnchanged append) {
            return new RecordCommand.AppendIfUnchanged(
                    topic,
                    sent.segment(),
                    sent.producer(),
                    sent.sequence(),
                    append.partitions(),
                    append.expectedOffset(),
                    entries);
        }
        return hasRecords()
                ? PartitionFence.on(
                        new RecordCommand.Append(
                                topic, sent.segment(), sent.producer(), sent.sequence(), entries),
                        routedBy)
                : new Command.AppendNumbered(
                        topic, sent.segment(), sent.producer(), sent.sequence(), entries);
    }

    /** Whether both are single entries that one request can carry. */
    boolean canJoin(PendingAppend next) {
        return joinedTopic != null
                && joinedTopic.equals(next.joinedTopic)
                && hasRecords == next.hasRecords
                && routedBy == next.routedBy;
    }

    boolean hasRecords() {
        return hasRecords;
    }

    boolean isConditional() {
        return isConditional;
    }

    /** Whether it has a condition on a key. Its place then has a topic offset. */
    boolean isConditionalOnKey() {
        return plain instanceof RecordCommand.AppendIfUnchanged;
    }

    /** What was sent, as it was. */
    Numbers sent() {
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

    /** Records the outcome and returns true, unless it already has one. */
    boolean settle(@Nullable Place stored, @Nullable WalrusClientException failed) {
        if (isSettled) {
            return false;
        }
        isSettled = true;
        place = stored;
        failure = failed;
        return true;
    }

    /** Passes the outcome to the caller, on its context. */
    void answer() {
        promise.complete(place, failure);
    }

    boolean isSettled() {
        return isSettled;
    }

    boolean isDue(long nowNanos) {
        return deadlineNanos - nowNanos <= 0;
    }
}
