package io.walrus.node.operation.append;

import io.walrus.node.routing.AppendListener;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.storage.producer.AppendRequest;
import java.util.ArrayList;
import java.util.List;

/**
 * An append in the queue of its topic.
 *
 * @param number its place in the order of the queue; one number is reserved for each entry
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

    /** One append for each entry. They may end in any order. */
    List<PendingAppend> split() {
        var results = new OrderedResults(count(), listener);
        var singles = new ArrayList<PendingAppend>(count());
        for (int i = 0; i < count(); i++) {
            int index = i;
            singles.add(
                    new PendingAppend(
                            number + i,
                            request.only(i),
                            deadlineNanos,
                            patienceNanos,
                            (one, result) -> results.put(index, result)));
        }
        return singles;
    }

    /** Passes results on in the order of their entries. The lock keeps the calls in that order. */
    private static final class OrderedResults {
        private final AppendResult[] results;
        private final AppendListener listener;
        private int reported;

        OrderedResults(int count, AppendListener listener) {
            this.results = new AppendResult[count];
            this.listener = listener;
        }

        synchronized void put(int index, AppendResult result) {
            results[index] = result;
            while (reported < results.length && results[reported] != null) {
                listener.settled(1, results[reported++]);
            }
        }
    }
}
