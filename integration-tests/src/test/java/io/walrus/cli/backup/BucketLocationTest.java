package io.walrus.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliStreams;
import io.walrus.cli.backup.BackupLocation.Use;
import io.walrus.internal.store.ObjectStore.Upload;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;

/** The locks of a backup in a bucket, and the requests that its blocks take. */
final class BucketLocationTest {

    private static final int BLOCK_BYTES = 512 << 10;

    private final Path dir;
    private final ObservedBucket bucket;
    private final CliStreams streams = BackupCommands.streams(System.err);
    private final Map<BucketTimer, Runnable> renewals = new HashMap<>();
    private int blockCount;

    BucketLocationTest(@TempDir Path dir) {
        this.dir = dir;
        this.bucket = new ObservedBucket(dir);
    }

    @Test
    void onlyReadersShareTheLock() throws IOException {
        for (Use held : Use.values()) {
            for (Use wanted : Use.values()) {
                try (var first = open();
                        var second = open()) {
                    first.lock(held);
                    if (held == Use.READ && wanted == Use.READ) {
                        second.lock(wanted);
                    } else {
                        assertThatThrownBy(() -> second.lock(wanted))
                                .hasMessageContainingAll(
                                        "is using s3://bucket/backup",
                                        "process " + ProcessHandle.current().pid(),
                                        "still running");
                    }
                    second.release();
                    assertThat(first.locks()).hasSize(1);
                }
                assertThat(dir).isEmptyDirectory();
            }
        }
    }

    @Test
    void backupThatOvertakesAPruneExcludesIt() throws IOException {
        try (var prune = open();
                var backup = open()) {
            bucket.before =
                    request -> {
                        if (request.startsWith("commit locks/prune")) {
                            backup.lock(Use.BACKUP);
                        }
                    };

            assertThatThrownBy(() -> prune.lock(Use.PRUNE))
                    .hasMessageContaining("The lock is backup-");
        }
    }

    @Test
    void lockThatIsNotRenewedIsTakenOverAndItsHolderStops() throws IOException {
        for (Use use : Use.values()) {
            try (var paused = open();
                    var next = open()) {
                paused.lock(Use.PRUNE);
                renewals.clear();

                next.lock(use);

                assertThatIOException()
                        .isThrownBy(() -> paused.delete("packs/00000001.pack"))
                        .withMessageContaining("taken over");
            }
            assertThat(bucket.list(BucketLock.PREFIX)).isEmpty();
        }
    }

    @Test
    void successorSkipsTheNumberOfAPackInFlight() throws IOException {
        try (var paused = open();
                var next = open()) {
            paused.lock(Use.BACKUP);
            renewals.clear();

            BackupDirectory.forWriting(next).close();

            assertThat(next.numberAfter(BackupLocation.PACKS, 0)).isEqualTo(2);
        }
    }

    @Test
    void lockOfAnEarlierReleaseIsNeverTakenOver() throws IOException {
        bucket.create(
                "locks/prune-" + UUID.randomUUID(), "ann on db1".getBytes(StandardCharsets.UTF_8));
        try (var location = open()) {
            assertThatThrownBy(() -> location.lock(Use.BACKUP))
                    .hasMessageContainingAll("ann on db1", "snapshot unlock");
        }
    }

    @Test
    void commandWhoseLockWasRemovedChangesNothing() throws IOException {
        bucket.create("packs/old", new byte[1]);
        try (var paused = open();
                var operator = open()) {
            paused.lock(Use.PRUNE);
            Upload upload = paused.create("packs/new");
            String name = operator.locks().get(0).name();
            assertThatThrownBy(() -> operator.unlock(List.of(name, "typo")))
                    .hasMessageContaining("no lock typo");

            operator.unlock(List.of(name));

            assertThatIOException().isThrownBy(upload::commit).withMessageContaining("was removed");
            assertThatIOException().isThrownBy(() -> paused.delete("packs/old"));
        }
        assertThat(dir.resolve("packs").toFile().list()).containsExactly("old");
    }

