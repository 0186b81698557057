package io.walrus.wal.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.LogOnDisk;
import io.walrus.wal.WalObserver;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The last frames of a file wait in memory; its writer and its readers see one file. */
final class BufferedFileIoTest {

    private static final Path PATH = Path.of("/log/file").toAbsolutePath();
    private static final int FILE_BYTES = 64 << 10;
    private static final int TAIL_BYTES = 4 << 10;
    private static final int FRAME_BYTES = 1_000;
    private static final int FRAMES_IN_A_TAIL = 4;

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final BufferMemory room = new BufferMemory(2 * TAIL_BYTES);
    private final Stand stand = new Stand();
    private MappedFileIo mapped;
    private BufferedFileIo bytes;
    private int used;

    /** How far the stream is; a frame is an entry. */
    private static final class Stand implements FileIo.Ends {
        long written;
        long journaled;

        @Override
        public long nextOffset() {
            return written;
        }

        @Override
        public long visibleEnd() {
            return journaled;
        }
    }

    @BeforeEach
    void makeFile() throws IOException {
        disk.createDirectories(PATH.getParent());
        var handle =
                new FileHandle(
                        disk, PATH, disk.create(PATH), new FileHandleCache(100, WalObserver.NONE));
        handle.fill(0, FILE_BYTES);
        disk.syncDirectory(PATH.getParent());
        mapped = new MappedFileIo(disk, handle);
        bytes = new BufferedFileIo(handle, mapped, FILE_BYTES, room);
    }

    /** Appends a frame of one letter; returns the memory that it was put into. */
    private ByteBuffer append(char letter, int length) throws IOException {
        bytes.ensureBuffer(used, length, stand);
        ByteBuffer to = bytes.reserve(used, length);
        to.put(bytes.index(used), LogOnDisk.bytes(String.valueOf(letter).repeat(length)));
        bytes.commit(used, length);
        used += FrameFormat.padded(length);
        stand.written++;
        return to;
    }

    private ByteBuffer append(char letter) throws IOException {
        return append(letter, FRAME_BYTES);
    }

    private String read(int position, int length) throws IOException {
        FileView window = bytes.window(() -> used);
        assertThat(window.load(position, length)).isTrue();
        var text = new byte[length];
        window.keep(position, length).get(text);
        return new String(text, java.nio.charset.StandardCharsets.UTF_8);
    }

    private byte[] inTheFile(int position, int length) {
        return Arrays.copyOfRange(disk.files().get(PATH), position, position + length);
    }

    private void assertReadable(String letters) throws IOException {
        for (int n = 0; n < letters.length(); n++) {
            assertThat(read(n * FRAME_BYTES, FRAME_BYTES))
                    .isEqualTo(letters.substring(n, n + 1).repeat(FRAME_BYTES));
        }
    }

    @Test
    void aLargeFileHasLargeBuffersOnlyWhileMemoryIsPlenty() throws IOException {
        var memory = new BufferMemory(4 << 20);
        Path path = PATH.resolveSibling("large");
        var handle =
                new FileHandle(
                        disk, path, disk.create(path), new FileHandleCache(100, WalObserver.NONE));
        handle.fill(0, 1 << 20);
        bytes = new BufferedFileIo(handle, new MappedFileIo(disk, handle), 1 << 20, memory);
        String letters = "abc".repeat(100);

        for (char letter : letters.toCharArray()) {
            assertThat(append(letter).capacity()).isEqualTo(256 << 10);
        }
        assertReadable(letters);
        bytes.releaseBuffer();
        assertThat(memory.leftBytes()).isEqualTo(4 << 20);

        memory.acquire(1 << 20);
        assertThat(append('d').capacity()).isEqualTo(32 << 10);
        assertReadable(letters + "d");
        bytes.releaseBuffer();
        assertThat(memory.leftBytes()).isEqualTo(3 << 20);
    }

    @Test
    void aFrameIsReadBeforeItIsInTheFile() throws IOException {
        append('a');
        append('b');
        assertReadable("ab");
        assertThat(inTheFile(0, 2 * FRAME_BYTES)).containsOnly(0);
        bytes.flushBuffer();
        assertThat(inTheFile(0, FRAME_BYTES)).containsOnly('a');
        assertThat(inTheFile(FRAME_BYTES, FRAME_BYTES)).containsOnly('b');
        assertReadable("ab");
    }

