import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.DeleteRecordsRequest;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.Utils;

/** Sends the requests of each seed to both clusters, one at a time, and prints both answers. */
final class Sequence {

    private static final int ROUNDS = 3;
    private static final int STEPS_PER_ROUND = 80;
    private static final int KEYS = 24;
    private static final int LAG_MILLIS = 200;
    private static final List<Compression> CODECS =
            List.of(Compression.NONE, Compression.gzip().build(), Compression.zstd().build());

    private final Both<Topic> topics;
    private final Random random;
    private final boolean dropsTombstones;
    private final List<TransactionSteps> producers = new ArrayList<>();
    private final PendingOffsets pending = new PendingOffsets();
    private final long firstMillis;
    private long clockMillis;
    private int uniqueKeys;

    /** The arguments are Kafka's ports, Walrus's ports, and the seeds. */
    public static void main(String[] args) throws IOException {
        var clusters = new Both<>(new Connections(args[0]), new Connections(args[1]));
        for (String seed : List.of(args).subList(2, args.length)) {
            System.out.println("seed " + seed);
            new Sequence(clusters, Long.parseLong(seed)).run();
        }
    }

    private Sequence(Both<Connections> clusters, long seed) {
        topics = clusters.map(cluster -> new Topic(cluster, "seed-" + seed));
        random = new Random(new SplittableRandom(seed).nextLong());
        dropsTombstones = seed % 2 == 0;
        boolean hasTransactions = seed % 4 != 0;
        // Kafka's lookups also find markers, which carry the current time, and would hide all older
        // timestamps.
        firstMillis =
                System.currentTimeMillis() + TimeUnit.MINUTES.toMillis(hasTransactions ? 30 : -30);
        clockMillis = firstMillis;
        if (hasTransactions) {
            for (var versions : Producer.Versions.values()) {
                producers.add(new TransactionSteps(topics, versions, random, this::batch, pending));
            }
        }
    }

    private void run() {
        configure("min.cleanable.dirty.ratio", "0.0");
        configure("delete.retention.ms", dropsTombstones ? 0 : Integer.MAX_VALUE);
        configure("max.compaction.lag.ms", LAG_MILLIS);
        for (int round = 0; round < ROUNDS; round++) {
            for (int i = 0; i < STEPS_PER_ROUND; i++) {
                step();
            }
            if (!producers.isEmpty() && round == 0) {
                anyOf(producers).timeOut();
                anyOf(producers).repeatCommitAfterReuse();
            }
            readEverything();
            compact();
            readEverything();
        }
        if (dropsTombstones) {
            endInAHole();
        }
    }

    private void step() {
        int partition = random.nextInt(Topic.PARTITIONS);
        IsolationLevel isolation = anyOf(List.of(IsolationLevel.values()));
        switch (random.nextInt(producers.isEmpty() ? 12 : 36)) {
            case 0, 1, 2, 3 -> append(partition, batch());
            case 4, 5 -> read(partition, anyOffset(partition), isolation);
            case 6, 7 ->
                    lookUp(partition, random.nextLong(firstMillis, clockMillis + 20), isolation);
            case 8 ->
                    lookUp(
                            partition,
                            random.nextLong(ListOffsetsRequest.MAX_TIMESTAMP, 1),
                            isolation);
            case 9 -> trim(partition);
            case 10, 11 -> useGroup(partition);
            default -> anyOf(producers).step();
        }
    }

    private void append(int partition, List<SimpleRecord> records) {
        var batch = MemoryRecords.withRecords(anyOf(CODECS), records.toArray(SimpleRecord[]::new));
        topics.compare(
                "Produce",
                "partition " + partition,
                topic -> topic.produce(new ProduceRequestData(), 11, partition, batch));
    }

