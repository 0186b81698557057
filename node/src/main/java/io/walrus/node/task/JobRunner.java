package io.walrus.node.task;

import io.walrus.metadata.ViewChange;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Runs a background job, which is a subclass that implements {@link #concerns} and {@link
 * #takeTurn}. A partition is due when its metadata changes or its deadline passes, and costs
 * nothing in between. Each due partition gets one turn in a round. One whose turn fails is retried
 * after a {@link Backoff}, and is reported to {@link JobOutcomes}. A turn that hangs is reported
 * too, so a long one must show its {@link Progress}.
 *
 * <p>Any thread may call; nothing blocks. One turn runs at a time, so state that only the turns and
 * {@link #forget} use needs no lock.
 */
@SuppressWarnings("this-escape") // The ticker and the serial task only store their callbacks.
public abstract class JobRunner implements MaintainedPart {

    /** As the result of a turn, lets the partition sleep until it changes or is woken. */
    protected static final long NEVER = Long.MAX_VALUE;

    /** Takes the place of the partition in a job that does not work by partitions. */
    protected static final String ALL = "";

    private static final long NEXT_TICK = -1;

    protected final JobOutcomes outcomes;
    protected final DueTopics due = new DueTopics();
    private final Supplier<Backoff> newBackoff;
    private final Ticker ticker = new Ticker(this::tick);
    private final SerialTask turns = new SerialTask(this::takeNextTurn);
    private final AtomicBoolean wantsRound = new AtomicBoolean();
    private final Map<String, Backoff> backoffs = new HashMap<>();
    private final Queue<String> round = new ArrayDeque<>();
    private int roundSize;
    private volatile boolean isPostponed;
    private volatile boolean isStopped;

    protected JobRunner(JobOutcomes outcomes, Supplier<Backoff> newBackoff) {
        this.outcomes = outcomes;
        this.newBackoff = newBackoff;
    }

    /** Returns whether this node may have work for a partition. Any thread may ask. */
    protected abstract boolean concerns(String partition);

    /** Does some work, and returns the milliseconds until the next turn, or {@link #NEVER}. */
    protected abstract CompletionStage<Long> takeTurn(String partition);

    /** Drops the job's state for a partition that no longer concerns this node. */
    protected void forget(String partition) {}

    /** Returns whether a failed turn still matters to this node's health. Any thread may ask. */
    protected boolean isWanted(String partition) {
        return concerns(partition);
    }

    /**
     * Returns the condition under which the turn that has just failed stays reported. It may
     * outlast this node's responsibility, if the metadata shows when another node has done the
     * work.
     */
    protected BooleanSupplier whileUndone(String partition) {
        return () -> isWanted(partition);
    }

    /** Returns for how much longer no partition gets a turn, for example during an outage. */
    protected long pauseMillis() {
        return 0;
    }

    /** The clock of the deadlines. A job that waits for entries to age may use the time of day. */
    protected long nowMillis() {
        return outcomes.monotonicMillis();
    }

    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.SLOW, ticker);
    }

    @Override
    public void onChange(ViewChange change) {
        // A partition that has become irrelevant is woken too, so that it is forgotten.
        boolean hasWoken = change.topics().isEmpty() && due.wakeAll();
        for (String name : change.topics().orElse(change.view().topics().keySet())) {
            if (due.isSleeping(name) || concerns(name)) {
                due.add(name);
                hasWoken = true;
            }
        }
        if (hasWoken) {
            ticker.request();
        }
    }

    /** Begins no further turn, and reports no further failure. */
    @Override
    public void stop() {
        isStopped = true;
    }

    protected final boolean isStopped() {
        return isStopped;
    }

    /** Gives a partition a turn at the next tick, or after its backoff. */
    protected final void wake(String partition) {
        due.add(partition);
        ticker.request();
    }

    /** Starts a round now, or after the current one. The caller must hold no lock. */
    protected final void startRound() {
        wantsRound.set(true);
        turns.request();
    }

    /** Converts a deadline to the result of a turn. One that has passed waits for the next tick. */
    protected final long until(long deadlineMillis) {
        long now = nowMillis();
        return deadlineMillis == NEVER
                ? NEVER
                : deadlineMillis > now ? deadlineMillis - now : NEXT_TICK;
    }

    /** Divides a time among the turns of the current round. The last turn gets none. */
    protected final long shareOfRound(long millis) {
        return round.isEmpty() ? 0 : millis / roundSize;
    }

    protected static CompletionStage<Long> after(long millis) {
        return CompletableFuture.completedStage(millis);
    }

    /**
     * Like {@link #after}, for a turn that has not tried its work, so an earlier failure stands.
     */
    protected final CompletionStage<Long> postpone(long millis) {
        isPostponed = true;
        return after(millis);
    }

    private boolean tick() {
        startRound();
        return false;
    }

    private CompletionStage<?> takeNextTurn() {
        if (round.isEmpty() && wantsRound.getAndSet(false)) {
            round.addAll(due.at(nowMillis()));
            roundSize = round.size();
        }
        long waitMillis =
                isStopped ? NEVER : round.isEmpty() ? until(due.nextMillis()) : pauseMillis();
        if (waitMillis == 0) {
            turns.request();
            return visit(round.remove());
        }
        if (waitMillis != NEVER) {
            ticker.requestAfter(waitMillis);
        }
        return CompletableFuture.completedStage(null);
    }

    private CompletionStage<?> visit(String partition) {
        due.beginCheck(partition);
        if (!concerns(partition)) {
            due.forget(partition);
            backoffs.remove(partition);
            outcomes.forgetIfUnwanted(partition, partition);
            forget(partition);
            return CompletableFuture.completedStage(null);
        }
        Backoff backoff = backoffs.get(partition);
        long waitMillis = backoff == null ? 0 : backoff.remainingMillis();
        return (waitMillis > 0 ? after(waitMillis) : attempt(partition))
                .thenAccept(millis -> schedule(partition, millis));
    }

    private CompletionStage<Long> attempt(String partition) {
        isPostponed = false;
        return outcomes.watch(partition, partition, () -> takeTurn(partition))
                .handle(
                        (millis, failure) ->
                                failure == null
                                        ? ended(partition, millis)
                                        : failed(partition, failure));
    }

    private long ended(String partition, long millis) {
        if (!isPostponed) {
            outcomes.succeeded(partition, partition);
            backoffs.remove(partition);
        }
        return millis;
    }

    private long failed(String partition, Throwable failure) {
        BooleanSupplier isUndone = whileUndone(partition);
        outcomes.failed(partition, partition, () -> !isStopped && isUndone.getAsBoolean(), failure);
        return backoffs.computeIfAbsent(partition, first -> newBackoff.get()).failed();
    }

    private void schedule(String partition, long millis) {
        if (millis > 0) {
            long now = nowMillis();
            due.endCheck(partition, now + Math.min(millis, NEVER - now));
        } else {
            due.add(partition);
        }
        if (millis == 0) {
            wantsRound.set(true);
        }
    }
}
