package io.walrus.cli.fastpath;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.entry.GetCommand;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryWriter;
import io.walrus.cli.output.ExitCode;
import io.walrus.cli.output.FailurePrinter;
import io.walrus.cli.retention.KeyWarning;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.internal.wire.Advice;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.FrameRefused;
import io.walrus.protocol.MalformedReplyException;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyParser;
import io.walrus.protocol.Verb;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.OptionalInt;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/**
 * One plain request over one plain socket, for a JVM that ends right after it: loading the parser
 * of options, an event loop and its buffers would take five times as long as all the rest.
 *
 * <p>Only what goes well is dealt with here. Whatever is written otherwise, and a server that is
 * not reached, is left to the whole command line; a refusal and a reply that is no reply are read
 * and told by the same code as there.
 */
public final class FastPathCall {

    private static final int CONNECT_MILLIS = 1_000;
    private static final long REPLY_NANOS = 10_000_000_000L;
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int THROTTLED_WAITS_MAX = 60;
    private static final int LENGTH_BYTES = 4;
    private static final int CHUNK_BYTES = 8 << 10;
    private static final int REPLY_BYTES_MAX =
            FrameParser.FRAME_BYTES_MAX_CEILING + FrameParser.REPLY_HEAD_BYTES_MAX;

    private static final byte[] OK = "OK".getBytes(US_ASCII);
    private static final byte[] OK_AND_MORE = "OK ".getBytes(US_ASCII);
    private static final byte[] EMPTY = "EMPTY".getBytes(US_ASCII);
    private static final byte[] BAD_REQUEST = "ERR BAD_REQUEST ".getBytes(US_ASCII);
    private static final byte[] OBJECT = "{".getBytes(US_ASCII);
    private static final byte[] ARRAY = "[".getBytes(US_ASCII);

    private final FastPathRequest request;
    private final EntryWriter writer;
    private final LongSupplier nanoClock;

    public FastPathCall(FastPathRequest request, EntryWriter writer, LongSupplier nanoClock) {
        this.request = request;
        this.writer = writer;
        this.nanoClock = nanoClock;
    }

    /**
     * The exit code; empty if nothing was changed or printed, and the whole command line has to do
     * it.
     */
    public OptionalInt run() {
        try (Socket socket = connected()) {
            if (socket == null) {
                return OptionalInt.empty();
            }
            byte[] answer = answerOn(socket, request, REPLY_NANOS);
            OptionalInt partitions =
                    request.verb() == Verb.APPENDR ? partitionsIn(answer) : OptionalInt.empty();
            if (partitions.isPresent()) {
                answer = answerOn(socket, request.routed(partitions.getAsInt()), REPLY_NANOS);
            }
            if (request.verb() == Verb.STATE
                    && new String(answer, US_ASCII).contains("\"partition_states\"")) {
                // The segments of the other partitions take further requests.
                return OptionalInt.empty();
            }
            if (request.verb() == Verb.PUT && Arrays.equals(answer, OK) && isCompacted(socket)) {
                writer.note(KeyWarning.text(request.topic()));
            }
            tell(answer);
            return OptionalInt.of(ExitCode.OK);
        } catch (CliFailure failure) {
            if (failure.isReaderGone()) {
                return OptionalInt.of(FailurePrinter.readerGone(request.verb() == Verb.GET));
            }
            writer.note(FailurePrinter.line(request.commandName(), failure.getMessage()));
            return OptionalInt.of(failure.exitCode());
        } catch (IOException notClosed) {
            // The answer has been printed already.
            return OptionalInt.of(ExitCode.OK);
        }
    }

    /** The entry is already stored, so a failure here is no error. */
    private boolean isCompacted(Socket socket) {
        try {
            FastPathRequest state = request.stateOf(KeyWarning.partitionOf(request.topic()));
            byte[] reply = answerOn(socket, state, KeyWarning.WAIT_MILLIS_MAX * NANOS_PER_MILLI);
            return KeyWarning.appliesTo(new String(reply, US_ASCII));
        } catch (CliFailure unanswered) {
            return false;
        }
    }