    @Test
    void whatComesBehindAWriteOutIsWrittenByTheNext() throws IOException {
        append('a', 1_001);
        bytes.flushBuffer();
        append('b', 1_002);
        bytes.flushBuffer();
        assertThat(inTheFile(1_001, 7)).containsOnly(0);
        assertThat(inTheFile(1_008, 1_002)).containsOnly('b');
    }

    @Test
    void memoryIsUsedAgainOnceItsFramesAreInTheJournal() throws IOException {
        ByteBuffer first = append('a');
        for (char letter = 'b'; letter <= 'p'; letter++) {
            stand.journaled = stand.written;
            assertThat(append(letter)).isSameAs(first);
        }
        assertReadable("abcdefghijklmnop");
        assertThat(room.leftBytes()).isEqualTo(TAIL_BYTES);
    }

    @Test
    void memoryIsNotUsedAgainBeforeItsFramesAreInTheJournal() throws IOException {
        ByteBuffer first = append('a');
        append('b');
        append('c');
        append('d');
        stand.journaled = FRAMES_IN_A_TAIL - 1;
        ByteBuffer second = append('e');
        assertThat(second).isNotSameAs(first);
        assertThat(first.get(0)).isEqualTo((byte) 'a');
        append('f');
        append('g');
        append('h');
        // Neither is free, and a third is not made: through the mapping.
        assertThat(append('i')).isSameAs(mapped.reserve(0, 1));
        assertThat(inTheFile(8 * FRAME_BYTES, FRAME_BYTES)).containsOnly('i');
        stand.journaled = FRAMES_IN_A_TAIL;
        assertThat(append('j')).isSameAs(first);
        assertReadable("abcdefghij");
    }

    @Test
    void paddingInMemoryThatIsUsedAgainIsZeros() throws IOException {
        append('x', TAIL_BYTES - 8);
        stand.journaled = stand.written;
        int from = used;
        append('a', 1_001);
        append('b', 1_001);
        bytes.flushBuffer();
        assertThat(inTheFile(from + 1_001, 7)).containsOnly(0);
        assertThat(inTheFile(from + 1_008 + 1_001, 7)).containsOnly(0);
    }

    @Test
    void aFrameThatFitsIntoNoTailGoesThroughTheMappingAndKeepsItsPlace() throws IOException {
        append('a');
        append('b', TAIL_BYTES + 1);
        stand.journaled = stand.written;
        append('c');
        assertThat(inTheFile(0, FRAME_BYTES)).containsOnly('a');
        assertThat(inTheFile(FRAME_BYTES, TAIL_BYTES + 1)).containsOnly('b');
        int third = FRAME_BYTES + FrameFormat.padded(TAIL_BYTES + 1);
        assertThat(inTheFile(third, FRAME_BYTES)).containsOnly(0);
        assertThat(read(FRAME_BYTES, TAIL_BYTES + 1)).isEqualTo("b".repeat(TAIL_BYTES + 1));
        assertThat(read(third, FRAME_BYTES)).isEqualTo("c".repeat(FRAME_BYTES));
    }

    @Test
    void withoutRoomFramesGoThroughTheMapping() throws IOException {
        ByteBuffer taken = room.acquire(TAIL_BYTES + 1);
        append('a');
        assertThat(inTheFile(0, FRAME_BYTES)).containsOnly('a');
        assertThat(bytes.hasBuffer()).isFalse();
        assertReadable("a");
        room.release(taken, () -> true);
        append('b');
        assertThat(bytes.hasBuffer()).isTrue();
        assertReadable("ab");
    }

    @Test
    void aTailThatIsDroppedIsInTheFileAndItsRoomIsFree() throws IOException {
        append('a');
        bytes.releaseBuffer();
        assertThat(room.leftBytes()).isEqualTo(2 * TAIL_BYTES);
        assertThat(inTheFile(0, FRAME_BYTES)).containsOnly('a');
        append('b');
        assertReadable("ab");
        bytes.close();
        assertThat(room.leftBytes()).isEqualTo(2 * TAIL_BYTES);
    }

