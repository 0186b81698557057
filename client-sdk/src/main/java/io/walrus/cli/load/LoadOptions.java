package io.walrus.cli.load;

/**
 * The settings of a benchmark run.
 *
 * @param topic the topic, which must exist
 * @param clients the number of connections
 * @param inFlight the maximum number of requests in flight per connection
 * @param entryBytes the size of each appended entry
 * @param batch the maximum number of entries per read request
 * @param ratePerSecond the total number of requests per second, or 0 for no limit
 * @param durationMillis how long to run, or {@link #UNLIMITED}
 * @param requestsMax the number of requests to send, or {@link #UNLIMITED}
 * @param isKeepingAccount whether to track acknowledged and consumed entries, which costs one or
 *     two bits per entry
 */
public record LoadOptions(
        String topic,
        int clients,
        int inFlight,
        int entryBytes,
        int batch,
        long ratePerSecond,
        long durationMillis,
        long requestsMax,
        boolean isKeepingAccount) {

    /** Disables the duration limit or the request limit. */
    public static final long UNLIMITED = Long.MAX_VALUE;

    /** How many of the requests this client sends. */
    long requestsOf(int client) {
        if (requestsMax == UNLIMITED) {
            return UNLIMITED;
        }
        return requestsMax / clients + (client < requestsMax % clients ? 1 : 0);
    }

    /** The time from one request of a client to its next; 0 for no limit. */
    double nanosApart() {
        return ratePerSecond == 0 ? 0 : 1e9 * clients / ratePerSecond;
    }
}
