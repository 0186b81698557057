package io.walrus.node.segment;

import io.walrus.node.task.SerialTask;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Limits the number of rollovers that run although no client is waiting for them. Thread-safe; the
 * lock guards the queue and is never held while a rollover starts.
 */
final class RolloverQueue {

    /** Enough to share Raft entries and syncs, and few enough to keep each topic's pause short. */
    static final int RUNNING_MAX = 256;

    private final Function<Leadership, CompletionStage<Void>> start;
    private final SerialTask starting = new SerialTask(this::startNext);
    private final Map<String, Set<Leadership>> byTopic = new LinkedHashMap<>();
    private volatile boolean isEmpty = true;
    private int running;

    RolloverQueue(Function<Leadership, CompletionStage<Void>> start) {
        this.start = start;
    }

    void add(Leadership leadership) {
        synchronized (this) {
            byTopic.computeIfAbsent(
                            leadership.segment().topic().name(), name -> new LinkedHashSet<>())
                    .add(leadership);
            isEmpty = false;
        }
        starting.request();
    }

    /** Starts those queued rollovers of a topic that match, whatever the limit. */
    void startNow(String topic, Predicate<Leadership> which) {
        if (!isEmpty) {
            take(topic, which).forEach(this::run);
        }
    }

    private synchronized List<Leadership> take(String topic, Predicate<Leadership> which) {
        Set<Leadership> queued = byTopic.get(topic);
        if (queued == null) {
            return List.of();
        }
        List<Leadership> taken = queued.stream().filter(which).toList();
        taken.forEach(queued::remove);
        if (queued.isEmpty()) {
            byTopic.remove(topic);
            isEmpty = byTopic.isEmpty();
        }
        running += taken.size();
        return taken;
    }

    private synchronized List<Leadership> takeNext() {
        return isEmpty || running >= RUNNING_MAX
                ? List.of()
                : take(byTopic.keySet().iterator().next(), any -> true);
    }

    private CompletionStage<Void> startNext() {
        for (List<Leadership> next = takeNext(); !next.isEmpty(); next = takeNext()) {
            next.forEach(this::run);
        }
        return CompletableFuture.completedStage(null);
    }

    private void run(Leadership leadership) {
        start.apply(leadership)
                .whenComplete(
                        (done, failure) -> {
                            synchronized (this) {
                                running--;
                            }
                            starting.request();
                        });
    }
}
