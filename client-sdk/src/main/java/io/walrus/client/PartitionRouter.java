package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.TopicName;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives each append the number of its topic's partitions, and keeps the order of the calls while
 * that number is looked up.
 *
 * <p>An append is first sent under the plain name, which is all that a topic with one partition
 * needs. If a node refuses an append because the topic has another number of partitions, or a
 * lookup finds one, the topic's appends are held until those in flight have been answered. They are
 * then sent to their partitions in their original order.
 *
 * <p>Any thread may call this class. Its lock guards the routes, and nothing is sent under it.
 */
final class PartitionRouter {

    /** Sends an append: to its partitions, or under the name as it was given if that is null. */
    interface Append<T> {
        Future<T> send(PartitionCounts.@Nullable Known partitions);
    }

    /** An older count is looked up again before it is used. */
    private static final int STALE_MILLIS = 5 * PartitionCounts.REFRESH_MILLIS;

    /** The answer to an append never arrives here if its caller's Vert.x instance was closed. */
    private static final int DRAIN_MILLIS_MAX = 30_000;

    private static final int HELD_MAX = 65_536;
    private static final long HELD_BYTES_MAX = 64 << 20;

    private record Held<T>(Call<T> call, Context caller, Promise<T> outcome) {
        void complete(AsyncResult<T> result) {
            Contexts.run(caller, () -> outcome.handle(result));
        }
    }

    /**
     * @param number its rank among the appends to its topic
     */
    private record Call<T>(long number, long calledNanos, boolean isBatch, Append<T> append) {}

    /** The state of a topic that has appends in flight, or held ones. */
    private static final class Route {
        /** As the count, it means that the appends in flight are no longer waited for. */
        static final int GIVEN_UP = -1;

        final String topic;
        final NavigableMap<Long, Held<?>> held = new TreeMap<>();
        long heldBytes;
        long nextNumber;
        int inFlight;
        int batchesInFlight;

        /**
         * The number of partitions by which the appends in flight were routed, or 0 after a
         * refusal.
         */
        int count;

        boolean isHolding;
        boolean isReleasing;

        /** Set while the held appends wait for those in flight. */
        long drainTimer = -1;

        Route(String topic) {
            this.topic = topic;
        }

        boolean mayRouteBy(int partitions) {
            return inFlight == 0 || count == partitions;
        }

        void enter(Call<?> call, int partitions) {
            count = partitions;
            inFlight++;
            batchesInFlight += call.isBatch() ? 1 : 0;
        }
    }

    private final Context eventLoop;
    private final PartitionCounts counts;
    private final LongSupplier appendClock;
    private final long recountMillisMax;
    private final Map<String, Route> routes = new HashMap<>();
    private final Set<String> refreshing = ConcurrentHashMap.newKeySet();
    private final Promise<Void> drained = Promise.promise();
    private volatile boolean isClosing;

    PartitionRouter(
            Context eventLoop,
            PartitionCounts counts,
            LongSupplier appendClock,
            long timeoutMillis) {
        // This leaves the appends time for one try, which takes up to half of their timeout.
        this.recountMillisMax = timeoutMillis * 2 / 5;
        this.eventLoop = eventLoop;
        this.counts = counts;
        this.appendClock = appendClock;
    }

    /**
     * @param bytes the size of the append, which counts towards a limit while it is held
     * @param isBatch false for a PUT, which a node can route itself
     */
    <T> Future<T> send(String topic, long bytes, boolean isBatch, Append<T> append) {
        if (TopicName.hasPartition(topic) || drained.future().isComplete()) {
            return append.send(null);
        }
        if (isClosing) {
            return Future.failedFuture(WalrusClientException.closed());
        }
        Context caller = Vertx.currentContext();
        // Held appends wait for earlier answers, which must not wait for a blocked worker thread.
        return caller == null || caller.isEventLoopContext()
                ? route(topic, bytes, isBatch, append)
                : Contexts.on(
                        caller,
                        Contexts.callFrom(eventLoop, () -> route(topic, bytes, isBatch, append)));
    }