    private Socket connected() {
        try {
            return connectToAny(InetAddress.getAllByName(request.host()), request.port());
        } catch (UnknownHostException unknown) {
            return null;
        }
    }

    /**
     * Returns null if no address accepts a connection. If the name stands for several nodes, one
     * must also say that it serves, because a request that has been sent cannot go elsewhere.
     */
    static Socket connectToAny(InetAddress[] addresses, int port) {
        // One host, such as localhost, may have both an IPv4 and an IPv6 address.
        boolean isShared =
                addresses.length > 2
                        || (addresses.length == 2
                                && addresses[0].getClass() == addresses[1].getClass());
        for (InetAddress address : addresses) {
            var socket = new Socket();
            try {
                socket.connect(new InetSocketAddress(address, port), CONNECT_MILLIS);
                socket.setTcpNoDelay(true);
                if (!isShared || serves(helloOn(socket))) {
                    return socket;
                }
                socket.close();
            } catch (IOException notThere) {
                // If the others fail too, the whole command line reports the reason.
            }
        }
        return null;
    }

    /** Reads a {@code NodeGreeting} without loading the JSON parser. */
    private static boolean serves(String hello) {
        return !hello.isEmpty()
                && !Pattern.compile("\"sick\":true|\"lease_expired_millis\":[1-9]")
                        .matcher(hello)
                        .find();
    }

    /** Returns an empty string if the node does not answer promptly. */
    private static String helloOn(Socket socket) {
        try {
            socket.getOutputStream().write("\5\0\0\0HELLO".getBytes(US_ASCII));
            long deadlineNanos = System.nanoTime() + CONNECT_MILLIS * NANOS_PER_MILLI;
            byte[] head = read(socket, LENGTH_BYTES, deadlineNanos, System::nanoTime);
            int length = ByteBuffer.wrap(head).order(ByteOrder.LITTLE_ENDIAN).getInt();
            return 0 < length && length <= FrameParser.REPLY_HEAD_BYTES_MAX
                    ? new String(read(socket, length, deadlineNanos, System::nanoTime), US_ASCII)
                    : "";
        } catch (IOException unanswered) {
            return "";
        }
    }

    /** The number of partitions, if the reply refuses a request because it names none of them. */
    private static OptionalInt partitionsIn(byte[] body) {
        return startsWith(body, BAD_REQUEST)
                ? Partition.countInRefusal(
                        ErrorCode.BAD_REQUEST,
                        new String(body, US_ASCII).substring(BAD_REQUEST.length))
                : OptionalInt.empty();
    }

    /** Asks on a second connection whether a quota is delaying the reply. */
    private boolean isThrottled(Socket first) {
        try (Socket second =
                connectToAny(new InetAddress[] {first.getInetAddress()}, first.getPort())) {
            return second != null && helloOn(second).contains("\"throttled\":true");
        } catch (IOException unanswered) {
            return false;
        }
    }

    private byte[] answerOn(Socket socket, FastPathRequest sent, long nanosMax) {
        long deadlineNanos = nanoClock.getAsLong() + nanosMax;
        try {
            socket.getOutputStream().write(sent.frame());
            byte[] first = null;
            for (int waits = 1; first == null; waits++) {
                try {
                    first = read(socket, 1, deadlineNanos, nanoClock);
                } catch (SocketTimeoutException silent) {
                    if (sent.verb() == Verb.STATE
                            || waits == THROTTLED_WAITS_MAX
                            || !isThrottled(socket)) {
                        throw silent;
                    }
                    deadlineNanos = nanoClock.getAsLong() + nanosMax;
                }
            }
            byte[] head =
                    ByteBuffer.allocate(LENGTH_BYTES)
                            .put(first)
                            .put(read(socket, LENGTH_BYTES - 1, deadlineNanos, nanoClock))
                            .array();
            long length =
                    ByteBuffer.wrap(head).order(ByteOrder.LITTLE_ENDIAN).getInt() & 0xffff_ffffL;
            if (length < 1 || REPLY_BYTES_MAX < length) {
                throw lost(FrameRefused.insteadOfReply(length), null);
            }
            return read(socket, (int) length, deadlineNanos, nanoClock);
        } catch (EOFException closed) {
            throw lost(
                    "the server closed the connection without replying; " + Advice.USE_TLS.text(),
                    closed);
        } catch (SocketTimeoutException silent) {
            throw failed(
                    Kind.TIMED_OUT,
                    "timed out waiting for a reply from " + request.address(),
                    silent);
        } catch (IOException broken) {
            throw lost("the connection failed", broken);
        }
    }

