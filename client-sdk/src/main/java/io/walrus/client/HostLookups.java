package io.walrus.client;

import io.netty.util.NetUtil;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.resolver.NameResolver;
import io.vertx.core.net.SocketAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Resolves host names, and keeps each result for one second. It also remembers which addresses of a
 * name to try first. Used on one event loop.
 *
 * <p>The resolver of a Vert.x instance keeps a DNS record for as long as the record allows, and by
 * default never reads the hosts file again. Only the application can change that, so each lookup
 * uses a new resolver with the application's settings. The Raft port, which cannot depend on this
 * module, has a class of the same name.
 */
final class HostLookups {

    private static final long KEEP_MILLIS = 1_000;
    private static final int RANKS_MAX = 1_000;

    private final Vertx vertx;
    private final Map<String, Future<List<InetAddress>>> recent = new HashMap<>();

    /** Lower ranks are tried first, and the default is 0. */
    private final Map<String, Long> ranks = new HashMap<>();

    private long rankChanges;
    private @Nullable SocketAddress only;

    HostLookups(Vertx vertx) {
        this.vertx = vertx;
    }

    /**
     * Returns all addresses of a host, in the order in which to try them. Each keeps the host name,
     * against which TLS verifies the certificate.
     */
    Future<List<SocketAddress>> resolve(SocketAddress address) {
        if (only != null) {
            return Future.succeededFuture(List.of(only));
        }
        String host = address.host();
        if (NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host)) {
            return Future.succeededFuture(List.of(address));
        }
        Future<List<InetAddress>> lookup = recent.get(host);
        if (lookup == null) {
            lookup = Future.future(result -> lookUp(host).onComplete(result));
            recent.put(host, lookup);
            lookup.onComplete(done -> vertx.setTimer(KEEP_MILLIS, timer -> recent.remove(host)));
        }
        return lookup.map(ips -> ranked(ips, address.port()));
    }

    /** Returns lookups that give only this address for its name. */
    HostLookups only(SocketAddress resolved) {
        var fixed = new HostLookups(vertx);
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

    private List<SocketAddress> ranked(List<InetAddress> ips, int port) {
        return ips.stream()
                .distinct()
                .map(ip -> SocketAddress.inetSocketAddress(new InetSocketAddress(ip, port)))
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

    private Future<List<InetAddress>> lookUp(String host) {
        NameResolver shared = ((VertxInternal) vertx).nameResolver();
        NameResolver fresh;
        try {
            // The type of the first parameter differs between releases of Vert.x 5.
            fresh =
                    (NameResolver)
                            NameResolver.class.getConstructors()[0].newInstance(
                                    vertx, shared.options());
        } catch (ReflectiveOperationException | IllegalArgumentException unavailable) {
            return resolveAll(shared, host);
        }
        // NameResolver.close() would leave a listener on the event loop for every lookup.
        return resolveAll(fresh, host).andThen(done -> fresh.nettyAddressResolverGroup().close());
    }

    /** Vert.x 5.0 lacks the overload that returns a future. */
    private Future<List<InetAddress>> resolveAll(NameResolver resolver, String host) {
        Promise<List<InetSocketAddress>> found = Contexts.promise(vertx.getOrCreateContext());
        resolver.resolveAll(host, found::handle);
        return found.future().compose(all -> named(host, all));
    }

    /** A resolver may return the name with a search domain appended. */
    private static Future<List<InetAddress>> named(String host, List<InetSocketAddress> found) {
        try {
            var ips = new ArrayList<InetAddress>();
            for (InetSocketAddress one : found) {
                ips.add(InetAddress.getByAddress(host, one.getAddress().getAddress()));
            }
            return Future.succeededFuture(ips);
        } catch (UnknownHostException malformed) {
            return Future.failedFuture(malformed);
        }
    }
}
