package io.walrus.node.storage.write;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Computes up to which position a segment is committed: the one that enough of its copies have
 * stored durably.
 *
 * <p>Positions are counts of entries from the segment's start. With {@code k} copies needed, the
 * committed position is the {@code k}-th highest of all copies. It never goes back, even if
 * positions are reported late or out of order.
 *
 * <p>Any thread. The lock guards the positions and the waiting writes, which are completed without
 * it.
 */
public final class DurableQuorum {

    private static final CompletionStage<Void> REACHED = CompletableFuture.completedStage(null);

    private final int own;
    private final int needed;
    private final int[] nodes;

    /** The durable position of each of those nodes. */
    private final long[] positions;

    private final List<Waiter> waiters = new ArrayList<>();
    private long committed;

    /** The count at which others have sealed the segment; negative as long as nobody has. */
    private long sealedCount = -1;

    private boolean isAbandoned;

    private record Waiter(long position, CompletableFuture<Void> reached) {}

    private DurableQuorum(int own, Collection<Integer> nodes, int needed) {
        this.own = own;
        this.needed = needed;
        this.nodes = nodes.stream().mapToInt(Integer::intValue).distinct().sorted().toArray();
        this.positions = new long[this.nodes.length];
        if (!nodes.contains(own) || needed < 1 || needed > positions.length) {
            throw new IllegalArgumentException(
                    "expected a replica on node "
                            + own
                            + " and an ack quorum of 1 to "
                            + positions.length
                            + ", found replicas on nodes "
                            + Arrays.toString(this.nodes)
                            + " and an ack quorum of "
                            + needed);
        }
    }

    /**
     * @param own the node that writes
     * @param nodes all that hold a copy, the writing one included
     * @param needed how many of them must hold an entry durably before it is acknowledged
     */
    public static DurableQuorum of(int own, Collection<Integer> nodes, int needed) {
        return new DurableQuorum(own, nodes, needed);
    }

    /** The writing node's own log is durable up to {@code position}. */
    void ownDurable(long position) {
        durable(own, position);
    }

    /** A node's copy is durable up to {@code position}; an older position changes nothing. */
    public void durable(int node, long position) {
        int index = Arrays.binarySearch(nodes, node);
        if (index < 0) {
            throw new IllegalArgumentException(
                    "node %d is not a replica; the replicas are %s"
                            .formatted(node, Arrays.toString(nodes)));
        }
        List<Waiter> told;
        synchronized (this) {
            positions[index] = Math.max(positions[index], position);
            committed = highestOfEnough();
            if (waiters.isEmpty()) {
                return;
            }
            told = new ArrayList<>(waiters.size());
            waiters.removeIf(waiter -> waiter.position <= committed && told.add(waiter));
        }
        told.forEach(waiter -> waiter.reached.complete(null));
    }

    /** The highest position that enough copies have reached. */
    private long highestOfEnough() {
        long highest = 0;
        for (long candidate : positions) {
            int copies = 0;
            for (long position : positions) {
                copies += position >= candidate ? 1 : 0;
            }
            highest = copies >= needed ? Math.max(highest, candidate) : highest;
        }
        return highest;
    }

    /**
     * The segment was sealed at that count without this node: enough copies have what is in it, and
     * nobody has what is behind it.
     */
    void sealedAt(long count) {
        List<Waiter> told;
        synchronized (this) {
            sealedCount = count;
            told = List.copyOf(waiters);
            waiters.clear();
        }
        for (Waiter waiter : told) {
            if (waiter.position <= count) {
                waiter.reached.complete(null);
            } else {
                waiter.reached.completeExceptionally(new CutException());
            }
        }
    }

    /** Nobody waits for other copies any more, now or later: these waits fail. */
    void abandon() {
        List<Waiter> told;
        synchronized (this) {
            isAbandoned = true;
            told = List.copyOf(waiters);
            waiters.clear();
        }
        told.forEach(waiter -> waiter.reached.completeExceptionally(abandoned()));
    }

    private static IllegalStateException abandoned() {
        return new IllegalStateException(
                "the entries were stored on this node, but other replicas did not confirm them");
    }

    /** Whether others have sealed the segment, with the entries up to that position. */
    synchronized boolean isSealedBehind(long position) {
        return position <= sealedCount;
    }

    /** Whether a wait has ended because the segment was sealed before that position. */
    static boolean isCut(Throwable failure) {
        return failure instanceof CutException || failure.getCause() instanceof CutException;
    }

    private static final class CutException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        CutException() {
            super("the segment was sealed without these entries", null, false, false);
        }
    }

    /** Up to where enough copies are durable. */
    public synchronized long committed() {
        return committed;
    }

    /**
     * Completes when {@link #committed} is at {@code position} or beyond, in order of position;
     * fails if the segment was sealed before it.
     */
    synchronized CompletionStage<Void> reached(long position) {
        if (position <= committed || position <= sealedCount) {
            return REACHED;
        }
        if (sealedCount >= 0) {
            return CompletableFuture.failedFuture(new CutException());
        }
        if (isAbandoned) {
            return CompletableFuture.failedFuture(abandoned());
        }
        var waiter = new Waiter(position, new CompletableFuture<>());
        waiters.add(waiter);
        return waiter.reached;
    }
}