    /** Whether a batch for the topic may still be refused, and then be sent again. */
    synchronized boolean mayReroute(String topic) {
        Route route = routes.get(topic);
        return route != null && route.batchesInFlight > 0;
    }

    private <T> Future<T> route(String topic, long bytes, boolean isBatch, Append<T> append) {
        PartitionCounts.Known known = counts.of(topic);
        boolean isUsable = known == null || isUsable(topic, known);
        long calledNanos = appendClock.getAsLong();
        Route route;
        Call<T> call;
        Future<T> held = null;
        synchronized (this) {
            route = routes.computeIfAbsent(topic, Route::new);
            call = new Call<>(route.nextNumber++, calledNanos, isBatch, append);
            if (isUsable && !route.isHolding && route.mayRouteBy(countOf(known))) {
                route.enter(call, countOf(known));
            } else if (route.held.size() >= HELD_MAX || route.heldBytes > HELD_BYTES_MAX) {
                return Future.failedFuture(tooMany(route));
            } else {
                route.heldBytes += bytes;
                held = hold(route, call);
            }
        }
        if (held == null) {
            return sendEntered(route, call, known);
        }
        advance(route);
        return held;
    }

    private static int countOf(PartitionCounts.@Nullable Known known) {
        return known == null ? 1 : known.count();
    }

    /** Refreshes a count in the background, so that a busy topic never waits for it. */
    private boolean isUsable(String topic, PartitionCounts.Known known) {
        long ageMillis = counts.ageMillis(known);
        if (PartitionCounts.REFRESH_MILLIS <= ageMillis
                && ageMillis < STALE_MILLIS
                && refreshing.add(topic)) {
            Contexts.post(
                    eventLoop,
                    () -> counts.lookUp(topic).onComplete(done -> refreshing.remove(topic)));
        }
        return ageMillis < STALE_MILLIS && !counts.isUnsure();
    }

    private <T> Future<T> sendEntered(
            Route route, Call<T> call, PartitionCounts.@Nullable Known known) {
        Future<T> sent;
        try {
            sent = call.append().send(known);
        } catch (RuntimeException thrown) {
            answered(route, call);
            throw thrown;
        }
        return sent.transform(
                answer -> {
                    counts.forgetIfDeleted(route.topic, answer.cause());
                    Future<T> outcome =
                            counts.learnFrom(route.topic, answer.cause())
                                    ? holdRefused(route, call)
                                    : sent;
                    answered(route, call);
                    return outcome;
                });
    }

    private synchronized <T> Future<T> holdRefused(Route route, Call<T> call) {
        route.count = 0;
        return hold(route, call);
    }

    private synchronized <T> Future<T> hold(Route route, Call<T> call) {
        Context caller = Contexts.currentOr(eventLoop);
        var held = new Held<T>(call, caller, Contexts.promise(caller));
        route.held.put(call.number(), held);
        route.isHolding = true;
        return held.outcome().future();
    }

    private void answered(Route route, Call<?> call) {
        synchronized (this) {
            route.batchesInFlight -= call.isBatch() ? 1 : 0;
            if (--route.inFlight > 0 && !route.isHolding) {
                return;
            }
        }
        advance(route);
    }

    private void advance(Route route) {
        synchronized (this) {
            if (route.inFlight > 0 && route.drainTimer != -1) {
                return;
            }
            if (route.isHolding) {
                release(route);
            } else if (route.inFlight == 0) {
                routes.remove(route.topic, route);
            }
        }
        endIfDrained();
    }

    private synchronized void release(Route route) {
        if (route.drainTimer != -1) {
            eventLoop.owner().cancelTimer(route.drainTimer);
            route.drainTimer = -1;
        }
        if (!route.isReleasing) {
            route.isReleasing = true;
            Contexts.post(eventLoop, () -> countAndSend(route));
        }
    }