    private void read(int partition, long offset, IsolationLevel isolation) {
        int bytesMax = anyOf(List.of(300, 2_000, 1 << 20));
        String details =
                "partition %d from %d, %s, %d bytes"
                        .formatted(partition, offset, isolation, bytesMax);
        Both<Scan> scans =
                topics.map(topic -> new Scan(topic, partition, offset, isolation, bytesMax));
        scans.compare("Fetch records", details, scan -> scan.rows);
        compareFraming(scans, details);
    }

    private static void compareFraming(Both<Scan> scans, String details) {
        scans.compare(
                scans.kafka().isStableBelowStart()
                        ? "Fetch offsets, below the start"
                        : "Fetch offsets",
                details,
                Scan::bounds);
        scans.compare("Fetch epochs", details, Scan::epochOrder);
        scans.compare("Fetch batches", details, scan -> scan.oddBatches);
    }

    private void lookUp(int partition, long timestamp, IsolationLevel isolation) {
        String details = "partition %d at %d, %s".formatted(partition, timestamp, isolation);
        var found = topics.map(topic -> topic.lookUp(partition, timestamp, isolation));
        Both<String> answers =
                found.map(
                        one ->
                                one.errorCode() == 0
                                        ? place(one.offset(), one.timestamp())
                                        : Topic.nameOf(one.errorCode()));
        String expected = expectedLookup(partition, timestamp, isolation);
        if (answers.kafka().equals(expected)) {
            answers.compare("ListOffsets", details, answer -> answer);
        } else {
            answers.compare(
                    "ListOffsets, where Kafka's lookup and Fetch disagree",
                    details,
                    answer -> answer);
            new Both<>(expected, answers.walrus())
                    .compare("ListOffsets by Kafka's records", details, answer -> answer);
        }
    }

    /** Derives the result from the records that Kafka delivers. */
    private String expectedLookup(int partition, long timestamp, IsolationLevel isolation) {
        Topic kafka = topics.kafka();
        long start = kafka.start(partition);
        long end =
                isolation == IsolationLevel.READ_COMMITTED
                        ? kafka.stableEnd(partition)
                        : kafka.end(partition);
        if (timestamp == ListOffsetsRequest.EARLIEST_TIMESTAMP) {
            return place(start, -1);
        }
        if (timestamp == ListOffsetsRequest.LATEST_TIMESTAMP) {
            return place(Math.max(start, end), -1);
        }
        return new Scan(kafka, partition, IsolationLevel.READ_UNCOMMITTED)
                .find(timestamp, end)
                .map(row -> place(row.offset(), row.timestamp()))
                .orElse(place(-1, -1));
    }

    private static String place(long offset, long timestamp) {
        return "offset %d, time %d".formatted(offset, timestamp);
    }

    private void trim(int partition) {
        long offset =
                random.nextInt(12) == 0
                        ? DeleteRecordsRequest.HIGH_WATERMARK
                        : Math.min(anyOffset(partition), anyOffset(partition));
        topics.compare(
                "DeleteRecords",
                "partition %d to %d".formatted(partition, offset),
                topic -> topic.trim(partition, offset));
    }

    private void useGroup(int partition) {
        String details = "partition " + partition;
        if (random.nextInt(3) == 0) {
            int offset = random.nextInt(1_000);
            topics.compare("OffsetCommit", details, topic -> topic.commitOffset(partition, offset));
            pending.overwrite(partition);
        }
        topics.compare("OffsetFetch", details, topic -> topic.committedOffset(partition, false));
        topics.compare(
                "OffsetFetch stable, "
                        + (pending.mayChange(partition) ? "may change" : "cannot change"),
                details,
                topic -> topic.committedOffset(partition, true));
    }

    private void readEverything() {
        for (int partition = 0; partition < Topic.PARTITIONS; partition++) {
            for (IsolationLevel isolation : IsolationLevel.values()) {
                read(partition, topics.kafka().start(partition), isolation);
                lookUp(partition, 0, isolation);
            }
            useGroup(partition);
        }
    }

