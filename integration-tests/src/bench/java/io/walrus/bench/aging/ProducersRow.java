package io.walrus.bench.aging;

import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.Comparison.Figure;
import io.walrus.bench.Comparison.Side;
import io.walrus.protocol.Partition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Eight idempotent Kafka producers write to every partition of a topic with three replicas, on
 * nodes that have a heap of 256 MiB and the default fsync policy.
 *
 * <p>In each pass, every producer sends one batch to every partition. Their batches therefore
 * alternate in the log, which leaves a node no run of one producer's appends to combine.
 */
final class ProducersRow {
    private static final int HEAP_MIB = 256;
    private static final Figure RECORDS = new Figure("records stored");
    private static final Figure RATE = new Figure("records per second");
    private static final Figure HEAP = new Figure("live heap, MiB", Figure.ANY, HEAP_MIB);

    private static final int NODES = 3;
    private static final int PRODUCERS = 8;
    private static final String TOPIC = "events";
    private static final String VALUE = "0123456789abcdef";

    private final AgingOptions options;
    private final Comparison results;
    private final List<KafkaProducer<String, String>> producers = new ArrayList<>();
    private final ExecutorService threads = Executors.newFixedThreadPool(PRODUCERS);
    private long sent;
    private long sendingNanos;

    ProducersRow(AgingOptions options, Comparison results) {
        this.options = options;
        this.results = results;
    }

    void run() throws Exception {
        results.nameSides("after a tenth", "at the end");
        try (var cluster = new BenchCluster("producers", NODES, options.setup())) {
            cluster.setHeapMib(HEAP_MIB);
            cluster.start();
            cluster.kafka().createTopic(TOPIC, options.kafkaPartitions, NODES);
            try {
                for (int i = 0; i < PRODUCERS; i++) {
                    producers.add(cluster.kafka().producer(settings()));
                }
                produce(cluster, Side.REFERENCE, options.records / 10);
                produce(cluster, Side.SUBJECT, options.records);
            } finally {
                threads.shutdownNow();
                producers.forEach(producer -> producer.close(Duration.ZERO));
            }
        }
    }

    /** A batch has room for the records of a pass, and is sent by the flush that ends the pass. */
    private Map<String, ?> settings() {
        return Map.of(
                "enable.idempotence",
                true,
                "batch.size",
                128 + 2 * VALUE.length() * options.batchRecords,
                "linger.ms",
                10_000,
                "delivery.timeout.ms",
                300_000);
    }

    private void produce(BenchCluster cluster, Side side, long total) throws Exception {
        long startNanos = System.nanoTime();
        while (sent < total) {
            producers.stream()
                    .map(producer -> CompletableFuture.runAsync(() -> sendPass(producer), threads))
                    .toList()
                    .forEach(CompletableFuture::join);
            sent += (long) PRODUCERS * options.kafkaPartitions * options.batchRecords;
            cluster.requireRunning();
            results.noteSometimes(() -> "sent " + sent + " records");
        }
        sendingNanos += System.nanoTime() - startNanos;
        results.add(RATE, side, sent * 1e9 / sendingNanos);
        results.add(HEAP, side, cluster.liveHeapMib());
        long stored =
                IntStream.range(0, options.kafkaPartitions)
                        .mapToObj(partition -> new Partition(TOPIC, partition).name())
                        .mapToLong(name -> cluster.call(client -> client.offsets(name)).end())
                        .sum();
        results.add(RECORDS, side, (double) stored);
        if (stored != sent) {
            results.fail("expected " + sent + " records, but the topic has " + stored);
        }
        results.attempt("the health check", cluster::awaitHealthy);
    }

    private void sendPass(KafkaProducer<String, String> producer) {
        var outcome = new CompletableFuture<Boolean>();
        Callback callback =
                (metadata, failure) -> {
                    if (failure != null) {
                        outcome.completeExceptionally(failure);
                    }
                };
        for (int partition = 0; partition < options.kafkaPartitions; partition++) {
            var record = new ProducerRecord<String, String>(TOPIC, partition, null, VALUE);
            for (int i = 0; i < options.batchRecords && !outcome.isDone(); i++) {
                var _ = producer.send(record, callback);
            }
        }
        producer.flush();
        outcome.complete(true);
        outcome.join();
    }
}
