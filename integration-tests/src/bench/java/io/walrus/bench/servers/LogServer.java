package io.walrus.bench.servers;

import java.io.Closeable;
import java.io.IOException;

/** A server in a process of its own, which keeps logs; closing kills it and removes its files. */
interface LogServer extends Closeable {
    LogConnection connect() throws IOException;

    int port();

    Sizes sizes();

    /** Ends the process, so that who waits for an answer fails; any thread. */
    void kill();
}
