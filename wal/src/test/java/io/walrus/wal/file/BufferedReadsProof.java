package io.walrus.wal.file;

import static org.jetbrains.lincheck.datastructures.ManagedStrategyGuaranteeKt.forClasses;

import io.walrus.testing.Effort;
import io.walrus.wal.WalObserver;
import io.walrus.wal.sim.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jetbrains.kotlinx.lincheck.Actor;
import org.jetbrains.kotlinx.lincheck.execution.ExecutionScenario;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;

/**
 * Readers without a lock beside the appender whose file keeps its last frames in memory, in every
 * interleaving that is tried: whoever copies from a tail gets that frame's bytes, also where the
 * memory is written out and used again meanwhile. Public because Lincheck makes instances.
 */
public final class BufferedReadsProof {

    private static final Path PATH = Path.of("/log/file").toAbsolutePath();
    private static final int FILE_BYTES = 64 << 10;

    /** A tail holds one of them: each append uses the memory again. */
    private static final int FRAME_BYTES = 4 << 10;

    private final BufferedFileIo bytes;
    private final Stand stand = new Stand();
    private volatile int used;

    /** Every frame is in the journal at once. */
    private final class Stand implements FileIo.Ends {

        @Override
        public long nextOffset() {
            return used / FRAME_BYTES;
        }

        @Override
        public long visibleEnd() {
            return used / FRAME_BYTES;
        }
    }

    public BufferedReadsProof() throws IOException {
        var disk = new SimulatedDisk(1);
        disk.createDirectories(PATH.getParent());
        var openFiles = new FileHandleCache(100, WalObserver.NONE);
        var handle = new FileHandle(disk, PATH, disk.create(PATH), openFiles);
        handle.fill(0, FILE_BYTES);
        var mapped = new MappedFileIo(disk, handle);
        bytes = new BufferedFileIo(handle, mapped, FILE_BYTES, new BufferMemory(FRAME_BYTES));
        append();
    }

    /** A frame of its own number, from 1 on. */
    @Operation(nonParallelGroup = "the one appender")
    public void append() throws IOException {
        int position = used;
        bytes.ensureBuffer(position, FRAME_BYTES, stand);
        ByteBuffer to = bytes.reserve(position, FRAME_BYTES);
        to.put(bytes.index(position), (byte) (position / FRAME_BYTES + 1));
        bytes.commit(position, FRAME_BYTES);
        used = position + FRAME_BYTES;
    }

    /** The number in the frame at a place, or 0 if there is none yet. */
    @Operation
    public int read(int frame) throws IOException {
        int position = frame * FRAME_BYTES;
        if (position >= used) {
            return 0;
        }
        FileView window = bytes.window(() -> used);
        return window.load(position, FRAME_BYTES) ? window.keep(position, 1).get(0) : -1;
    }

    /** What readers are promised, one call after the other. */
    public static final class Promised {

        private int appended = 1;

        public void append() {
            appended++;
        }

        public int read(int frame) {
            return frame < appended ? frame + 1 : 0;
        }
    }

    public static void check() throws NoSuchMethodException {
        Actor append = new Actor(BufferedReadsProof.class.getMethod("append"), List.of());
        new ModelCheckingOptions()
                .addGuarantee(forClasses(SimulatedDisk.class.getName()).allMethods().ignore())
                .addGuarantee(forClasses("io.walrus.wal.sim.SimulatedFile").allMethods().ignore())
                .addCustomScenario(
                        scenario(
                                List.of(
                                        List.of(append, append),
                                        List.of(reading(0), reading(1), reading(2)))))
                .addCustomScenario(
                        scenario(
                                List.of(
                                        List.of(append, append),
                                        List.of(reading(0)),
                                        List.of(reading(1)))))
                .sequentialSpecification(Promised.class)
                .iterations(0)
                .invocationsPerIteration(Effort.of(50, 2_000))
                .check(BufferedReadsProof.class);
    }

    private static Actor reading(int frame) throws NoSuchMethodException {
        return new Actor(BufferedReadsProof.class.getMethod("read", int.class), List.of(frame));
    }

    private static ExecutionScenario scenario(List<List<Actor>> threads) {
        return new ExecutionScenario(List.of(), threads, List.of(), null);
    }
}
