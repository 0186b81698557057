package io.walrus.node.adapter.kafka.data;

import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.ClientBacklog;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.operation.append.FlushLinks;
import io.walrus.node.operation.append.FormerLeader;
import io.walrus.node.segment.LeaderPins;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Retry;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Keeps the order of producers without idempotence when they change nodes.
 *
 * <p>Such a producer uses a new leader as soon as it hears of it, which may be minutes after the
 * move, and does not wait for the batches that it has sent to the former one. Nothing identifies it
 * across connections, and librdkafka cannot be paused without an error. So when a connection starts
 * to write to a partition, its batches are held until the other nodes have stored all that their
 * producers had sent by then. Each connection also pins its partitions, here and through {@link
 * FormerLeader} on their leaders, so that the cluster does not move one again before its producers
 * have heard of the last move.
 *
 * <p>There is one instance per node, and any thread may call.
 */
final class ProducerOrder {

    /**
     * A connection has received all that was sent before a flush once it has been found without a
     * backlog this many times. The time that this takes covers the requests on the network.
     */
    private static final int CHECKS = 10;

    private static final long CHECK_MILLIS = 25;

    /** A connection that is never without a backlog is flushed after more than sockets buffer. */
    private static final long BACKLOG_BYTES_MAX = 16 << 20;

    /** After a pause this long, a producer may have used another node in the meantime. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Beyond this many pairs of a connection and a partition, batches are stored at once. */
    private static final int PINS_MAX = 100_000;

    /** How long a stop waits for a connection's backlog. */
    private static final long DISMISS_MILLIS_MAX = 1_000;

    private final KafkaServices services;
    private final Scheduler scheduler;
    private final LeaderPins pins;
    private final FlushLinks flushes;
    private final AtomicInteger pinCount = new AtomicInteger();
    private final Map<ClientBacklog, Connection> connections =
            Collections.synchronizedMap(new LinkedHashMap<>());

    ProducerOrder(KafkaServices services) {
        this.services = services;
        this.scheduler = services.scheduler();
        this.pins = services.plane().leaderPins();
        this.flushes = services.plane().flushLinks();
    }

    /** Starts an append now or later. Call it on the event loop, in the order of arrival. */
    <T> CompletionStage<T> inOrder(
            KafkaRequest request, TopicMetadata partition, Supplier<CompletionStage<T>> append) {
        Connection connection = connections.get(request.backlog());
        if (connection == null) {
            connection = new Connection(request.backlog(), request.eventLoop());
            connections.put(request.backlog(), connection);
            var _ = request.backlog().ended().thenRun(connection::end);
        }
        return connection.inOrder(partition, append);
    }

    /**
     * Closes the producers' connections after the replies to all batches that have started, so that
     * they resend only what was not stored.
     */
    CompletionStage<?> dismissAll() {
        long mark = pins.newMark();
        return Stages.each(List.copyOf(connections.values()), one -> one.dismiss(mark));
    }

    /** Its lock guards its fields and those of its pins, and is not held while a batch starts. */
    private final class Connection {
        private final ClientBacklog backlog;
        private final Executor eventLoop;

        /** By partition id, with the least recently used first. */
        private final Map<Long, Source> sources = new LinkedHashMap<>(4, 0.75f, true);

        /** For a node that the producer may have turned to, and that must overtake nothing. */
        private final Receipt ofAll = new Receipt(true);

        /** For a node that the held batches may be waiting for, and that cannot wait for them. */
        private final Receipt upToHeld = new Receipt(false);

        private int heldCount;
        private boolean isEnded;

        Connection(ClientBacklog backlog, Executor eventLoop) {
            this.backlog = backlog;
            this.eventLoop = eventLoop;
        }

        <T> CompletionStage<T> inOrder(
                TopicMetadata partition, Supplier<CompletionStage<T>> append) {
            Source source;
            boolean isNew;
            synchronized (this) {
                dropExpired();
                source = sources.get(partition.id());
                isNew = source == null && pinCount.get() < PINS_MAX;
                if (isNew) {
                    source = new Source(StoredTopic.of(partition));
                    sources.put(partition.id(), source);
                    pinCount.incrementAndGet();
                    pins.pin(source.partition, source);
                }
            }
            if (isNew) {
                flushes.former().onProducer(partition);
            }
            return source == null ? append.get() : source.inOrder(partition, append);
        }

        private void dropExpired() {
            var oldestFirst = sources.values().iterator();
            while (oldestFirst.hasNext()) {
                Source source = oldestFirst.next();
                if (!source.isIdleFor(FormerLeader.REFRESH_NANOS_MAX)) {
                    return;
                }
                oldestFirst.remove();
                release(source);
            }
        }

        private void release(Source source) {
            pins.release(source.partition, source);
            pinCount.decrementAndGet();
        }

        synchronized void end() {
            isEnded = true;
            sources.values().forEach(this::release);
            sources.clear();
            connections.remove(backlog);
        }

        /** A producer that has just left for the new leader must not have to resend anything. */
        CompletionStage<?> dismiss(long mark) {
            return Retry.every(scheduler, CHECK_MILLIS)
                    .await(() -> hasReceivedAll(mark), DISMISS_MILLIS_MAX)
                    .thenRunAsync(backlog::closeWhenAnswered, eventLoop)
                    .thenCompose(closing -> backlog.ended());
        }

        private synchronized boolean hasReceivedAll(long mark) {
            return ofAll.covers(Math.max(mark, ofAll.wantedMark));
        }

        /** Finds out when the requests that the client had sent before a mark have started. */
        private final class Receipt {
            private final boolean readsPastHeld;
            private long wantedMark;
            private long receivedMark;

