package io.walrus.node.protocol;

import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.NodeMemory.Use;
import io.walrus.protocol.Request;
import io.walrus.protocol.RequestParser;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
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
    private final Context context;
    private final Runnable unblocked;
    private final Deque<Buffer> unparsed = new ArrayDeque<>();

    /** Where {@link #coveredBytes} are reserved. */
    private MemoryBudget budget;

    /** The bytes on the wire, from the start of the incomplete frame, that have a reservation. */
    private long coveredBytes;

    /** What is charged to {@link Use#UNPARSED} while the intake is blocked. */
    private long parkedBytes;

    private boolean isWaiting;
    private boolean isPeer;
    private boolean isClosed;

    /**
     * @param unblocked runs on the event loop when the memory that it waited for is reserved
     */
    RequestIntake(int frameBytesMax, NodeMemory memory, Context context, Runnable unblocked) {
        this.parser = new RequestParser(frameBytesMax);
        this.memory = memory;
        this.context = context;
        this.unblocked = unblocked;
        this.budget = memory.budget(Use.REQUESTS);
    }

    /** The connection belongs to another node, which has a budget and a frame limit of its own. */
    void servePeer(int frameBytesMax) {
        isPeer = true;
        parser.raiseLimit(frameBytesMax);
    }

    void add(Buffer read) {
        if (!isClosed) {
            unparsed.add(read);
        }
    }

    /**
     * Parses the next read. The caller must release the batches.
     *
     * @param inFlightBytes the memory of the connection's unanswered requests
     * @return the requests that the read completes; null if there is no read, or no memory for it
     */
    @Nullable List<RequestBatch> next(long inFlightBytes) {
        if (isClosed) {
            return null;
        }
        Buffer read = unparsed.peek();
        int pending = parser.pendingBytes();
        int frame = parser.pendingFrameBytes();
        long wanted = Math.max(frame, pending + (read == null ? 0L : read.length()));
        boolean isCovered =
                !isWaiting && (wanted <= coveredBytes || tryCover(wanted, inFlightBytes));
        if (!isCovered && (frame == pending || frame > coveredBytes)) {
            block(wanted);
            return null;
        }
        park(0);
        if (read == null) {
            return null;
        }
        unparsed.remove();
        if (!isCovered) {
            // Only the frame has a reservation, so what follows it has to wait.
            unparsed.addFirst(read.getBuffer(frame - pending, read.length()));
            return parse(read.slice(0, frame - pending));
        }
        return parse(read);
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
        for (int i = 0; i < batches.size(); i++) {
            RequestBatch batch = batches.get(i);
            long bytes = batch.memoryFor(i == batches.size() - 1 ? wireBytes : 0);
            budget.reserve(bytes);
            batch.hold(budget, bytes);
        }
        cover(budget, 0);
        return batches;
    }

    private boolean tryCover(long wireBytes, long inFlightBytes) {
        long bytes = RequestBatch.COPIES * wireBytes;
        MemoryBudget granting =
                isPeer
                        ? tryReserveForPeer(bytes, inFlightBytes)
                        : tryReserve(memory, bytes, inFlightBytes);
        if (granting != null) {
            cover(granting, wireBytes);
        }
        return granting != null;
    }

    /** Reserves memory for requests of a client; returns the budget that has granted it, if any. */
    static @Nullable MemoryBudget tryReserve(NodeMemory memory, long bytes, long inFlightBytes) {
        MemoryBudget small = memory.budget(Use.SMALL_REQUESTS);
        if (inFlightBytes + bytes <= RequestBatch.SMALL_BYTES_MAX && small.tryReserve(bytes)) {
            return small;
        }
        MemoryBudget general = memory.budget(Use.REQUESTS);
        return general.tryReserve(bytes) ? general : null;
    }

    /**
     * Another node only ever waits for its own connection's requests. If it waited for those of
     * other connections, appends that nodes forward to each other could block their replication.
     */
    private @Nullable MemoryBudget tryReserveForPeer(long bytes, long inFlightBytes) {
        MemoryBudget peers = memory.budget(Use.PEERS);
        if (inFlightBytes == 0) {
            peers.reserve(bytes);
            return peers;
        }
        return peers.tryReserve(bytes) ? peers : null;
    }

    /** Replaces the reservation with one that has just been made. */
    private void cover(MemoryBudget granting, long wireBytes) {
        MemoryBudget before = budget;
        long released = RequestBatch.COPIES * coveredBytes;
        budget = granting;
        coveredBytes = wireBytes;
        if (released > 0) {
            before.release(released);
        }
    }

    private void block(long wantedBytes) {
        cover(budget, 0);
        if (!isBlocked()) {
            parser.trim();
        }
        park(parser.pendingBytes() + unparsed.stream().mapToLong(Buffer::length).sum());
        if (!isWaiting && !isPeer) {
            isWaiting = true;
            MemoryBudget general = memory.budget(Use.REQUESTS);
            general.reserveLater(
                    RequestBatch.COPIES * wantedBytes,
                    true,
                    () -> context.runOnContext(turn -> granted(general, wantedBytes)));
        }
    }

    private void granted(MemoryBudget granting, long wireBytes) {
        isWaiting = false;
        cover(granting, wireBytes);
        if (isClosed) {
            cover(granting, 0);
        } else {
            unblocked.run();
        }
    }

    private void park(long bytes) {
        if (bytes != parkedBytes) {
            MemoryBudget parked = memory.budget(Use.UNPARSED);
            parked.reserve(bytes);
            parked.release(parkedBytes);
            parkedBytes = bytes;
        }
    }

    /** Whether received bytes wait for memory; the socket must not be read then. */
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
        return coveredBytes > 0 && budget == other;
    }

    /** Drops what has not been parsed, and releases its memory. */
    void close() {
        isClosed = true;
        unparsed.clear();
        parser.discard();
        park(0);
        cover(budget, 0);
    }
}