    /** Allocates memory for what has come, not for what was announced. */
    private static byte[] read(
            Socket socket, int length, long deadlineNanos, LongSupplier nanoClock)
            throws IOException {
        InputStream in = socket.getInputStream();
        var bytes = new ByteArrayOutputStream(Math.min(length, CHUNK_BYTES));
        byte[] chunk = new byte[Math.min(length, CHUNK_BYTES)];
        while (bytes.size() < length) {
            long leftMillis = (deadlineNanos - nanoClock.getAsLong()) / NANOS_PER_MILLI;
            if (leftMillis <= 0) {
                throw new SocketTimeoutException();
            }
            socket.setSoTimeout((int) leftMillis);
            int taken = in.read(chunk, 0, Math.min(chunk.length, length - bytes.size()));
            if (taken < 0) {
                throw new EOFException();
            }
            bytes.write(chunk, 0, taken);
        }
        return bytes.toByteArray();
    }

    /** Writes what a reply says; a refusal, and what is no reply, is a {@link CliFailure}. */
    void tell(byte[] body) {
        boolean isChange = request.verb() == Verb.PUT || request.verb() == Verb.REGISTER;
        boolean isGet = request.verb() == Verb.GET;
        boolean isRecord = request.verb() == Verb.APPENDR;
        boolean isJson = request.verb() == Verb.STATE || request.verb() == Verb.METRICS;
        if (isChange && body.length == OK.length && startsWith(body, OK)
                || isRecord && startsWith(body, OK_AND_MORE)) {
            writer.note("OK");
        } else if (isGet && startsWith(body, OK_AND_MORE)) {
            print(body, OK_AND_MORE.length);
        } else if (isGet && body.length == EMPTY.length && startsWith(body, EMPTY)) {
            writer.note(GetCommand.nothingMore(request.topic(), 0));
        } else if (isJson && (startsWith(body, OBJECT) || startsWith(body, ARRAY))) {
            print(body, 0);
        } else {
            throw refusal(body);
        }
    }

    private void print(byte[] body, int start) {
        writer.write(body, start);
        writer.flush();
    }

    private CliFailure refusal(byte[] body) {
        try {
            Reply reply = ReplyParser.parse(request.verb(), Buffer.buffer(body), 0, body.length);
            if (reply instanceof Reply.Err err) {
                return ServerConnection.refused(err);
            }
            throw new IllegalStateException("unexpected reply: " + reply);
        } catch (MalformedReplyException malformed) {
            return CliFailure.of(
                    WalrusClientException.sent(
                            Kind.MALFORMED, request.command(), malformed.getMessage(), malformed));
        }
    }

    private static boolean startsWith(byte[] body, byte[] prefix) {
        for (int i = 0; i < prefix.length; i++) {
            if (i == body.length || body[i] != prefix[i]) {
                return false;
            }
        }
        return true;
    }

    private CliFailure lost(String why, IOException cause) {
        return failed(Kind.CONNECTION_LOST, why + " (" + request.address() + ")", cause);
    }

    private CliFailure failed(Kind kind, String why, IOException cause) {
        return CliFailure.of(WalrusClientException.sent(kind, request.command(), why, cause));
    }
}
