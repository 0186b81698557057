package io.walrus.metadata.raft.transport;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.SocketAddress;
import io.walrus.metadata.FeatureLevel;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The metadata port: one server on one address, and one connection to each other member.
 *
 * <p>Any thread; nothing blocks. Requests are handled, and answers completed, on the given
 * executor.
 */
public final class MemberPort {
    private static final System.Logger LOG = System.getLogger(MemberPort.class.getName());
    private static final long HELLO_TIMEOUT_MILLIS = 2_000;
    private static final int SESSIONS_MAX = 256;
    private static final long ABANDONED_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final PortLoop loop;

    private final MemberPolicy policy;
    private final PortSecurity security;
    private final ScheduledExecutorService timer;
    private final Executor work;
    private final long connectTimeoutMillis;

    private final NetServer server;
    private final NetClient client;
    private final HostLookups hosts;
    private final SecureRandom random = new SecureRandom();
    private final Map<String, Consumer<IncomingCall>> handlers = new ConcurrentHashMap<>();
    private final Set<String> onEventLoop = ConcurrentHashMap.newKeySet();
    private final Map<String, PeerConnection> links = new ConcurrentHashMap<>();
    private final Set<PortSession> sessions = ConcurrentHashMap.newKeySet();
    private final List<Consumer<String>> openListeners = new CopyOnWriteArrayList<>();
    private volatile boolean closed;
    private volatile Optional<ServerSSLOptions> certificates;

    public MemberPort(
            Vertx vertx,
            MemberPolicy policy,
            PortSecurity security,
            ScheduledExecutorService timer,
            Executor work,
            int connectTimeoutMillis) {
        this.policy = policy;
        this.security = security;
        this.certificates = currentCertificates();
        this.timer = timer;
        this.work = work;
        this.connectTimeoutMillis = connectTimeoutMillis;
        this.loop = new PortLoop(vertx);
        this.hosts = new HostLookups(vertx);
        this.server =
                vertx.createNetServer(
                        new NetServerOptions().setTcpNoDelay(true).setReuseAddress(true));
        this.client =
                loop.open(
                        () ->
                                vertx.createNetClient(
                                        new NetClientOptions()
                                                .setTcpNoDelay(true)
                                                .setConnectTimeout(connectTimeoutMillis)));
        server.connectHandler(this::accept);
    }

    /** Binds the server to that address and no other; the port it got. */
    public Future<Integer> listen(String host, int port) {
        return loop.open(() -> server.listen(port, host)).map(NetServer::actualPort);
    }

    /** Says who handles the requests of that name, on the port's executor. */
    public void handle(String name, Consumer<IncomingCall> handler) {
        handlers.put(name, handler);
    }

    /** The same for a handler that never blocks, which saves waking a thread. */
    public void handleOnEventLoop(String name, Consumer<IncomingCall> handler) {
        onEventLoop.add(name);
        handle(name, handler);
    }

    /**
     * Hears what the Raft group calls whoever a connection was opened to from here, on the port's
     * executor.
     */
    void onOpen(Consumer<String> listener) {
        openListeners.add(listener);
    }

    /** Whether a call to that address has a chance; starts connecting if need be. */
    public boolean isUsable(String address) {
        return !closed && link(address).isUsable(Callee.ANYBODY);
    }

    /** The same for a member by its name, wherever it is. */
    boolean isMemberUsable(String raftName) {
        Callee callee = new Callee(raftName, FeatureLevel.FIRST);
        return !closed && link(policy.addressOf(raftName)).isUsable(callee);
    }

    /** Returns whether an encrypted connection to that address is open, and connects if none is. */
    public boolean isEncrypted(String address) {
        return isUsable(address) && link(address).isEncrypted();
    }

    /**
     * Sends a request to whoever is at that address, {@code host:port}; the answer, or a {@link
     * PortException}.
     */
    public CompletableFuture<PortFrame> call(
            String address, String name, byte[] body, long timeoutMillis) {
        return call(address, Callee.ANYBODY, name, body, timeoutMillis);
    }

    /** The same to a member by its name, wherever it is. */
    public CompletableFuture<PortFrame> callMember(
            String raftName, String name, byte[] body, long timeoutMillis) {
        return callMember(new Callee(raftName, FeatureLevel.FIRST), name, body, timeoutMillis);
    }

    /** The same if it understands what is said. */
    public CompletableFuture<PortFrame> callMember(
            Callee callee, String name, byte[] body, long timeoutMillis) {
        return call(policy.addressOf(callee.raftName()), callee, name, body, timeoutMillis);
    }

    /** Sends a request to that address, if it is that member who is there. */
    public CompletableFuture<PortFrame> call(
            String address, Callee callee, String name, byte[] body, long timeoutMillis) {
        if (closed) {
            return CompletableFuture.failedFuture(
                    new PortException(PortException.Kind.NOT_SENT, "this member is stopped"));
        }
        try {
            return link(address).call(callee, name, body, timeoutMillis);
        } catch (IllegalArgumentException | RejectedExecutionException e) {
            return CompletableFuture.failedFuture(
                    new PortException(PortException.Kind.NOT_SENT, String.valueOf(e.getMessage())));
        }
    }

    MemberPolicy policy() {
        return policy;
    }

    /** Breaks the connection to that member; the next call opens it again. */
    void resetMember(String raftName, String why) {
        PeerConnection link = links.get(policy.addressOf(raftName));
        if (link != null) {
            link.reset(why);
        }
    }

