package io.walrus.bench.sick;

import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;

/** A lasting fault of one node, or of its links to the other two. */
enum Fault {
    SLOW_DISK("Syncs take 500 ms"),
    CUT_OFF("Cut off from both peers"),
    ONE_WAY("Packets to both peers are lost"),
    LOSSY_LINKS("Links lose 20% of packets"),
    SLOW_LINKS("Round trips take 500 ms"),
    ONE_LINK("Link to one follower is broken"),
    VERY_SLOW_DISK("Syncs take 2 s"),
    DATA_PORT("Peers cannot reach the data port"),
    RAFT_PORT("Peers cannot reach the Raft port"),
    KILLED("Killed");

    static final List<Fault> PUBLISHED = List.copyOf(EnumSet.range(SLOW_DISK, ONE_LINK));

    final String title;

    Fault(String title) {
        this.title = title;
    }

    boolean isOnlyForWalrus() {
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
            case KILLED -> hosts.kill(node);
        }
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
