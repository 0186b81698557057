package io.walrus.bench.sick;

import java.time.Duration;
import java.util.List;

/** Three servers of one product, which sync each entry and have their default timeouts. */
interface Cluster {
    Duration PATIENCE = Duration.ofMinutes(3);

    /** With four JVMs on one machine, C2 would take half a core from the servers for minutes. */
    String WITHOUT_C2 = "-XX:TieredStopAtLevel=1";

    List<String> JVM_OPTIONS = List.of("-Xmx512m", WITHOUT_C2, "-XX:+UseTransparentHugePages");

    /** Returns the command that starts a node. */
    ProcessBuilder server(int node) throws Exception;

    /**
     * Waits for the servers, creates topics with a leader on each node, and connects the clients.
     */
    void prepare(Trial trial) throws Exception;

    int metadataLeader() throws Exception;

    default void checkBeforeFault() throws Exception {}

    /** Starts the clients that cause the trial's {@link Overload}. */
    default void startHeavyClients() {
        throw new UnsupportedOperationException("only Walrus has heavy clients");
    }

    /** Is called about once a second while the fault or overload lasts. */
    default void observe(Trial trial) {}

    /** Makes the product's own checks at the end of the fault, before it is healed. */
    default void checkDuringFault(Trial trial) throws Exception {}

    /** Makes the product's own checks once the fault has been healed and the loads have stopped. */
    default void checkAfterFault(Trial trial) throws Exception {}
}
