package io.walrus.node.task;

/** Two threads that use the same objects. Each interleaving gets a new instance. */
public abstract class Race {

    protected abstract void first();

    protected abstract void second();

    /** Runs after both threads have finished. */
    protected abstract void verify();

    /** Replaces AssertJ, which Lincheck would take seconds to instrument. */
    protected static void expect(boolean holds, String expectation) {
        if (!holds) {
            throw new AssertionError("expected that " + expectation);
        }
    }
}
