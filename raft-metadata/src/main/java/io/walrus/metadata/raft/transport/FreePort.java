package io.walrus.metadata.raft.transport;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Chooses a port that a member can keep for good. A port that the system gives for the asking is
 * also one that it gives to outgoing connections: while the member is away, anybody's connection
 * may sit on it, and the member cannot come back under its address.
 */
public final class FreePort {

    /** Below it are services that people choose by hand. */
    static final int FIRST = 10_240;

    /** Linux hands out ports from 32,768 on to outgoing connections, other systems from 49,152. */
    static final int LAST = 32_767;

    private static final int PORTS = LAST - FIRST + 1;
    private static final int PARTS = 8;

    /** A port is not bound at once, so it is given out again only after all the others. */
    private static final AtomicInteger NEXT = new AtomicInteger(firstIndex());

    private FreePort() {}

    /** Processes that run side by side can each name their own part of the range to begin in. */
    private static int firstIndex() {
        Integer part = Integer.getInteger("walrus.portRangePart");
        var random = ThreadLocalRandom.current();
        return part == null
                ? random.nextInt(PORTS)
                : part * (PORTS / PARTS) + random.nextInt(PORTS / PARTS / 2);
    }

    /** A port that nobody listens on at that address, in this moment. */
    public static int free(String host) throws IOException {
        InetAddress address = InetAddress.getByName(HostPort.bare(host));
        IOException last = null;
        for (int i = 0; i < PORTS; i++) {
            int port = FIRST + Math.floorMod(NEXT.getAndIncrement(), PORTS);
            try (var socket = new ServerSocket(port, 1, address)) {
                return socket.getLocalPort();
            } catch (IOException taken) {
                last = taken;
            }
        }
        throw new IOException(
                "found no free port of %s between %d and %d".formatted(host, FIRST, LAST), last);
    }
}