    @Test
    void aClosedFilePassesItsBufferOnOnceTheJournalIsDoneWithIt() throws IOException {
        bytes.ensureBuffer(0, FRAME_BYTES, stand);
        ByteBuffer buffer = bytes.reserve(0, FRAME_BYTES);
        append('a');
        bytes.close();

        assertThat(room.acquire(TAIL_BYTES)).isNotSameAs(buffer);
        stand.journaled = stand.written;
        assertThat(room.acquire(TAIL_BYTES)).isSameAs(buffer);
    }

    @Test
    void aSyncAndATrimReachWhatWasWrittenPastTheMapping() throws IOException {
        append('a');
        append('b');
        bytes.releaseBuffer();
        bytes.force(used);
        bytes.trim(used);
        bytes.force(used);
        assertReadable("ab");
        byte[] durable = disk.crash(3).files().get(PATH);
        assertThat(Arrays.copyOf(durable, FRAME_BYTES)).containsOnly('a');
        assertThat(Arrays.copyOfRange(durable, FRAME_BYTES, used)).containsOnly('b');
    }

    @Test
    void aReaderOfTheFileFindsInTheBufferWhatIsOnlyThere() throws IOException {
        append('a');
        bytes.releaseBuffer();
        append('b');
        FileView window = bytes.window(() -> used);
        assertThat(window.load(0, FRAME_BYTES)).isTrue();
        assertThat(window.load(FRAME_BYTES, FRAME_BYTES)).isTrue();
        assertThat(window.keep(FRAME_BYTES, 1).get(0)).isEqualTo((byte) 'b');
        assertThat(inTheFile(FRAME_BYTES, FRAME_BYTES)).containsOnly(0);
    }

    /** The buffer's memory is reused while a reader copies from it, so the copy is not a frame. */
    @Test
    void whoCopiesWhileTheMemoryIsUsedAgainLooksIntoTheFile() throws IOException {
        append('a');
        bytes.flushBuffer();
        ByteBuffer memory = ByteBuffer.allocate(TAIL_BYTES);
        memory.put(0, LogOnDisk.bytes("z".repeat(TAIL_BYTES)));
        var before = new WriteBuffer(memory, 0);
        var after = new WriteBuffer(memory, FRAME_BYTES);
        Deque<WriteBuffer> seen = new ArrayDeque<>(List.of(before, after, after, after));
        var window = new BufferedFileView(() -> used, seen::remove, mapped);
        assertThat(window.load(0, FRAME_BYTES)).isTrue();
        assertThat(window.keep(0, 1).get(0)).isEqualTo((byte) 'a');
    }

    @Test
    void aReaderKeepsWhatHeReadWhenTheMemoryIsUsedAgain() throws IOException {
        append('a');
        FileView window = bytes.window(() -> used);
        assertThat(window.load(0, FRAME_BYTES)).isTrue();
        ByteBuffer kept = window.keep(0, FRAME_BYTES);
        for (char letter = 'b'; letter <= 'p'; letter++) {
            stand.journaled = stand.written;
            append(letter);
        }
        assertThat(kept.get(FRAME_BYTES - 1)).isEqualTo((byte) 'a');
        assertThat(window.load(0, FRAME_BYTES)).isTrue();
        assertThat(window.keep(0, 1).get(0)).isEqualTo((byte) 'a');
    }

    @Test
    void fileThatIsTrimmedWhileItIsMappedCanBeRead() throws IOException {
        trimDuringTheNextMapping();

        assertThat(mapped.header().get(0)).isEqualTo((byte) 'a');
    }

    /** A sync writes the mark of a full file, which another thread is trimming. */
    @Test
    void fileThatIsTrimmedWhileItIsMappedCanBeWritten() throws IOException {
        trimDuringTheNextMapping();

        mapped.reserve(0, 1).put(mapped.index(0), (byte) 'b');
        mapped.commit(0, 1);

        assertThat(disk.files().get(PATH)).hasSize(FRAME_BYTES).startsWith('b', 'a');
    }

    private void trimDuringTheNextMapping() throws IOException {
        append('a');
        bytes.release();
        disk.onCall(
                (call, path) -> {
                    if (call == DiskCall.MAP) {
                        disk.truncate(path, FRAME_BYTES);
                    }
                });
    }
}
