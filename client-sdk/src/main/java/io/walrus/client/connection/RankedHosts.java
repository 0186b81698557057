package io.walrus.client.connection;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.SocketAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Remembers which addresses of a name to try first. Used on one event loop. */
final class RankedHosts {

    private static final int RANKS_MAX = 1_000;

    private final HostLookups lookups;

    /** Lower ranks are tried first, and the default is 0. */
    private final Map<String, Long> ranks = new HashMap<>();

    private long rankChanges;
    private @Nullable SocketAddress only;

    RankedHosts(Vertx vertx) {
        this(new HostLookups(vertx));
    }

    private RankedHosts(HostLookups lookups) {
        this.lookups = lookups;
    }

    /** Returns all addresses of a host, in the order in which to try them. */
    Future<List<SocketAddress>> resolve(SocketAddress address) {
        return only != null
                ? Future.succeededFuture(List.of(only))
                : lookups.resolve(address).map(this::ranked);
    }

    /** Returns lookups that give only this address for its name. */
    RankedHosts only(SocketAddress resolved) {
        var fixed = new RankedHosts(lookups);
        fixed.only = resolved;
        return fixed;
    }

    void tryFirst(SocketAddress resolved) {
        rankChanges++;
        setRank(resolved, -rankChanges);
    }

    void tryLast(SocketAddress resolved) {
        setRank(resolved, ++rankChanges);
    }

    private void setRank(SocketAddress resolved, long rank) {
        if (ranks.size() >= RANKS_MAX) {
            ranks.clear();
        }
        ranks.put(keyOf(resolved), rank);
    }

    private List<SocketAddress> ranked(List<SocketAddress> all) {
        return all.stream()
                .sorted(Comparator.comparingLong(one -> ranks.getOrDefault(keyOf(one), 0L)))
                .toList();
    }

    /** Vert.x considers all addresses of one name equal. */
    static String keyOf(SocketAddress resolved) {
        String ip = resolved.hostAddress();
        return ip == null || ip.equals(resolved.host())
                ? resolved.toString()
                : resolved + " (" + ip + ")";
    }
}
