package io.walrus.node.storage.remote;

import io.walrus.internal.store.StoreException;
import io.walrus.node.task.Failures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Counts and times a node's requests to the object store, and keeps the latest fault of each kind.
 * The lock guards all fields, and is never held during a request.
 */
final class StoreWatch {
    private static final long SLOW_SECONDS = 10;

    /** A store can refuse one kind of request while it serves the others. */
    enum Access {
        READ,
        WRITE,
        DELETE
    }

    interface Request<T> {
        T send() throws IOException;
    }

    /** The calls that wait for a thread, and the time since which none of them has got one. */
    private record Backlog(int calls, long sinceNanos) {}

    private final Map<RemoteStore.Lane, Backlog> backlogs = new EnumMap<>(RemoteStore.Lane.class);
    private final Map<Access, String> faults = new EnumMap<>(Access.class);

    /** When each request in flight began. There is at most one for each thread. */
    private final List<Long> startNanos = new ArrayList<>();

    private LongSupplier clockNanos = () -> 0;
    private Runnable onFault = () -> {};
    private long requests;
    private long errors;
    private long endedNanos;

    /** Whether the latest request to end has failed after a long wait. */
    private boolean hasTimedOut;

    private String seenMarker = "";

    synchronized void start(LongSupplier clock, Runnable listener) {
        clockNanos = clock;
        endedNanos = clock.getAsLong();
        onFault = listener;
    }

    synchronized void queued(RemoteStore.Lane lane) {
        backlogs.merge(
                lane,
                new Backlog(1, clockNanos.getAsLong()),
                (old, one) -> new Backlog(old.calls() + 1, old.sinceNanos()));
    }

    synchronized void dequeued(RemoteStore.Lane lane) {
        backlogs.computeIfPresent(
                lane,
                (same, old) ->
                        old.calls() == 1
                                ? null
                                : new Backlog(old.calls() - 1, clockNanos.getAsLong()));
    }

    /** Sends a request whose success ends the fault of its kind. */
    <T> T request(Access access, Request<T> request) throws IOException {
        return send(access, request, true);
    }

    /** Runs a step whose success proves nothing, because it may only fill a buffer. */
    <T> T step(Access access, Request<T> step) throws IOException {
        return send(access, step, false);
    }

    private <T> T send(Access access, Request<T> request, boolean isWhole) throws IOException {
        long began = begin();
        Optional<String> error = Optional.empty();
        try {
            return request.send();
        } catch (IOException | RuntimeException failure) {
            if (!StoreException.is(StoreException.Kind.NOT_FOUND, failure)
                    && !StoreException.is(StoreException.Kind.EXISTS, failure)) {
                error = Optional.of(Failures.describe(failure));
            }
            throw failure;
        } finally {
            end(access, began, isWhole, error).run();
        }
    }

    private synchronized long begin() {
        long now = clockNanos.getAsLong();
        startNanos.add(now);
        return now;
    }

    /** Returns what has to run outside the lock. */
    private synchronized Runnable end(
            Access access, long began, boolean isWhole, Optional<String> error) {
        startNanos.remove(Long.valueOf(began));
        requests += isWhole || error.isPresent() ? 1 : 0;
        errors += error.isPresent() ? 1 : 0;
        if (isWhole || error.isPresent()) {
            endedNanos = clockNanos.getAsLong();
            hasTimedOut = error.isPresent() && isSlow(began);
        }
        if (error.isPresent() || isSlow(began)) {
            faults.put(access, error.orElse("a request took more than " + SLOW_SECONDS + " s"));
            return onFault;
        }
        if (isWhole) {
            faults.remove(access);
        }
        return () -> {};
    }

    synchronized Optional<String> problem() {
        if ((!startNanos.isEmpty() && isSlow(startNanos.get(0)))
                || backlogs.values().stream().anyMatch(backlog -> isSlow(backlog.sinceNanos()))) {
            return Optional.of("a request has had no answer for more than " + SLOW_SECONDS + " s");
        }
        Optional<String> read = faultOf(Access.READ);
        Optional<String> write = faultOf(Access.WRITE);
        if (write.isEmpty() || write.equals(read)) {
            return read;
        }
        // The marker may be absent only because the store has refused to create it.
        return Optional.of("cannot write: " + write.get() + read.map("; "::concat).orElse(""));
    }

    /** One slow request does not count while others are answered. */
    synchronized boolean isHanging() {
        return hasTimedOut
                || (!startNanos.isEmpty() && isSlow(startNanos.get(0)) && isSlow(endedNanos));
    }

    synchronized Optional<String> faultOf(Access access) {
        return Optional.ofNullable(faults.get(access));
    }

    synchronized void forget(Access access) {
        faults.remove(access);
    }

    synchronized void saw(String marker) {
        seenMarker = marker;
    }

    synchronized boolean hasSeen(String marker) {
        return seenMarker.equals(marker);
    }

    synchronized long requests() {
        return requests;
    }

    synchronized long errors() {
        return errors;
    }

    private boolean isSlow(long began) {
        return clockNanos.getAsLong() - began > TimeUnit.SECONDS.toNanos(SLOW_SECONDS);
    }
}
