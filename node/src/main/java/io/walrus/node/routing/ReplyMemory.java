package io.walrus.node.routing;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.EncodedEntries;
import io.walrus.node.peer.ReplyEntries;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.MemoryPlan.Fraction;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.NodeMemory.Use;
import io.walrus.node.task.Reservation;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;

/**
 * Reserves the memory of a reply before its entries are read.
 *
 * <p>While half of the memory for replies is in use, replies are made shorter than their requests
 * allow. When all of it is in use, requests wait here. A reservation lasts for one attempt, so a
 * request that waits for entries or for a leader holds none. The connection accounts for the reply
 * itself. Any thread; nothing blocks.
 */
public final class ReplyMemory {

    /** A reply is never limited to less than this. */
    public static final int SHORT_REPLY_BYTES = 64 << 10;

    /** Covers the length of an entry on the wire, and a part of the objects that hold it. */
    private static final int ENTRY_OVERHEAD_BYTES = 32;

    private final NodeMemory memory;
    private final MemoryBudget budget;

    public ReplyMemory(NodeMemory memory) {
        this.memory = memory;
        this.budget = memory.budget(Use.REPLIES);
    }

    /** The memory that a reply holds until it is sent; 0 for a reply of a few words. */
    public static long bytesOf(Reply reply) {
        if (reply instanceof Reply.Json json) {
            return json.text().length();
        }
        List<Buffer> entries = ReplyEntries.of(reply);
        return (long) ENTRY_OVERHEAD_BYTES * entries.size() + EncodedEntries.bytesOf(entries);
    }

    /**
     * How many of a connection's pipelined reads may start together: at least one, and as many as
     * are likely to get replies of full length. This limits what a client holds if it stalls.
     */
    public static int readsToStart(
            List<Request> reads, ToIntFunction<Request> bytesAsked, NodeMemory memory) {
        long left = bytesForFullReplies(memory.budget(Use.REPLIES));
        int count = 0;
        while (count < reads.size() && left > 0) {
            int asked = bytesAsked.applyAsInt(reads.get(count));
            left -= asked == 0 ? SHORT_REPLY_BYTES : Math.max(asked, memory.entryBytesMax());
            count += left < 0 ? 0 : 1;
        }
        return Math.max(1, count);
    }

    /** Runs a request once there is memory for its reply, possibly with a lower byte limit. */
    void admit(RoutedRequest request, ReplySize size, Consumer<RoutedRequest> handler) {
        int asked = size.askedBy(request.command());
        int capped = (int) Math.min(asked, Fraction.ONE_REPLY.of(budget));
        if (asked == 0 || request.answer() instanceof Attempt) {
            handler.accept(request);
        } else if (request.isForwarded()) {
            // The other node has reserved memory for it, and must not wait for this node's clients.
            handler.accept(request.with(size.limit(request.command(), capped), request.answer()));
        } else if (request.command().waitMillis() > 0) {
            // Each attempt of a TAKE that waits is admitted separately.
            handler.accept(request);
        } else {
            reserve(request, size, capped, handler);
        }
    }

    private void reserve(
            RoutedRequest request, ReplySize size, int asked, Consumer<RoutedRequest> handler) {
        int allowed =
                (int) Math.min(asked, Math.max(SHORT_REPLY_BYTES, bytesForFullReplies(budget)));
        // A reply has at least one entry, however large.
        long bytes = Math.max(allowed, memory.entryBytesMax());
        var attempt = new Attempt(request, bytes, () -> reserve(request, size, asked, handler));
        RoutedRequest reserved = request.with(size.limit(request.command(), allowed), attempt);
        if (attempt.reservation.tryAdd(bytes)) {
            attempt.start(reserved, handler);
            return;
        }
        attempt.reservation.addLater(
                bytes,
                !(request.command() instanceof GroupCommand),
                () -> {
                    if (request.requester().isConnected()) {
                        attempt.start(reserved, handler);
                    } else {
                        attempt.accept(Reply.empty());
                    }
                });
    }

    /** How much more the replies may use before they are shortened. */
    public static long bytesForFullReplies(MemoryBudget budget) {
        return Fraction.FULL_REPLIES.of(budget) - budget.usedBytes();
    }

    /** Passes the reply on, and then releases the memory that was reserved for it. */
    private final class Attempt implements Answer {

        private final RoutedRequest original;
        private final Reservation reservation = budget.newReservation();

        private final long reservedBytes;
        private final Runnable again;

        Attempt(RoutedRequest original, long reservedBytes, Runnable again) {
            this.original = original;
            this.reservedBytes = reservedBytes;
            this.again = again;
        }

        void start(RoutedRequest reserved, Consumer<RoutedRequest> handler) {
            try {
                handler.accept(reserved);
            } catch (RuntimeException | Error thrown) {
                reservation.close();
                throw thrown;
            }
        }

        @Override
        public RoutedRequest release(RoutedRequest request) {
            reservation.close();
            return original;
        }

        @Override
        public void accept(Reply reply) {
            // Only the first entry can exceed the byte limit; GETM puts a count before it.
            List<Buffer> entries = ReplyEntries.of(reply);
            long largest = 0;
            for (int i = 0; i < Math.min(2, entries.size()); i++) {
                largest = Math.max(largest, EncodedEntries.lengthAt(entries, i));
            }
            memory.noteEntry(largest);
            // Many readers may meet an unexpectedly large entry at once, and must then take turns.
            if (largest - reservedBytes > Math.max(0, budget.freeBytes())
                    && original.command().verb().effect() == Verb.Effect.NONE) {
                reservation.close();
                again.run();
                return;
            }
            try {
                original.answer().accept(reply);
            } finally {
                reservation.close();
            }
        }
    }
}
