package io.walrus.client;

import io.vertx.core.Future;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * What one client remembers so that naming an incarnation costs no extra round trip: the ids of its
 * groups, and whether its server understands the prefix {@code FOR}.
 *
 * <p>Thread-safe. The lock guards the ids.
 */
final class Incarnations {

    /**
     * A server without the prefix or the ids is tried again after this time: it may be upgraded.
     */
    static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final int GROUPS_MAX = 10_000;

    private record Known(Incarnation ids, long sinceNanos) {}

    private final LongSupplier nanoClock;

    /** By the request that returns the ids, least recently used first. */
    private final Map<GroupCommand.State, Known> groups = new LinkedHashMap<>(16, 0.75f, true);

    private volatile long unpinnedUntilNanos;

    Incarnations(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.unpinnedUntilNanos = nanoClock.getAsLong();
    }

    /** Sends a request with the prefix, or without it if the server does not understand that. */
    Future<Reply> send(
            Incarnation ids, Supplier<Future<Reply>> pinned, Supplier<Future<Reply>> unpinned) {
        if (ids.isAny() || unpinnedUntilNanos - nanoClock.getAsLong() > 0) {
            return unpinned.get();
        }
        return pinned.get()
                .compose(
                        reply ->
                                isNoCommand(reply)
                                        ? unpinned.get().map(this::noteFallback)
                                        : Future.succeededFuture(reply));
    }

    /** If the request fails in the same way without the prefix, it is the verb that is unknown. */
    private Reply noteFallback(Reply reply) {
        if (!isNoCommand(reply)) {
            unpinnedUntilNanos = nanoClock.getAsLong() + RECHECK_NANOS;
        }
        return reply;
    }

    private static boolean isNoCommand(Reply reply) {
        return reply instanceof Reply.Err err && err.code() == ErrorCode.NO_COMMAND;
    }

    /** The ids that the group had last; empty if they must be requested. */
    synchronized Optional<Incarnation> of(GroupCommand.State group) {
        return Optional.ofNullable(groups.get(group))
                .filter(
                        known ->
                                !known.ids().isAny()
                                        || nanoClock.getAsLong() - known.sinceNanos()
                                                < RECHECK_NANOS)
                .map(Known::ids);
    }

    synchronized void remember(GroupCommand.State group, Incarnation ids) {
        groups.put(group, new Known(ids, nanoClock.getAsLong()));
        if (groups.size() > GROUPS_MAX) {
            groups.remove(groups.keySet().iterator().next());
        }
    }

    synchronized void forget(GroupCommand.State group, Incarnation deleted) {
        if (of(group).filter(deleted::equals).isPresent()) {
            groups.remove(group);
        }
    }
}
