package io.walrus.node.storage.producer;

/**
 * Appends that are in flight together and must keep their order. When one of them is refused with
 * nothing written, all later ones are refused too, whatever has changed since. The sender begins a
 * new pipeline when it has all outcomes of this one.
 *
 * <p>Any thread.
 */
public final class AppendPipeline {

    private volatile boolean turnedBack;

    /** Refuses all further appends of this pipeline. */
    public void abort() {
        turnedBack = true;
    }

    public boolean isAborted() {
        return turnedBack;
    }
}
