package io.walrus.node.options;

import java.util.Map;

/**
 * Derives the sizes of a node's pools from the number of processors.
 *
 * @param eventLoopsWanted the setting, or 0 if there is none
 */
public record MachineSize(int processors, int eventLoopsWanted) {

    /** The system property that sets the event loops of each port, for all nodes in the JVM. */
    public static final String EVENT_LOOPS = "walrus.eventLoops";

    public static final int EVENT_LOOPS_MAX = 256;

    private static final int REPLICA_CONNECTIONS_MIN = 2;
    private static final int REPLICA_CONNECTIONS_MAX = 12;

    /** The default rate of compression is for this many processors. */
    private static final int PROCESSORS_PER_RATE = 8;

    /** Throws {@link IllegalArgumentException} if the system property is invalid. */
    public static MachineSize ofThisJvm() {
        return new MachineSize(
                Runtime.getRuntime().availableProcessors(),
                parseEventLoops(EVENT_LOOPS, System.getProperty(EVENT_LOOPS, "")));
    }

    /** Returns 0 for an empty text. The error names the setting. */
    public static int parseEventLoops(String setting, String text) {
        String digits = text.isBlank() ? "0" : text.strip();
        if (!digits.matches("[0-9]{1,3}") || Integer.parseInt(digits) > EVENT_LOOPS_MAX) {
            throw new IllegalArgumentException(
                    "%s must be a number from 1 to %s, or 0 to follow the processors, got '%s'"
                            .formatted(setting, EVENT_LOOPS_MAX, text));
        }
        return Integer.parseInt(digits);
    }

    /**
     * The event loops of each port. A quarter of the processors is left to the log, or else entries
     * would wait for one on their way from one connection to another.
     */
    public int eventLoops() {
        return eventLoopsWanted > 0 ? eventLoopsWanted : Math.max(1, processors * 3 / 4);
    }

    /** The connections that carry entries to each other node. */
    public int replicaConnections() {
        return Math.max(REPLICA_CONNECTIONS_MIN, Math.min(REPLICA_CONNECTIONS_MAX, eventLoops()));
    }

    /** Returns the defaults of a node that has the machine to itself, unlike an embedded one. */
    public OptionValues defaults() {
        int workers = Math.max((int) NodeOption.STORAGE_WORKERS.byDefault(), processors / 2);
        int rateFactor = Math.max(1, processors / PROCESSORS_PER_RATE);
        long rate = rateFactor * (long) NodeOption.COMPRESSION_RATE.byDefault();
        return OptionValues.of(
                Map.of(NodeOption.STORAGE_WORKERS, workers, NodeOption.COMPRESSION_RATE, rate));
    }
}
