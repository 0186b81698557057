package io.walrus.bench.servers;

import io.nats.client.Connection;
import io.nats.client.api.Replica;
import io.nats.client.api.StreamInfo;
import io.walrus.bench.wire.NatsCluster;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;

/**
 * The events of {@link Aggregates} in a stream with three replicas. JetStream is filled without
 * syncs and then restarted with them, and it loads a key with one batched direct get.
 */
final class NatsAggregates {
    private static final String STREAM = "events";
    private static final int IN_FLIGHT = 5_000;
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    private final CommandRuns.OfNats client;
    private volatile int trimmedEvents;

    private NatsAggregates(CommandRuns.OfNats client) {
        this.client = client;
    }

    static NatsAggregates fill(NatsCluster servers, int keys) throws Exception {
        var filler = new CommandRuns.OfNats(servers.atLeaderOf(STREAM), STREAM);
        int records = Aggregates.EVENTS * keys;
        for (int at = 0; at < records; at++) {
            filler.publish(
                    Aggregates.key(at % keys),
                    Aggregates.event(at / keys),
                    (at + 1) % IN_FLIGHT == 0);
        }
        filler.close();
        servers.restartDurable();
        Awaitility.await("the replicas of the stream")
                .atMost(PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptions()
                .until(() -> isWhole(stream(servers), records));
        return new NatsAggregates(atLeader(servers));
    }

    private static boolean isWhole(StreamInfo stream, int records) {
        List<Replica> followers = stream.getClusterInfo().getReplicas();
        return stream.getStreamState().getMsgCount() == records
                && followers != null
                && followers.stream().filter(Replica::isCurrent).count() == 2;
    }

    private static StreamInfo stream(NatsCluster servers) throws Exception {
        Connection any = NatsCluster.connect(servers.address(0));
        try {
            return any.jetStreamManagement().getStreamInfo(STREAM);
        } finally {
            any.close();
        }
    }

    private static CommandRuns.OfNats atLeader(NatsCluster servers) throws Exception {
        return new CommandRuns.OfNats(servers.atLeader(stream(servers).getClusterInfo()), STREAM);
    }

    /** After the trim, the key may lack its first event. */
    void decide(String key) throws Exception {
        List<Long> versions;
        do {
            versions = client.readAll(key);
            Aggregates.checked(versions.size() + trimmedEvents);
        } while (client.append(key, versions.get(versions.size() - 1)) == CommandRuns.CONFLICT);
    }

    void trimFirst() throws Exception {
        trimmedEvents = 1;
        client.purgeBefore(2);
    }

    void disconnect() throws InterruptedException {
        client.close();
    }
}
