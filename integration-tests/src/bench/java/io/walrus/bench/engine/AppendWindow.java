package io.walrus.bench.engine;

import java.io.IOException;

/**
 * The writing end of one topic, for one thread that keeps a bounded number of appends in flight.
 * Appends are numbered from 0, and are acknowledged in that order.
 */
public interface AppendWindow {
    /** Appends one entry without waiting. The window must have room for it. */
    void send(long number, byte[] payload) throws IOException;

    /** Sleeps until the oldest append in flight is acknowledged. */
    void await(long number) throws IOException;
}
