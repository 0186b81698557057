package io.walrus.node.segment;

import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Scheduler;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The partitions that have share consumers or producers without idempotence on this node. They stay
 * here at rollovers, because these Kafka clients do not change leaders well.
 *
 * <p>Share consumers drop their acknowledgements when they see another leader, so rebalancing moves
 * a partition only while no consumer holds a record. A node that fails, drains or runs out of space
 * still hands it over at once, and one that stops waits only briefly. Producers delay no move, but
 * the next node that they use waits for the batches that they have sent here.
 *
 * <p>Another node can pin a partition here too, while it has producers that may not have heard of
 * the last move. Neither a rollover nor rebalancing moves the partition then, and a drain avoids
 * that node.
 *
 * <p>Thread-safe. The lock guards the pins, the postponed moves and the version, and is never held
 * during a call to a {@link Pin}.
 */
public final class LeaderPins {
    /** One client's use of a partition. */
    public interface Pin {
        /**
         * Returns whether the consumer holds records or may be about to. A false result must stay
         * valid while the partition {@linkplain LeaderPins#isPaused is paused}.
         */
        boolean isBusy(long nowNanos);

        /** Returns whether the client is a producer that may still send batches to this node. */
        default boolean isProducer() {
            return false;
        }

        /**
         * Returns whether the batches that the client had sent when the mark was made have ended.
         * The first call starts to find that out, so call it until it returns true.
         *
         * @param epoch batches that are themselves waiting for a flush count only if that flush has
         *     a lower epoch
         */
        default boolean flush(long mark, long epoch) {
            return true;
        }
    }

    private static final long CHECK_MILLIS = 50;

    /** How long a move waits for acknowledgements, while the other consumers get no records. */
    private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    /** Deliveries resume after this time even if the handover is stuck. */
    private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(15);

    /**
     * With this delay between attempts, a slow consumer costs the others under 8% of their time.
     */
    private static final long RETRY_MILLIS = 60_000;

    private final Map<Long, Set<Pin>> pinsById = new HashMap<>();

    /** For each partition, the mark of each other node's latest renewal. */
    private final Map<Long, Map<Integer, Long>> remotePinsById = new HashMap<>();

    private final Set<Long> postponedIds = new HashSet<>();
    private final Map<Long, Long> pausedNanosById = new ConcurrentHashMap<>();
    private final AtomicLong lastMark = new AtomicLong();
    private long version;
    private volatile boolean isStopping;

    /** Pins a partition until each of its pins has been released. */
    public synchronized void pin(StoredTopic partition, Pin pin) {
        pinsById.computeIfAbsent(partition.id(), id -> new LinkedHashSet<>()).add(pin);
    }

    public synchronized void release(StoredTopic partition, Pin pin) {
        Set<Pin> pins = pinsById.get(partition.id());
        if (pins != null && pins.remove(pin) && pins.isEmpty()) {
            pinsById.remove(partition.id());
            allowMove(partition);
        }
    }

    /** Pins a partition for another node, which must renew that in time. 0 ms release it. */
    public synchronized void pinFor(
            int node, StoredTopic partition, long millis, Scheduler scheduler) {
        long mark = newMark();
        remotePinsById.computeIfAbsent(partition.id(), id -> new HashMap<>()).put(node, mark);
        scheduler.schedule(millis, () -> expire(node, partition, mark));
    }

    private synchronized void expire(int node, StoredTopic partition, long mark) {
        Map<Integer, Long> marks = remotePinsById.get(partition.id());
        if (marks != null && marks.remove(node, mark) && marks.isEmpty()) {
            remotePinsById.remove(partition.id());
            version++;
        }
    }

    public synchronized boolean isPinned(TopicMetadata partition) {
        return pinsById.containsKey(partition.id()) || remotePinsById.containsKey(partition.id());
    }

    /** Returns the other nodes that pin a partition here. */
    synchronized Set<Integer> pinningNodes(TopicMetadata partition) {
        return Set.copyOf(remotePinsById.getOrDefault(partition.id(), Map.of()).keySet());
    }

