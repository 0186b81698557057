package io.walrus.wal;

import static io.walrus.wal.LogOnDisk.TOPIC;
import static io.walrus.wal.LogOnDisk.bytes;
import static io.walrus.wal.LogOnDisk.refused;
import static io.walrus.wal.LogOnDisk.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.WalException.Kind;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A visitor sees the same entries as a reader that copies them. */
final class VisitTest {

    private static final int COUNT = 9_000;

    private final List<String> seen = new ArrayList<>();

    @ParameterizedTest
    @EachBackend
    void everyEntryIsSeenInOrderAcrossBatchesAndFiles(Backend backend) {
        var log = new LogOnDisk(FsyncPolicy.none(), backend, 64 << 10);
        for (int n = 0; n < COUNT; n += 3) {
            log.append(text(n));
            log.wal.appendBatch(TOPIC, List.of(payload(n + 1), payload(n + 2)));
        }

        for (int from : new int[] {0, 1, 2, COUNT / 2, COUNT - 1, COUNT, COUNT + 5}) {
            seen.clear();
            long end = log.wal.visit(TOPIC, from, this::see);
            assertThat(end).isEqualTo(Math.max(from, COUNT));
            assertThat(seen).isEqualTo(texts(from, COUNT));
        }
        log.wal.close();
    }

    @ParameterizedTest
    @EachBackend
    void largeEntryStaysIntactWhileItsVisitorReadsOthers(Backend backend) {
        var log = new LogOnDisk(FsyncPolicy.none(), backend);
        List<ByteBuffer> large =
                List.of(
                        StandardCharsets.UTF_8.encode("a".repeat(400_000)),
                        StandardCharsets.UTF_8.encode("b".repeat(300_000)));
        large.forEach(entry -> log.wal.append(TOPIC, entry.duplicate()));
        EntryVisitor compare =
                (offset, time, payload) -> {
                    assertThat(payload.equals(large.get((int) offset))).isTrue();
                    return true;
                };
        log.wal.visit(TOPIC, 0, compare);

        long end =
                log.wal.visit(
                        TOPIC,
                        0,
                        (offset, time, payload) ->
                                log.wal.visit(TOPIC, 0, compare) == 2
                                        && compare.visit(offset, time, payload));

        assertThat(end).isEqualTo(2);
        log.wal.close();
    }

    @ParameterizedTest
    @EachBackend
    void theVisitorEndsItWithinABatch(Backend backend) {
        var log = new LogOnDisk(FsyncPolicy.none(), backend);
        log.wal.appendBatch(TOPIC, List.of(payload(0), payload(1), payload(2)));
        log.appendTexts(3, 5);

        long next =
                log.wal.visit(
                        TOPIC,
                        0,
                        (offset, time, payload) -> see(offset, time, payload) && offset < 1);

        assertThat(next).isEqualTo(2);
        assertThat(log.wal.visit(TOPIC, next, this::see)).isEqualTo(5);
        assertThat(seen).isEqualTo(texts(0, 5));
        log.wal.close();
    }

    @ParameterizedTest
    @EachBackend
    void itEndsBeforeADamagedEntryWhichTheNextCallReports(Backend backend) {
        var log = new LogOnDisk(FsyncPolicy.none(), backend);
        log.appendTexts(0, 10);
        log.wal.close();
        Path file = log.lastFile();
        log.disk.flipBit(file, 8L * LogOnDisk.find(log.disk.files().get(file), text(7)));
        log.open();

        assertThat(log.wal.visit(TOPIC, 0, this::see)).isEqualTo(7);
        assertThat(seen).isEqualTo(texts(0, 7));
        assertThat(refused(() -> log.wal.visit(TOPIC, 7, this::see)).kind())
                .isEqualTo(Kind.DAMAGED);
        assertThat(log.wal.visit(TOPIC, 8, this::see)).isEqualTo(10);

        assertThat(log.wal.visitNext(TOPIC, 100, this::see)).isEqualTo(7);
        assertThat(refused(() -> log.wal.visitNext(TOPIC, 100, this::see)).kind())
                .isEqualTo(Kind.DAMAGED);
        assertThat(log.wal.cursor(TOPIC, "")).hasValue(7);
        log.wal.close();
    }

    @ParameterizedTest
    @EachBackend
    void whatTheVisitorThrowsComesThrough(Backend backend) {
        var log = new LogOnDisk(FsyncPolicy.none(), backend);
        log.appendTexts(0, 10);
        var own = new WalException(Kind.FULL, "the visitor's own log is full");

        WalException thrown =
                refused(
                        () ->
                                log.wal.visit(
                                        TOPIC,
                                        0,
                                        (offset, time, payload) -> {
                                            if (offset == 5) {
                                                throw own;
                                            }
                                            return true;
                                        }));

        assertThat(thrown).isSameAs(own);
        log.wal.close();
    }

