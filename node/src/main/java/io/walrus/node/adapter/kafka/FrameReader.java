package io.walrus.node.adapter.kafka;

import io.netty.buffer.ByteBuf;
import io.walrus.node.task.MemoryOwner;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.NodeMemory.Use;
import io.walrus.node.task.Reservation;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.concurrent.Executor;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Splits the socket reads of one connection into frames.
 *
 * <pre>
 * | length: i32 | API key: i16 | version: i16 | the rest of the request |
 * </pre>
 *
 * <p>The first eight bytes are checked before anything is allocated. Memory is then reserved for
 * the whole frame, so that every frame that was begun can be finished, and the bytes are copied
 * once. While the reservation has to wait, the reader {@link #isBlocked}. Event loop only.
 */
final class FrameReader {

    /** The connection that the frames belong to. */
    interface Owner {
        /** Whether the client has yet to authenticate, so that its frames must be short. */
        boolean isUnauthenticated();

        /** Whether the next frame is a SASL token, which has no API key. */
        boolean expectsRawToken();

        /** The total length of the connection's unanswered requests. */
        long inFlightBytes();

        /** Returns false to hold back a Produce until {@link FrameReader#retry}. */
        default boolean admitProduce(int length) {
            return true;
        }

        /** Receives a frame, whose memory ends with the connection at the latest. */
        void onFrame(Frame frame);

        /** Reports that the stream cannot be read any further. */
        void onGarbage(String reason);
    }

    private static final int LENGTH_BYTES = 4;
    private static final int HEAD_BYTES = 8;

    private final Owner owner;
    private final RequestLimits limits;
    private final NodeMemory memory;
    private final MemoryOwner connection;
    private final Reservation parked;
    private final Executor eventLoop;
    private final ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
    private final Deque<ByteBuf> unread = new ArrayDeque<>();

    private @Nullable Incomplete incomplete;
    private long parkedBytes;
    private @Nullable Reservation awaited;
    private boolean isThrottled;
    private boolean isEnded;
    private boolean isClosed;

    /** A frame, and the buffer through which it is filled. */
    private record Incomplete(Frame frame, ByteBuffer rest) {}

    FrameReader(
            Owner owner,
            RequestLimits limits,
            NodeMemory memory,
            MemoryOwner connection,
            Executor eventLoop) {
        this.owner = owner;
        this.limits = limits;
        this.memory = memory;
        this.connection = connection;
        this.parked = connection.newReservation(memory.budget(Use.UNPARSED));
        this.eventLoop = eventLoop;
    }

    /** Takes over a socket read, and reports the frames that it completes. */
    void add(ByteBuf read) {
        if (isClosed) {
            read.release();
            return;
        }
        unread.add(read);
        proceed();
    }

    /** Reports that no more reads follow. The frames that have arrived are still delivered. */
    void end() {
        isEnded = true;
        proceed();
    }

    /** Asks the owner again about a frame that it has held back. */
    void retry() {
        if (isThrottled) {
            checkHead();
            proceed();
        }
    }

    private void proceed() {
        ByteBuf read;
        while (!isBlocked() && (read = unread.peek()) != null) {
            if (!read.isReadable()) {
                unread.remove().release();
            } else if (incomplete == null) {
                copy(read, head);
                checkHead();
            } else {
                copy(read, incomplete.rest());
                deliverIfComplete();
            }
        }
        park(isBlocked() ? unread.stream().mapToLong(ByteBuf::capacity).sum() : 0);
        if (isEnded && !isBlocked()) {
            close();
        }
    }

    private static void copy(ByteBuf from, ByteBuffer to) {
        int count = Math.min(from.readableBytes(), to.remaining());
        from.readBytes(to.array(), to.arrayOffset() + to.position(), count);
        to.position(to.position() + count);
    }

    private void checkHead() {
        if (head.position() < LENGTH_BYTES) {
            return;
        }
        int length = head.getInt(0);
        // Until the key has arrived, the most generous limit applies.
        int apiKey = head.hasRemaining() ? ApiKeys.PRODUCE.id : head.getShort(LENGTH_BYTES);
        int lengthMax =
                owner.isUnauthenticated()
                        ? RequestLimits.UNAUTHENTICATED_BYTES_MAX
                        : limits.bytesMax(apiKey);
        if (length < HEAD_BYTES - LENGTH_BYTES || length > lengthMax) {
            refuse(
                    "expected a request of at most %d bytes%s, got a length of %d"
                            .formatted(
                                    lengthMax,
                                    owner.isUnauthenticated() ? " before authentication" : "",
                                    length));
        } else if (!ApiKeys.hasId(apiKey) && !owner.expectsRawToken()) {
            refuse("expected a request of Kafka's protocol, got the unknown API key " + apiKey);
        } else if (!head.hasRemaining()) {
            isThrottled =
                    apiKey == ApiKeys.PRODUCE.id
                            && !owner.expectsRawToken()
                            && !owner.admitProduce(length);
            if (!isThrottled) {
                reserve(limits.memoryBeforeParsing(apiKey, length));
            }
        }
    }

    private void refuse(String reason) {
        String explained = otherProtocol(Arrays.copyOf(head.array(), head.position()), reason);
        close();
        owner.onGarbage(explained);
    }

    private static String otherProtocol(byte[] start, String otherwise) {
        if (start[0] == 0x16 && start[1] == 0x03) {
            return "the client uses TLS, but this port does not; set security.protocol to PLAINTEXT"
                    + " or SASL_PLAINTEXT, or start the node with --tls-cert";
        }
        if (isUpperCase(start, 0)) {
            return "the client uses HTTP, but this is the Kafka port; use the node's --http-port";
        }
        if (isUpperCase(start, LENGTH_BYTES)) {
            return "the client uses the Walrus protocol, but this is the Kafka port; use the node's"
                    + " --client-port";
        }
        return otherwise;
    }

    /** Verbs of both HTTP and the native protocol begin with three capital letters. */
    private static boolean isUpperCase(byte[] bytes, int from) {
        for (int i = from; i < from + 3; i++) {
            if (i >= bytes.length || bytes[i] < 'A' || bytes[i] > 'Z') {
                return false;
            }
        }
        return true;
    }

    private void reserve(long bytes) {
        Reservation granted = memory.tryReserveRequest(connection, bytes, owner.inFlightBytes());
        if (granted != null) {
            begin(granted);
            return;
        }
        Reservation later = connection.newReservation(memory.budget(Use.REQUESTS));
        awaited = later;
        later.addLater(bytes, true, () -> eventLoop.execute(() -> onGranted(later)));
    }

    private void onGranted(Reservation granted) {
        if (!isClosed) {
            awaited = null;
            begin(granted);
            proceed();
        }
    }

    private void begin(Reservation reserved) {
        byte[] bytes = new byte[head.getInt(0)];
        ByteBuffer rest = ByteBuffer.wrap(bytes).put(head.position(LENGTH_BYTES));
        head.clear();
        incomplete = new Incomplete(new Frame(ByteBuffer.wrap(bytes), reserved), rest);
        deliverIfComplete();
    }

    private void deliverIfComplete() {
        Incomplete filled = incomplete;
        if (filled != null && !filled.rest().hasRemaining()) {
            incomplete = null;
            owner.onFrame(filled.frame());
        }
    }

    private void park(long bytes) {
        if (bytes != parkedBytes) {
            parked.resize(bytes);
            parkedBytes = bytes;
        }
    }

    /** Whether a frame waits for memory or a quota; the socket must not be read then. */
    boolean isBlocked() {
        return awaited != null || isThrottled;
    }

    /** Whether it is blocked, and the reads of all blocked connections exceed their budget. */
    boolean isOverflowing() {
        return isThrottled
                ? !memory.mayKeepWhileThrottled(parkedBytes)
                : parkedBytes > 0 && memory.budget(Use.UNPARSED).freeBytes() < 0;
    }

    /** The bytes that have arrived of an incomplete frame. */
    int pendingBytes() {
        return incomplete == null ? head.position() : LENGTH_BYTES + incomplete.rest().position();
    }

    /** Drops what has not been delivered, and releases its memory. */
    void close() {
        isClosed = true;
        isThrottled = false;
        unread.forEach(ByteBuf::release);
        unread.clear();
        head.clear();
        park(0);
        if (awaited != null) {
            awaited.close();
            awaited = null;
        }
        if (incomplete != null) {
            incomplete.frame().memory().close();
            incomplete = null;
        }
    }
}
