package io.walrus.bench.teams;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.EntryBatch;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The measured user's client, which produces or consumes as fast as it can until it is closed. */
final class Traffic implements AutoCloseable {
    /** A producer comes first, to fill the topic. Neighbours use different quotas. */
    enum Kind {
        NATIVE_PRODUCE("native produce"),
        NATIVE_CONSUME("native consume"),
        KAFKA_PRODUCE("Kafka produce"),
        KAFKA_CONSUME("Kafka consume");

        final String title;

        Kind(String title) {
            this.title = title;
        }
    }

    private record Progress(long bytes, long nanos) {}

    private static final int IN_FLIGHT_BYTES = 256 << 10;
    private static final long START_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    private final SharedNode node;
    private final String topic;
    private final byte[] entry;
    private final int inFlightBytes;
    private final CompletableFuture<Void> ended;

    /** Only one thread of the client writes it. */
    private volatile Progress progress = new Progress(0, 0);

    private volatile boolean isClosed;
    private volatile CompletableFuture<?> resumed = CompletableFuture.completedFuture(true);

    Traffic(SharedNode node, Kind kind, String topic, int entryBytes) {
        this(node, kind, topic, entryBytes, IN_FLIGHT_BYTES);
    }

    Traffic(SharedNode node, Kind kind, String topic, int entryBytes, int inFlightBytes) {
        this.inFlightBytes = inFlightBytes;
        this.node = node;
        this.topic = topic;
        this.entry = new byte[entryBytes];
        Runnable work =
                switch (kind) {
                    case NATIVE_PRODUCE -> this::append;
                    case KAFKA_PRODUCE -> this::produce;
                    case NATIVE_CONSUME -> this::read;
                    case KAFKA_CONSUME -> this::consume;
                };
        this.ended = CompletableFuture.runAsync(work, task -> new Thread(task, "traffic").start());
    }

    void awaitBytes(long further) throws InterruptedException {
        long bytes = progress.bytes() + further;
        long startNanos = System.nanoTime();
        while (progress.bytes() < bytes) {
            if (ended.isDone() || System.nanoTime() - startNanos > START_NANOS_MAX) {
                throw new IllegalStateException(
                        "expected " + bytes + " bytes, got " + progress.bytes());
            }
            Thread.sleep(10);
        }
    }

    /** Measures from one reply to another, so that the size of the replies does not distort it. */
    double bytesPerSecond(long millis) throws InterruptedException {
        awaitBytes(1);
        Progress first = progress;
        Thread.sleep(millis);
        awaitBytes(1);
        Progress last = progress;
        return (last.bytes() - first.bytes()) * 1e9 / (last.nanos() - first.nanos());
    }

    /** Stops sending, but keeps the connection. */
    void pause() {
        resumed = new CompletableFuture<>();
    }

    void resume() {
        resumed.complete(null);
    }

    private boolean continues() {
        resumed.join();
        return !isClosed;
    }

    private void count(long entries) {
        if (entries > 0) {
            long bytes = progress.bytes() + entries * entry.length;
            progress = new Progress(bytes, System.nanoTime());
        }
    }

    private void append() {
        WalrusClient client = node.connect(SharedNode.MEASURED);
        Buffer payload = Buffer.buffer(entry);
        Queue<Future<?>> inFlight = new ArrayDeque<>();
        while (continues()) {
            inFlight.add(client.append(topic, payload));
            if (inFlight.size() > inFlightBytes / entry.length) {
                inFlight.remove().await();
                count(1);
            }
        }
        client.close().await();
    }

    private void read() {
        WalrusClient client = node.connect(SharedNode.MEASURED);
        Place next = Place.FIRST;
        while (continues()) {
            EntryBatch batch = client.readRecords(topic, next, inFlightBytes).await();
            count(batch.entries().size());
            next = batch.next().equals(next) ? Place.FIRST : batch.next();
        }
        client.close().await();
    }

    private void produce() {
        Map<String, Object> settings = node.kafkaSettings();
        settings.put("buffer.memory", inFlightBytes);
        Callback onReply =
                (stored, failure) -> {
                    if (failure == null) {
                        count(1);
                    } else {
                        ended.completeExceptionally(failure);
                    }
                };
        try (var producer =
                new KafkaProducer<>(
                        settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            while (continues()) {
                var _ = producer.send(new ProducerRecord<>(topic, entry), onReply);
            }
        }
    }

    private void consume() {
        Map<String, Object> settings = node.kafkaSettings();
        settings.put("max.poll.records", 100_000);
        settings.put("fetch.max.wait.ms", 0);
        if (inFlightBytes < IN_FLIGHT_BYTES) {
            settings.put("fetch.max.bytes", inFlightBytes);
        }
        var partition = new TopicPartition(topic, 0);
        try (var consumer =
                new KafkaConsumer<>(
                        settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            while (continues()) {
                count(consumer.poll(Duration.ofMillis(100)).count());
                if (consumer.currentLag(partition).orElse(1) == 0) {
                    consumer.seek(partition, 0);
                }
            }
        }
    }

    /** Fails if any request has failed. */
    @Override
    public void close() {
        isClosed = true;
        resume();
        ended.orTimeout(1, TimeUnit.MINUTES).join();
    }
}
