package io.walrus.node.replica;

import io.walrus.node.task.Retry;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Ticker;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Repeats requests to other nodes until they succeed or are no longer needed. A refused request is
 * repeated after a pause of its own. While a node does not answer at all, its requests wait
 * together and only one at a time is sent, so the cost of a dead node does not depend on the number
 * of segments.
 *
 * <p>Thread-safe; the lock guards the outages.
 */
final class RetriedRequests {

    private static final long PROBE_MILLIS = 50;
    private static final long PAUSE_MILLIS_MIN = 20;
    private static final long PAUSE_MILLIS_MAX = 200;

    private final class Call {
        private final int node;
        private final Supplier<CompletionStage<Reply>> attempt;
        private final BooleanSupplier isOver;
        private final Consumer<Throwable> failed;
        private final CompletableFuture<Reply> result = new CompletableFuture<>();
        private volatile long pauseMillis = retry.firstPauseMillis();

        Call(
                int node,
                Supplier<CompletionStage<Reply>> attempt,
                BooleanSupplier isOver,
                Consumer<Throwable> failed) {
            this.node = node;
            this.attempt = attempt;
            this.isOver = isOver;
            this.failed = failed;
        }
    }

    /** The requests to a node that did not answer the last one. */
    private static final class Outage {
        private final Throwable cause;
        private final Set<Call> waiting = new LinkedHashSet<>();
        private @Nullable Call probe;

        Outage(Throwable cause) {
            this.cause = cause;
        }
    }

    private final Retry retry;
    private final Ticker ticker;
    private final Map<Integer, Outage> outages = new TreeMap<>();

    RetriedRequests(Scheduler scheduler) {
        this.retry = new Retry(scheduler, PAUSE_MILLIS_MIN, PAUSE_MILLIS_MAX);
        this.ticker = Ticker.started(scheduler, PROBE_MILLIS, this::tick);
    }

    /** Has the contract of {@link Retry#run}. */
    CompletionStage<Reply> run(
            int node,
            Supplier<CompletionStage<Reply>> attempt,
            BooleanSupplier isOver,
            Consumer<Throwable> failed) {
        var call = new Call(node, attempt, isOver, failed);
        start(call);
        return call.result;
    }

    /** Sends the waiting requests of a node that has answered. */
    void resume(int node) {
        Outage over;
        synchronized (this) {
            over = outages.remove(node);
        }
        if (over != null) {
            over.waiting.forEach(this::start);
        }
    }

    private void start(Call call) {
        if (call.isOver.getAsBoolean()) {
            call.result.cancel(false);
            return;
        }
        Outage outage;
        synchronized (this) {
            outage = outages.get(call.node);
            if (outage != null) {
                outage.waiting.add(call);
            }
        }
        if (outage == null) {
            send(call);
        } else {
            call.failed.accept(outage.cause);
        }
    }

    private void send(Call call) {
        call.attempt.get().whenComplete((reply, failure) -> ended(call, reply, failure));
    }

    private void ended(Call call, @Nullable Reply reply, @Nullable Throwable failure) {
        if (failure != null && !call.isOver.getAsBoolean()) {
            call.failed.accept(failure);
        }
        if (failure != null && ReplicaLinks.isUnanswered(failure)) {
            waitForNode(call, failure);
            return;
        }
        resume(call.node);
        if (failure == null) {
            call.result.complete(reply);
        } else {
            long pauseMillis = call.pauseMillis;
            call.pauseMillis = retry.after(pauseMillis);
            retry.scheduler().schedule(pauseMillis, () -> start(call));
        }
    }

    private void waitForNode(Call call, Throwable failure) {
        synchronized (this) {
            Outage outage = outages.computeIfAbsent(call.node, first -> new Outage(failure));
            outage.waiting.add(call);
            if (call.equals(outage.probe)) {
                outage.probe = null;
            }
        }
        ticker.request();
    }

    /** Cancels the requests that are no longer needed, and tries each node with one of the rest. */
    private boolean tick() {
        for (Call call : waiting()) {
            if (call.isOver.getAsBoolean() && forget(call)) {
                call.result.cancel(false);
            }
        }
        takeProbes().forEach(this::send);
        synchronized (this) {
            return !outages.isEmpty();
        }
    }

    private synchronized List<Call> waiting() {
        var calls = new ArrayList<Call>();
        outages.values().forEach(outage -> calls.addAll(outage.waiting));
        return calls;
    }

    private synchronized boolean forget(Call call) {
        Outage outage = outages.get(call.node);
        return outage != null && outage.waiting.remove(call);
    }

    private synchronized List<Call> takeProbes() {
        outages.values().removeIf(outage -> outage.probe == null && outage.waiting.isEmpty());
        var probes = new ArrayList<Call>();
        for (Outage outage : outages.values()) {
            if (outage.probe == null) {
                Call first = outage.waiting.iterator().next();
                outage.waiting.remove(first);
                outage.probe = first;
                probes.add(first);
            }
        }
        return probes;
    }
}
