package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** One scripted run of a cluster with tiny segments, which must end with every entry intact. */
final class BalanceRun {

    static final int SEGMENT_ENTRIES = 4;

    private final Timeline time;
    private final Map<String, List<String>> written = new TreeMap<>();

    BalanceRun(Timeline time) {
        this.time = time;
    }

    /** Returns the entries that a topic must have at the end. The caller adds what it appends. */
    List<String> entriesOf(String topic) {
        return written.computeIfAbsent(topic, none -> new ArrayList<>());
    }

    /** Runs the steps, which also start the nodes, and then reads everything back. */
    void play(
            int nodes,
            int replicas,
            Setup.Rebalancing rebalancing,
            int zones,
            Consumer<Clients> steps) {
        var setup =
                new Setup(
                        nodes,
                        FsyncPolicy.each(),
                        Backend.MAPPED,
                        SEGMENT_ENTRIES,
                        Setup.Risk.NONE,
                        rebalancing,
                        zones);
        ProductionLog.diverted(
                () -> {
                    ProductionLog.follow(time);
                    var clients = new Clients(new Cluster(time, setup, replicas));
                    steps.accept(clients);
                    written.forEach(
                            (topic, entries) ->
                                    assertThat(
                                                    new TopicClients(clients, topic)
                                                            .readAll(clients.cluster.anyMachine()))
                                            .extracting(entry -> entry.value())
                                            .isEqualTo(entries));
                    clients.cluster.awaitUnusedMemory();
                    return nodes;
                });
        assertThat(time.failures()).isEmpty();
    }
}
