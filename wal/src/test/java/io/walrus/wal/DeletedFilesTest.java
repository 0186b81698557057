package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.walrus.wal.Setups.Setup;
import io.walrus.wal.WalException.Kind;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Deleted files are released at once, without a garbage collection and without harm to readers. */
@Tag("slow")
final class DeletedFilesTest {

    private static final String TOPIC = "events";
    private static final int ENTRY_BYTES = 10_000;

    @TempDir private Path dir;

    @BeforeEach
    void needsLinux() {
        assumeTrue(OpenResources.isTold());
    }

    @ParameterizedTest
    @MethodSource("io.walrus.wal.Setups#all")
    void removedFilesAreReleasedWhileTheirEntriesAreHeld(Setup setup) {
        List<Entry> held = new ArrayList<>();
        try (Wal wal = setup.open(dir)) {
            append(wal, 20);
        }
        try (Wal wal = setup.open(dir)) {
            held.add(wal.readNext(TOPIC, true).orElseThrow());
            append(wal, 20);
            held.addAll(wal.readAt(TOPIC, 0, Integer.MAX_VALUE));

            wal.truncateBefore(TOPIC, 30);
            assertThat(heldTopicFiles()).noneMatch(file -> file.endsWith("(deleted)"));
            wal.truncateBefore(TOPIC, 40);
            assertThat(heldTopicFiles()).isEmpty();
            append(wal, 5);
            held.addAll(wal.readAt(TOPIC, 40, Integer.MAX_VALUE));
            wal.delete(TOPIC);
            assertThat(heldTopicFiles()).isEmpty();
        }
        assertThat(heldFiles()).isEmpty();
        assertThat(held).hasSize(46).allMatch(entry -> isRight(entry.offset(), entry.payload()));
    }

    @ParameterizedTest
    @EachBackend
    void aVisitorDoesNotKeepADeletedFile(Backend backend) {
        List<ByteBuffer> leaked = new ArrayList<>();
        try (Wal wal = Wal.open(options(backend))) {
            append(wal, 20);
            long end =
                    wal.visit(
                            TOPIC,
                            0,
                            (offset, timestampMillis, payload) -> {
                                if (offset == 0) {
                                    wal.delete(TOPIC);
                                }
                                assertThat(heldTopicFiles()).isEmpty();
                                assertThat(isRight(offset, payload)).isTrue();
                                leaked.add(payload.slice());
                                return true;
                            });
            assertThat(end).isBetween(1L, 19L);
        }
        // Keeping a visitor's buffer is a mistake, but it must not crash the JVM.
        assertThat(leaked).allSatisfy(view -> view.get(new byte[ENTRY_BYTES]));
    }

    @ParameterizedTest
    @EachBackend
    void entriesLargerThanTheReadBufferAreReadInPieces(Backend backend) {
        var random = new Random(1);
        List<ByteBuffer> payloads = new ArrayList<>();
        for (int size : new int[] {700_001, 0, 5, 100_000, 300_000, 0}) {
            var bytes = new byte[size];
            random.nextBytes(bytes);
            payloads.add(ByteBuffer.wrap(bytes));
        }
        try (Wal wal = Wal.open(options(backend))) {
            wal.appendBatch(TOPIC, payloads);
            payloads.forEach(payload -> wal.append(TOPIC, payload));
            List<Entry> read = wal.readAt(TOPIC, 0, Integer.MAX_VALUE);
            long visited =
                    wal.visit(
                            TOPIC,
                            0,
                            (offset, timestampMillis, payload) ->
                                    payload.equals(payloads.get((int) offset % payloads.size())));
            wal.delete(TOPIC);

            assertThat(visited).isEqualTo(12);
            assertThat(read)
                    .hasSize(12)
                    .allMatch(
                            entry ->
                                    entry.payload()
                                            .equals(
                                                    payloads.get(
                                                            (int) entry.offset()
                                                                    % payloads.size())));
        }
    }

    @ParameterizedTest
    @MethodSource("io.walrus.wal.Setups#all")
    void readsSyncsAndCommitsMayRaceWithRemovals(Setup setup) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        var done = new AtomicBoolean();
        try (Wal wal = setup.open(dir)) {
            List<Runnable> racers =
                    List.of(
                            wal::sync,
                            () -> wal.offsetAtTime(TOPIC, Instant.MAX),
                            () ->
                                    wal.readAt(TOPIC, wal.startOffset(TOPIC), 1 << 20)
                                            .forEach(
                                                    entry ->
                                                            requireRight(
                                                                    entry.offset(),
                                                                    entry.payload())),
                            () ->
                                    wal.visit(
                                            TOPIC,
                                            wal.startOffset(TOPIC),
                                            (offset, timestampMillis, payload) ->
                                                    requireRight(offset, payload)));
            List<Future<?>> running = new ArrayList<>();
            racers.forEach(racer -> running.add(threads.submit(() -> repeat(racer, done))));
            try {
                for (int round = 0; round < 8; round++) {
                    churnOnce(wal);
                }
            } finally {
                done.set(true);
            }
            for (Future<?> racer : running) {
                racer.get();
            }
            assertThat(wal.stats().failed()).isFalse();
            assertThat(heldTopicFiles()).isEmpty();
        } finally {
            threads.shutdown();
        }
    }

    private static void repeat(Runnable racer, AtomicBoolean done) {
        while (!done.get()) {
            try {
                racer.run();
            } catch (WalException removed) {
                assertThat(removed.kind()).isIn(Kind.NO_TOPIC, Kind.OUT_OF_RANGE);
            }
        }
    }

    /** The last appends are still in flight when the topic is deleted. */
    private static void churnOnce(Wal wal) {
        append(wal, 10);
        wal.truncateBefore(TOPIC, 8);
        List<CompletableFuture<Long>> inFlight = new ArrayList<>();
        for (int offset = 10; offset < 20; offset++) {
            inFlight.add(wal.appendAsync(TOPIC, payload(offset)).toCompletableFuture());
        }
        wal.delete(TOPIC);
        inFlight.forEach(CompletableFuture::join);
    }

    private WalOptions options(Backend backend) {
        return WalOptions.in(dir).backend(backend).fsync(FsyncPolicy.none());
    }

    private static void append(Wal wal, int count) {
        long first = wal.exists(TOPIC) ? wal.endOffset(TOPIC) : 0;
        for (long offset = first; offset < first + count; offset++) {
            wal.append(TOPIC, payload(offset));
        }
    }

    private static ByteBuffer payload(long offset) {
        var bytes = new byte[ENTRY_BYTES];
        Arrays.fill(bytes, (byte) (offset + 1));
        return ByteBuffer.wrap(bytes);
    }

    private static boolean isRight(long offset, ByteBuffer payload) {
        return payload.equals(payload(offset));
    }

    private static boolean requireRight(long offset, ByteBuffer payload) {
        assertThat(isRight(offset, payload)).as("entry %d is intact", offset).isTrue();
        return true;
    }

    private List<String> heldTopicFiles() {
        return heldFiles().stream().filter(file -> file.contains("/streams/")).toList();
    }

    /** The files of this log that are open or mapped. */
    private List<String> heldFiles() {
        return Stream.of(OpenResources.mapped(), OpenResources.closable())
                .flatMap(held -> held.counts().keySet().stream())
                .filter(file -> file.contains(dir.getFileName() + "/"))
                .toList();
    }
}
