package io.walrus.node.command.demo;

import io.walrus.metadata.raft.RaftMetadata;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.commons.io.FileUtils;

/**
 * Three nodes as child processes, one cluster; node 1 founds it and the others join. The lock lets
 * a shutdown hook close them while the demo starts or wipes one.
 */
final class DemoNodes implements AutoCloseable {

    static final int COUNT = 3;

    private final Path home;

    private final Map<Integer, NodeProcess> nodes = new TreeMap<>();
    private int founderRaftPort;
    private int segmentEntriesMax;
    private boolean isClosed;

    /**
     * @param home one folder and one log for each node go there
     */
    DemoNodes(Path home) {
        this.home = home;
    }

    /** Starts all nodes concurrently, and waits until they are ready. */
    void start(int entriesPerSegment) throws IOException {
        segmentEntriesMax = entriesPerSegment;
        founderRaftPort = RaftMetadata.freePort("127.0.0.1");
        for (int id = 1; id <= COUNT; id++) {
            launch(id);
        }
        for (NodeProcess node : nodes.values()) {
            node.awaitReady();
        }
    }

    private synchronized void launch(int id) throws IOException {
        requireOpen();
        List<String> flags =
                id == 1
                        ? List.of("--raft-port", Integer.toString(founderRaftPort))
                        : List.of("--raft-port", "0", "--join", "127.0.0.1:" + founderRaftPort);
        var environment = Map.of("WALRUS_MAX_SEGMENT_ENTRIES", Integer.toString(segmentEntriesMax));
        nodes.put(id, NodeProcess.start(id, home.resolve("node" + id), flags, environment));
    }

    private void requireOpen() throws IOException {
        if (isClosed) {
            throw new IOException("the demo was stopped");
        }
    }

    NodeProcess node(int id) {
        return Objects.requireNonNull(nodes.get(id));
    }

    /** Deletes all files of a killed node; returns how many bytes that were. */
    synchronized long wipe(int id) throws IOException {
        requireOpen();
        Path directory = home.resolve("node" + id);
        long bytes = FileUtils.sizeOfDirectory(directory.toFile());
        FileUtils.deleteDirectory(directory.toFile());
        return bytes;
    }

    /**
     * Restarts a wiped node, which joins as a new store, and returns the time until it was ready.
     */
    Duration restart(int id) throws IOException {
        long startedNanos = System.nanoTime();
        launch(id);
        node(id).awaitReady();
        return Duration.ofNanos(System.nanoTime() - startedNanos);
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        nodes.values().forEach(NodeProcess::close);
    }
}
