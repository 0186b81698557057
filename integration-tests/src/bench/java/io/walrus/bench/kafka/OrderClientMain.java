package io.walrus.bench.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.management.ThreadMXBean;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.function.Function;

/**
 * The JVM of an {@link OrderClient}, which {@link OrderClientProcess} controls. Each line of its
 * input starts a step, and it answers with the bytes that its threads have allocated in that step.
 * A run has four steps: the topic's name, and then any line to append, to read and to close.
 */
public final class OrderClientMain {
    static final String ANSWER = "allocated ";

    private final BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    private long allocatedBefore;

    private OrderClientMain() {}

    /** {@code args}: {@code kafka} or {@code walrus}, the address, and the records of a run. */
    public static void main(String[] args) {
        try {
            new OrderClientMain().serve(connector(args[0], args[1]), Integer.parseInt(args[2]));
        } catch (Exception failure) {
            failure.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private static Function<String, OrderClient> connector(String system, String address) {
        if (system.equals("kafka")) {
            return topic -> new KafkaOrderClient(address, topic);
        }
        Context loop = Vertx.vertx().getOrCreateContext();
        return topic -> new WalrusOrderClient(loop, address, topic);
    }

    /** Each run has a new client, because Kafka's producer gets slower with each topic it knows. */
    private void serve(Function<String, OrderClient> connector, int count) throws Exception {
        var orders = new Orders();
        long expected = orders.checksumOfFirst(count);
        for (String topic = in.readLine(); topic != null; topic = in.readLine()) {
            try (OrderClient client = connector.apply(topic)) {
                answerAndWait();
                client.append(orders, count);
                answerAndWait();
                long checksum = client.read(count);
                if (checksum != expected) {
                    throw new IOException(
                            "expected the checksum %s for %s, got %s"
                                    .formatted(expected, topic, checksum));
                }
                answerAndWait();
            }
            answer();
        }
    }

    private void answerAndWait() throws IOException {
        answer();
        if (in.readLine() == null) {
            throw new IOException("the harness has ended during a run");
        }
        allocatedBefore = allocatedBytes();
    }

    private void answer() {
        System.out.println(ANSWER + (allocatedBytes() - allocatedBefore));
    }

    private static long allocatedBytes() {
        ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
        return Arrays.stream(threads.getThreadAllocatedBytes(threads.getAllThreadIds())).sum();
    }
}
