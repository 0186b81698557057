package io.walrus.bench.aging;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.machine.Machine;
import io.walrus.client.Entry;
import io.walrus.client.EntryBatch;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** A topic of numbered, incompressible entries, which can all be read back and compared. */
final class NumberedTopic {
    private static final int BULK_BATCH_ENTRIES = 512;
    private static final int READ_BYTES = 1 << 20;

    private final BenchCluster cluster;
    private final String name;
    private final int entryBytes;

    /** The number of acknowledged entries in each partition. */
    private final long[] written;

    /** Creates the topic. The size of its entries must be a multiple of eight. */
    NumberedTopic(BenchCluster cluster, String name, int partitions, int entryBytes) {
        this.cluster = cluster;
        this.name = name;
        this.entryBytes = entryBytes;
        this.written = new long[partitions];
        cluster.call(client -> client.setPartitions(name, partitions));
    }

    /**
     * Appends at least this much, seals it, and waits until the nodes have tried to compress it.
     */
    void fill(int mib, Comparison progress) throws Exception {
        while (writtenMib() < mib) {
            appendToAll(BULK_BATCH_ENTRIES);
            progress.noteSometimes(() -> "wrote " + writtenMib() + " MiB");
        }
        roll();
        Machine.sync();
        cluster.awaitCompression();
    }

    /** Appends one batch to each partition, all at once. */
    void appendToAll(int entries) {
        forAll(partition -> append(partition, entries));
    }

    /** A partition must have at most one append in flight. */
    Future<?> append(int partition, int entries) {
        long first = written[partition];
        List<Buffer> batch =
                LongStream.range(first, first + entries)
                        .mapToObj(number -> Buffer.buffer(payload(partition, number)))
                        .toList();
        return cluster.send(client -> client.appendBatch(nameOf(partition), batch))
                .map(place -> written[partition] += entries);
    }

    /** Seals the open segment of each partition. */
    void roll() {
        forAll(partition -> cluster.ask(new Command.Roll(nameOf(partition))));
    }

    long entries() {
        return LongStream.of(written).sum();
    }

    private long writtenMib() {
        return (entries() * entryBytes) >> 20;
    }

    /** Returns the number of rollovers so far. */
    long sealedSegments() {
        return IntStream.range(0, written.length)
                .mapToLong(
                        partition ->
                                cluster.call(client -> client.end(nameOf(partition))).segment() - 1)
                .sum();
    }

    /** Reads every partition from its start, and throws if an entry is wrong or missing. */
    void verify(Comparison progress) throws Exception {
        List<Scan> scans = IntStream.range(0, written.length).mapToObj(Scan::new).toList();
        while (!scans.stream().allMatch(Scan::isDone)) {
            forAll(partition -> scans.get(partition).advance());
            progress.noteSometimes(
                    () ->
                            "read "
                                    + scans.stream().mapToLong(scan -> scan.expected).sum()
                                    + " entries");
        }
        progress.note("verified all " + entries() + " entries");
    }

    private final class Scan {
        private final int partition;
        private Place place = Place.FIRST;
        private long expected;

        Scan(int partition) {
            this.partition = partition;
        }

        boolean isDone() {
            return expected >= written[partition];
        }

        Future<?> advance() {
            return isDone() ? Future.succeededFuture() : cluster.send(this::read).map(this::check);
        }

        /** A node's view may be behind, so an early end is retried like any other failure. */
        private Future<EntryBatch> read(WalrusClient client) {
            return client.read(nameOf(partition), place, READ_BYTES)
                    .map(
                            batch -> {
                                if (batch.next().equals(place)) {
                                    throw mismatch("the end");
                                }
                                return batch;
                            });
        }

        /** A retried append may repeat earlier numbers, but none may be skipped. */
        private Place check(EntryBatch batch) {
            for (Entry entry : batch.entries()) {
                long number = entry.payload().getLong(0);
                if (number > expected) {
                    throw mismatch("entry " + number);
                }
                if (!Arrays.equals(entry.payload().getBytes(), payload(partition, number))) {
                    throw mismatch("other bytes");
                }
                expected = Math.max(expected, number + 1);
            }
            place = batch.next();
            return place;
        }

        private IllegalStateException mismatch(String found) {
            return new IllegalStateException(
                    "expected entry %d of %s after %s, got %s"
                            .formatted(expected, nameOf(partition), place, found));
        }
    }

    private byte[] payload(int partition, long number) {
        var random = new SplittableRandom(number * written.length + partition);
        var bytes = new byte[entryBytes];
        ByteBuffer rest = ByteBuffer.wrap(bytes).putLong(number);
        while (rest.hasRemaining()) {
            rest.putLong(random.nextLong());
        }
        return bytes;
    }

    private void forAll(IntFunction<Future<?>> request) {
        Future.join(IntStream.range(0, written.length).mapToObj(request).toList()).await();
    }

    private String nameOf(int partition) {
        return new Partition(name, partition).name();
    }
}
