package io.walrus.bench.kafka;

import io.walrus.bench.kafka.KafkaRow.Measure;
import io.walrus.bench.kafka.KafkaRow.Workload;
import io.walrus.bench.machine.ProcessorTime;
import io.walrus.bench.machine.WarmMemory;
import java.io.IOException;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Measures what an application and its server pay to append objects to a new topic, and to read
 * them once. Each system has its own client, in a JVM that lasts for all runs.
 *
 * <p>As in {@link CpuRows}, no topic is deleted, and the appends get warm memory.
 */
final class TypedRows implements KafkaBench.Family {
    static final Workload WORKLOAD = new Workload(1, 12, "none", false);

    /** The records of a run for each of its {@code --seconds}. */
    private static final int RECORDS_PER_SECOND = 250_000;

    private record Cost(ProcessorTime client, ProcessorTime server, long allocatedBytes) {}

    private final KafkaOptions options;
    private final SealedTopicRows.Report report;
    private final PrintStream progress;
    private final int records;

    TypedRows(KafkaOptions options, SealedTopicRows.Report report, PrintStream progress) {
        this.options = options;
        this.report = report;
        this.progress = progress;
        long recordsMax = ((long) options.mibMax << 20) / Orders.JSON_BYTES;
        this.records = (int) Math.min(recordsMax, Math.round(options.seconds * RECORDS_PER_SECOND));
    }

    @Override
    public void measure(List<Brokers> clusters) throws Exception {
        Map<Brokers, OrderClientProcess> clients = new HashMap<>();
        try (var memory = WarmMemory.forRunsOf((long) records * Orders.JSON_BYTES, progress)) {
            for (Brokers brokers : clusters) {
                clients.put(brokers, new OrderClientProcess(brokers, records, options));
            }
            new Turns(options, WORKLOAD, progress)
                    .take(
                            clusters,
                            (brokers, isMeasured) ->
                                    run(
                                            brokers,
                                            Objects.requireNonNull(clients.get(brokers)),
                                            memory,
                                            isMeasured));
        } finally {
            clients.values().forEach(OrderClientProcess::close);
        }
    }

    private void run(
            Brokers brokers, OrderClientProcess client, WarmMemory memory, boolean isMeasured)
            throws Exception {
        String topic = brokers.createTopic(WORKLOAD.partitions(), Map.of(), new byte[] {'{', '}'});
        client.step(topic);
        Cost append;
        memory.giveToNextRun();
        try {
            append = cost(brokers, client, "append");
        } finally {
            memory.stop();
        }
        brokers.requireRecords(topic, WORKLOAD.partitions(), records);
        Cost read = cost(brokers, client, "read");
        client.step("close");
        if (isMeasured) {
            add(brokers, Measure.TYPED_APPEND, append.client().plus(append.server()));
            add(brokers, Measure.TYPED_APPEND_CLIENT, append.client());
            add(brokers, Measure.TYPED_APPEND_SERVER, append.server());
            double allocated = (double) append.allocatedBytes() / records;
            report.add(brokers, Measure.TYPED_ALLOCATED, WORKLOAD, allocated, "");
            add(brokers, Measure.TYPED_READ, read.client().plus(read.server()));
            add(brokers, Measure.TYPED_READ_CLIENT, read.client());
            add(brokers, Measure.TYPED_READ_SERVER, read.server());
        }
    }

    private static Cost cost(Brokers brokers, OrderClientProcess client, String step)
            throws IOException {
        ProcessorTime clientBefore = client.processorTime();
        ProcessorTime serverBefore = brokers.processorTime();
        long allocatedBytes = client.step(step);
        return new Cost(
                client.processorTime().since(clientBefore),
                brokers.processorTime().since(serverBefore),
                allocatedBytes);
    }

    private void add(Brokers brokers, Measure measure, ProcessorTime time) {
        double nanos = (double) time.nanosWithoutCompiler() / records;
        report.add(brokers, measure, WORKLOAD, nanos, time.compilerNote());
    }
}
