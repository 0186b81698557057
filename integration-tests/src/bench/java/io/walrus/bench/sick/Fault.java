package io.walrus.bench.sick;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** A lasting fault of one node, or of its links to the other two. */
enum Fault implements Condition {
    SLOW_DISK("Syncs take 500 ms"),
    CUT_OFF("Cut off from both peers"),
    ONE_WAY("Packets to both peers are lost"),
    LOSSY_LINKS("Links lose 20% of packets"),
    SLOW_LINKS("Round trips take 500 ms"),
    ONE_LINK("Link to one follower is broken"),
    NARROW_LINK("Sends at most 2 Mbit/s"),
    PAUSES("Pauses for one second in every two"),
    CPU_LIMIT("Limited to 5% of a core"),
    CRASH_LOOP("Killed and restarted every 15 s"),
    VERY_SLOW_DISK("Syncs take 2 s"),
    DATA_PORT("Peers cannot reach the data port"),
    RAFT_PORT("Peers cannot reach the Raft port"),
    KILLED("Killed");

    private final String title;

    Fault(String title) {
        this.title = title;
    }

    @Override
    public String title() {
        return title;
    }

    boolean isPublished() {
        return compareTo(CRASH_LOOP) <= 0;
    }

    @Override
    public boolean isOnlyForWalrus() {
        return this == DATA_PORT || this == RAFT_PORT;
    }

    /** Starts the fault at a node, whose peers are a metadata follower and a third node. */
    void apply(FaultyHosts hosts, int node, int follower, int third) throws IOException {
        List<Integer> peers = List.of(follower, third);
        switch (this) {
            case SLOW_DISK -> hosts.delaySyncs(node, Duration.ofMillis(500));
            case VERY_SLOW_DISK -> hosts.delaySyncs(node, Duration.ofSeconds(2));
            case CUT_OFF -> impairLinks(hosts, node, peers, 100, 0);
            case LOSSY_LINKS -> impairLinks(hosts, node, peers, 20, 0);
            case SLOW_LINKS -> impairLinks(hosts, node, peers, 0, 250);
            case ONE_LINK -> impairLinks(hosts, node, List.of(follower), 100, 0);
            case ONE_WAY -> block(hosts, List.of(node), peers, FaultyHosts.ALL_PORTS);
            case DATA_PORT -> block(hosts, peers, List.of(node), WalrusNodes.DATA_PORT);
            case RAFT_PORT -> block(hosts, peers, List.of(node), WalrusNodes.RAFT_PORT);
            case NARROW_LINK -> hosts.limitSending(node, 250_000);
            case PAUSES -> hosts.server(node).pauseRepeatedly(Duration.ofSeconds(1));
            case CPU_LIMIT -> hosts.server(node).limitProcessor(5);
            case CRASH_LOOP -> startCrashLoop(hosts, node);
            case KILLED -> hosts.server(node).kill();
        }
    }

    /** From a machine of its own, a starting server could not take its peers' processor time. */
    private static void startCrashLoop(FaultyHosts hosts, int node) throws IOException {
        for (int each : FaultyHosts.NODES) {
            hosts.server(each).isolateProcessor();
        }
        hosts.server(node).crashEvery(Duration.ofSeconds(15));
    }

    private static void impairLinks(
            FaultyHosts hosts, int node, List<Integer> peers, int lossPercent, int delayMillis)
            throws IOException {
        for (int peer : peers) {
            hosts.impair(node, peer, FaultyHosts.ALL_PORTS, lossPercent, delayMillis);
            hosts.impair(peer, node, FaultyHosts.ALL_PORTS, lossPercent, delayMillis);
        }
    }

    private static void block(
            FaultyHosts hosts, List<Integer> senders, List<Integer> receivers, int port)
            throws IOException {
        for (int from : senders) {
            for (int to : receivers) {
                hosts.impair(from, to, port, 100, 0);
            }
        }
    }
}
