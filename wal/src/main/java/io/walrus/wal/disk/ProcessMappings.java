package io.walrus.wal.disk;

import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Maps real files, and counts the mappings. */
final class ProcessMappings implements Mappings {

    static final ProcessMappings ALL = new ProcessMappings();

    private static final int LINUX_DEFAULT_MAX = 65_530;

    private final Optional<Mapper> mapper = Mapper.find();
    private final AtomicInteger count = new AtomicInteger();
    private final int max = mapper.isPresent() ? systemLimit() : 0;

    private ProcessMappings() {}

    private static int systemLimit() {
        try (var lines = Files.newBufferedReader(Path.of("/proc/sys/vm/max_map_count"))) {
            return Integer.parseInt(lines.readLine());
        } catch (IOException | NumberFormatException unknown) {
            return LINUX_DEFAULT_MAX;
        }
    }

    /**
     * Maps {@code [0, bytes)}. If the JVM cannot unmap files, that is left to the garbage
     * collector.
     */
    MappedRegion map(FileChannel file, FileChannel.MapMode mode, long bytes) throws IOException {
        if (mapper.isEmpty()) {
            return new MappedRegion(file.map(mode, 0, bytes).order(ByteOrder.LITTLE_ENDIAN));
        }
        Mapper.Mapping mapping = mapper.get().map(file, mode, bytes);
        count.incrementAndGet();
        return new MappedRegion(
                mapping.bytes().order(ByteOrder.LITTLE_ENDIAN),
                () -> {
                    mapping.unmap().run();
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
