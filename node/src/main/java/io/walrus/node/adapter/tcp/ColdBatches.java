package io.walrus.node.adapter.tcp;

import io.walrus.internal.CursorOrder;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Request;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The batches of a {@link LocalSession} that have waited for the object store. Once a batch has no
 * other request left, it is set aside, so that later ones can start. Event loop only.
 */
final class ColdBatches {

    private final Map<RequestBatch, Set<Request>> coldRequests = new HashMap<>();

    void add(RequestBatch batch, Request request) {
        coldRequests.computeIfAbsent(batch, first -> new HashSet<>()).add(request);
    }

    /** Forgets a batch that is settled, and returns whether it was cold. */
    boolean remove(RequestBatch batch) {
        return !isEmpty() && coldRequests.remove(batch) != null;
    }

    boolean isEmpty() {
        return coldRequests.isEmpty();
    }

    int countSetAside() {
        return (int)
                coldRequests.entrySet().stream()
                        .filter(cold -> isSetAside(cold.getKey(), cold.getValue()))
                        .count();
    }

    private static boolean isSetAside(RequestBatch batch, Set<Request> cold) {
        return batch.awaitsOnly(request -> cold.contains(request) || sharesCursor(request, cold));
    }

    /** Whether a request must not overtake one of the cold ones. */
    boolean holdsBack(Request request) {
        return coldRequests.values().stream().anyMatch(cold -> sharesCursor(request, cold));
    }

    private static boolean sharesCursor(Request request, Set<Request> others) {
        Optional<Partition> cursor = CursorOrder.cursorOf(request);
        return cursor.isPresent()
                && others.stream().map(CursorOrder::cursorOf).anyMatch(cursor::equals);
    }
}