    @Test
    void interruptedCommandLeavesNeitherLockNorUpload() throws IOException {
        try (var location = open()) {
            location.lock(Use.BACKUP);
            Upload upload = location.create("pack");
            Thread.currentThread().interrupt();

            location.release();

            assertThat(Thread.interrupted()).isTrue();
            assertThatIOException().isThrownBy(upload::commit);
            assertThatIOException().isThrownBy(() -> location.lock(Use.BACKUP));
            assertThat(dir).isEmptyDirectory();
        }
    }

    @Test
    void lockStaysWhileAFailedChangeMayTakeEffect() throws IOException {
        bucket.before =
                request -> {
                    if (request.matches("(commit|delete) (packs|snapshots)/.*")) {
                        throw new IOException("timed out");
                    }
                };

        assertThat(staysLockedAfter(location -> location.delete("packs/1"))).isTrue();
        assertThat(
                        staysLockedAfter(
                                location -> location.createManifest("snapshots/1", new byte[1])))
                .isTrue();
        assertThat(staysLockedAfter(location -> location.create("packs/1").commit())).isTrue();
    }

    private boolean staysLockedAfter(ThrowingConsumer<BucketLocation> change) throws IOException {
        try (var location = open()) {
            location.lock(Use.PRUNE);
            assertThatIOException()
                    .isThrownBy(() -> change.accept(location))
                    .withMessage("timed out");
            location.release();
            List<String> names = location.locks().stream().map(BucketLock::name).toList();
            location.unlock(names);
            return !names.isEmpty();
        }
    }

    @Test
    void numbersOfDeletedFilesAreNotReused() throws IOException {
        bucket.create("packs/00000001.pack", new byte[1]);
        bucket.create("snapshots/00000001.jsonl", new byte[1]);
        try (var location = open();
                var directory = BackupDirectory.forPruning(location)) {
            directory.delete(List.of(1));
            directory.blocks().keepOnly(Set.of(), false, streams);
        }
        for (int number = 2; number <= 3; number++) {
            try (var location = open();
                    var directory = BackupDirectory.forWriting(location)) {
                assertThat(directory.nextNumber()).isEqualTo(2);
                add(directory.blocks(), 1, 1, 100);
                directory.blocks().flush();
                assertThat(location.list(BackupLocation.PACKS)).containsOnlyKeys(number);
                directory.blocks().discard();
            }
        }
        assertThat(dir.resolve("packs").toFile().list()).containsExactly("00000003.deleted");
    }

    @Test
    void packIsNeverFinishedAfterAFailedWrite() throws IOException {
        try (var location = open();
                var store = new BlockStore(location)) {
            location.lock(Use.BACKUP);
            bucket.after =
                    request -> {
                        throw new IOException("injected");
                    };
            assertThatIOException().isThrownBy(() -> add(store, 1, 1, 100));
            bucket.after = ObservedBucket.Fault.NONE;

            assertThatIOException().isThrownBy(store::flush).withMessage("injected");
        }
    }

    @Test
    void blockThatIsGarbledInTransitIsReadAgain() throws IOException {
        try (var location = open();
                var store = new BlockStore(location)) {
            location.lock(Use.BACKUP);
            BackupBlock block = add(store, 1, 1, 100).get(0).blocks.firstEntry().getValue();
            store.flush();
            bucket.garblesNextRead.set(true);

            assertThat(store.find(block)).isPresent();
        }
    }