    @ParameterizedTest
    @EachBackend
    void singleEntriesAreSeenInOrderAcrossFilesAlsoAfterReopening(Backend backend) {
        var log = new LogOnDisk(FsyncPolicy.none(), backend);
        log.appendTexts(0, COUNT);
        for (int opening = 0; opening < 2; opening++) {
            for (int from : new int[] {0, COUNT / 2, 3}) {
                seen.clear();
                assertThat(log.wal.visit(TOPIC, from, this::see)).isEqualTo(COUNT);
                assertThat(seen).isEqualTo(texts(from, COUNT));
            }
            log.wal.close();
            log.open();
        }
        log.wal.close();
    }

    @ParameterizedTest
    @EachBackend
    void visitNextLeavesTheCursorBehindTheLastEntryVisited(Backend backend) {
        var log = new LogOnDisk(FsyncPolicy.each(), backend);
        log.appendTexts(0, 10);

        assertThat(log.wal.visitNext(TOPIC, 3, this::see)).isEqualTo(3);
        assertThat(
                        log.wal.visitNext(
                                TOPIC, 100, (at, time, bytes) -> see(at, time, bytes) && at < 6))
                .isEqualTo(4);
        log.wal.close();
        log.open();

        assertThat(log.wal.visitNext(TOPIC, 100, this::see)).isEqualTo(3);
        assertThat(log.wal.visitNext(TOPIC, 100, this::see)).isZero();
        assertThat(seen).isEqualTo(texts(0, 10));
        log.wal.close();
    }

    /** A cursor keeps its reader from call to call. */
    @ParameterizedTest
    @EachBackend
    void consumingFollowsAppendsSeeksAndTruncation(Backend backend) {
        var log = new LogOnDisk(FsyncPolicy.none(), backend, 64 << 10);
        var random = new Random(1);
        log.appendTexts(0, 1);
        int start = 0;
        int next = 0;
        int end = 1;
        while (end < COUNT) {
            int count = 1 + random.nextInt(20);
            seen.clear();
            switch (random.nextInt(12)) {
                case 0 -> {
                    log.appendTexts(end, end + count);
                    end += count;
                }
                case 1 -> {
                    log.wal.appendBatch(TOPIC, List.of(payload(end), payload(end + 1)));
                    end += 2;
                }
                case 2 -> {
                    next = start + random.nextInt(end - start + 1);
                    log.wal.seek(TOPIC, "", next);
                }
                case 3 -> {
                    start = Math.max(start, end - 5 * count);
                    next = Math.max(next, start);
                    log.wal.truncateBefore(TOPIC, start);
                }
                case 4, 5, 6 -> {
                    log.wal.visitNext(TOPIC, count, this::see);
                    assertThat(seen).isEqualTo(texts(next, Math.min(end, next + count)));
                }
                default -> {
                    log.wal
                            .readNext(TOPIC, true)
                            .ifPresent(
                                    one -> see(one.offset(), one.timestampMillis(), one.payload()));
                    assertThat(seen).isEqualTo(texts(next, Math.min(end, next + 1)));
                }
            }
            next += seen.size();
        }
        log.wal.close();
    }

    @ParameterizedTest
    @CsvSource({"true, 4", "false, 0"})
    void failedVisitorSkipsEntriesOnlyUnderAtMostOnce(boolean isAtMostOnce, long next) {
        var log = new LogOnDisk(FsyncPolicy.each(), Backend.MAPPED);
        log.appendTexts(0, 10);
        log.wal.close();
        ReadConsistency reads =
                isAtMostOnce ? ReadConsistency.atMostOnce() : ReadConsistency.atLeastOnce(1);
        EntryVisitor failing =
                (offset, time, payload) -> {
                    throw new WalException(Kind.FULL, "the visitor's own log is full");
                };

        try (Wal wal = Wal.open(log.options.reads(reads), log.disk)) {
            refused(() -> wal.visitNext(TOPIC, 4, failing));

            assertThat(wal.visitNext(TOPIC, 2, this::see)).isEqualTo(2);
            assertThat(wal.cursor(TOPIC, "")).hasValue(next + 2);
        }
    }

    private boolean see(long offset, long timestampMillis, ByteBuffer payload) {
        assertThat(timestampMillis).isPositive();
        assertThat(payload.isReadOnly()).isTrue();
        seen.add(StandardCharsets.UTF_8.decode(payload).toString());
        return true;
    }

    private static ByteBuffer payload(int n) {
        return ByteBuffer.wrap(bytes(text(n)));
    }

    private static List<String> texts(int from, int to) {
        return IntStream.range(Math.min(from, to), to).mapToObj(LogOnDisk::text).toList();
    }
}