    /**
     * Says hello again to everybody with the next call: others judge this member by what it said
     * when the connection was opened.
     */
    public void selfChanged() {
        links.values().forEach(link -> link.reset("this member is repeating its handshake"));
    }

    /** Whether somebody has connected here and has not said yet who he is. */
    public boolean isGreeting() {
        return sessions.stream().anyMatch(session -> !session.isGreeted());
    }

    /**
     * If this member uses TLS, connects to the given members, so that a certificate problem shows
     * before an election needs the connection. Plain connections are opened again after the
     * certificates have changed. Call it about once a second, from one thread.
     */
    public void checkTls(Supplier<List<String>> raftNames) {
        if (security.tls().isEmpty()) {
            return;
        }
        Optional<ServerSSLOptions> current = currentCertificates();
        if (!current.equals(certificates)) {
            certificates = current;
            links.values().forEach(PeerConnection::resetIfPlain);
            sessions.forEach(PortSession::closeIfPlain);
        }
        raftNames.get().forEach(this::isMemberUsable);
    }

    private Optional<ServerSSLOptions> currentCertificates() {
        return security.tls().map(tls -> tls.server().get());
    }

    /**
     * Returns, for each connected node, whether all connections with it are encrypted. The map is
     * empty if this member does not use TLS.
     */
    public SortedMap<Integer, Boolean> encryptionByNode() {
        SortedMap<Integer, Boolean> byNode = new TreeMap<>();
        if (security.tls().isPresent()) {
            BiConsumer<Integer, Boolean> add =
                    (nodeId, isEncrypted) -> byNode.merge(nodeId, isEncrypted, Boolean::logicalAnd);
            links.values().forEach(link -> link.describe(add));
            sessions.forEach(session -> session.describe(add));
        }
        return byNode;
    }

    /** Closes server and connections; completes when the port is free again. */
    public Future<Void> close() {
        closed = true;
        links.values().forEach(PeerConnection::close);
        sessions.forEach(PortSession::close);
        // NetClient.close() returns null if Vert.x has closed and it was garbage collected.
        return server.close()
                .eventually(
                        () -> Objects.requireNonNullElse(client.close(), Future.succeededFuture()))
                .onComplete(done -> loop.close());
    }

    /** Each new address drops the abandoned ones, so members that keep moving leave none behind. */
    private PeerConnection link(String address) {
        if (!links.containsKey(address)) {
            links.values().removeIf(link -> link.closeIfAbandoned(ABANDONED_NANOS));
        }
        return links.computeIfAbsent(address, this::newLink);
    }

    private PeerConnection newLink(String address) {
        return new PeerConnection(
                HostPort.parse(address),
                this::connect,
                policy,
                security,
                this::challenge,
                timer,
                this::answer,
                connectTimeoutMillis,
                raftName -> openListeners.forEach(listener -> listener.accept(raftName)));
    }

    /**
     * On a context, because who connects from a thread of his own may be told late: what the other
     * side says first has been read by then, and nobody heard it. A client that was closed
     * meanwhile throws, and who waits for the connection shall hear that.
     */
    void connect(int port, String host, Handler<AsyncResult<NetSocket>> opened) {
        loop.context()
                .runOnContext(
                        now ->
                                hosts.resolve(SocketAddress.inetSocketAddress(port, host))
                                        .map(all -> all.get(0))
                                        .compose(client::connect)
                                        .onSuccess(KeepAlive::enable)
                                        .onComplete(opened));
    }

    private void accept(NetSocket socket) {
        if (closed || sessions.size() >= SESSIONS_MAX) {
            socket.close();
            return;
        }
        KeepAlive.enable(socket);
        PortSession session =
                new PortSession(socket, policy, security, challenge(), this::dispatch);
        sessions.add(session);
        socket.closeHandler(gone -> sessions.remove(session));
        session.start();
        timer.schedule(() -> helloTimedOut(session), HELLO_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void helloTimedOut(PortSession session) {
        if (session.hasStartedTls()) {
            timer.schedule(
                    () -> dismissIfSilent(session),
                    PortSecurity.TLS_HANDSHAKE_MILLIS,
                    TimeUnit.MILLISECONDS);
        } else {
            dismissIfSilent(session);
        }
    }

    private static void dismissIfSilent(PortSession session) {
        if (!session.isGreeted()) {
            session.close();
        }
    }

    private void dispatch(IncomingCall call) {
        Consumer<IncomingCall> handler = handlers.get(call.name());
        if (handler == null) {
            call.fail("this member has no handler for " + call.name());
            return;
        }
        if (onEventLoop.contains(call.name())) {
            run(handler, call);
            return;
        }
        try {
            work.execute(() -> run(handler, call));
        } catch (RejectedExecutionException e) {
            call.fail("this member is stopping or overloaded");
        }
    }

    private static void run(Consumer<IncomingCall> handler, IncomingCall call) {
        try {
            handler.accept(call);
        } catch (RuntimeException | AssertionError e) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "handling " + call.name() + " from " + call.remote() + " failed",
                    e);
            call.fail("failed: " + e);
        }
    }

    private void answer(Runnable task) {
        try {
            work.execute(task);
        } catch (RejectedExecutionException e) {
            task.run();
        }
    }

    private String challenge() {
        byte[] bytes = new byte[24];
        random.nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }
}
