package io.walrus.node.command.demo;

import io.walrus.metadata.raft.RaftMetadata;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.commons.io.FileUtils;

/** Three nodes as child processes, one cluster; node 1 founds it and the others join. */
final class DemoNodes implements AutoCloseable {

    static final int COUNT = 3;

    private final Path home;
    private final Map<String, String> environment;
    private final List<NodeProcess> nodes = new ArrayList<>();
    private int founderRaftPort;

    /**
     * @param home one folder and one log for each node go there
     * @param segmentEntriesMax when a segment is rolled over
     */
    DemoNodes(Path home, int segmentEntriesMax) {
        this.home = home;
        this.environment =
                Map.of("WALRUS_MAX_SEGMENT_ENTRIES", Integer.toString(segmentEntriesMax));
    }

    /** Starts all nodes concurrently, and waits until they are ready. */
    void start() throws IOException {
        founderRaftPort = RaftMetadata.freePort("127.0.0.1");
        for (int id = 1; id <= COUNT; id++) {
            nodes.add(launch(id));
        }
        for (NodeProcess node : nodes) {
            node.awaitReady();
        }
    }

    private NodeProcess launch(int id) throws IOException {
        List<String> flags =
                id == 1
                        ? List.of("--raft-port", Integer.toString(founderRaftPort))
                        : List.of("--raft-port", "0", "--join", "127.0.0.1:" + founderRaftPort);
        return NodeProcess.start(id, home.resolve("node" + id), flags, environment);
    }

    NodeProcess node(int id) {
        return nodes.get(id - 1);
    }

    /** Deletes all files of a killed node; returns how many bytes that were. */
    long wipe(int id) throws IOException {
        return delete(home.resolve("node" + id));
    }

    /** Removes a directory with everything in it; returns the bytes of its files. */
    static long delete(Path directory) throws IOException {
        long bytes = FileUtils.sizeOfDirectory(directory.toFile());
        FileUtils.deleteDirectory(directory.toFile());
        return bytes;
    }

    /**
     * Restarts a wiped node, which joins as a new store, and returns the time until it was ready.
     */
    Duration restart(int id) throws IOException {
        long startedNanos = System.nanoTime();
        nodes.set(id - 1, launch(id));
        node(id).awaitReady();
        return Duration.ofNanos(System.nanoTime() - startedNanos);
    }

    @Override
    public void close() {
        nodes.forEach(NodeProcess::close);
    }
}
