package io.walrus.client.common;

import io.vertx.core.Future;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.concurrent.TimeUnit;

/** A connection to a node that may hang: it takes requests and answers none. */
public interface NodeConnection {

    /** A client keeps this many idle connections for long polls, or as many as are in use. */
    int IDLE_MAX = 4;

    /** A request that is this late is a reason to {@link #checkThrottled}. */
    long LATE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Sends a command with half of the usual timeout, so that there is time to send it again on
     * another connection. The future never completes before this method returns, even if the
     * command is refused at once. A caller that retries therefore cannot keep the event loop.
     */
    Future<Reply> sendTry(Command command);

    /**
     * Closes the connection if requests are in flight and no answer has come for so long; they fail
     * as after a lost connection. On the client's event loop only.
     */
    void closeIfSilent(long millis);

    /**
     * Returns whether a quota is known to delay it, and starts to find out. On its event loop only.
     */
    default boolean checkThrottled() {
        return false;
    }

    /**
     * Returns the size up to which waiting appends should share a request, or 0 if they should not.
     *
     * @param isSeparable whether the cluster can keep their outcomes apart. The connection then
     *     asks for the node's limit, unless it knows it. Otherwise, only compression justifies
     *     joining
     */
    default int joinedBytesMax(boolean isSeparable) {
        return 0;
    }

    /** Refuses new requests, and ends when the pending ones are answered. */
    Future<Void> close();

    /** Closes it although the client stays open, so a request that it refuses may be retried. */
    default void closeAsMoved() {
        close();
    }
}
