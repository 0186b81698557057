package io.walrus.cli;

import io.walrus.client.WalrusClientException;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * Asks again for a minute while no server can answer, so that a long command outlives the restart
 * of a node. Only for requests that may be sent twice. Blocks its caller.
 */
final class RetryingCalls {

    private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** A node may not know a new segment yet. */
    private static final long NEW_SEGMENT_NANOS = TimeUnit.SECONDS.toNanos(5);

    static final int PAUSE_MILLIS = 300;

    private final ServerConnection connection;
    private final long topicId;
    private long sinceNanos;
    private WalrusClientException unanswered;

    RetryingCalls(ServerConnection connection) {
        this(connection, 0);
    }

    private RetryingCalls(ServerConnection connection, long topicId) {
        this.connection = connection;
        this.topicId = topicId;
    }

    /** Calls that fail once the topic with that id is deleted; not for STATE. */
    RetryingCalls forTopic(long id) {
        return new RetryingCalls(connection, id);
    }

    /** The reply; an error that another try would bring too is a {@link CliFailure}. */
    Reply ask(Command.OnTopic command) {
        begin();
        Reply reply = tryOnce(command);
        while (reply instanceof Reply.Err err) {
            pauseOrFail(err);
            reply = tryOnce(command);
        }
        return reply;
    }

    /** Starts the minute for some tries. */
    void begin() {
        sinceNanos = System.nanoTime();
    }

    /** One try; a server that is not reached, or does not answer, is an error. */
    Reply tryOnce(Command.OnTopic command) {
        unanswered = null;
        try {
            return connection
                    .send(topicId, command)
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
        } catch (CompletionException failed) {
            if (!(failed.getCause() instanceof WalrusClientException failure)) {
                throw new IllegalStateException(failed.getCause());
            }
            unanswered = failure;
            return new Reply.Err(ErrorCode.TIMED_OUT, CliFailure.of(failure).getMessage());
        }
    }

    /** Waits a moment before the next try, if there is to be one after this error. */
    void pauseOrFail(Reply.Err err) {
        if (System.nanoTime() - sinceNanos > patienceNanos(err)) {
            throw unanswered != null ? CliFailure.of(unanswered) : ServerConnection.refused(err);
        }
        connection.pause(PAUSE_MILLIS);
    }

    /** Whether the cluster refused a feature, which takes an upgrade rather than a retry. */
    static boolean isNodeTooOld(Reply.Err err) {
        return err.message().contains("NODE_TOO_OLD");
    }

    private long patienceNanos(Reply.Err err) {
        if (unanswered != null) {
            return unanswered.mayRetry() ? PATIENCE_NANOS : -1;
        }
        return patienceNanosAfter(err);
    }

    /** For how long a request is repeated after this reply; negative if it is not. */
    static long patienceNanosAfter(Reply.Err err) {
        if (isNodeTooOld(err)) {
            return -1;
        }
        if (err.code().mayRetry() || err.code() == ErrorCode.UNKNOWN) {
            return PATIENCE_NANOS;
        }
        return err.code() == ErrorCode.NO_SEGMENT ? NEW_SEGMENT_NANOS : -1;
    }
}
