package io.walrus.node.storage.read;

import static io.walrus.node.NodeFixture.await;

import io.vertx.core.Vertx;
import io.walrus.client.TopicOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.RangeReader;
import io.walrus.metadata.FoldCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.NodeFixture;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import io.walrus.node.storage.remote.CatalogKey;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.storage.remote.Manifest.Piece;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.NodeMemory;
import io.walrus.protocol.Command;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;

/** A real node with a directory as its object store, whose reads a test can count and disturb. */
final class ColdNode implements AutoCloseable {

    /** Replaces the bytes that a request has read. */
    interface Fault {
        byte[] apply(byte[] bytes) throws IOException;
    }

    final AtomicInteger requests = new AtomicInteger();
    final WalrusClient client;
    final NodeFixture fixture;
    volatile Fault fault = bytes -> bytes;

    private final Vertx vertx = Vertx.vertx();
    private final Path objects;
    private final MetadataService metadata;

    ColdNode(Path dir, int memoryMebibytes) throws IOException {
        objects = Files.createDirectories(dir.resolve("objects"));
        fixture =
                NodeFixture.start(
                        dir.resolve("data"),
                        draft -> {
                            draft.objectStore = objects.toString();
                            draft.kafkaPort = 0;
                            draft.httpPort = 0;
                            draft.memoryBytesMax = (long) memoryMebibytes << 20;
                        });
        client = connect();
        metadata = NodeFixture.metadataOf(fixture.node());
        Awaitility.await().until(() -> metadata.view().tiering().isPresent());
        NodeFixture.remoteOf(fixture.node())
                .wrap(store -> new Watched(store, requests, bytes -> fault.apply(bytes)));
    }

    String address() {
        return "127.0.0.1:" + fixture.node().clientPort();
    }

    WalrusClient connect() {
        return connect(new WalrusClientOptions());
    }

    WalrusClient connect(WalrusClientOptions options) {
        return WalrusClient.create(vertx, options.setAddresses(address()));
    }

    TopicMetadata topic(String name) {
        return metadata.view().topic(name).orElseThrow();
    }

    void roll(String topic) {
        int open = topic(topic).lastSegment().number();
        await(client.send(new Command.Roll(topic)));
        Awaitility.await().until(() -> topic(topic).lastSegment().number() > open);
    }

    /** Offloads all sealed segments, and resets the count of requests. */
    void offload(String... topics) {
        for (String topic : topics) {
            await(
                    client.configure(
                            topic, new TopicOptions().setTiered(true).setLocalRetentionBytes(0)));
        }
        for (String topic : topics) {
            Awaitility.await()
                    .until(() -> sealed(topic).stream().allMatch(SegmentMetadata::isOffloaded));
        }
        requests.set(0);
    }

    List<SegmentMetadata> sealed(String topic) {
        return topic(topic).segments().stream().filter(row -> row.count().isPresent()).toList();
    }

    Path firstObject(String topic) {
        return objects.resolve(topic(topic).firstSegment().remote().orElseThrow().key());
    }

    /** Folds all sealed segments. The node may abandon an upload that it has not begun itself. */
    void fold(String topic) {
        Awaitility.await().until(() -> tryFold(topic(topic), sealed(topic)));
    }

    private boolean tryFold(TopicMetadata topic, List<SegmentMetadata> run) throws IOException {
        var pieces = new ArrayList<Piece>();
        for (SegmentMetadata row : run) {
            pieces.add(
                    new Piece(
                            row.number(),
                            row.baseOffset().orElseThrow(),
                            row.size().orElseThrow(),
                            FoldCommand.Fold.copyOf(topic, row)));
        }
        byte[] manifest = new Manifest(pieces).encode();
        String key = metadata.view().tiering().orElseThrow().owner() + "/" + UUID.randomUUID();
        Files.write(objects.resolve(key), manifest);
        var upload =
                new Tiering.Upload(
                        1,
                        topic.lastSegment().leaderBoot(),
                        new SegmentId(topic.name(), 1),
                        topic.id(),
                        0);
        metadata.propose(new TieringCommand.BeginUpload(key, upload));
        return metadata.propose(FoldCommand.Fold.of(topic, run, key, manifest.length))
                .toCompletableFuture()
                .join()
                .isApplied();
    }

    KafkaProducer<String, String> producer() {
        return new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers",
                        fixture.node().kafkaBootstrapServers(),
                        "transactional.id",
                        "writer",
                        "retry.backoff.ms",
                        10),
                new StringSerializer(),
                new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(String isolation) {
        return new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        fixture.node().kafkaBootstrapServers(),
                        "isolation.level",
                        isolation,
                        "auto.offset.reset",
                        "earliest",
                        "fetch.max.wait.ms",
                        20),
                new StringDeserializer(),
                new StringDeserializer());
    }

    /** Fetches the start of each topic with one request. */
    List<PartitionData> fetch(int waitMillis, String... topics) throws IOException {
        var request = new FetchRequestData().setMaxWaitMs(waitMillis).setMinBytes(1);
        var wanted = new FetchRequestData.FetchPartition().setPartitionMaxBytes(1 << 20);
        for (String topic : topics) {
            request.topics()
                    .add(
                            new FetchRequestData.FetchTopic()
                                    .setTopic(topic)
                                    .setPartitions(List.of(wanted)));
        }
        try (var kafka = new RawKafkaClient(fixture.node().kafkaPort())) {
            return kafka.call(request, 12, FetchResponseData.class).responses().stream()
                    .map(topic -> topic.partitions().get(0))
                    .toList();
        }
    }

    MemoryBudget budget(NodeMemory.Use use) {
        return NodeFixture.memoryOf(fixture.node()).budget(use);
    }

    @Override
    public void close() {
        await(vertx.close());
        fixture.close();
    }

    /** Counts and disturbs the reads of all objects but the marker and the catalogs. */
    record Watched(ObjectStore store, AtomicInteger requests, Fault fault) implements ObjectStore {

        @Override
        public <T> T read(String key, long position, int length, RangeReader<T> reader)
                throws IOException {
            if (key.endsWith(RemoteStore.markerOf("")) || CatalogKey.parse(key).isPresent()) {
                return store.read(key, position, length, reader);
            }
            requests.incrementAndGet();
            byte[] bytes = fault.apply(store.read(key, position, length));
            return reader.read(new ByteArrayInputStream(bytes), bytes.length);
        }

        @Override
        public Upload create(String key) throws IOException {
            return store.create(key);
        }

        @Override
        public void replace(String key, byte[] bytes) throws IOException {
            store.replace(key, bytes);
        }

        @Override
        public List<Item> list(String prefix) throws IOException {
            return store.list(prefix);
        }

        @Override
        public void delete(String key) throws IOException {
            store.delete(key);
        }

        @Override
        public void close() throws IOException {
            store.close();
        }
    }
}
