package io.walrus.bench.tiering;

import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.Comparison.Figure;
import io.walrus.bench.Comparison.Side;
import io.walrus.bench.machine.Machine;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Compares two equal topics of two segments on one node, of which one is offloaded.
 *
 * <p>Mapped files cannot be evicted, so each round restarts the node. It then warms up on two other
 * topics.
 */
record ReadsRow(
        TieringBench options, BenchCluster cluster, DelayedStore store, Comparison results) {
    private static final Figure SPEED =
            new Figure("one consumer, MiB/s", 0.7, Figure.ANY, Figure.ANY);

    void run() throws Exception {
        results.nameSides("cold disk", "offloaded");
        List<EventTopic> warmUps = pair("warm-up", options.mib / 16);
        Side.SUBJECT.of(warmUps).tier().awaitOffloaded();
        List<EventTopic> topics = pair("events", options.mib);
        EventTopic offloaded = Side.SUBJECT.of(topics);
        countRequests("uploading", offloaded, () -> offloaded.tier().awaitOffloaded());
        results.add(new Figure("stored MiB"), Side.SUBJECT, offloaded.remoteMib());
        var random = new Random(1);
        for (int round = 1; round <= options.rounds; round++) {
            results.beginRound(round);
            restartCold();
            try (var consumer = new EventConsumer(cluster, options)) {
                warmUps.forEach(topic -> consumer.readFor(topic, options.window.dividedBy(2)));
                for (Side side : Side.inRound(round)) {
                    Comparison.Step read =
                            () -> results.add(SPEED, side, consumer.readAll(side.of(topics)));
                    if (side == Side.SUBJECT) {
                        countRequests("reading", offloaded, read);
                    } else {
                        store.awaitQuiet(cluster);
                        read.run();
                    }
                }
            }
        }
        restartCold();
        try (var consumer = new EventConsumer(cluster, options)) {
            warmUps.forEach(consumer::readAll);
            for (int seek = 0; seek < 3 * options.rounds; seek++) {
                store.awaitQuiet(cluster);
                consumer.seek(offloaded, random.nextLong(offloaded.count()), store, results);
            }
        }
    }

    private List<EventTopic> pair(String name, int mib) throws Exception {
        List<EventTopic> topics =
                Stream.of("-local", "-tiered")
                        .map(
                                suffix ->
                                        new EventTopic(cluster, name + suffix, options.limit)
                                                .fill(2, mib / 2))
                        .toList();
        for (EventTopic topic : topics) {
            topic.awaitPacked();
        }
        results.note("wrote " + name);
        return topics;
    }

    private void countRequests(String work, EventTopic topic, Comparison.Step step)
            throws Exception {
        store.awaitQuiet(cluster);
        long before = store.requests();
        step.run();
        store.awaitQuiet(cluster);
        long requests = store.requests() - before;
        if (requests == 0) {
            results.fail("expected requests to the store for " + work + ", got none");
        }
        results.add(
                new Figure(work + ": requests per stored GiB", Figure.ANY, 300),
                Side.SUBJECT,
                requests * 1_024.0 / topic.remoteMib());
    }

    private void restartCold() throws Exception {
        cluster.stop();
        Machine.sync();
        Machine.evict(cluster.dataDir(0));
        cluster.start();
    }
}
