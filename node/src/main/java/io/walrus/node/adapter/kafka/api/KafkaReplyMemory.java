package io.walrus.node.adapter.kafka.api;

import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Reservation;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.jspecify.annotations.Nullable;

/**
 * The memory for the reply to one request, whose size is known only once it is built. A reply that
 * does not fit waits before it is encoded. The reply to a query is dropped meanwhile, and built
 * again. Thread-safe: the lock guards the counts, and is not held while memory is released.
 */
public final class KafkaReplyMemory {

    /** A reply of this size never waits. A connection has only one such reply in progress. */
    private static final int SMALL_BYTES_MAX = 4 << 10;

    /** The objects of a reply take about twice its encoded length. */
    private static final int OBJECT_FACTOR = 2;

    private final Reservation request;
    private final MemoryBudget budget;
    private @Nullable Reservation reserved;
    private long partBytes;
    private boolean isShort;
    private boolean hasWaited;

    /**
     * @param request owns the memory, which is released with it
     */
    public KafkaReplyMemory(Reservation request, MemoryBudget budget) {
        this.request = request;
        this.budget = budget;
    }

    /**
     * Reserves memory for a part that a query keeps while it waits for something else. Throws if
     * there is none. The client never sees that error, because the query then runs again.
     */
    public synchronized <T extends Message> T keep(T part) {
        partBytes += OBJECT_FACTOR * sizeOf(part, part.highestSupportedVersion());
        if (!tryGrowTo(partBytes)) {
            throw Errors.REQUEST_TIMED_OUT.exception();
        }
        return part;
    }

    /** Runs a handler, and completes once there is memory to encode its reply. */
    public CompletionStage<KafkaReply> run(KafkaApi api, KafkaRequest asked) {
        CompletionStage<KafkaReply> built = api.handler().handle(asked);
        return api.kind() == KafkaApi.Kind.SELF_LIMITING
                ? built
                : built.thenCompose(reply -> onceItFits(api, asked, reply));
    }

    private CompletionStage<KafkaReply> onceItFits(
            KafkaApi api, KafkaRequest asked, KafkaReply reply) {
        long bytes =
                reply instanceof KafkaReply.Message built
                        ? sizeOf(built.message(), asked.version())
                        : 0;
        if (tryGrowTo(bytes)) {
            return CompletableFuture.completedStage(reply);
        }
        CompletionStage<Void> granted = await(asked, bytes);
        if (api.kind() == KafkaApi.Kind.COMMAND) {
            return granted.thenApply(done -> reply);
        }
        return granted.thenCompose(
                done ->
                        asked.isConnected()
                                ? run(api, asked)
                                : CompletableFuture.completedStage(KafkaReply.NONE));
    }

    /** A request waits only once, so that a reply that keeps growing is still sent. */
    private synchronized boolean tryGrowTo(long bytes) {
        if (isShort || bytes <= SMALL_BYTES_MAX) {
            return !isShort;
        }
        if (reserved == null) {
            reserved = request.newReservation(budget);
        }
        long missing = bytes - reserved.bytes();
        if (missing > 0 && hasWaited) {
            reserved.add(missing);
        } else if (missing > 0) {
            isShort = !reserved.tryAdd(missing);
        }
        return !isShort;
    }

    /** Releases what it holds first, since waiting for memory while holding some could deadlock. */
    private CompletionStage<Void> await(KafkaRequest asked, long bytes) {
        Reservation held;
        long needed;
        synchronized (this) {
            held = reserved;
            needed = Math.max(bytes, partBytes);
        }
        if (held != null) {
            held.close();
        }
        return asked.awaitMemory(budget, needed).thenAccept(this::restartWith);
    }

    private synchronized void restartWith(Reservation granted) {
        reserved = granted;
        partBytes = 0;
        isShort = false;
        hasWaited = true;
    }

    private static long sizeOf(Message message, short version) {
        return message.size(new ObjectSerializationCache(), version);
    }
}
