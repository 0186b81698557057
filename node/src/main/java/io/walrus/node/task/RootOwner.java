package io.walrus.node.task;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Owns the work that belongs to no connection. It lasts as long as its budgets, so it never has to
 * release anything, and needs no list of children that all threads would have to lock.
 *
 * <p>Only during a {@link MemoryAudit} does it know its children, and then by weak references. The
 * lock guards those.
 */
final class RootOwner extends MemoryOwner {

    private final Set<MemoryOwner> reachable = Collections.newSetFromMap(new WeakHashMap<>());
    private int children;
    private volatile boolean isAudited;

    /** Call it before anything is reserved. */
    void audit() {
        isAudited = true;
    }

    @Override
    boolean link(MemoryOwner child) {
        if (isAudited) {
            synchronized (this) {
                reachable.add(child);
                children++;
            }
        }
        return true;
    }

    @Override
    void unlink(MemoryOwner child) {
        if (isAudited) {
            synchronized (this) {
                reachable.remove(child);
                children--;
            }
        }
    }

    /**
     * Counts the children that can never be closed, because nothing refers to them. If any child is
     * open, this runs the garbage collector.
     */
    int countLost() {
        synchronized (this) {
            if (children == 0) {
                return 0;
            }
        }
        System.gc();
        synchronized (this) {
            // Unlike size(), a copy does not depend on the thread that enqueues cleared references.
            return children - new ArrayList<>(reachable).size();
        }
    }
}
