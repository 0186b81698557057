package io.walrus.client.connection;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.walrus.client.ClientMetrics;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.internal.wire.Advice;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.FrameHandler;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.FrameRefused;
import io.walrus.protocol.MalformedReplyException;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.Fields;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * One conversation with a server: what was sent and has no reply yet, in order. On the connection's
 * context only; when it is lost it notifies its owner once.
 */
final class TcpSession implements FrameHandler {

    private static final int WRITE_BYTES_MAX = 256 << 10;
    private static final int FRAME_HEAD_BYTES = 4;

    /** After compressing this much, the event loop gets to do its other work. */
    private static final int COMPRESSED_AT_ONCE_BYTES_MAX = 256 << 10;

    /** What the owner hears of. */
    interface Owner {
        /** A request has its reply, and is no longer in flight. */
        void onReply(TcpSession session, PendingRequest request, Reply reply);

        /** One read was worked through: slots are free. */
        void onReplies(TcpSession session);

        /** The server has answered a HELLO. */
        void onHello(Reply reply);

        /** The socket takes writes again. */
        void onWritable(TcpSession session);

        /** Returns a HELLO that times out with the request that waits for it. */
        PendingRequest helloBefore(PendingRequest next);

        /** Returns how long a long poll may ask the server to wait if it is written now. */
        long waitMillisMax(PendingRequest poll);

        /** Has {@link #write} called again in a later turn of the event loop. */
        void askForATurn();

        /**
         * The login has ended, and nothing is in flight. The session closes next, and fails the
         * refused requests that the owner has not taken.
         */
        void onLoginEnded(String token, EndedLogin refused);

        /** The connection is gone; {@link #inFlight()} has no replies and gets none. */
        void onLost(TcpSession session, String why, Throwable cause);
    }

    private final NetSocket socket;
    private final String address;
    private final int inFlightMax;
    private final int frameBytesMax;
    private final ReplyDelivery delivery;
    private final Owner owner;
    private final ClientMetrics metrics;
    private final FrameParser frames = FrameParser.ofReplies();
    private final Deque<PendingRequest> inFlight = new ArrayDeque<>();
    private final SessionCompression compression;
    private boolean lost;
    private boolean heard;

    /** The latest token that was sent, or an empty string. */
    private String token;

    /** Once this is set, the session only awaits the replies to the requests in flight. */
    private @Nullable EndedLogin endedLogin;

    TcpSession(
            TcpConnector.Opened opened,
            String address,
            WalrusClientOptions options,
            ReplyDelivery delivery,
            Owner owner) {
        this.socket = opened.socket();
        this.token = opened.token();
        this.address = address;
        this.inFlightMax = options.getInFlightMax();
        this.frameBytesMax = options.getFrameBytesMax();
        this.delivery = delivery;
        this.owner = owner;
        this.compression = new SessionCompression(options);
        this.metrics = options.getMetrics();
    }

    void start() {
        metrics.connectionOpened();
        socket.exceptionHandler(failure -> lose("the connection failed", failure));
        socket.closeHandler(closed -> lose(whyClosed(socket, heard), null));
        socket.drainHandler(
                drained -> {
                    if (!lost) {
                        owner.onWritable(this);
                    }
                });
        socket.handler(this::onRead);
    }

    /**
     * Moves requests from the queue onto the wire, many in one write, as far as slots and the
     * socket allow.
     */
    void write(Deque<PendingRequest> waiting) {
        long compressibleBytes = 0;
        while (!lost && endedLogin == null && isOpenFor(waiting)) {
            Buffer out = Buffer.buffer(bytesOfOneWrite(waiting));
            while (isOpenFor(waiting)
                    && out.length() < WRITE_BYTES_MAX
                    && compressibleBytes < COMPRESSED_AT_ONCE_BYTES_MAX) {
                PendingRequest request =
                        compression.startsHelloFor(waiting.element().command)
                                ? owner.helloBefore(waiting.element())
                                : waiting.remove();
                CommandWriter.append(out, onTheWire(request), frameBytesMax);
                inFlight.add(request);
                compressibleBytes +=
                        request.bytes <= compression.appendBytesMax() ? request.bytes : 0;
            }
            // A write that fails closes the socket, which reports it.
            socket.write(out);
            if (compressibleBytes >= COMPRESSED_AT_ONCE_BYTES_MAX) {
                owner.askForATurn();
                return;
            }
        }
    }

