package io.walrus.node.routing.wait;

import io.walrus.metadata.ViewChange;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Ticker;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The requests that wait on this node, by the partitions that they wait for.
 *
 * <p>A waiter is woken by a signal for one of its partitions, by any change of their metadata, and
 * at its deadline. Being woken only means that it should check again. To miss nothing, it registers
 * first and checks afterwards.
 *
 * <p>Any thread may call. The waiters of a partition are woken oldest first, on the thread of the
 * signal and under no lock of this class, and must not block. A signal without waiters costs one
 * lookup.
 */
public final class Waiters implements MaintainedPart {

    /** What a partition can be awaited for. */
    public enum Event {
        /** It has acknowledged new entries. */
        ENTRIES,
        /** It may have a leader that can answer, or a writer that accepts appends. */
        LEADER,

        /** Its interrupted segments may be sealed. Waiting for this hurries their recovery. */
        RECOVERY,
        /** A group that reads it, or whose state it stores, may have entries to hand out. */
        WORK
    }

    private static final System.Logger LOG = System.getLogger(Waiters.class.getName());

    /** Bounds the work of one tick while thousands of requests wait for a failover. */
    static final int RETRIES_PER_TICK_MAX = 2_000;

    /** The longest time for which a waiter outlasts its connection. */
    private static final long ABANDONED_CHECK_MILLIS = 500;

    private record Registration(Event event, String partition, long number) {}

    private final Scheduler scheduler;
    private final AtomicLong numbers = new AtomicLong();
    private final Map<Event, Map<String, NavigableMap<Long, Runnable>>> actions =
            new EnumMap<>(Event.class);
    private final NavigableMap<Long, Runnable> abandonedChecks = new ConcurrentSkipListMap<>();
    private final Queue<Waiter> retries = new ConcurrentLinkedQueue<>();
    private final Ticker retryTicker = new Ticker(this::retrySome);
    private final Ticker abandonedTicker;
    private volatile boolean isStopping;

    public Waiters(Scheduler scheduler) {
        this.scheduler = scheduler;
        this.abandonedTicker =
                Ticker.started(scheduler, ABANDONED_CHECK_MILLIS, this::wakeAbandoned);
        for (Event event : Event.values()) {
            actions.put(event, new ConcurrentHashMap<>());
        }
    }

    /** Returns a waiter that waits for nothing yet. Its owner must cancel it in the end. */
    public Waiter add(Runnable wake) {
        return new Waiter(wake);
    }

