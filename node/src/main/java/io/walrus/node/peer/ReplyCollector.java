package io.walrus.node.peer;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.protocol.Reply;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Collects the replies to entries that were sent one by one; completes with the last one. Any
 * thread.
 */
final class ReplyCollector {

    private final Reply[] replies;
    private final AtomicInteger missing;
    private final Promise<ForwardedAppend> whole = Promise.promise();

    ReplyCollector(int size) {
        this.replies = new Reply[size];
        this.missing = new AtomicInteger(size);
    }

    /** Call it once for each entry. */
    void put(int index, Reply reply) {
        replies[index] = reply;
        if (missing.decrementAndGet() == 0) {
            whole.complete(PeerLinks.ofEntries(Arrays.asList(replies)));
        }
    }

    Future<ForwardedAppend> whole() {
        return whole.future();
    }
}
