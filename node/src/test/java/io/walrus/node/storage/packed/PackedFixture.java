package io.walrus.node.storage.packed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentSize;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.copy.PackJob;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.storage.write.StorageOptions;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Reservation;
import io.walrus.protocol.RecordFormat;
import io.walrus.wal.Backend;
import io.walrus.wal.Entry;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Opens stores, and writes and reads their packed segments. */
abstract class PackedFixture {

    static final StoredSegment WRITTEN = new StoredTopic("a.b@2", 7).segment(3);
    static final StoredSegment COMPACTED = WRITTEN.withGeneration(5);
    static final int COUNT = 600;
    static final long MILLIS = 1_700_000_000_000L;
    static final long PRODUCER = -7_345_678_901_234_567_890L;
    static final PackOptions ZSTD = new PackOptions(1, 2_000, 0, 0.9, true);
    static final PackOptions DEFLATE = new PackOptions(1, 2_000, 0, 0.9, false);

    @TempDir Path dir;
    final ManualScheduler scheduler = new ManualScheduler();
    final List<SegmentStore> stores = new ArrayList<>();
    private @Nullable Wal lastWal;

    /** The format in which the stores pack segments. */
    int format = 2;

    @AfterEach
    void close() {
        stores.forEach(SegmentStore::close);
    }

    /** Entries of every kind, with holes at the start, in between and at the end. */
    static List<Entry> sparse() {
        var random = new Random(1);
        var entries = new ArrayList<Entry>();
        for (int offset = 3; offset < COUNT - 9; offset += 1 + random.nextInt(2) * (offset % 4)) {
            byte[] value =
                    ("value " + offset).repeat(offset == 301 ? 400 : offset % 5).getBytes(UTF_8);
            ByteBuffer stored =
                    offset % 41 == 0
                            ? ByteBuffer.wrap(new byte[] {99, 1, 2})
                            : entry(
                                    random.nextInt(4),
                                    offset / 2,
                                    MILLIS + random.nextInt(1_000),
                                    value);
            entries.add(new Entry(offset, MILLIS + 100 + offset / 3 * 4L, stored));
        }
        return entries;
    }

    static ByteBuffer entry(int kind, long sequence, long timestampMillis, byte[] value) {
        ByteBuffer out = ByteBuffer.allocate(26 + value.length).put((byte) kind);
        if ((kind & 1) != 0) {
            out.putLong(PRODUCER).putLong(sequence);
        }
        if ((kind & 2) != 0) {
            out.put((byte) RecordFormat.TIMESTAMP).putLong(timestampMillis);
        }
        return out.put(value).flip();
    }

    static SegmentSize write(SegmentStore store, List<Entry> entries) {
        PackedWriter writer = store.packed().writer(COMPACTED, COUNT);
        entries.forEach(one -> writer.add(one.offset(), one.timestampMillis(), one.payload()));
        return writer.finish();
    }

    /** Stores and seals a segment that spans several files. */
    static List<Entry> append(SegmentStore store) {
        var entries = new ArrayList<Entry>();
        for (int offset = 0; offset < COUNT; offset++) {
            long millis = MILLIS + offset;
            ByteBuffer stored = entry(3, offset, millis, "an order ".repeat(9).getBytes(UTF_8));
            // A negative id stands for no producer, and would leave the summary empty.
            stored.putLong(1, -PRODUCER);
            get(
                    store.replicas()
                            .store(WRITTEN, offset, List.of(stored), Instant.ofEpochMilli(millis)));
            entries.add(new Entry(offset, millis, stored));
        }
        get(store.replicas().seal(WRITTEN, COUNT));
        return entries;
    }

    static PackJob.State pack(SegmentStore store, long count) {
        Reservation memory = new MemoryBudget(1 << 20).newReservation();
        PackJob job = store.packJob(WRITTEN, count, memory);
        while (job.state() == PackJob.State.RUNNING) {
            job.step();
        }
        job.close();
        return job.state();
    }

    static List<Entry> readAll(
            SegmentStore store, StoredSegment segment, long from, LongConsumer atEach) {
        var entries = new ArrayList<Entry>();
        var sink =
                new RecordSink() {
                    @Override
                    public boolean offer(long offset, long appendedMillis, ByteBuffer stored) {
                        byte[] copy = new Entry(offset, appendedMillis, stored).bytes();
                        entries.add(new Entry(offset, appendedMillis, ByteBuffer.wrap(copy)));
                        atEach.accept(offset);
                        return true;
                    }

                    @Override
                    public int entriesMax() {
                        return 30;
                    }

                    @Override
                    public int bytesWanted() {
                        return 1 << 20;
                    }
                };
        ReadResult result = get(store.reads().read(segment, from, sink));
        while (result.stop() != ReadResult.Stop.END_OF_SEGMENT) {
            result = get(store.reads().read(segment, result.next().offset(), sink));
        }
        assertThat(result.next().offset()).isEqualTo(store.replicas().count(segment));
        return entries;
    }

    void flipLastByteOf(byte[] block) throws IOException {
        try (Stream<Path> all = Files.walk(dir.resolve("a/streams"))) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                byte[] bytes = Files.readAllBytes(file);
                for (int end = block.length; end <= bytes.length; end++) {
                    if (Arrays.equals(bytes, end - block.length, end, block, 0, block.length)) {
                        bytes[end - 1] ^= 1;
                        Files.write(file, bytes);
                    }
                }
            }
        }
    }

    SegmentStore open(String name, PackOptions packing) {
        var options =
                new StorageOptions(
                        dir.resolve(name),
                        FsyncPolicy.none(),
                        1_000,
                        1 << 20,
                        1,
                        Backend.AUTO,
                        packing);
        var store =
                new SegmentStore(
                        options,
                        (segment, epoch) -> true,
                        full -> {},
                        StorageObserver.NONE,
                        scheduler);
        store.open(
                Runnable::run,
                log -> {
                    lastWal = Wal.open(log);
                    return lastWal;
                });
        store.packed().featureLevel(() -> FeatureLevel.SAFEGUARDS - (format == 1 ? 1 : 0));
        stores.add(store);
        return store;
    }

    SegmentStore reopen(SegmentStore store, String name, PackOptions packing) {
        stores.remove(store);
        store.close();
        return open(name, packing);
    }

    /** The log of the store that was opened last. */
    Wal wal() {
        return Objects.requireNonNull(lastWal);
    }

    static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
