package io.walrus.node.task;

import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Something that holds reserved memory for as long as it lasts: a node, a connection or a request.
 *
 * <p>Owners form a tree, and memory can be reserved only through a {@link Reservation} in it.
 * Closing an owner releases everything below it exactly once, so no path has to pair a release with
 * each reservation. A closed owner holds nothing, whatever is reserved through it later.
 *
 * <p>Thread-safe; nothing blocks. An owner's lock guards its state and the links between its
 * children. A child's lock is taken before its parent's, and neither is held while memory is
 * released, because that runs the work that waited for it.
 */
public sealed class MemoryOwner permits Reservation, RootOwner {

    private @Nullable MemoryOwner parent;
    private @Nullable MemoryOwner firstChild;
    private @Nullable MemoryOwner previous;
    private @Nullable MemoryOwner next;
    private boolean isClosed;

    /** Creates an owner that ends only when it is closed. */
    public MemoryOwner() {}

    /** Returns an empty reservation that ends with this owner at the latest. */
    public final Reservation newReservation(MemoryBudget budget) {
        var reservation = new Reservation(budget);
        reservation.moveTo(this);
        return reservation;
    }

    /** Ends with another owner from now on, for example to outlive its connection. */
    public final void moveTo(MemoryOwner owner) {
        synchronized (this) {
            leaveParent();
            if (isClosed) {
                return;
            }
            if (owner.link(this)) {
                parent = owner;
                return;
            }
        }
        close();
    }

    /** Starts work, and closes this owner when the work completes, fails or throws. */
    public final <T> CompletionStage<T> closeAfter(Supplier<CompletionStage<T>> work) {
        try {
            return work.get().whenComplete((result, failure) -> close());
        } catch (RuntimeException | Error thrown) {
            close();
            throw thrown;
        }
    }

    /** Releases all memory of this owner and its children. Further calls do nothing. */
    public final void close() {
        close(false);
    }

    /**
     * Closes a connection whose requests have all released their memory, or moved it elsewhere.
     * Anything that is left would have piled up for as long as the connection lasted, so it is
     * reported as a leak when it is released.
     */
    public final void closeExpectingEmpty() {
        close(true);
    }

    private void close(boolean expectsEmpty) {
        MemoryOwner child;
        synchronized (this) {
            if (isClosed) {
                return;
            }
            isClosed = true;
            leaveParent();
            child = firstChild;
        }
        for (; child != null; child = firstChild()) {
            if (expectsEmpty && child instanceof Reservation left) {
                left.budget().reportLeak(left.bytes());
            }
            child.close();
        }
        releaseOwn();
    }

    /** Runs once, after the children are closed. */
    void releaseOwn() {}

    /** The caller holds the lock. */
    final boolean isClosed() {
        return isClosed;
    }

    private synchronized @Nullable MemoryOwner firstChild() {
        return firstChild;
    }

    private void leaveParent() {
        if (parent != null) {
            parent.unlink(this);
            parent = null;
        }
    }

    boolean link(MemoryOwner child) {
        synchronized (this) {
            if (isClosed) {
                return false;
            }
            child.next = firstChild;
            if (firstChild != null) {
                firstChild.previous = child;
            }
            firstChild = child;
            return true;
        }
    }

    void unlink(MemoryOwner child) {
        synchronized (this) {
            if (child.previous == null) {
                firstChild = child.next;
            } else {
                child.previous.next = child.next;
            }
            if (child.next != null) {
                child.next.previous = child.previous;
            }
            child.previous = null;
            child.next = null;
        }
    }
}