    public boolean hasProducers(StoredTopic partition) {
        return pinsOf(partition).stream().anyMatch(Pin::isProducer);
    }

    /**
     * Returns whether the partition's consumers have recently been too slow for a move, or another
     * node pins it.
     */
    public synchronized boolean isMovePostponed(TopicMetadata partition) {
        return postponedIds.contains(partition.id()) || remotePinsById.containsKey(partition.id());
    }

    /** Changes whenever a partition becomes free to move. */
    public synchronized long version() {
        return version;
    }

    /**
     * Returns whether share consumers must get no records, because the partition is moving or the
     * node stops.
     */
    public boolean isPaused(StoredTopic partition, long nowNanos) {
        Long pausedNanos = pausedNanosById.get(partition.id());
        return isStopping || (pausedNanos != null && nowNanos - pausedNanos < PAUSE_NANOS_MAX);
    }

    /** Returns a positive number that stands for this moment, and is above all earlier ones. */
    public long newMark() {
        return lastMark.incrementAndGet();
    }

    /** Calls {@link Pin#flush} on all pins of a partition, so that they make progress together. */
    public boolean flush(StoredTopic partition, long mark, long epoch) {
        // A mark from before a restart must not cover later flushes.
        long known = Math.min(mark, lastMark.get());
        boolean isFlushed = true;
        for (Pin pin : pinsOf(partition)) {
            isFlushed &= pin.flush(known, epoch);
        }
        return isFlushed;
    }

    /** Pauses every partition permanently, because the node stops. */
    public void endDeliveries() {
        isStopping = true;
    }

    /** Ends all deliveries, and completes once no consumer holds a record, or at the timeout. */
    public CompletionStage<?> pauseAll(Scheduler scheduler, long millisMax) {
        endDeliveries();
        return awaitIdle(
                this::allPins,
                scheduler,
                scheduler.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millisMax));
    }

    /**
     * Pauses a partition's deliveries, and moves it once no consumer holds a record. If that takes
     * too long, it completes without the move. Calls for one partition must not overlap.
     *
     * @param move completes when this node's metadata shows the next leader
     */
    public CompletionStage<Void> moveWhenIdle(
            StoredTopic partition, Scheduler scheduler, Supplier<CompletionStage<Void>> move) {
        long pausedNanos = scheduler.nanoTime();
        pausedNanosById.put(partition.id(), pausedNanos);
        return awaitIdle(() -> pinsOf(partition), scheduler, pausedNanos + WAIT_NANOS_MAX)
                .thenCompose(isIdle -> isIdle ? move.get() : postponeMove(partition, scheduler))
                .whenComplete((done, failure) -> pausedNanosById.remove(partition.id()));
    }

    private CompletionStage<Boolean> awaitIdle(
            Supplier<List<Pin>> pins, Scheduler scheduler, long deadlineNanos) {
        long nowNanos = scheduler.nanoTime();
        if (nowNanos - deadlineNanos >= 0) {
            return CompletableFuture.completedStage(false);
        }
        if (pins.get().stream().noneMatch(pin -> pin.isBusy(nowNanos))) {
            return CompletableFuture.completedStage(true);
        }
        return scheduler
                .delay(CHECK_MILLIS)
                .thenCompose(waited -> awaitIdle(pins, scheduler, deadlineNanos));
    }

    private synchronized List<Pin> allPins() {
        return pinsById.values().stream().flatMap(Set::stream).toList();
    }

    private synchronized List<Pin> pinsOf(StoredTopic partition) {
        return List.copyOf(pinsById.getOrDefault(partition.id(), Set.of()));
    }

    private synchronized CompletionStage<Void> postponeMove(
            StoredTopic partition, Scheduler scheduler) {
        postponedIds.add(partition.id());
        var _ = scheduler.delay(RETRY_MILLIS).thenRun(() -> allowMove(partition));
        return CompletableFuture.completedStage(null);
    }

    private synchronized void allowMove(StoredTopic partition) {
        if (postponedIds.remove(partition.id())) {
            version++;
        }
    }
}
