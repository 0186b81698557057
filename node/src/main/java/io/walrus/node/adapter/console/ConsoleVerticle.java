package io.walrus.node.adapter.console;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.walrus.client.CommandTransport;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.observe.page.HttpReports;
import io.walrus.node.observe.status.ConnectionCounts;
import io.walrus.node.security.access.RequestLogins;
import io.walrus.node.task.MemoryBudget;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Listens for HTTP: metrics, health, the API and the console page.
 *
 * <p>Deploy one instance on an event loop. The deployment fails if the address cannot be listened
 * on. Closing ends all connections, live ones included.
 */
public final class ConsoleVerticle extends VerticleBase {

    private static final long SAMPLE_MILLIS = 1_000;

    /** Closes connections that read no answer; those that send no request are closed before. */
    private static final long IDLE_MILLIS_MORE = 1_000;

    private static final int HEADER_BYTES_MAX = 8 << 10;

    private final ConsoleOptions options;
    private final ServerSSLOptions tls;
    private final HttpReports reports;
    private final ClusterQuery.Source source;
    private final Supplier<Optional<? extends CommandTransport>> transports;
    private final RequestLogins logins;
    private final ConnectionCounts counts;
    private final MemoryBudget unsent;
    private HttpServer server;

    /**
     * @param tls how the port is secured; null: plain HTTP
     * @param transports opens an in-process connection for an action, once the node has started
     * @param logins checks the credentials of requests
     * @param counts counts the connections
     * @param unsent limits the answers that clients have not read yet
     */
    public ConsoleVerticle(
            ConsoleOptions options,
            ServerSSLOptions tls,
            HttpReports reports,
            ClusterQuery.Source source,
            Supplier<Optional<? extends CommandTransport>> transports,
            RequestLogins logins,
            ConnectionCounts counts,
            MemoryBudget unsent) {
        this.unsent = unsent;
        this.logins = logins;
        this.counts = counts;
        this.options = options;
        this.tls = tls;
        this.reports = reports;
        this.source = source;
        this.transports = transports;
    }

    @Override
    public Future<?> start() {
        var live = new LiveFeed(vertx, reports);
        var browse = new Browse(source);
        ClusterQuery.Factory queries = reports.queries(source, ClusterQuery.WAIT_MILLIS);
        var requests =
                new HttpRequests(
                        vertx,
                        options,
                        reports,
                        browse,
                        new ClusterApi(context, reports, queries),
                        new ActionApi(vertx, options, reports, transports),
                        live,
                        new Page(),
                        logins);
        vertx.setPeriodic(
                SAMPLE_MILLIS,
                tick -> {
                    reports.sample();
                    live.tell();
                });
        reports.sample();
        server = vertx.createHttpServer(serverOptions());
        var connections = new HttpConnections(vertx, options, counts);
        return server.connectionHandler(connections::opened)
                .exceptionHandler(logins::onConnectionFailure)
                .requestHandler(
                        request ->
                                requests.answer(request, connections.isAdmitted(request), unsent))
                .listen();
    }

    private HttpServerOptions serverOptions() {
        var http =
                new HttpServerOptions()
                        .setHost(options.host())
                        .setPort(options.port())
                        .setIdleTimeout(Math.toIntExact(options.requestMillis() + IDLE_MILLIS_MORE))
                        .setIdleTimeoutUnit(TimeUnit.MILLISECONDS)
                        .setMaxHeaderSize(HEADER_BYTES_MAX)
                        .setCompressionSupported(false)
                        // Else Vert.x reports a connection only after its first bytes, and no limit
                        // covers it.
                        .setHttp2ClearTextEnabled(false);
        if (tls != null) {
            // HTTP/1.1 only, with and without TLS.
            http.setUseAlpn(false)
                    .setSsl(true)
                    .setKeyCertOptions(tls.getKeyCertOptions())
                    .setTrustOptions(tls.getTrustOptions())
                    .setClientAuth(tls.getClientAuth())
                    .setEnabledSecureTransportProtocols(tls.getEnabledSecureTransportProtocols());
        }
        return http;
    }

    /** Takes other certificates for connections from now on; any thread. */
    public Future<Void> secure(ServerSSLOptions changed) {
        return server.updateSSLOptions(changed).mapEmpty();
    }

    /** The port that is listened on; known once the deployment has succeeded. */
    public int actualPort() {
        return server.actualPort();
    }

    @Override
    public Future<?> stop() {
        return server.close();
    }
}
