package io.walrus.node.operation.append;

import io.walrus.node.routing.AppendResult;
import io.walrus.node.storage.producer.InTransaction.Marker;
import io.walrus.node.task.Stages;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The latest markers of one open segment. A new coordinator repeats those whose completion its
 * predecessor has not recorded, and they need no second offset. Thread-safe.
 */
final class RecentMarkers {
    /** An older marker is stored again, which is harmless. */
    private static final int KEPT_MAX = 8;

    private final Map<Marker, CompletableFuture<AppendResult>> appends = new LinkedHashMap<>();

    /**
     * Appends a marker, unless it is in flight or has been acknowledged.
     *
     * @param isUnfinished whether the transaction has records after its last stored marker
     */
    CompletionStage<AppendResult> appendOnce(
            Marker marker, boolean isUnfinished, Supplier<CompletionStage<AppendResult>> append) {
        var result = new CompletableFuture<AppendResult>();
        synchronized (this) {
            CompletableFuture<AppendResult> earlier = appends.get(marker);
            if (earlier != null
                    && !(earlier.isDone()
                            && (isUnfinished || earlier.isCompletedExceptionally()))) {
                return earlier;
            }
            appends.put(marker, result);
            if (appends.size() > KEPT_MAX) {
                appends.remove(appends.keySet().iterator().next());
            }
        }
        Stages.relay(CompletableFuture.completedStage(append).thenCompose(Supplier::get), result);
        return result;
    }
}
