package io.walrus.node.command;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.net.NetSocket;
import io.walrus.wal.thread.IdleThread;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs a server whose requests are single letters on the event loop of a node's own process. */
@Timeout(60)
final class LendingEventLoopTest {

    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final char APPEND = 'a';
    private static final char PING = 'p';
    private static final char SYNCED = 's';
    private static final char NOT_IDLE = 'n';

    private final Vertx vertx = ProcessVertx.create(Duration.ZERO);
    private final ContextInternal context = (ContextInternal) vertx.getOrCreateContext();
    private volatile Runnable sync = () -> {};
    private int port;

    @BeforeEach
    void listen() {
        assumeTrue(vertx.isNativeTransportEnabled(), "needs Netty's epoll library");
        port =
                onLoop(
                                () ->
                                        vertx.createNetServer()
                                                .connectHandler(this::serve)
                                                .listen(0, LOOPBACK.getHostAddress()))
                        .await()
                        .actualPort();
    }

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void syncRunsOnTheLoopsThreadButOutsideTheLoop() throws IOException {
        Thread own = onLoop(Thread::currentThread);
        var ranOn = new CompletableFuture<Thread>();
        var wasInLoop = new CompletableFuture<Boolean>();
        sync =
                () -> {
                    ranOn.complete(Thread.currentThread());
                    wasInLoop.complete(context.nettyEventLoop().inEventLoop());
                };

        try (Socket client = connect()) {
            appendUntilLent(client);
        }

        assertThat(ranOn).isCompletedWithValue(own);
        assertThat(wasInLoop).isCompletedWithValue(false);
    }

    @Test
    void loopWithAnotherClientKeepsItsThread() throws IOException {
        try (Socket client = connect();
                Socket other = connect()) {
            appendUntilLent(client);

            assertThat(ask(other, PING)).isEqualTo(PING);

            assertThat(ask(client, APPEND)).isEqualTo(NOT_IDLE);
            appendUntilLent(client);
        }
    }

    @Test
    void loopServesSocketsTasksAndTimersWhileTheSyncHangs() throws IOException {
        Thread own = onLoop(Thread::currentThread);
        try (Socket client = connect()) {
            for (int hang = 0; hang < 3; hang++) {
                CompletableFuture<Void> diskReturns = hangNextSync(client);
                try (Socket other = connect()) {
                    assertThat(ask(other, PING)).isEqualTo(PING);
                    assertThat(ask(other, APPEND)).isEqualTo(NOT_IDLE);
                    assertThat(onLoop(Thread::currentThread)).isNotSameAs(own);
                    assertThat(onLoop(Context::isOnEventLoopThread)).isTrue();
                    onLoop(() -> vertx.timer(1)).await();
                    assertThat(client.getInputStream().available()).isZero();
                } finally {
                    diskReturns.complete(null);
                }

                assertThat((char) client.getInputStream().read()).isEqualTo(SYNCED);
                await().until(() -> own.equals(onLoop(Thread::currentThread)));
            }
        }
    }

    @Test
    void standbySleepsOnAnIdleLoopAndEndsWithIt() throws IOException {
        Thread standby;
        try (Socket client = connect()) {
            CompletableFuture<Void> diskReturns = hangNextSync(client);
            standby = onLoop(Thread::currentThread);
            diskReturns.complete(null);
            assertThat((char) client.getInputStream().read()).isEqualTo(SYNCED);
        }
        await().until(() -> standby.getState() == Thread.State.WAITING);

        vertx.close().await();

        await().until(() -> !standby.isAlive());
    }

    private void serve(NetSocket socket) {
        socket.handler(
                request -> {
                    IdleThread thread = IdleThread.CURRENT.get();
                    if (request.getByte(0) == PING) {
                        reply(socket, PING);
                    } else if (thread == null || !thread.isIdle()) {
                        reply(socket, NOT_IDLE);
                    } else {
                        thread.runAfterTasks(() -> syncAndReply(socket));
                    }
                });
    }

    private void syncAndReply(NetSocket socket) {
        sync.run();
        context.runOnContext(synced -> reply(socket, SYNCED));
    }

    private static void reply(NetSocket socket, char letter) {
        socket.write(String.valueOf(letter), US_ASCII.name());
    }

    /** Returns once the sync hangs, which it does until the future is completed. */
    private CompletableFuture<Void> hangNextSync(Socket client) throws IOException {
        var hangs = new CompletableFuture<Void>();
        var diskReturns = new CompletableFuture<Void>();
        sync =
                () -> {
                    hangs.complete(null);
                    diskReturns.join();
                };
        while (!hangs.isDone()) {
            client.getOutputStream().write(APPEND);
            await().until(() -> hangs.isDone() || client.getInputStream().available() > 0);
            if (!hangs.isDone()) {
                assertThat((char) client.getInputStream().read()).isEqualTo(NOT_IDLE);
            }
        }
        return diskReturns;
    }

    /** Accepting a connection counts as other work. */
    private static void appendUntilLent(Socket client) throws IOException {
        char reply;
        do {
            reply = ask(client, APPEND);
        } while (reply == NOT_IDLE);
        assertThat(reply).isEqualTo(SYNCED);
    }

    private Socket connect() throws IOException {
        var socket = new Socket(LOOPBACK, port);
        socket.setSoTimeout(30_000);
        assertThat(ask(socket, PING)).isEqualTo(PING);
        return socket;
    }

    private static char ask(Socket client, char request) throws IOException {
        client.getOutputStream().write(request);
        return (char) client.getInputStream().read();
    }

    private <T> T onLoop(Supplier<T> task) {
        var result = new CompletableFuture<T>();
        context.runOnContext(now -> result.complete(task.get()));
        return result.join();
    }
}
