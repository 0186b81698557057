package io.walrus.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.it.disk.LoopDisk;
import io.walrus.it.process.NodeProbe;
import io.walrus.it.process.NodeUnderTest;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node process with a 256 MB heap and a small disk, and its measurements. Needs Linux. */
final class SoakNode implements AutoCloseable {

    private static final int DISK_MEGABYTES = 384;
    private static final Pattern SEGMENT_COUNT =
            Pattern.compile("(\\d+) +\\d+ +io\\.walrus\\.metadata\\.SegmentMetadata\\s");
    private static final Pattern METADATA_BYTES =
            Pattern.compile("(\\d+) +io\\.walrus\\.metadata\\.[A-Z]");

    /** Tests, benchmarks and outgoing connections all use higher ports. */
    private static final int PORT_MIN = 3_400;

    private static final int PORT_END = 4_000;
    private static final List<String> PORT_FLAGS =
            List.of("--http-port", "--client-port", "--raft-port", "--kafka-port");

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
    private final NodeProbe probe;
    private int histograms;

    /**
     * Starts the node without waiting for it. The previous node must be ready, so that its ports
     * are taken.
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
                                "--busy-poll",
                                "0"));
        flags.addAll(moreFlags);
        int[] ports =
                IntStream.range(PORT_MIN, PORT_END)
                        .filter(SoakNode::isFree)
                        .limit(PORT_FLAGS.size())
                        .toArray();
        for (int i = 0; i < PORT_FLAGS.size(); i++) {
            flags.addAll(List.of(PORT_FLAGS.get(i), Integer.toString(ports[i])));
        }
        String jvmOptions = "-XX:+DisableExplicitGC -XX:NativeMemoryTracking=summary";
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
        this.probe = new NodeProbe(process.pid(), ports[0]);
    }

    private static boolean isFree(int port) {
        try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException taken) {
            return false;
        }
    }

    NodeUnderTest process() {
        return process;
    }

    /**
     * Measures the resources.
     *
     * @param collects whether to measure the heap and the metadata too, which takes a full
     *     collection. Frequent ones would hide files that only a collection frees.
     */
    Map<Resource, Long> sample(boolean collects) throws IOException {
        assertThat(process.isAlive())
                .as("the node in %s is running; it said: %s", home, process.said())
                .isTrue();
        Path proc = Path.of("/proc", Long.toString(process.pid()));
        var row = new EnumMap<Resource, Long>(Resource.class);
        row.put(Resource.DIRECT, sum(DIRECT, probe.jcmd("VM.native_memory")) >> 10);
        row.put(
                Resource.MAPPINGS,
                Files.readAllLines(proc.resolve("maps")).stream()
                        .filter(line -> line.contains(dataDir.toString()))
                        .count());
        row.put(Resource.OPEN_FILES, entriesOf(proc.resolve("fd")));
        row.put(Resource.THREADS, entriesOf(proc.resolve("task")));
        row.put(Resource.DISK, usedDiskBytes() >> 20);
        row.put(Resource.FILES, tree(dataDir.toFile()).count());
        row.put(Resource.STREAMS, (long) probe.metric("walrus_log_streams"));
        if (collects) {
            Path histogram = home.resolve("heap" + ++histograms + ".txt");
            row.put(Resource.HEAP, probe.liveHeapBytes(histogram) >> 20);
            String classes = Files.readString(histogram);
            row.put(Resource.SEGMENTS, sum(SEGMENT_COUNT, classes));
            row.put(Resource.METADATA, sum(METADATA_BYTES, classes) >> 10);
        }
        row.forEach(
                (resource, value) ->
                        samples.computeIfAbsent(resource, first -> new ArrayList<>()).add(value));
        return row;
    }

    private static long entriesOf(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.count();
        }
    }

    /** On a shared file system, only the sizes of the node's files can be measured. */
    private long usedDiskBytes() throws IOException {
        if (disk == null) {
            return tree(dataDir.toFile()).mapToLong(File::length).sum();
        }
        FileStore store = Files.getFileStore(dataDir);
        return store.getTotalSpace() - store.getUnallocatedSpace();
    }

    /** Unlike {@link Files#walk}, this tolerates files that are deleted meanwhile. */
    private static Stream<File> tree(File file) {
        Stream<File> children = Stream.ofNullable(file.listFiles()).flatMap(Arrays::stream);
        return Stream.concat(Stream.of(file), children.flatMap(SoakNode::tree));
    }

    /** Describes each resource that keeps growing, beyond the expected growth of the heap. */
    List<String> growth(long heapAllowanceMib) {
        var found = new ArrayList<String>();
        samples.forEach(
                (resource, values) ->
                        resource.growthIn(values, resource == Resource.HEAP ? heapAllowanceMib : 0)
                                .ifPresent(text -> found.add(home.getFileName() + ": " + text)));
        return found;
    }

    private static long sum(Pattern pattern, String text) {
        assertThat(text).containsPattern(pattern);
        return pattern.matcher(text)
                .results()
                .mapToLong(match -> Long.parseLong(match.group(1)))
                .sum();
    }

    @Override
    public synchronized void close() throws IOException {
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
