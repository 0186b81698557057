package io.walrus.bench.kafka;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import io.walrus.bench.kafka.Orders.Order;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * Uses Kafka's producer and consumer with their default settings, and Jackson. Like Walrus's
 * reader, the consumer belongs to no group.
 */
final class KafkaOrderClient implements OrderClient {
    private static final ObjectWriter WRITER = new ObjectMapper().writerFor(Order.class);
    private static final ObjectReader READER = new ObjectMapper().readerFor(Order.class);

    /** The sending thread waits for this much room, so that it is not woken for each record. */
    private static final int REFILL = IN_FLIGHT_MAX / 4;

    private final String topic;
    private final KafkaProducer<String, Order> producer;
    private final KafkaConsumer<String, Order> consumer;

    KafkaOrderClient(String address, String topic) {
        this.topic = topic;
        Map<String, Object> config = Map.of("bootstrap.servers", address);
        producer = new KafkaProducer<>(config, new StringSerializer(), KafkaOrderClient::encode);
        consumer = new KafkaConsumer<>(config, new StringDeserializer(), KafkaOrderClient::decode);
    }

    @Override
    public void append(Orders orders, int count) throws IOException, InterruptedException {
        var window = new Semaphore(IN_FLIGHT_MAX);
        var firstFailure = new AtomicReference<@Nullable Exception>();
        Callback acknowledged =
                (place, failure) -> {
                    if (failure != null) {
                        firstFailure.compareAndSet(null, failure);
                    }
                    window.release();
                };
        for (int sent = 0; sent < count; sent++) {
            if (!window.tryAcquire()) {
                window.acquire(REFILL);
                window.release(REFILL - 1);
            }
            Order order = orders.get(sent);
            var _ =
                    producer.send(
                            new ProducerRecord<>(topic, order.customer(), order), acknowledged);
        }
        producer.flush();
        if (firstFailure.get() != null) {
            throw new IOException("an append to " + topic + " failed", firstFailure.get());
        }
    }

    @Override
    public long read(int count) {
        List<TopicPartition> partitions =
                consumer.partitionsFor(topic).stream()
                        .map(partition -> new TopicPartition(topic, partition.partition()))
                        .toList();
        consumer.assign(partitions);
        consumer.seekToBeginning(partitions);
        long checksum = 0;
        int remaining = count;
        while (remaining > 0) {
            for (ConsumerRecord<String, Order> record : consumer.poll(Duration.ofSeconds(1))) {
                if (record.key() != null) {
                    checksum += Orders.checksum(record.key(), record.value());
                    remaining--;
                }
            }
        }
        return checksum;
    }

    @Override
    public void close() {
        producer.close();
        consumer.close();
    }

    private static byte[] encode(String topic, Order order) {
        try {
            return WRITER.writeValueAsBytes(order);
        } catch (IOException failure) {
            throw new UncheckedIOException("cannot encode an order for " + topic, failure);
        }
    }

    private static Order decode(String topic, byte[] json) {
        try {
            return READER.readValue(json);
        } catch (IOException failure) {
            throw new UncheckedIOException("cannot decode an order of " + topic, failure);
        }
    }
}
