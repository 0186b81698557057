package io.walrus.wal.disk;

import java.io.IOException;
import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Counts each mapping of a real file until the garbage collector has freed it. */
final class ProcessMappings implements Mappings {

    static final ProcessMappings ALL = new ProcessMappings();

    private static final int LINUX_DEFAULT_MAX = 65_530;

    private final Set<Reference<?>> live = ConcurrentHashMap.newKeySet();
    private final ReferenceQueue<ByteBuffer> freed = new ReferenceQueue<>();
    private final int max = systemLimit();

    private ProcessMappings() {}

    private static int systemLimit() {
        try (var lines = Files.newBufferedReader(Path.of("/proc/sys/vm/max_map_count"))) {
            return Integer.parseInt(lines.readLine());
        } catch (IOException | NumberFormatException unknown) {
            return LINUX_DEFAULT_MAX;
        }
    }

    void add(ByteBuffer mapping) {
        removeFreed();
        live.add(new PhantomReference<>(mapping, freed));
    }

    private void removeFreed() {
        for (Reference<?> one = freed.poll(); one != null; one = freed.poll()) {
            live.remove(one);
        }
    }

    @Override
    public int count() {
        removeFreed();
        return live.size();
    }

    @Override
    public int max() {
        return max;
    }

    @Override
    public void collect() {
        System.gc();
    }
}
