package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.Reply;
import io.walrus.text.JsonText;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets up to 128 partitions of a reader wait in one WAITANY at a time.
 *
 * <p>A request that is in flight cannot be extended. So the next one is sent only when the
 * partitions that the last one reported have been read, and have joined again. A partition that
 * fails or responds slowly is excused, so that it does not hold up the others. This class is
 * confined to the reader's context.
 */
final class SharedWait {

    /** The reader's side. */
    interface Owner {
        /** Sends a WAITANY. */
        Future<Reply> send(List<Buffer> places);

        /**
         * Takes back partitions that should be read.
         *
         * @param hasFailed whether the request has failed or is not supported
         */
        void read(List<PartitionReader> partitions, boolean hasFailed);
    }

    /** How long the others wait for the read of one partition. */
    private static final long PATIENCE_MILLIS = 250;

    /** A server checks each place of each request, so large requests are sent less often. */
    private static final int PLACES_PER_MILLI = 16;

    private final Context context;
    private final Owner owner;

    /** The partitions of the request that is in flight or will be sent next, longest idle first. */
    private final List<PartitionReader> joined = new ArrayList<>();

    /** The partitions that must join before the next request is sent. */
    private final Set<PartitionReader> expected = new HashSet<>();

    private final Set<PartitionReader> beingRead = new HashSet<>();
    private boolean isInFlight;
    private boolean isPausing;
    private boolean isClosed;
    private long patienceTimer = -1;

    SharedWait(Context context, Owner owner) {
        this.context = context;
        this.owner = owner;
    }

    /** Whether a partition can join now. */
    boolean isOpen() {
        return !isInFlight;
    }

    /** Whether the next request is only waiting for partitions to join. */
    boolean isDue() {
        return !isInFlight && !isPausing && !joined.isEmpty();
    }

    void join(PartitionReader partition) {
        joined.add(partition);
        excuse(partition);
    }

    /** Holds back the next request until a partition joins. */
    void expect(PartitionReader partition) {
        beingRead.remove(partition);
        expected.add(partition);
    }

    void excuse(PartitionReader partition) {
        beingRead.remove(partition);
        expected.remove(partition);
        sendIfComplete();
    }

    /** Notes that a read has started, which may be slow. */
    void onRead(PartitionReader partition) {
        beingRead.add(partition);
        sendIfComplete();
    }

    void close() {
        isClosed = true;
    }

    private void sendIfComplete() {
        if (isClosed || !isDue()) {
            return;
        }
        if (expected.isEmpty()) {
            send();
        } else if (patienceTimer == -1 && !beingRead.isEmpty()) {
            patienceTimer = ContextTimers.after(context, PATIENCE_MILLIS, this::excuseSlowReads);
        }
    }

    private void excuseSlowReads() {
        patienceTimer = -1;
        expected.removeAll(beingRead);
        beingRead.clear();
        sendIfComplete();
    }

    private void send() {
        context.owner().cancelTimer(patienceTimer);
        patienceTimer = -1;
        isInFlight = true;
        if (joined.size() >= PLACES_PER_MILLI) {
            isPausing = true;
            ContextTimers.after(context, joined.size() / PLACES_PER_MILLI, this::endPause);
        }
        owner.send(joined.stream().map(PartitionReader::awaitedPlace).toList())
                .map(
                        reply ->
                                reply instanceof Reply.Json json
                                        ? JsonText.parseArray(json.text())
                                        : null)
                .onComplete(found -> Contexts.post(context, () -> onReply(found.result())));
    }

    private void endPause() {
        isPausing = false;
        sendIfComplete();
    }

    /**
     * Some servers reply before they have asked other nodes, so a busy partition could hide the
     * rest. The one that has been idle longest is therefore read along with those that were found.
     *
     * @param found the indexes of the partitions to read; null if the request has failed
     */
    private void onReply(@Nullable JsonArray found) {
        isInFlight = false;
        var ready = new ArrayList<PartitionReader>();
        for (PartitionReader partition : joined) {
            if (found == null
                    || found.contains(partition.index())
                    || (!found.isEmpty() && partition.equals(joined.get(0)))) {
                ready.add(partition);
            }
        }
        joined.removeAll(ready);
        expected.addAll(ready);
        owner.read(ready, found == null);
        sendIfComplete();
    }
}
