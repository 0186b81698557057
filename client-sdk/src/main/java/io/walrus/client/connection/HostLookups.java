package io.walrus.client.connection;

import io.netty.util.NetUtil;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.resolver.NameResolver;
import io.vertx.core.net.SocketAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Resolves host names, and keeps each result for one second. Used on one event loop.
 *
 * <p>The resolver of a Vert.x instance keeps a DNS record for as long as the record allows, and by
 * default never reads the hosts file again. Only the application can change that, so each lookup
 * uses a new resolver with the application's settings. The Raft port, which cannot depend on this
 * module, has a class of the same name.
 */
final class HostLookups {

    private static final long KEEP_MILLIS = 1_000;

    private final Vertx vertx;
    private final Map<String, Future<List<InetAddress>>> recent = new HashMap<>();

    HostLookups(Vertx vertx) {
        this.vertx = vertx;
    }

    /**
     * Returns all addresses of a host. Each keeps the host name, against which TLS verifies the
     * certificate.
     */
    Future<List<SocketAddress>> resolve(SocketAddress address) {
        String host = address.host();
        if (NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host)) {
            return Future.succeededFuture(List.of(address));
        }
        Future<List<InetAddress>> lookup = recent.get(host);
        if (lookup == null) {
            lookup = Future.future(result -> lookUp(host).onComplete(result));
            recent.put(host, lookup);
            lookup.onComplete(done -> forgetSoon(host));
        }
        return lookup.map(ips -> withPort(ips, address.port()));
    }

    /** An ordinary timer would be cancelled with the caller's verticle. */
    private void forgetSoon(String host) {
        ((ContextInternal) vertx.getOrCreateContext())
                .setTimer(KEEP_MILLIS, timer -> recent.remove(host));
    }

    private static List<SocketAddress> withPort(List<InetAddress> ips, int port) {
        return ips.stream()
                .distinct()
                .map(ip -> SocketAddress.inetSocketAddress(new InetSocketAddress(ip, port)))
                .toList();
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
        Promise<List<InetSocketAddress>> found =
                ((VertxInternal) vertx).getOrCreateContext().promise();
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