    /** Writes an AUTH ahead of the waiting requests, whatever the limits are. */
    void writeLogin(PendingRequest auth) {
        token = ((Command.Auth) auth.command).token();
        Buffer out = Buffer.buffer();
        CommandWriter.append(out, auth.command, frameBytesMax);
        inFlight.add(auth);
        socket.write(out);
    }

    private Command onTheWire(PendingRequest request) {
        if (request.command.waitMillis() > 0) {
            return LongPolls.waitingAtMost(request.command, owner.waitMillisMax(request));
        }
        Command other = compression.replacementOf(request.command);
        if (other != null && other.unpinned() instanceof BatchCommand.Read read) {
            request.sent = read;
        }
        return other == null ? request.command : other;
    }

    int joinedBytesMax(boolean isSeparable) {
        return isSeparable ? compression.askForRequestBytesMax() : compression.appendBytesMax();
    }

    /** A buffer that grows copies what it holds each time. */
    private static int bytesOfOneWrite(Deque<PendingRequest> waiting) {
        long bytes = 0;
        for (PendingRequest request : waiting) {
            bytes += request.bytes + FRAME_HEAD_BYTES;
            if (bytes >= WRITE_BYTES_MAX) {
                break;
            }
        }
        return (int) bytes;
    }

    Deque<PendingRequest> inFlight() {
        return inFlight;
    }

    String address() {
        return address;
    }

    /** Whether the server has ever answered here. */
    boolean hasHeard() {
        return heard;
    }

    /** Closes the connection; in-flight requests fail with the reason. */
    void abandon(String why, Throwable cause) {
        lose(why, cause);
        socket.close();
    }

    @Override
    public void onFrame(Buffer bytes, int start, int end) {
        PendingRequest request = lost ? null : inFlight.peek();
        if (request == null) {
            if (!lost) {
                abandon("received a reply without a matching request", null);
            }
            return;
        }
        Reply reply;
        try {
            reply = Fields.readReply(request.command, bytes, start, end);
            reply = compression.received(request.sent, reply, end - start);
        } catch (MalformedReplyException | IllegalArgumentException malformed) {
            inFlight.poll();
            delivery.fail(
                    request,
                    WalrusClientException.sent(
                            WalrusClientException.Kind.MALFORMED,
                            request.command,
                            malformed.getMessage(),
                            malformed));
            abandon("received a malformed reply", malformed);
            return;
        }
        heard = true;
        if (request.command.unpinned() instanceof Command.Hello) {
            owner.onHello(reply);
        }
        inFlight.poll();
        if (endedLogin == null && EndedLogin.isShownBy(request, reply) && !token.isEmpty()) {
            endedLogin = new EndedLogin(delivery);
        }
        if (endedLogin == null || !endedLogin.keeps(request, reply)) {
            owner.onReply(this, request, reply);
        }
    }

    @Override
    public void onRefused(FrameRefused refused) {
        abandon(FrameRefused.insteadOfReply(refused.lengthBytes()), null);
    }

    private void onRead(Buffer read) {
        if (lost) {
            return;
        }
        frames.parse(read, this);
        delivery.flush();
        if (!lost && endedLogin != null && inFlight.isEmpty()) {
            owner.onLoginEnded(token, endedLogin);
            abandon(EndedLogin.REASON, null);
        } else if (!lost) {
            owner.onReplies(this);
        }
    }

    /** To a port that wants TLS, a request without it is no request; it hangs up. */
    static String whyClosed(NetSocket socket, boolean heard) {
        return heard || socket.isSsl()
                ? "the server closed the connection"
                : "the server closed the connection without replying; " + Advice.USE_TLS.text();
    }

    private boolean isOpenFor(Deque<PendingRequest> waiting) {
        return !waiting.isEmpty()
                && inFlight.size() < inFlightMax
                && !socket.writeQueueFull()
                && !compression.awaitsHello()
                && !awaitsAuth(waiting.element());
    }

    /**
     * A node admits the long frames of other nodes only after it has handled their AUTH, and closes
     * the connection if such a frame starts in the same read.
     */
    private boolean awaitsAuth(PendingRequest next) {
        return !inFlight.isEmpty()
                && inFlight.element().command instanceof Command.Auth
                && next.bytes > CommandWriter.SMALL_BODY_BYTES_MAX
                && CommandWriter.marginBytes(next.command) > 0;
    }

    private void lose(String why, Throwable cause) {
        if (!lost) {
            lost = true;
            metrics.connectionClosed();
            if (endedLogin != null) {
                endedLogin.fail();
            }
            owner.onLost(this, why, cause);
        }
    }
}
