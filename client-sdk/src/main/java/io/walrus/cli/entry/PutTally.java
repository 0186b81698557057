package io.walrus.cli.entry;

import io.walrus.cli.output.CliFailure;
import io.walrus.client.WalrusClientException;
import org.jspecify.annotations.Nullable;

/**
 * Counts what became of the lines of a {@code put}. The lock guards the counts, because replies
 * arrive on the client's event loop.
 */
final class PutTally {

    private long sent;
    private long acknowledged;
    private long unknown;
    private long skipped;
    private long failedLine;
    private @Nullable WalrusClientException failure;

    synchronized void skipped() {
        skipped++;
    }

    synchronized void sent() {
        sent++;
    }

    /**
     * @param cause null if the line was acknowledged
     */
    synchronized void settled(long line, @Nullable Throwable cause) {
        if (cause == null) {
            acknowledged++;
            return;
        }
        var failed = (WalrusClientException) cause;
        unknown += failed.mayHaveHappened() ? 1 : 0;
        if (failure == null || line < failedLine) {
            failure = failed;
            failedLine = line;
        }
    }

    synchronized boolean hasFailed() {
        return failure != null;
    }

    /** Fails the command with the first line that was not acknowledged, if there is one. */
    synchronized void check() {
        if (failure != null) {
            throw CliFailure.of(this + "; line " + failedLine + ": ", failure);
        }
    }

    @Override
    public synchronized String toString() {
        String text = acknowledged + " of " + sent + " lines acknowledged";
        if (skipped > 0) {
            text +=
                    ", "
                            + skipped
                            + (skipped == 1 ? " blank line skipped" : " blank lines skipped");
        }
        return unknown == 0 ? text : text + ", " + unknown + " may or may not have been stored";
    }
}