    /** If the lookup fails or is slow, an older count is better than failing the appends. */
    private void countAndSend(Route route) {
        PartitionCounts.Known last = counts.of(route.topic);
        Future<?> counted =
                last != null && counts.ageMillis(last) < STALE_MILLIS && !counts.isUnsure()
                        ? Future.succeededFuture()
                        : counts.lookUp(
                                route.topic,
                                last == null ? OptionalLong.empty() : firstCalledNanos(route));
        Future<?> awaited =
                last == null ? counted : ContextTimers.within(eventLoop, recountMillisMax, counted);
        awaited.onComplete(
                answer -> {
                    PartitionCounts.Known known = counts.of(route.topic);
                    sendHeld(route, known, known == null ? counted.cause() : null);
                });
    }

    private synchronized OptionalLong firstCalledNanos(Route route) {
        return route.held.values().stream()
                .mapToLong(held -> held.call().calledNanos())
                .findFirst();
    }

    private void sendHeld(
            Route route, PartitionCounts.@Nullable Known known, @Nullable Throwable failure) {
        int count = countOf(known);
        for (Held<?> next = enterFirstHeld(route, count);
                next != null;
                next = enterHeld(route, count)) {
            sendHeld(route, next, known, failure);
        }
        advance(route);
    }

    private <T> void sendHeld(
            Route route,
            Held<T> held,
            PartitionCounts.@Nullable Known known,
            @Nullable Throwable failure) {
        if (failure != null) {
            held.complete(Future.failedFuture(failure));
            answered(route, held.call());
            return;
        }
        try {
            sendEntered(route, held.call(), known).onComplete(held::complete);
        } catch (RuntimeException thrown) {
            held.complete(Future.failedFuture(thrown));
        }
    }

    private synchronized @Nullable Held<?> enterFirstHeld(Route route, int count) {
        if (route.inFlight == 0 || route.count == Route.GIVEN_UP) {
            route.count = count;
        }
        return enterHeld(route, count);
    }

    /**
     * New appends queue behind the held ones until the last of those has been sent. Appends in
     * flight that were routed by another number may still be refused, so the held ones wait for
     * those.
     */
    private synchronized @Nullable Held<?> enterHeld(Route route, int count) {
        if (!route.held.isEmpty() && route.count == count) {
            Held<?> next = route.held.pollFirstEntry().getValue();
            route.enter(next.call(), count);
            return next;
        }
        route.isReleasing = false;
        route.isHolding = !route.held.isEmpty();
        if (!route.isHolding) {
            route.heldBytes = 0;
        } else if (route.inFlight > 0) {
            route.drainTimer =
                    ContextTimers.after(eventLoop, DRAIN_MILLIS_MAX, () -> stopDraining(route));
        }
        return null;
    }

    private synchronized void stopDraining(Route route) {
        route.count = Route.GIVEN_UP;
        release(route);
    }

    /** Rejects new appends, and completes when no earlier one can be sent again. */
    Future<Void> close() {
        isClosing = true;
        endIfDrained();
        if (!drained.future().isComplete()) {
            long timer = ContextTimers.after(eventLoop, DRAIN_MILLIS_MAX, drained::tryComplete);
            drained.future().onComplete(done -> eventLoop.owner().cancelTimer(timer));
        }
        return drained.future();
    }

    private void endIfDrained() {
        if (isClosing && isIdle()) {
            drained.tryComplete();
        }
    }

    private synchronized boolean isIdle() {
        return routes.isEmpty();
    }

    private static WalrusClientException tooMany(Route route) {
        return WalrusClientException.notSent(
                Kind.OVERLOADED,
                "%,d appends are already waiting for the number of partitions of %s; wait for some to complete before sending more"
                        .formatted(route.held.size(), route.topic),
                null);
    }
}
