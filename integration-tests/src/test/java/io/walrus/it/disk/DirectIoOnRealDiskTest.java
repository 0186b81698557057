package io.walrus.it.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shared files with direct I/O, on a file system that fills up and loses power. */
@Tag("slow")
final class DirectIoOnRealDiskTest {
    private static final int TOPICS = 200;

    private int acked;

    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs"})
    void aFullDiskRefusesAppendsAndAPowerCutLosesNothing(String type, @TempDir Path work)
            throws IOException {
        LoopDisk.requireRootAnd("xfs_io", "mkfs." + type, "losetup");
        try (LoopDisk disk = LoopDisk.of(type, work, 320)) {
            Wal wal = open(disk);
            append(wal, 1_000);
            wal = afterPowerCut(wal, disk);
            for (int round = 0; round < 20; round++) {
                append(wal, 50);
            }
            appendUntilRefused(wal, disk);
            disk.empty();
            append(wal, 10);
            afterPowerCut(wal, disk).close();
        }
    }

    private void appendUntilRefused(Wal wal, LoopDisk disk) throws IOException {
        wal.sync();
        disk.fill();
        assertThatExceptionOfType(WalException.class)
                .isThrownBy(() -> append(wal, 50_000))
                .matches(refused -> refused.kind() == WalException.Kind.FULL);
        wal.sync();
        requireAcked(wal);
    }

    private Wal afterPowerCut(Wal wal, LoopDisk disk) throws IOException {
        disk.cutPower();
        assertThat(catchThrowable(wal::close)).isInstanceOf(WalException.class);
        disk.unmount();
        disk.mount();
        Wal reopened = open(disk);
        assertThat(reopened.recovery().damages()).isEmpty();
        requireAcked(reopened);
        return reopened;
    }

    /** A mapping of a file system without power would crash this JVM. */
    private static Wal open(LoopDisk disk) {
        Wal wal =
                Wal.open(
                        WalOptions.in(disk.dir())
                                .fsync(FsyncPolicy.each())
                                .fileBytes(1 << 20)
                                .backend(Backend.FILE_CHANNEL));
        wal.shareFilesAbove(0);
        wal.useDirectIo();
        return wal;
    }

    private void append(Wal wal, int count) {
        List<CompletableFuture<Long>> inFlight = new ArrayList<>();
        try {
            for (int n = acked; n < acked + count; n++) {
                inFlight.add(wal.appendAsync("t" + n % TOPICS, payload(n)).toCompletableFuture());
            }
        } finally {
            inFlight.forEach(CompletableFuture::join);
            acked += inFlight.size();
        }
    }

    private void requireAcked(Wal wal) {
        for (int n = 0; n < acked; n++) {
            assertThat(wal.readAt("t" + n % TOPICS, n / TOPICS, 1).get(0).payload())
                    .isEqualTo(payload(n));
        }
    }

    private static ByteBuffer payload(int entry) {
        byte[] bytes = new byte[3_000 + entry % 100];
        new SplittableRandom(entry).nextBytes(bytes);
        return ByteBuffer.wrap(bytes);
    }
}
