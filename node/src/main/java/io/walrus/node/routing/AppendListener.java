package io.walrus.node.routing;

/** Receives the results of one append, in the order of its entries. */
@FunctionalInterface
public interface AppendListener {

    /**
     * The result of the next {@code count} entries. Called on any thread, one call at a time for
     * one append; must not block.
     */
    void settled(int count, AppendResult result);
}
