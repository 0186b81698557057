package io.walrus.bench.wire;

import static io.walrus.bench.wire.CloudRows.ENTRY_BYTES;
import static io.walrus.bench.wire.CloudRows.GROUP;
import static io.walrus.bench.wire.CloudRows.TOPIC;
import static java.util.Objects.requireNonNull;

import io.nats.client.Connection;
import io.nats.client.JetStream;
import io.nats.client.JetStreamSubscription;
import io.nats.client.PullSubscribeOptions;
import io.nats.client.api.AckPolicy;
import io.nats.client.api.ConsumerConfiguration;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A stream and a durable pull consumer on three NATS servers. */
final class NatsQueue implements CloudRows.WorkQueue {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final NatsCluster servers;
    private final Connection producer;
    private final JetStream stream;
    private final Connection worker;
    private final JetStreamSubscription entries;

    NatsQueue(Path dir, Hosts hosts) throws Exception {
        servers = new NatsCluster(dir, true, hosts);
        producer = servers.atLeaderOf(TOPIC);
        stream = producer.jetStream();
        var group =
                ConsumerConfiguration.builder()
                        .durable(GROUP)
                        .filterSubject(TOPIC)
                        .ackPolicy(AckPolicy.Explicit)
                        .build();
        var created = producer.jetStreamManagement().addOrUpdateConsumer(TOPIC, group);
        worker = servers.atLeader(requireNonNull(created.getClusterInfo()));
        entries = worker.jetStream().subscribe(TOPIC, PullSubscribeOptions.bind(TOPIC, GROUP));
    }

    @Override
    public void append(int count) throws Exception {
        var acks = new CompletableFuture<?>[count];
        for (int entry = 0; entry < count; entry++) {
            acks[entry] = stream.publishAsync(TOPIC, new byte[ENTRY_BYTES]);
        }
        CompletableFuture.allOf(acks).get();
    }

    @Override
    public void work() throws Exception {
        entries.pull(1);
        var entry = entries.nextMessage(TIMEOUT);
        if (entry == null) {
            throw new IOException("NATS delivered no entry within " + TIMEOUT.toSeconds() + " s");
        }
        entry.ackSync(TIMEOUT);
    }

    @Override
    public void close() throws IOException {
        try (servers) {
            producer.close();
            worker.close();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