    @Test
    void interleavedSegmentsTakeAtMost300RequestsPerGibibyte() throws IOException {
        // The blocks have an eighth of a GiB.
        int requestsMax = 300 / 8;
        try (var location = open();
                var store = new BlockStore(location)) {
            location.lock(Use.BACKUP);
            var segments = new ArrayList<>(add(store, 32, 6, BLOCK_BYTES));
            segments.addAll(add(store, 2, 32, BLOCK_BYTES));
            store.flush();
            // The store adds a request for each part, of which there are 17.
            assertThat(bucket.requests).hasSizeLessThanOrEqualTo(requestsMax - 17);
            bucket.requests.clear();

            try (var reopened = new BlockStore(location)) {
                var all = new HashSet<BackupBlock>();
                segments.forEach(segment -> all.addAll(segment.blocks.values()));
                for (BackupBlock block : reopened.expectInFileOrder(all)) {
                    assertThat(reopened.find(block)).isPresent();
                }
            }
            assertThat(bucket.requests)
                    .as("verifying")
                    .hasSizeLessThanOrEqualTo(requestsMax / 2 + 1);
            restore(store, segments);

            assertThat(bucket.requests)
                    .as("verifying and loading")
                    .hasSizeLessThanOrEqualTo(requestsMax);
            assertThat(bucket.readBytes).hasValueLessThan(2 * (129L << 20));
        }
    }

    @Test
    void restoreLeavesFewSegmentsUnfinished() throws IOException {
        try (var location = open();
                var store = new BlockStore(location)) {
            location.lock(Use.BACKUP);
            List<LoadedSegment> segments = add(store, 300, 2, 64 << 10);
            store.flush();

            restore(store, segments);
        }
    }

    private static void restore(BlockStore store, List<LoadedSegment> segments) throws IOException {
        var rounds = new RestoreRounds(store, segments);
        for (var round = rounds.next(); !round.isEmpty(); round = rounds.next()) {
            for (var load : round) {
                load.getKey().loadUntil(load.getValue());
            }
            assertThat(segments)
                    .filteredOn(one -> one.offset > 0 && one.offset < one.blocks.size())
                    .hasSizeLessThanOrEqualTo(RestoreRounds.UNFINISHED_MAX);
        }
        assertThat(segments).allMatch(one -> one.offset == one.blocks.size());
    }

    /** Adds segments whose blocks alternate, with one entry in each block. */
    private List<LoadedSegment> add(BlockStore store, int count, int blocksEach, int bytes)
            throws IOException {
        List<LoadedSegment> segments =
                Stream.generate(() -> new LoadedSegment(store)).limit(count).toList();
        for (long offset = 0; offset < blocksEach; offset++) {
            for (LoadedSegment segment : segments) {
                List<Buffer> entries =
                        List.of(Buffer.buffer(new byte[bytes]).setInt(0, ++blockCount));
                byte[] content = BackupBlock.encode(entries);
                // The checksum of format 1 takes much less time than a SHA-256.
                var checksum = new CRC32C();
                checksum.update(content);
                var block =
                        new BackupBlock(
                                "%08x".formatted(checksum.getValue()), content.length, 1, 0, 0, 0);
                store.add(block, content);
                segment.blocks.put(offset, block);
            }
        }
        return segments;
    }

    private BucketLocation open() {
        return new BucketLocation(bucket, bucket.toString(), streams, new SharedTime());
    }

    /** While one command waits, all others renew their locks. */
    private final class SharedTime implements BucketTimer {
        @Override
        public void pause(int seconds) {
            renewals.values().forEach(Runnable::run);
        }

        @Override
        public void repeat(int seconds, Runnable task) {
            renewals.put(this, task);
        }

        @Override
        public void stopRepeating() {
            renewals.remove(this);
        }
    }

    private static final class LoadedSegment implements RestoreRounds.Target {
        final NavigableMap<Long, BackupBlock> blocks = new TreeMap<>();
        final BlockStore store;
        long offset;

        LoadedSegment(BlockStore store) {
            this.store = store;
        }

        @Override
        public NavigableMap<Long, BackupBlock> blocksByOffset() {
            return blocks;
        }

        @Override
        public long offset() {
            return offset;
        }

        @Override
        public void loadUntil(long end) throws IOException {
            for (BackupBlock block : blocks.subMap(offset, end).values()) {
                offset += store.read(block).size();
            }
        }
    }
}
