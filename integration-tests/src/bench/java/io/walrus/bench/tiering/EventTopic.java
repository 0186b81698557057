package io.walrus.bench.tiering;

import io.vertx.core.buffer.Buffer;
import io.walrus.bench.BenchCluster;
import io.walrus.bench.kafka.PerfTools;
import io.walrus.client.TopicOptions;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import io.walrus.report.TopicState.Tiers;
import io.walrus.report.Usage;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** One partition of JSON events of about 1 KiB. An event depends only on its offset. */
final class EventTopic {
    static final int EVENTS_PER_MIB = 1_024;
    static final double MIB = 1 << 20;

    private static final int BATCH_EVENTS = 512;
    private static final long PRODUCER = 1;

    /** An event recurs only after several blocks, so that does not help compression. */
    private static final List<byte[]> EVENTS = events(8_191);

    final String name;
    private final BenchCluster cluster;
    private final Duration limit;

    private long count;

    EventTopic(BenchCluster cluster, String name, Duration limit) {
        this.cluster = cluster;
        this.name = name;
        this.limit = limit;
        cluster.call(client -> client.register(name));
    }

    /** Appends sealed segments. An append is idempotent, so that a retry does not shift offsets. */
    EventTopic fill(int segments, int mibEach) {
        for (int segment = 0; segment < segments; segment++) {
            for (int batch = 0;
                    batch < Math.max(1, mibEach) * EVENTS_PER_MIB / BATCH_EVENTS;
                    batch++) {
                List<Buffer> records =
                        LongStream.range(count, count + BATCH_EVENTS)
                                .mapToObj(EventTopic::recordAt)
                                .toList();
                cluster.ask(new RecordCommand.Append(name, 0, PRODUCER, count, records)).await();
                count += BATCH_EVENTS;
            }
            cluster.ask(new Command.Roll(name)).await();
        }
        return this;
    }

    long count() {
        return count;
    }

    /** Has each sealed segment uploaded, and its replicas dropped right afterwards. */
    EventTopic tier() {
        cluster.call(
                client ->
                        client.configure(
                                name,
                                new TopicOptions().setTiered(true).setLocalRetentionMillis(1)));
        return this;
    }

    /** Waits until all replicas are compressed. */
    void awaitPacked() throws Exception {
        cluster.await(
                "the compression of " + name,
                limit,
                () -> {
                    Usage.Size size = cluster.call(client -> client.usage(name)).total();
                    return size.storedBytes() < size.bytes() / 3;
                });
        cluster.awaitCompression();
    }

    void awaitOffloaded() throws Exception {
        cluster.await("the offloading of " + name, limit, this::isOffloaded);
    }

    double remoteMib() {
        return tiers().map(Tiers::remoteBytes).orElse(0L) / MIB;
    }

    private boolean isOffloaded() {
        return tiers().filter(
                        tiers ->
                                tiers.remoteBytes() > 0
                                        && tiers.localBytes() == 0
                                        && tiers.pendingSegments() == 0)
                .isPresent();
    }

    private Optional<Tiers> tiers() {
        return cluster.call(client -> client.topicState(name)).tiers();
    }

    /** Throws unless these are the bytes that were appended at the offset. */
    static void check(String name, long offset, byte[] found) {
        if (!Arrays.equals(found, eventAt(offset))) {
            throw new IllegalStateException(
                    "expected event %d of %s, got other bytes".formatted(offset, name));
        }
    }

    private static Buffer recordAt(long offset) {
        return RecordFormat.encode(TopicRecord.of(Buffer.buffer(eventAt(offset))));
    }

    private static byte[] eventAt(long offset) {
        return EVENTS.get((int) (offset % EVENTS.size()));
    }

    private static List<byte[]> events(int count) {
        var random = new Random(1);
        return Stream.generate(
                        () -> PerfTools.orderEvent(random, 1_024).getBytes(StandardCharsets.UTF_8))
                .limit(count)
                .toList();
    }
}