            Receipt(boolean readsPastHeld) {
                this.readsPastHeld = readsPastHeld;
            }

            /** The first call for a mark starts the checks. */
            boolean covers(long mark) {
                if (mark > wantedMark) {
                    if (wantedMark == receivedMark) {
                        startChecks(mark);
                    }
                    wantedMark = mark;
                }
                return isEnded || mark <= receivedMark;
            }

            private void startChecks(long mark) {
                eventLoop.execute(
                        () -> checkLater(mark, CHECKS, backlog.startedBytes() + BACKLOG_BYTES_MAX));
            }

            private void checkLater(long mark, int checksLeft, long endBytes) {
                scheduler.schedule(
                        CHECK_MILLIS,
                        () -> eventLoop.execute(() -> check(mark, checksLeft, endBytes)));
            }

            /**
             * Held batches would keep the socket from being read. If two nodes have exchanged
             * partitions, each would then wait for what the other cannot read.
             */
            private void check(long mark, int checksLeft, long endBytes) {
                synchronized (Connection.this) {
                    if (isEnded) {
                        return;
                    }
                    int left = isCaughtUp(endBytes) ? checksLeft - 1 : checksLeft;
                    if (readsPastHeld) {
                        backlog.readAheadTo(left > 0 && heldCount > 0 ? endBytes : 0);
                    }
                    if (left > 0) {
                        checkLater(mark, left, endBytes);
                        return;
                    }
                    receivedMark = mark;
                    sources.values().forEach(source -> source.dueCount = source.arrivedCount);
                    if (wantedMark > mark) {
                        startChecks(wantedMark);
                    }
                }
            }

            private boolean isCaughtUp(long endBytes) {
                return (backlog.hasStartedAll() && backlog.hasReadAll())
                        || backlog.startedBytes() >= endBytes
                        || (heldCount > 0 && !readsPastHeld);
            }
        }

        /** The batches of this connection for one partition. */
        private final class Source implements LeaderPins.Pin {
            private final StoredTopic partition;
            private final long firstMark = pins.newMark();
            private long arrivedCount;
            private long startedCount;
            private long endedCount;

            /** The number of batches that had arrived when the latest flush had received all. */
            private long dueCount;

            /** The highest epoch of the flushes for which batches are held. */
            private long heldEpoch;

            private long endedNanos = scheduler.nanoTime();
            private long lastEpoch;
            private boolean wasLedHere;

            /** Completes when the last batch that is held has started. Event loop only. */
            private CompletionStage<?> lastHeld = CompletableFuture.completedStage(null);

            Source(StoredTopic partition) {
                this.partition = partition;
            }

            <T> CompletionStage<T> inOrder(TopicMetadata now, Supplier<CompletionStage<T>> append) {
                long epoch = flushes.former().lastLedEpoch(now);
                boolean mustFlush;
                boolean isHeld;
                synchronized (Connection.this) {
                    mustFlush = mayFollowOtherNode(now);
                    isHeld = mustFlush || startedCount < arrivedCount;
                    arrivedCount++;
                    heldCount++;
                    heldEpoch = Math.max(heldEpoch, mustFlush ? epoch : 0);
                }
                if (!isHeld) {
                    return start(append);
                }

                CompletionStage<?> flushed =
                        mustFlush
                                ? flushes.flushOthers(partition, epoch)
                                : CompletableFuture.completedStage(null);
                CompletionStage<CompletionStage<T>> started =
                        lastHeld.thenCompose(earlier -> flushed)
                                .handleAsync((done, failure) -> start(append), eventLoop);
                lastHeld = started;
                return started.thenCompose(Function.identity());
            }

            /**
             * Notes the leader, and returns whether the producer may have just come from another
             * node. A node that seems not to lead may merely have older metadata than the producer.
             */
            private boolean mayFollowOtherNode(TopicMetadata now) {
                boolean isLedHere = now.lastSegment().leaderNode() == services.nodeId();
                long epoch = now.lastSegment().epoch();
                boolean hasStayed = wasLedHere && epoch - lastEpoch <= 1;
                wasLedHere = isLedHere;
                lastEpoch = epoch;
                return arrivedCount == 0 || (isLedHere ? !hasStayed : isIdleFor(PAUSE_NANOS));
            }

            private <T> CompletionStage<T> start(Supplier<CompletionStage<T>> append) {
                synchronized (Connection.this) {
                    startedCount++;
                    heldCount--;
                    heldEpoch = startedCount == arrivedCount ? 0 : heldEpoch;
                }
                return CompletableFuture.completedStage(append)
                        .thenCompose(Supplier::get)
                        .whenComplete((outcome, failure) -> onEnded());
            }

            private void onEnded() {
                synchronized (Connection.this) {
                    endedCount++;
                    endedNanos = scheduler.nanoTime();
                }
            }

            private boolean isIdleFor(long nanos) {
                return endedCount == arrivedCount && scheduler.nanoTime() - endedNanos >= nanos;
            }

            /** A move need not wait for a producer, since its batches are forwarded. */
            @Override
            public boolean isBusy(long nowNanos) {
                return false;
            }

            @Override
            public boolean isProducer() {
                synchronized (Connection.this) {
                    return !isIdleFor(FormerLeader.REFRESH_NANOS_MAX);
                }
            }

            @Override
            public boolean flush(long mark, long epoch) {
                synchronized (Connection.this) {
                    if (mark < firstMark || !isProducer()) {
                        return true;
                    }
                    boolean includesHeld = epoch > heldEpoch;
                    long due = includesHeld ? dueCount : Math.min(dueCount, startedCount);
                    return (includesHeld ? ofAll : upToHeld).covers(mark) && endedCount >= due;
                }
            }
        }
    }
}
