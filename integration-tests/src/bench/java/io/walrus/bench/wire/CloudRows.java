package io.walrus.bench.wire;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * A producer and a worker on {@link CloudHosts}, where the time of a request shows how many round
 * trips and syncs it waits for in sequence. Each system has three replicas and syncs every write,
 * and each client connects to the server that handles its requests.
 */
final class CloudRows {
    static final String TOPIC = "jobs";
    static final String GROUP = "workers";
    static final int ENTRY_BYTES = 1024;

    private static final int BATCH_ENTRIES = 100;
    private static final int BACKLOG_ENTRIES = 25;

    /** A cluster with one topic, its producer and its worker. Closing it stops the servers. */
    interface WorkQueue extends Closeable {
        /** Sends this many entries without waiting, and then waits for all acknowledgements. */
        void append(int count) throws Exception;

        /** Takes one entry, acknowledges it, and waits until the server has confirmed that. */
        void work() throws Exception;
    }

    /** Does some work, and records how long its requests took. */
    private interface Step {
        void run(WorkQueue queue, Histogram nanos) throws Exception;
    }

    private CloudRows() {}

    static List<WireRow> all() {
        return List.of(
                row("cloud-producer", "one append of 1 KiB", appending(1)),
                row("cloud-producer-100", "100 such appends at once", appending(BATCH_ENTRIES)),
                row("cloud-worker", "taking and acknowledging one entry", CloudRows::work));
    }

    private static WireRow row(String name, String work, Step step) {
        return new WireRow(
                name,
                work + ", three replicas, 1 ms per round trip and 2 ms per sync: median time",
                "ms",
                setting -> open(setting, (queue, run) -> medianMillis(queue, run, step)),
                List.of(1.0, 1.0),
                true);
    }

    private static WireRow.Stage open(WireBench.Setting setting, SharedServers.Run<WorkQueue> run)
            throws IOException, InterruptedException {
        var hosts = new CloudHosts(setting.dir());
        return new SharedServers()
                .closing(hosts)
                .with("walrus", () -> new WalrusQueue(setting, hosts), run)
                .with("nats", () -> new NatsQueue(setting.dir(), hosts), run)
                .with("kafka", () -> new KafkaQueue(setting.dir(), hosts), run);
    }

    private static double medianMillis(WorkQueue queue, WireBench.Setting setting, Step step)
            throws Exception {
        var nanos = new Histogram(3);
        for (double seconds : List.of(setting.warmupSeconds(), setting.seconds())) {
            nanos.reset();
            long end = System.nanoTime() + Load.nanos(seconds);
            while (System.nanoTime() - end < 0) {
                step.run(queue, nanos);
            }
        }
        return nanos.getValueAtPercentile(50) / 1e6;
    }

    private static Step appending(int count) {
        return (queue, nanos) -> {
            long start = System.nanoTime();
            queue.append(count);
            nanos.recordValue(System.nanoTime() - start);
        };
    }

    private static void work(WorkQueue queue, Histogram nanos) throws Exception {
        // Kafka would send a whole batch again for each entry that the worker takes from it.
        for (int entry = 0; entry < BACKLOG_ENTRIES; entry++) {
            queue.append(1);
        }
        for (int entry = 0; entry < BACKLOG_ENTRIES; entry++) {
            long start = System.nanoTime();
            queue.work();
            nanos.recordValue(System.nanoTime() - start);
        }
    }
}
