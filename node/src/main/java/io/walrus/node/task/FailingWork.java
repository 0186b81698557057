package io.walrus.node.task;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The background work whose latest attempt has failed or hangs, which health reports under one
 * code. Other work of the same job may well succeed meanwhile, so a failure ends only when the same
 * work succeeds or is no longer wanted.
 *
 * <p>Thread-safe. Callers must hold no lock, because the methods ask whether work is still needed.
 */
public final class FailingWork {

    /**
     * One failure is enough for health, and work that is left out reports again when it retries.
     */
    private static final int FAILURES_MAX = 256;

    /** Most failures are normal for a while, as during an election. */
    private static final long PATIENCE_MILLIS = 60_000;

    /**
     * Identifies a piece of work across its attempts.
     *
     * @param action the same for all work of a job, such as "uploading"
     * @param subject what it acts on, such as "segment 3 of orders"
     * @param partition the stored name of the partition that the subject reveals, or empty
     */
    public record Work(String action, String subject, String partition) {}

    public record Failure(Work work, String cause) {
        public String message() {
            return "%s %s has failed: %s".formatted(work.action(), work.subject(), cause);
        }
    }

    private record Entry(
            Failure failure, long sinceMillis, boolean isReported, BooleanSupplier isWanted) {}

    /** An attempt that has not ended. Each job runs only a few at a time. */
    interface Running {
        /** Returns a failure if the attempt has made no progress for this long. */
        Optional<Failure> failureAfter(long idleMillis);
    }

    private final Set<Running> running = ConcurrentHashMap.newKeySet();
    private final Map<Work, Entry> entries = new ConcurrentHashMap<>();
    private final Predicate<Throwable> isReportedAtOnce;

    public FailingWork() {
        this(cause -> false);
    }

    public FailingWork(Predicate<Throwable> isReportedAtOnce) {
        this.isReportedAtOnce = isReportedAtOnce;
    }

    /**
     * Records a failed attempt, and returns whether health reports it.
     *
     * @param cause the unwrapped failure
     * @param nowMillis the time on any monotonic clock, which must be the same for each attempt
     * @param isWanted whether this node still has to do the work. Any thread may call it
     */
    public boolean failed(Work work, Throwable cause, long nowMillis, BooleanSupplier isWanted) {
        if (entries.size() >= FAILURES_MAX && !entries.containsKey(work)) {
            forgetUnwanted();
        }
        forgetIfUnwanted(work);
        Entry old = entries.get(work);
        long sinceMillis = old == null ? nowMillis : old.sinceMillis();
        boolean isReported =
                isReportedAtOnce.test(cause)
                        || (old != null && old.isReported())
                        || nowMillis - sinceMillis >= PATIENCE_MILLIS;
        if (old != null || entries.size() < FAILURES_MAX) {
            var failure = new Failure(work, Failures.describe(cause));
            entries.put(work, new Entry(failure, sinceMillis, isReported, isWanted));
        }
        return isReported;
    }

    public void succeeded(Work work) {
        entries.remove(work);
    }

    void forgetIfUnwanted(Work work) {
        Entry entry = entries.get(work);
        if (entry != null && !entry.isWanted().getAsBoolean()) {
            entries.remove(work, entry);
        }
    }

    void began(Running attempt) {
        running.add(attempt);
    }

    void ended(Running attempt) {
        running.remove(attempt);
    }

    /** Unlike {@link #current}, this is cheap enough to follow every attempt. */
    boolean hasAny(String action) {
        return entries.values().stream()
                .filter(entry -> entry.failure().work().action().equals(action))
                .anyMatch(entry -> entry.isReported() && entry.isWanted().getAsBoolean());
    }

    /** Returns the failures in a stable order. */
    public List<Failure> current() {
        forgetUnwanted();
        Stream<Failure> failed =
                entries.values().stream().filter(Entry::isReported).map(Entry::failure);
        Stream<Failure> hanging =
                running.stream().flatMap(one -> one.failureAfter(PATIENCE_MILLIS).stream());
        return Stream.concat(failed, hanging)
                .sorted(Comparator.comparing(Failure::message))
                .toList();
    }

    private void forgetUnwanted() {
        entries.values().removeIf(entry -> !entry.isWanted().getAsBoolean());
    }
}
