package io.walrus.it.simulation;

import io.walrus.it.simulation.Network.Fault;
import io.walrus.it.simulation.Network.Port;
import java.util.List;
import java.util.function.BiConsumer;

/** A fault of the links between one node and some of its peers. */
record LinkFault(
        int node, List<Integer> peers, Fault fault, Direction direction, List<Port> ports) {

    enum Direction {
        OUTGOING,
        INCOMING,
        BOTH
    }

    static LinkFault isolation(Cluster cluster, int node) {
        return ofAllLinks(cluster, node, new Fault.Blocked(), Direction.BOTH, Port.values());
    }

    static LinkFault ofAllLinks(
            Cluster cluster, int node, Fault fault, Direction direction, Port... ports) {
        return new LinkFault(node, peersOf(cluster, node), fault, direction, List.of(ports));
    }

    /** Draws a fault of all links of a node, or of only one. */
    static LinkFault draw(Cluster cluster, int node, boolean isOneLink) {
        Timeline time = cluster.time;
        List<Integer> peers = peersOf(cluster, node);
        List<Fault> faults =
                List.of(
                        new Fault.Blocked(),
                        new Fault.Firewalled(),
                        new Fault.Slow(time.oneOf(List.of(300, 800, 2_000))),
                        new Fault.Lossy(time.oneOf(List.of(0.2, 0.3, 0.5))));
        return new LinkFault(
                node,
                isOneLink ? List.of(time.oneOf(peers)) : peers,
                time.oneOf(faults),
                time.oneOf(List.of(Direction.values())),
                time.oneOf(
                        List.of(List.of(Port.DATA), List.of(Port.RAFT), List.of(Port.values()))));
    }

    void begin(Network network) {
        network.time.note("FAULT: " + this);
        forEachDirection((from, to) -> network.impair(from, to, fault, ports.toArray(Port[]::new)));
    }

    void end(Network network) {
        forEachDirection(network::repair);
    }

    private void forEachDirection(BiConsumer<Integer, Integer> step) {
        for (int peer : peers) {
            if (direction != Direction.INCOMING) {
                step.accept(node, peer);
            }
            if (direction != Direction.OUTGOING) {
                step.accept(peer, node);
            }
        }
    }

    private static List<Integer> peersOf(Cluster cluster, int node) {
        return cluster.machines.stream()
                .map(machine -> machine.id)
                .filter(id -> id != node)
                .toList();
    }
}
