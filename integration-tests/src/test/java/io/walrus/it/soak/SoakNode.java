package io.walrus.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.it.disk.LoopDisk;
import io.walrus.it.process.NodeUnderTest;
import io.walrus.it.process.WalrusJar;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node process with a 256 MB heap and a small disk, and its measurements. Needs Linux. */
final class SoakNode implements AutoCloseable {

    private static final int DISK_MEGABYTES = 384;
    private static final Pattern AFTER_GC = Pattern.compile("Pause.* \\d+M->(\\d+)M");
    private static final Pattern AFTER_FULL_GC =
            Pattern.compile("Diagnostic Command\\) \\d+M->(\\d+)M");

    /**
     * Native memory tracking also counts the buffers that Netty allocates behind the JDK's back.
     */
    private static final Pattern DIRECT =
            Pattern.compile("Other \\(reserved=\\d+KB, committed=(\\d+)KB");

    private final Path home;
    private final Path dataDir;
    private final @Nullable LoopDisk disk;
    private final NodeUnderTest process;
    private final Map<Resource, List<Long>> samples = new EnumMap<>(Resource.class);
    private final List<Long> liveHeaps = new ArrayList<>();
    private int collectionsSeen;
    private long heapAfterGc;

    /**
     * Starts the node without waiting for it.
     *
     * @param hasOwnDisk whether to mount a small file system for it, which needs root
     */
    SoakNode(int id, Path jar, Path home, boolean hasOwnDisk, List<String> moreFlags)
            throws IOException {
        this.home = Files.createDirectories(home);
        this.disk = hasOwnDisk ? LoopDisk.of("ext4", home, DISK_MEGABYTES) : null;
        this.dataDir = disk == null ? home.resolve("data") : disk.dir();
        var flags =
                new ArrayList<>(
                        List.of(
                                "--node-id",
                                Integer.toString(id),
                                "--data-dir",
                                dataDir.toString(),
                                "--client-port",
                                "0",
                                "--raft-port",
                                "0",
                                "--busy-poll",
                                "0"));
        flags.addAll(moreFlags);
        String jvmOptions =
                "-XX:+DisableExplicitGC -XX:NativeMemoryTracking=summary -Xlog:gc:file=%s::filecount=0"
                        .formatted(gcLog());
        this.process =
                NodeUnderTest.launch(
                        jar,
                        Map.of(
                                "JDK_JAVA_OPTIONS",
                                jvmOptions,
                                "WALRUS_MAX_SEGMENT_BYTES",
                                Integer.toString(2 << 20),
                                "WALRUS_MONITOR_CHECK_MS",
                                "1000"),
                        flags);
    }

    NodeUnderTest process() {
        return process;
    }

    /** Measures every resource, and returns the values in the order of {@link Resource}. */
    List<Long> sample() throws IOException {
        assertThat(process.isAlive())
                .as("the node in %s is running; it said: %s", home, process.said())
                .isTrue();
        var row = new ArrayList<Long>();
        for (Resource resource : Resource.values()) {
            long value = measure(resource);
            samples.computeIfAbsent(resource, first -> new ArrayList<>()).add(value);
            row.add(value);
        }
        return row;
    }

    private long measure(Resource resource) throws IOException {
        Path proc = Path.of("/proc", Long.toString(process.pid()));
        return switch (resource) {
            case HEAP -> lowestHeapAfterGc();
            case DIRECT -> last(DIRECT, jcmd("VM.native_memory")) >> 10;
            case MAPPINGS ->
                    Files.readAllLines(proc.resolve("maps")).stream()
                            .filter(line -> line.contains(dataDir.toString()))
                            .count();
            case OPEN_FILES -> {
                try (Stream<Path> open = Files.list(proc.resolve("fd"))) {
                    yield open.count();
                }
            }
            case DISK -> usedDiskBytes() >> 20;
        };
    }

    private long lowestHeapAfterGc() throws IOException {
        List<Long> all = numbers(AFTER_GC, Files.readString(gcLog()));
        heapAfterGc = all.stream().skip(collectionsSeen).min(Long::compare).orElse(heapAfterGc);
        collectionsSeen = all.size();
        return heapAfterGc;
    }

    /** On a shared file system, only the sizes of the node's files can be measured. */
    private long usedDiskBytes() throws IOException {
        if (disk == null) {
            return sizeOf(dataDir.toFile());
        }
        FileStore store = Files.getFileStore(dataDir);
        return store.getTotalSpace() - store.getUnallocatedSpace();
    }

    private static long sizeOf(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Arrays.stream(children).mapToLong(SoakNode::sizeOf).sum();
    }

    /**
     * Measures the live heap in MiB with a full collection. Ordinary collections leave old garbage
     * behind, but frequent full ones would hide files that only a collection frees.
     */
    long measureLiveHeap() throws IOException {
        jcmd("GC.run");
        long live = last(AFTER_FULL_GC, Files.readString(gcLog()));
        liveHeaps.add(live);
        return live;
    }

    /** Describes each resource that has grown. */
    List<String> growth() {
        var found = new ArrayList<String>();
        samples.forEach(
                (resource, values) -> {
                    Optional<String> growth =
                            resource == Resource.HEAP
                                    ? resource.growth(
                                            liveHeaps.get(0), liveHeaps.get(liveHeaps.size() - 1))
                                    : resource.growthIn(values);
                    growth.ifPresent(text -> found.add(home.getFileName() + ": " + text));
                });
        return found;
    }

    private String jcmd(String command) throws IOException {
        Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
        var builder =
                new ProcessBuilder(
                        jcmd.toString(),
                        "-J-XX:TieredStopAtLevel=1",
                        "-J-XX:+UseSerialGC",
                        Long.toString(process.pid()),
                        command);
        return WalrusJar.await(builder.start(), new byte[0]).out();
    }

    private static long last(Pattern pattern, String text) {
        List<Long> all = numbers(pattern, text);
        assertThat(all).as("matches of %s in %s", pattern, text).isNotEmpty();
        return all.get(all.size() - 1);
    }

    private static List<Long> numbers(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> Long.valueOf(match.group(1))).toList();
    }

    private Path gcLog() {
        return home.resolve("gc.log");
    }

    @Override
    public void close() throws IOException {
        process.kill();
        try {
            Files.write(home.resolve("node.out"), process.said());
        } finally {
            if (disk != null) {
                disk.close();
            }
        }
    }
}
