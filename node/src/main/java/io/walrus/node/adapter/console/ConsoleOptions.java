package io.walrus.node.adapter.console;

/**
 * Address and limits of the HTTP port.
 *
 * @param host address to listen on; beyond the loopback address, entries are shown only for a token
 * @param port port to listen on; 0 picks a free one
 * @param connectionsMax open connections; one more is told so and closed
 * @param requestMillis a connection that brings no whole request for so long is closed, and one
 *     that takes nothing of an answer
 */
public record ConsoleOptions(String host, int port, int connectionsMax, long requestMillis) {

    private static final long REQUEST_MILLIS_MAX = 86_400_000;

    public ConsoleOptions {
        require(1 <= connectionsMax, "at least 1 HTTP connection", connectionsMax);
        require(
                1 <= requestMillis && requestMillis <= REQUEST_MILLIS_MAX,
                "an HTTP timeout between 1 ms and one day",
                requestMillis);
    }

    private static void require(boolean ok, String expected, long found) {
        if (!ok) {
            throw new IllegalArgumentException("expected " + expected + ", got " + found);
        }
    }

    /** True if only this machine can connect. */
    boolean isLoopback() {
        return host.equals("localhost") || host.equals("::1") || host.startsWith("127.");
    }
}
