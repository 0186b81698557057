package io.walrus.node.append;

import io.walrus.node.storage.AppendRequest;

/**
 * An append in the queue of its topic.
 *
 * @param number its place in the order of the queue
 * @param deadlineNanos until when it may wait for a leader
 * @param patienceNanos how long it may also wait after each append that is stored before it
 */
record PendingAppend(
        long number,
        AppendRequest request,
        long deadlineNanos,
        long patienceNanos,
        AppendListener listener) {

    int count() {
        return request.count();
    }

    PendingAppend without(int done) {
        return done == 0
                ? this
                : new PendingAppend(
                        number, request.without(done), deadlineNanos, patienceNanos, listener);
    }

    void fail(AppendResult.Failed failure) {
        listener.settled(count(), failure);
    }
}
