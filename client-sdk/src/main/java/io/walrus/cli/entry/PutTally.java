package io.walrus.cli.entry;

import io.walrus.cli.output.CliFailure;
import io.walrus.client.WalrusClientException;
import org.jspecify.annotations.Nullable;

/**
 * Counts what became of the lines of a {@code put}, and limits those in flight. The lock guards the
 * counts, because replies arrive on the client's event loop.
 */
final class PutTally {

    /** It also bounds the number of lines whose outcome a lost connection leaves unknown. */
    static final int IN_FLIGHT_LINES_MAX = 4_096;

    private static final int IN_FLIGHT_BYTES_MAX = 16 << 20;

    private long inFlightLines;
    private long inFlightBytes;
    private long sent;
    private long acknowledged;
    private long unknown;
    private long skipped;
    private long failedLine;
    private @Nullable WalrusClientException failure;

    synchronized void skipped() {
        skipped++;
    }

    /** Waits for room and counts a line as sent. Returns false instead once a line has failed. */
    synchronized boolean trySend(int bytes) {
        try {
            while (failure == null
                    && (inFlightLines >= IN_FLIGHT_LINES_MAX
                            || inFlightBytes >= IN_FLIGHT_BYTES_MAX)) {
                wait();
            }
        } catch (InterruptedException interrupted) {
            throw CliFailure.interrupted();
        }
        if (failure != null) {
            return false;
        }
        sent++;
        inFlightLines++;
        inFlightBytes += bytes;
        return true;
    }

    /**
     * @param cause null if the line was acknowledged
     */
    synchronized void settled(long line, int bytes, @Nullable Throwable cause) {
        inFlightLines--;
        inFlightBytes -= bytes;
        notifyAll();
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
