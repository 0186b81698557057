package io.walrus.wal.disk;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;

/** Maps real files, and counts the mappings. */
final class ProcessMappings implements Mappings {

    static final ProcessMappings ALL = new ProcessMappings();

    private static final int LINUX_DEFAULT_MAX = 65_530;

    private final AtomicInteger count = new AtomicInteger();
    private final int max = systemLimit();

    private ProcessMappings() {}

    private static int systemLimit() {
        try (var lines = Files.newBufferedReader(Path.of("/proc/sys/vm/max_map_count"))) {
            return Integer.parseInt(lines.readLine());
        } catch (IOException | NumberFormatException unknown) {
            return LINUX_DEFAULT_MAX;
        }
    }

    /** Maps {@code [0, bytes)} in an arena, which can unmap them without a garbage collection. */
    MappedRegion map(FileChannel file, FileChannel.MapMode mode, long bytes) throws IOException {
        // An arena whose mapping failed holds nothing, so it need not be closed.
        Arena arena = Arena.ofShared();
        ByteBuffer mapped = file.map(mode, 0, bytes, arena).asByteBuffer();
        count.incrementAndGet();
        return new MappedRegion(
                mapped.order(ByteOrder.LITTLE_ENDIAN),
                () -> {
                    arena.close();
                    count.decrementAndGet();
                });
    }

    @Override
    public int count() {
        return count.get();
    }

    @Override
    public int max() {
        return max;
    }
}