    /**
     * Completes when a condition holds, or after a time limit. The condition is checked at each
     * such event of the partitions, and at each change of their metadata.
     */
    public CompletionStage<Void> until(
            Event event, Collection<String> partitions, BooleanSupplier condition, long millisMax) {
        var over = new CompletableFuture<Void>();
        Runnable check =
                () -> {
                    if (condition.getAsBoolean()) {
                        over.complete(null);
                    }
                };
        Waiter waiter = add(() -> over.complete(null));
        partitions.forEach(partition -> waiter.on(event, partition, check));
        waiter.at(scheduler.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millisMax));
        check.run();
        return over.thenRun(waiter::cancel);
    }

    /** Runs an attempt once, when the partition may have a leader or at the next retry. */
    public void retry(String partition, Runnable attempt) {
        new Retried(attempt).start(partition);
    }

    /** Wakes the waiters for an event of a partition. */
    public void signal(Event event, String partition) {
        NavigableMap<Long, Runnable> waiting = byPartition(event).get(partition);
        if (waiting != null) {
            // A copy, since a waiter that registers again must not be woken again.
            new ArrayList<>(waiting.values()).forEach(Waiters::runAlone);
        }
    }

    /** Wakes the waiters for an event of any partition, each of them once. */
    public void signalAll(Event event) {
        var waiting = new LinkedHashSet<Runnable>();
        byPartition(event).values().forEach(some -> waiting.addAll(some.values()));
        waiting.forEach(Waiters::runAlone);
    }

    /** Wakes all waiters for the partitions that may have changed. */
    @Override
    public void onChange(ViewChange change) {
        for (Event event : Event.values()) {
            change.topics()
                    .ifPresentOrElse(
                            some -> some.forEach(partition -> signal(event, partition)),
                            () -> signalAll(event));
        }
    }

    public boolean isAwaited(Event event, String partition) {
        return byPartition(event).containsKey(partition);
    }

    /** A sweep wakes nobody, because nothing has changed. */
    @Override
    public void onSweep(ViewChange topics) {}

    /** Wakes the long polls and the retries, so that they do not delay a shutdown. */
    @Override
    public void stop() {
        isStopping = true;
        signalAll(Event.ENTRIES);
        signalAll(Event.LEADER);
    }

    /** Whether long polls must end instead of waiting. */
    public boolean isStopping() {
        return isStopping;
    }

    /** Runs while any waiter has asked for a {@linkplain Waiter#retrySoon retry}. */
    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.FAST, retryTicker);
    }

    private Map<String, NavigableMap<Long, Runnable>> byPartition(Event event) {
        return Objects.requireNonNull(actions.get(event));
    }

    private boolean retrySome() {
        var due = new ArrayList<Waiter>();
        Waiter next;
        while (due.size() < RETRIES_PER_TICK_MAX && (next = retries.poll()) != null) {
            next.isRetryDue.set(false);
            if (!next.isCancelled) {
                due.add(next);
            }
        }
        due.forEach(waiter -> runAlone(waiter::wake));
        return !retries.isEmpty();
    }

    private boolean wakeAbandoned() {
        abandonedChecks.values().forEach(Waiters::runAlone);
        return !abandonedChecks.isEmpty();
    }

    /** A waiter that throws must not cost the others their signal, or fail its sender. */
    private static void runAlone(Runnable action) {
        try {
            action.run();
        } catch (RuntimeException thrown) {
            LOG.log(System.Logger.Level.ERROR, "a waiting request could not be woken", thrown);
        }
    }

    /** One waiting request. Its lock guards its registrations and its timer. */
    public final class Waiter {
        private final long number = numbers.getAndIncrement();

        /**
         * Dropped at the end, because the queue of retries keeps the waiter until the next tick.
         */
        private volatile Runnable wake;

        private final List<Registration> registrations = new ArrayList<>();
        private final AtomicBoolean isRetryDue = new AtomicBoolean();
        private @Nullable Runnable cancelTimer;
        private volatile boolean isCancelled;

        private Waiter(Runnable wake) {
            this.wake = wake;
        }

        /** Wakes it at each such event of a partition, and each change of its metadata. */
        public Waiter on(Event event, String partition) {
            return on(event, partition, wake);
        }

        /** Likewise, with an action that need not check the waiter's other partitions. */
        public synchronized Waiter on(Event event, String partition, Runnable action) {
            if (!isCancelled) {
                var added = new Registration(event, partition, numbers.getAndIncrement());
                registrations.add(added);
                byPartition(event)
                        .compute(
                                partition,
                                (name, earlier) -> {
                                    NavigableMap<Long, Runnable> all =
                                            earlier == null
                                                    ? new ConcurrentSkipListMap<>()
                                                    : earlier;
                                    all.put(added.number(), action);
                                    return all;
                                });
            }
            return this;
        }

        /** Wakes it once, no sooner than at a deadline. This replaces an earlier deadline. */
        public synchronized Waiter at(long deadlineNanos) {
            cancelTimer();
            if (!isCancelled) {
                long nanos = Math.max(0, deadlineNanos - scheduler.nanoTime());
                long millis = TimeUnit.NANOSECONDS.toMillis(nanos + 999_999);
                cancelTimer = scheduler.scheduleTimeout(millis, this::wake);
            }
            return this;
        }

        /**
         * Wakes it soon after waiting has become pointless in a way that has no signal, such as a
         * closed connection. The condition must only read this node's memory.
         */
        public synchronized Waiter whenAbandoned(BooleanSupplier isAbandoned) {
            if (!isCancelled) {
                abandonedChecks.put(
                        number,
                        () -> {
                            if (isAbandoned.getAsBoolean()) {
                                wake();
                            }
                        });
                abandonedTicker.request();
            }
            return this;
        }

        /** Wakes it once at one of the next ticks, after an attempt that has failed. */
        public void retrySoon() {
            if (isRetryDue.compareAndSet(false, true)) {
                retries.add(this);
                retryTicker.request();
            }
        }

        /**
         * Ends the waiting. A signal that is already under way may still wake it.
         *
         * @return false if it had ended before
         */
        public synchronized boolean cancel() {
            if (isCancelled) {
                return false;
            }
            isCancelled = true;
            cancelTimer();
            abandonedChecks.remove(number);
            registrations.forEach(this::remove);
            registrations.clear();
            wake = () -> {};
            return true;
        }

        public boolean isCancelled() {
            return isCancelled;
        }

        private void remove(Registration registration) {
            byPartition(registration.event())
                    .computeIfPresent(
                            registration.partition(),
                            (name, all) -> {
                                all.remove(registration.number());
                                return all.isEmpty() ? null : all;
                            });
        }

        private void cancelTimer() {
            if (cancelTimer != null) {
                cancelTimer.run();
                cancelTimer = null;
            }
        }

        private void wake() {
            wake.run();
        }
    }

    private final class Retried {
        private final Runnable attempt;
        private final Waiter waiter = new Waiter(this::run);

        Retried(Runnable attempt) {
            this.attempt = attempt;
        }

        void start(String partition) {
            waiter.on(Event.LEADER, partition).on(Event.RECOVERY, partition).retrySoon();
        }

        private void run() {
            if (waiter.cancel()) {
                attempt.run();
            }
        }
    }
}