    /**
     * Compaction is on only during this step, because the two cleaners agree only once they have
     * finished.
     */
    private void compact() {
        configure("cleanup.policy", "compact,delete");
        for (TransactionSteps producer : producers) {
            compareTables(random.nextInt(Topic.PARTITIONS));
            producer.endIfOpen();
        }
        awaitPass(false);
        if (dropsTombstones) {
            awaitPass(true);
        }
        configure("cleanup.policy", "delete");
    }

    /**
     * Writes a key twice to recognize the pass, and then a later timestamp, at which Kafka rolls
     * over.
     */
    private void awaitPass(boolean withoutTombstones) {
        for (int partition = 0; partition < Topic.PARTITIONS; partition++) {
            append(partition, List.of(record("pass", 1), record("pass", 1)));
            clockMillis += 2 * LAG_MILLIS;
            append(partition, List.of(record(uniqueKey(), 1)));
        }
        IntStream.range(0, Topic.PARTITIONS)
                .forEach(
                        partition ->
                                topics.compare(
                                        "Compaction finishes",
                                        "partition " + partition,
                                        topic ->
                                                awaitCompacted(
                                                        topic, partition, withoutTombstones)));
    }

    private static boolean awaitCompacted(Topic topic, int partition, boolean withoutTombstones) {
        return Connections.poll(
                () -> {
                    var keys = new HashSet<String>();
                    return new Scan(topic, partition, IsolationLevel.READ_UNCOMMITTED)
                            .rows.stream()
                                    .allMatch(
                                            row ->
                                                    keys.add(row.key())
                                                            && !(withoutTombstones
                                                                    && row.isTombstone()));
                },
                isCompacted -> isCompacted);
    }

    /**
     * Leaves Walrus with a last segment that has no records, after one that is too large to absorb
     * it. Kafka keeps the tombstone until more is written, so only what does not depend on that is
     * compared.
     */
    private void endInAHole() {
        for (int i = 0; i < 4; i++) {
            append(0, List.of(record(uniqueKey(), 600_000)));
        }
        compact();
        append(0, List.of(record("last", 1), record("last", -1)));
        configure("cleanup.policy", "compact,delete");
        new Both<>(true, awaitCompacted(topics.walrus(), 0, true))
                .compare("Compaction finishes", "at the end", done -> done);
        compareTables(0);
        lookUp(0, firstMillis, IsolationLevel.READ_COMMITTED);
    }

    private void compareTables(int partition) {
        Both<Scan> scans =
                topics.map(topic -> new Scan(topic, partition, IsolationLevel.READ_COMMITTED));
        scans.compare("Fetch latest records", "partition " + partition, Scan::table);
        compareFraming(scans, "partition %d during compaction".formatted(partition));
    }

    private void configure(String key, Object value) {
        topics.compare(
                "IncrementalAlterConfigs",
                key,
                topic -> topic.configure(ConfigResource.Type.TOPIC, key, value.toString()));
    }

    private List<SimpleRecord> batch() {
        return Stream.generate(
                        () ->
                                record(
                                        "k" + random.nextInt(KEYS),
                                        random.nextInt(6) == 0 ? -1 : random.nextInt(60)))
                .limit(random.nextInt(1, 6))
                .toList();
    }

    /** A negative size makes a tombstone. Neighbouring timestamps may be equal or out of order. */
    private SimpleRecord record(String key, int valueBytes) {
        byte[] value = new byte[Math.max(0, valueBytes)];
        random.nextBytes(value);
        Header[] headers =
                random.nextInt(4) == 0
                        ? new Header[] {new RecordHeader("h", Utils.utf8(key))}
                        : new Header[0];
        clockMillis += 5;
        return new SimpleRecord(
                clockMillis + random.nextInt(20),
                Utils.utf8(key),
                valueBytes < 0 ? null : value,
                headers);
    }

    private String uniqueKey() {
        return "u" + uniqueKeys++;
    }

    /** The offset may lie just outside the partition. */
    private long anyOffset(int partition) {
        return random.nextLong(
                Math.max(0, topics.kafka().start(partition) - 2),
                topics.kafka().end(partition) + 3);
    }

    private <T> T anyOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
