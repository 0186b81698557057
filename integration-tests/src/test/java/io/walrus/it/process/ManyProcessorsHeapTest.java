package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A real node with the smallest heap of the sizing guide, and the event loops of 64 processors. */
@Tag("slow")
final class ManyProcessorsHeapTest {
    private static final String JVM =
            "-Xmx256m -XX:ActiveProcessorCount=64 -XX:ParallelGCThreads=2 -XX:CICompilerCount=2";
    private static final String TOPIC = "events";
    private static final int PRODUCERS = 24;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path dir;

    @RegisterExtension final NodesUnderTest nodes = new NodesUnderTest();

    @Test
    void idleEventLoopsKeepOnlyTheBuffersThatThePlanAllows() throws Exception {
        NodeUnderTest node =
                nodes.start(
                        dir.resolve("data"),
                        // Only this variable overrides the options of the command line.
                        Map.of("_JAVA_OPTIONS", JVM),
                        "--fsync",
                        "none",
                        "--kafka-port",
                        "0");
        String address = "127.0.0.1:" + node.kafkaPort();
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
            admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();
        }
        sendLargeBatch(address);
        long before = liveBytes(node);

        for (int i = 0; i < PRODUCERS; i++) {
            sendLargeBatch(address);
        }

        assertThat((liveBytes(node) - before) >> 20).as("MiB of growth").isLessThan(6);
    }

    /** Each new connection goes to the next event loop. */
    private static void sendLargeBatch(String address) throws Exception {
        Map<String, Object> config =
                Map.of("bootstrap.servers", address, "compression.type", "gzip");
        try (var producer =
                new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.send(new ProducerRecord<>(TOPIC, new byte[900_000])).get();
        }
    }

    private long liveBytes(NodeUnderTest node) throws IOException {
        return new NodeProbe(node.pid(), -1).liveHeapBytes(dir.resolve("heap.txt"));
    }
}
