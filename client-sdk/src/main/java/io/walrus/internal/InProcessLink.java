package io.walrus.internal;

import io.vertx.core.Future;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.function.Supplier;

/** What a transport to a node in the same process offers, so that its client can resend appends. */
public interface InProcessLink {

    /** Returns the maximum number of unanswered requests that the node accepts. */
    int requestsMax();

    /** Returns the maximum total size of those requests, in bytes. */
    long bytesMax();

    /** Sets the action that a stopping node runs and waits for before it closes this link. */
    void beforeStop(Supplier<Future<Void>> action);

    /** Returns the refusal of an entry of this size, if no request could hold it. */
    default Optional<Reply.Err> refusalOfEntry(long bytes) {
        return Optional.empty();
    }
}
