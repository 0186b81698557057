package io.walrus.metadata.raft.transport;

import io.vertx.core.AsyncResult;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.codec.MetadataFormatException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * This member's connection to another one: opened on demand, opened again after it broke, calls in
 * the order they were made.
 *
 * <p>Any thread may call; nothing blocks. One lock guards the state and the pending calls, held for
 * the length of a map access or of handing bytes to the socket. Answers complete on whatever thread
 * brought them, often an event loop: hop before doing anything that takes time.
 */
public final class PeerConnection {
    private static final int PENDING_MAX = 10_000;
    private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Raft's heartbeats time out sooner, but a new connection would not help a slow link. */
    private static final long SILENCE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);

    /** Handshakes are expensive, and a wrong certificate is not replaced quickly. */
    private static final long TLS_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final HostPort address;
    private final Connector connector;
    private final MemberPolicy policy;
    private final PortSecurity security;
    private final TlsNegotiation negotiation;
    private final Supplier<String> challenges;
    private final ScheduledExecutorService timer;
    private final Executor work;
    private final Consumer<String> onOpen;
    private final long connectTimeoutMillis;
    private final MetadataCodec codec = new MetadataCodec();

    private final Object lock = new Object();
    private final AtomicLong callIds = new AtomicLong();
    private final Map<Long, Pending> pending = new HashMap<>();
    private State state = State.IDLE;
    private Attempt attempt;
    private long failedNanos = System.nanoTime();
    private String lastFailure = "";

    private enum State {
        IDLE,
        OPENING,
        OPEN,
        FAILED,
        CLOSED
    }

    /**
     * A call that waits for its answer; its frame waits for the connection while that is opening.
     */
    private record Pending(
            PortFrame frame,
            CompletableFuture<PortFrame> answer,
            ScheduledFuture<?> timeout,
            Attempt attempt,
            Callee callee,
            long calledNanos) {}

    /** How a connection is opened. */
    interface Connector {

        /**
         * Opens one, and tells on the context of the socket before anything was read from it: the
         * other side speaks first.
         */
        void connect(int port, String host, Handler<AsyncResult<NetSocket>> opened);
    }

    /** One attempt at a connection; what belongs to an older one is ignored. */
    private static final class Attempt {
        private final PortFrame.Parser parser = new PortFrame.Parser();
        private final String challenge;
        private String challenged = "";
        private NetSocket socket;

        /** The other side's hello; null until it has been accepted. */
        private volatile Hello hello;

        private volatile boolean hasAskedForTls;

        /** True from the start of the TLS handshake until the first encrypted frame. */
        private boolean isUpgrading;

        private volatile long lastReadNanos = System.nanoTime();

        Attempt(String challenge) {
            this.challenge = challenge;
        }
    }

    PeerConnection(
            HostPort address,
            Connector connector,
            MemberPolicy policy,
            PortSecurity security,
            Supplier<String> challenges,
            ScheduledExecutorService timer,
            Executor work,
            long connectTimeoutMillis,
            Consumer<String> onOpen) {
        this.address = address;
        this.connector = connector;
        this.policy = policy;
        this.security = security;
        this.negotiation = new TlsNegotiation(security, address.toString());
        this.challenges = challenges;
        this.timer = timer;
        this.work = work;
        this.connectTimeoutMillis = connectTimeoutMillis;
        this.onOpen = onOpen;
    }

    /**
     * Whether a call to that member would be sent or wait for a connection that is being opened;
     * false for a moment after a failed attempt, and while somebody else is there.
     */
    boolean isUsable(Callee callee) {
        closeIfMisdirected(callee);
        synchronized (lock) {
            return ensureOpening() && (state != State.OPEN || callee.isNamed(attempt.hello));
        }
    }

    /** Sends a request; the answer, or a {@link PortException}. */
    CompletableFuture<PortFrame> call(Callee callee, String name, byte[] body, long timeoutMillis) {
        CompletableFuture<PortFrame> answer = new CompletableFuture<>();
        closeIfMisdirected(callee);
        synchronized (lock) {
            if (!ensureOpening()) {
                String why = address + " cannot be reached: " + lastFailure;
                return failed(answer, PortException.Kind.NOT_SENT, why);
            }
            if (pending.size() >= PENDING_MAX) {
                return failed(
                        answer,
                        PortException.Kind.NOT_SENT,
                        PENDING_MAX + " calls to " + address + " are waiting for a response");
            }
            if (state == State.OPEN && !isThere(callee, attempt)) {
                return notThere(answer, attempt, callee);
            }
            long id = callIds.incrementAndGet();
            PortFrame frame = new PortFrame(PortFrame.REQUEST, id, name, body);
            ScheduledFuture<?> timeout =
                    timer.schedule(() -> timedOut(id), timeoutMillis, TimeUnit.MILLISECONDS);
            pending.put(
                    id, new Pending(frame, answer, timeout, attempt, callee, System.nanoTime()));
            if (state == State.OPEN) {
                attempt.socket.write(frame.encoded());
            }
        }
        return answer;
    }

    /** Breaks the connection; it opens again with the next call. */
    void reset(String why) {
        Attempt current;
        synchronized (lock) {
            current = attempt;
        }
        if (current != null) {
            broken(current, why);
        }
    }

    /** Reports the node id at the other end and whether TLS is used, if the connection is open. */
    void describe(BiConsumer<Integer, Boolean> report) {
        synchronized (lock) {
            if (state == State.OPEN) {
                report.accept(attempt.hello.nodeId(), attempt.socket.isSsl());
            }
        }
    }

    boolean isEncrypted() {
        synchronized (lock) {
            return state == State.OPEN && attempt.socket.isSsl();
        }
    }

    /** Breaks the connection if it is not encrypted, so that TLS is tried again. */
    void resetIfPlain() {
        Attempt plain;
        synchronized (lock) {
            plain = state == State.OPEN && !attempt.socket.isSsl() ? attempt : null;
        }
        if (plain != null) {
            broken(plain, "the certificates have changed");
        }
    }

    void close() {
        Attempt current;
        synchronized (lock) {
            current = attempt;
            state = State.CLOSED;
        }
        if (current != null) {
            broken(current, "this member is stopping");
        }
    }

    /** Closes this permanently if no connection has been open or opening for that long. */
    boolean closeIfAbandoned(long idleNanos) {
        synchronized (lock) {
            if (attempt == null && System.nanoTime() - failedNanos > idleNanos) {
                state = State.CLOSED;
            }
            return state == State.CLOSED;
        }
    }

    private void closeIfMisdirected(Callee callee) {
        Attempt open;
        synchronized (lock) {
            open = state == State.OPEN ? attempt : null;
        }
        if (open != null) {
            callee.mismatch(open.hello, address, policy)
                    .ifPresent(why -> broken(open, why, State.FAILED));
        }
    }

    private List<Callee> waitingCallees() {
        synchronized (lock) {
            return pending.values().stream().map(Pending::callee).distinct().toList();
        }
    }

    private boolean ensureOpening() {
        if (state == State.FAILED && System.nanoTime() - failedNanos < backoffNanos()) {
            return false;
        }
        if (state == State.IDLE || state == State.FAILED) {
            open();
        }
        return state != State.CLOSED;
    }

    private long backoffNanos() {
        return negotiation.keepsFailing() ? TLS_BACKOFF_NANOS : BACKOFF_NANOS;
    }

    private void open() {
        Attempt opening = new Attempt(challenges.get());
        attempt = opening;
        state = State.OPENING;
        connector.connect(
                address.port(),
                address.host(),
                done -> {
                    if (done.succeeded()) {
                        connected(opening, done.result());
                    } else {
                        broken(opening, done.cause().getMessage());
                    }
                });
        timer.schedule(() -> connectTimedOut(opening), connectTimeoutMillis, TimeUnit.MILLISECONDS);
    }

    private void connectTimedOut(Attempt opening) {
        if (opening.hasAskedForTls) {
            long extraMillis = PortSecurity.TLS_HANDSHAKE_MILLIS;
            timer.schedule(
                    () -> openingTimedOut(opening, connectTimeoutMillis + extraMillis),
                    extraMillis,
                    TimeUnit.MILLISECONDS);
        } else {
            openingTimedOut(opening, connectTimeoutMillis);
        }
    }

    private void openingTimedOut(Attempt opening, long afterMillis) {
        boolean late;
        synchronized (lock) {
            late = attempt == opening && state == State.OPENING;
        }
        if (late) {
            broken(opening, "no handshake within " + afterMillis + " ms");
        }
    }

    private void connected(Attempt opening, NetSocket socket) {
        synchronized (lock) {
            if (attempt != opening || state != State.OPENING) {
                socket.close();
                return;
            }
            opening.socket = socket;
        }
        socket.handler(bytes -> read(opening, bytes));
        socket.exceptionHandler(
                failure ->
                        lost(
                                opening,
                                opening.isUpgrading ? rootMessage(failure) : failure.toString()));
        socket.closeHandler(closed -> lost(opening, "the connection was closed"));
    }

    /** With TLS 1.3, a caller learns that its certificate was refused only after the handshake. */
    private void lost(Attempt which, String why) {
        boolean isTlsFailure;
        synchronized (lock) {
            isTlsFailure = attempt == which && which.isUpgrading;
        }
        broken(which, isTlsFailure ? negotiation.failed(why) : why);
    }

    private static String rootMessage(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName());
    }

    private void read(Attempt from, Buffer bytes) {
        from.lastReadNanos = System.nanoTime();
        if (from.isUpgrading && !from.socket.isSsl()) {
            broken(from, "expected the start of TLS, found plain text");
            return;
        }
        from.parser.add(bytes);
        try {
            PortFrame frame = from.parser.next(PortFrame.BYTES_MAX);
            while (frame != null) {
                if (from.hello != null) {
                    answered(frame);
                } else {
                    greet(from, frame);
                }
                frame = from.parser.next(PortFrame.BYTES_MAX);
            }
        } catch (IllegalArgumentException | MetadataFormatException e) {
            broken(from, "malformed message: " + e.getMessage());
        }
    }

    private void greet(Attempt from, PortFrame frame) {
        if (from.socket.isSsl()) {
            if (from.isUpgrading) {
                from.isUpgrading = false;
                negotiation.succeeded();
            }
        } else if (!continuesInPlainText(from, frame)) {
            return;
        }
        if (frame.kind() == PortFrame.FAILURE) {
            broken(from, "refused: " + frame.text());
        } else if (frame.name().equals(PortNames.CHALLENGE)) {
            String key = security.proofKey(from.socket);
            Hello hello =
                    Hello.from(
                            Hello.Side.CALLER,
                            policy.self(),
                            from.challenge,
                            challengeIn(frame),
                            key);
            from.challenged = hello.challenge();
            byte[] body = codec.encode("hello", hello);
            from.socket.write(new PortFrame(PortFrame.REQUEST, 0, PortNames.HELLO, body).encoded());
        } else {
            welcomed(from, codec.decode("hello", Hello.class, frame.body()));
        }
    }

    /** Negotiates TLS, and returns whether the frame belongs to a plain handshake instead. */
    private boolean continuesInPlainText(Attempt from, PortFrame frame) {
        boolean isAboutTls = frame.name().equals(PortNames.TLS);
        if (from.hasAskedForTls) {
            if (!isAboutTls
                    || frame.kind() != PortFrame.REPLY
                    || from.isUpgrading
                    || !from.parser.isEmpty()) {
                throw new IllegalArgumentException("expected the start of TLS, found plain text");
            }
            from.isUpgrading = true;
            from.socket
                    .upgradeToSsl(security.tls().orElseThrow().client().get())
                    .onFailure(failure -> lost(from, rootMessage(failure)));
            return false;
        }
        if (!from.challenged.isEmpty()) {
            return true;
        }
        TlsNegotiation.Step step =
                isAboutTls
                        ? negotiation.whenRequired(frame.text())
                        : negotiation.whenChallenged(
                                frame.name().equals(PortNames.CHALLENGE)
                                        && challengeIn(frame).endsWith(PortSecurity.TLS_OFFER));
        if (step instanceof TlsNegotiation.Step.GiveUp giveUp) {
            broken(from, giveUp.why());
        } else if (step instanceof TlsNegotiation.Step.StartTls) {
            from.hasAskedForTls = true;
            from.socket.write(
                    new PortFrame(PortFrame.REQUEST, 0, PortNames.TLS, new byte[0]).encoded());
        }
        return step instanceof TlsNegotiation.Step.StayPlain;
    }

    private String challengeIn(PortFrame frame) {
        return codec.decode("challenge", String.class, frame.body());
    }

    private void welcomed(Attempt from, Hello hello) {
        if (!hello.isProved(Hello.Side.CALLED, from.challenged, security.proofKey(from.socket))) {
            broken(from, "the shared secret does not match");
            return;
        }
        policy.heard(hello);
        MemberPolicy.Access access =
                policy.self().clusterId().isEmpty()
                        ? MemberPolicy.Access.MEMBER
                        : policy.accessOf(hello);
        if (access == MemberPolicy.Access.STRANGER) {
            policy.foreignMemberAnswered(hello);
        }
        if (access != MemberPolicy.Access.MEMBER) {
            String who = "store " + hello.storeId() + " of node " + hello.nodeId();
            broken(
                    from,
                    switch (access) {
                        case TOO_OLD -> who + " runs a release that is too old: upgrade it";
                        case OUTDATED -> who + " runs on an old copy of its directory";
                        case NOT_YET -> "this member is still starting";
                        default -> who + " is not a member, or is not known at this address";
                    });
            return;
        }
        Optional<String> mismatch =
                waitingCallees().stream()
                        .flatMap(callee -> callee.mismatch(hello, address, policy).stream())
                        .findFirst();
        if (mismatch.isPresent()) {
            broken(from, mismatch.get());
            return;
        }
        List<Pending> notForThis = new ArrayList<>();
        synchronized (lock) {
            if (attempt != from || state != State.OPENING) {
                return;
            }
            from.hello = hello;
            state = State.OPEN;
            List<Long> inOrder = new ArrayList<>(pending.keySet());
            inOrder.sort(Long::compare);
            for (long id : inOrder) {
                if (isThere(pending.get(id).callee(), from)) {
                    from.socket.write(pending.get(id).frame().encoded());
                } else {
                    notForThis.add(pending.remove(id));
                }
            }
        }
        for (Pending call : notForThis) {
            call.timeout().cancel(false);
            notThere(call.answer(), from, call.callee());
        }
        work.execute(() -> onOpen.accept(hello.raftAddress()));
    }

    private static boolean isThere(Callee callee, Attempt at) {
        return callee.isNamed(at.hello) && at.hello.featureLevel() >= callee.featureLevel();
    }

    private CompletableFuture<PortFrame> notThere(
            CompletableFuture<PortFrame> answer, Attempt at, Callee callee) {
        if (!callee.isNamed(at.hello)) {
            return failed(
                    answer,
                    PortException.Kind.NOT_SENT,
                    "%s is no longer %s, but %s"
                            .formatted(address, callee.raftName(), at.hello.raftAddress()));
        }
        return failed(
                answer,
                PortException.Kind.TOO_OLD,
                "%s runs a release that understands level %d, not %d; upgrade it"
                        .formatted(address, at.hello.featureLevel(), callee.featureLevel()));
    }

    private void answered(PortFrame frame) {
        Pending call;
        synchronized (lock) {
            call = pending.remove(frame.callId());
        }
        if (call == null) {
            return;
        }
        call.timeout().cancel(false);
        if (frame.kind() == PortFrame.FAILURE) {
            failed(call.answer(), PortException.Kind.FAILED, frame.text());
        } else {
            call.answer().complete(frame);
        }
    }

    /**
     * No answer. If nothing at all came in since the call was made, the connection may be dead
     * without anybody having said so, and the next call shall find a fresh one. One that is still
     * being opened has a time of its own: on a slow way a fresh attempt would come no further.
     */
    private void timedOut(long id) {
        Pending call;
        boolean isOpen;
        synchronized (lock) {
            call = pending.remove(id);
            isOpen = state == State.OPEN;
        }
        if (call == null) {
            return;
        }
        if (isOpen) {
            breakIfSilent(call);
        }
        failed(
                call.answer(),
                isOpen ? PortException.Kind.NO_ANSWER : PortException.Kind.NOT_SENT,
                "no answer to " + call.frame().name() + " from " + address + " in time");
    }

    private void breakIfSilent(Pending call) {
        if (call.attempt().lastReadNanos - call.calledNanos() >= 0) {
            return;
        }
        long leftNanos = call.calledNanos() + SILENCE_NANOS_MIN - System.nanoTime();
        if (leftNanos > 0) {
            timer.schedule(() -> breakIfSilent(call), leftNanos, TimeUnit.NANOSECONDS);
        } else {
            broken(call.attempt(), "no answer to " + call.frame().name() + " in time");
        }
    }

    private void broken(Attempt which, String why) {
        broken(which, why, State.IDLE);
    }

    private void broken(Attempt which, String why, State ifWasOpen) {
        List<Pending> lost;
        boolean wasSent;
        synchronized (lock) {
            if (attempt != which) {
                return;
            }
            wasSent = state == State.OPEN || state == State.CLOSED;
            attempt = null;
            failedNanos = System.nanoTime();
            lastFailure = why;
            if (state != State.CLOSED) {
                state = wasSent ? ifWasOpen : State.FAILED;
            }
            lost = new ArrayList<>(pending.values());
            pending.clear();
        }
        if (which.socket != null) {
            which.socket.close();
        }
        PortException.Kind kind =
                wasSent ? PortException.Kind.NO_ANSWER : PortException.Kind.NOT_SENT;
        for (Pending call : lost) {
            call.timeout().cancel(false);
            failed(call.answer(), kind, address + ": " + why);
        }
    }

    private static CompletableFuture<PortFrame> failed(
            CompletableFuture<PortFrame> answer, PortException.Kind kind, String why) {
        answer.completeExceptionally(new PortException(kind, why));
        return answer;
    }
}
