package io.walrus.node.adapter.tcp;

import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.MemoryOwner;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.NodeMemory.Use;
import io.walrus.node.task.Reservation;
import io.walrus.protocol.Request;
import io.walrus.protocol.RequestParser;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Parses the socket reads of one connection as far as there is memory for their requests.
 *
 * <p>Memory is reserved for each read before it is parsed, and for an incomplete frame as a whole,
 * so that every frame that was begun can be finished. While the reservation has to wait, the intake
 * {@link #isBlocked} and holds no memory for which others could be waiting. Event loop only.
 */
final class RequestIntake {

    private final RequestParser parser;
    private final NodeMemory memory;
    private final MemoryOwner connection;
    private final Context context;
    private final Runnable unblocked;
    private final IntUnaryOperator bytesToParse;
    private final Deque<Buffer> unparsed = new ArrayDeque<>();

    /** Is charged for {@link #parkedBytes}. */
    private final Reservation parked;

    /** Is charged for {@link #coveredBytes}; null if that is 0. */
    private @Nullable Reservation cover;

    /** The bytes on the wire, from the start of the incomplete frame, that have a reservation. */
    private long coveredBytes;

    /** What is charged to {@link Use#UNPARSED} while the intake is blocked. */
    private long parkedBytes;

    /** The bytes that {@link #nextRead} has cut from a read, whose rest keeps them in memory. */
    private long cutBytes;

    private @Nullable Reservation awaited;
    private boolean isPeer;
    private boolean isClosed;

    /**
     * @param unblocked runs on the event loop when the memory that it waited for is reserved
     * @param bytesToParse see {@link SessionThrottle#bytesToParse}
     */
    RequestIntake(
            int frameBytesMax,
            NodeMemory memory,
            MemoryOwner connection,
            Context context,
            Runnable unblocked,
            IntUnaryOperator bytesToParse) {
        this.bytesToParse = bytesToParse;
        this.parser = new RequestParser(frameBytesMax);
        this.memory = memory;
        this.context = context;
        this.unblocked = unblocked;
        this.connection = connection;
        this.parked = connection.newReservation(memory.budget(Use.UNPARSED));
    }

    /** The connection belongs to another node, which has a budget and a frame limit of its own. */
    void servePeer(int frameBytesMax) {
        isPeer = true;
        parser.raiseLimit(frameBytesMax);
    }

    /** Lets an authenticated client restore or import the largest record that a topic can hold. */
    void admitLargeRecords(int recordBytesMax) {
        parser.admitCopies(recordBytesMax);
    }

    void add(Buffer read) {
        if (!isClosed) {
            unparsed.add(read);
        }
    }

    /**
     * Parses the next read. The memory of its batches belongs to the connection.
     *
     * @param inFlightBytes the memory of the connection's unanswered requests
     * @return the requests that the read completes; null if there is no read, or no memory for it
     */
    @Nullable List<RequestBatch> next(long inFlightBytes) {
        if (isClosed) {
            return null;
        }

        int pending = parser.pendingBytes();
        int frame = parser.pendingFrameBytes();
        int step = bytesToParse.applyAsInt(frame);
        if (step == 0) {
            parkReceived();
            return null;
        }
        Buffer read = nextRead((long) frame - pending + step);
        long wanted = Math.max(frame, pending + (read == null ? 0L : read.length()));
        boolean isCovered =
                awaited == null && (wanted <= coveredBytes || tryCover(wanted, inFlightBytes));
        if (!isCovered && (frame == pending || frame > coveredBytes)) {
            block(wanted);
            return null;
        }
        park(0);
        if (read == null) {
            return null;
        }
        unparsed.remove();
        if (unparsed.isEmpty()) {
            cutBytes = 0;
        }
        if (!isCovered) {
            // Only the frame has a reservation, so what follows it has to wait.
            unparsed.addFirst(read.getBuffer(frame - pending, read.length()));
            return parse(read.slice(0, frame - pending));
        }
        return parse(read);
    }

    /** Returns the first read, after dividing it if it is too long. */
    private @Nullable Buffer nextRead(long bytesMax) {
        if (!unparsed.isEmpty() && unparsed.element().length() > bytesMax) {
            Buffer whole = unparsed.remove();
            unparsed.addFirst(whole.slice((int) bytesMax, whole.length()));
            unparsed.addFirst(whole.getBuffer(0, (int) bytesMax));
            cutBytes += bytesMax;
        }
        return unparsed.peek();
    }

    private List<RequestBatch> parse(Buffer read) {
        long before = parser.pendingBytes();
        List<Request> requests = parser.parse(read);
        if (requests.isEmpty()) {
            return List.of();
        }
        List<RequestBatch> batches = RequestBatch.split(requests);
        // The requests are slices of the read, which lives until the last of them is answered.
        long wireBytes = before + read.length() - parser.pendingBytes();
        Reservation covering = Objects.requireNonNull(cover);
        cover = null;
        coveredBytes = 0;
        int last = batches.size() - 1;
        for (int i = 0; i < last; i++) {
            Reservation own = connection.newReservation(covering.budget());
            own.add(batches.get(i).memoryFor(0));
            batches.get(i).hold(own);
        }
        covering.resize(batches.get(last).memoryFor(wireBytes));
        batches.get(last).hold(covering);
        return batches;
    }

    private boolean tryCover(long wireBytes, long inFlightBytes) {
        long bytes = NodeMemory.COPIES * wireBytes;
        Reservation granted =
                isPeer
                        ? tryReserveForPeer(bytes, inFlightBytes)
                        : memory.tryReserveRequest(connection, bytes, inFlightBytes);
        if (granted != null) {
            cover(granted, wireBytes);
        }
        return granted != null;
    }

    /**
     * Another node only ever waits for its own connection's requests. If it waited for those of
     * other connections, appends that nodes forward to each other could block their replication.
     */
    private @Nullable Reservation tryReserveForPeer(long bytes, long inFlightBytes) {
        Reservation reserved = connection.newReservation(memory.budget(Use.PEERS));
        if (inFlightBytes == 0) {
            reserved.add(bytes);
        } else if (!reserved.tryAdd(bytes)) {
            reserved.close();
            return null;
        }
        return reserved;
    }

    /** Replaces the reservation with one that has just been made, or with none. */
    private void cover(@Nullable Reservation granted, long wireBytes) {
        Reservation before = cover;
        cover = granted;
        coveredBytes = wireBytes;
        if (before != null) {
            before.close();
        }
    }

    private void parkReceived() {
        cover(null, 0);
        if (!isBlocked()) {
            parser.trim();
        }
        park(parser.pendingBytes() + unparsed.stream().mapToLong(Buffer::length).sum() + cutBytes);
    }

    private void block(long wantedBytes) {
        parkReceived();
        if (awaited == null && !isPeer) {
            Reservation later = connection.newReservation(memory.budget(Use.REQUESTS));
            awaited = later;
            later.addLater(
                    NodeMemory.COPIES * wantedBytes,
                    true,
                    () -> context.runOnContext(turn -> granted(later, wantedBytes)));
        }
    }

    private void granted(Reservation granted, long wireBytes) {
        if (!isClosed) {
            awaited = null;
            cover(granted, wireBytes);
            unblocked.run();
        }
    }

    private void park(long bytes) {
        if (bytes != parkedBytes) {
            parked.resize(bytes);
            parkedBytes = bytes;
        }
    }

    long parkedBytes() {
        return parkedBytes;
    }

    /** Whether received bytes wait for memory or a quota; the socket must not be read then. */
    boolean isBlocked() {
        return parkedBytes > 0;
    }

    /** Whether it is blocked, and the bytes of all blocked connections exceed their budget. */
    boolean isOverflowing() {
        return isBlocked() && !isPeer && memory.budget(Use.UNPARSED).freeBytes() < 0;
    }

    /** The bytes that have arrived of an incomplete frame. */
    int pendingBytes() {
        return parser.pendingBytes();
    }

    /** Whether an incomplete frame holds memory of that budget. */
    boolean holds(MemoryBudget other) {
        return cover != null && cover.budget() == other;
    }

    /** Drops what has not been parsed, and releases its memory. */
    void close() {
        isClosed = true;
        unparsed.clear();
        parser.discard();
        if (awaited != null) {
            awaited.close();
        }
        park(0);
        cover(null, 0);
    }
}
