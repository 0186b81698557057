package io.walrus.node.adapter.tcp;

/**
 * Settings and limits of client connections.
 *
 * @param frameBytesMax longest body of a frame, in bytes
 * @param connectionsMax open connections of the whole node; one more is told so and closed
 * @param inFlightRequestsMax unanswered requests of one connection, behind which it is not read
 * @param inFlightBytesMax bytes of unanswered requests of one connection, behind which it is not
 *     read
 * @param idleMillis a connection without any request for so long is closed; 0: never
 * @param frameMillis a frame must be whole so long after its first byte
 * @param slowReaderMillis a peer that takes no reply for so long is closed
 */
public record ProtocolOptions(
        int frameBytesMax,
        int connectionsMax,
        int inFlightRequestsMax,
        int inFlightBytesMax,
        long idleMillis,
        long frameMillis,
        long slowReaderMillis) {

    public ProtocolOptions {
        require(
                1 <= frameBytesMax && frameBytesMax <= 64 << 20,
                "a frame limit of 1 byte to 64 MiB",
                frameBytesMax);
        require(1 <= connectionsMax, "at least 1 connection", connectionsMax);
        require(1 <= inFlightRequestsMax, "at least 1 request in flight", inFlightRequestsMax);
        require(1 <= inFlightBytesMax, "at least 1 byte in flight", inFlightBytesMax);
        require(0 <= idleMillis, "an idle timeout of at least 0 (0 disables it)", idleMillis);
        require(1 <= frameMillis, "a frame timeout of at least 1 ms", frameMillis);
        require(1 <= slowReaderMillis, "a slow-reader timeout of at least 1 ms", slowReaderMillis);
    }

    /** Returns the shortest of the time limits for a connection. */
    public long shortestLimitMillis() {
        long shortest = Math.min(frameMillis, slowReaderMillis);
        return idleMillis > 0 ? Math.min(shortest, idleMillis) : shortest;
    }

    private static void require(boolean ok, String expected, long found) {
        if (!ok) {
            throw new IllegalArgumentException("expected " + expected + ", got " + found);
        }
    }
}
