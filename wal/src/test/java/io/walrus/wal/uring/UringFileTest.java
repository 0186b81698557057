package io.walrus.wal.uring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.wal.Backend;
import io.walrus.wal.Backends;
import io.walrus.wal.disk.RealDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a file does about each answer that the kernel may give; the kernel is a script here. */
final class UringFileTest {

    private static final int NO_SPACE = -28;
    private static final int BROKEN = -5;
    private static final int CANCELLED = -125;

    private final Deque<Integer> answers = new ArrayDeque<>();
    private final List<String> asked = new ArrayList<>();
    private final UringFile file =
            new UringFile(
                    this::answer,
                    new TransferBuffers(),
                    new RealDisk(),
                    Path.of("x.log"),
                    7,
                    false);

    /** The words for an error come from the native library. */
    @BeforeEach
    void requireLibrary() {
        Assumptions.assumeTrue(
                Backends.here().anyMatch(Backend.IO_URING::equals), "SKIPPED: no io_uring here");
    }

    private Runnable answer(List<Request> requests) {
        for (Request request : requests) {
            request.result = answers.remove();
            asked.add(request.toString());
        }
        return () -> {};
    }

    private void answers(Integer... results) {
        answers.addAll(List.of(results));
    }

    @Test
    void shortWriteIsContinued() throws IOException {
        answers(3, 6, 1);
        ByteBuffer bytes = ByteBuffer.allocateDirect(10);
        file.write(100, bytes);
        assertThat(bytes.hasRemaining()).isFalse();
        assertThat(asked)
                .containsExactly(
                        "write 10 bytes at 100: 3",
                        "write 7 bytes at 103: 6",
                        "write 1 bytes at 109: 1");
    }

    @Test
    void shortWriteFromTheHeapIsContinued() throws IOException {
        answers(3, 7);
        file.write(0, ByteBuffer.allocate(12).position(2));
        assertThat(asked).containsExactly("write 10 bytes at 0: 3", "write 7 bytes at 3: 7");
    }

    @Test
    void writeThatWritesNothingFails() {
        answers(0);
        assertThatThrownBy(() -> file.write(0, ByteBuffer.allocate(1)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("x.log: the kernel wrote 0 bytes");
    }

    @Test
    void fullDiskIsToldInTheWordsOfTheSystem() {
        answers(3, NO_SPACE);
        assertThatThrownBy(() -> file.write(0, ByteBuffer.allocate(4)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("No space left on device");
    }

    @Test
    void writeAndSyncAreAskedForTogether() throws IOException {
        answers(8, 0);
        file.writeAndForce(16, ByteBuffer.allocateDirect(8));
        assertThat(asked).containsExactly("write 8 bytes at 16, then: 8", "sync 0 bytes at 0: 0");
    }

    @Test
    void syncBehindAShortWriteIsAskedForAgain() throws IOException {
        answers(5, CANCELLED, 3, 0);
        file.writeAndForce(16, ByteBuffer.allocateDirect(8));
        assertThat(asked)
                .containsExactly(
                        "write 8 bytes at 16, then: 5",
                        "sync 0 bytes at 0: -125",
                        "write 3 bytes at 21: 3",
                        "sync 0 bytes at 0: 0");
    }

    @Test
    void failureOfEitherIsAFailureOfBoth() {
        answers(BROKEN, CANCELLED, 8, BROKEN);
        assertThatThrownBy(() -> file.writeAndForce(16, ByteBuffer.allocateDirect(8)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("write");
        assertThatThrownBy(() -> file.writeAndForce(16, ByteBuffer.allocateDirect(8)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("fsync");
        assertThat(answers).isEmpty();
    }

    @Test
    void longReadIsAskedForInPartsAndEndsAtTheFirstGap() throws IOException {
        answers(64 << 10, 10, 64 << 10, 0, 0);
        ByteBuffer bytes = ByteBuffer.allocateDirect(3 * (64 << 10));
        assertThat(file.read(0, bytes)).isEqualTo((64 << 10) + 10);
        assertThat(bytes.position()).isEqualTo((64 << 10) + 10);
        assertThat(asked).hasSize(5);
    }

    @Test
    void readThatTheDiskRefusesNamesThePlace() {
        answers(BROKEN);
        assertThatThrownBy(() -> file.read(4_096, ByteBuffer.allocate(8)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("x.log")
                .hasMessageContaining("4096");
    }
}
