package io.walrus.bench.wire;

import io.walrus.bench.Build;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The processes of a cluster whose nodes keep their ports and files when they restart. Nodes are
 * numbered from 0. Closing it kills them and deletes their files.
 */
public final class LocalNodes implements Closeable {
    private final Build build;
    private final Path dir;
    private final Path logPrefix;
    private final int[] portPairs;
    private final Map<Integer, Server> servers = new ConcurrentHashMap<>();

    public LocalNodes(Build build, int count, Path parent, Path logPrefix) throws IOException {
        this.build = build;
        this.dir = Files.createTempDirectory(parent, "walrus").toAbsolutePath();
        this.logPrefix = logPrefix;
        this.portPairs = Peers.freePortPairs(2 * count);
    }

    /** Starts a node without waiting for it. */
    public Server launch(int node, List<String> moreFlags, Map<String, String> environment)
            throws IOException {
        List<String> flags = new ArrayList<>(moreFlags);
        flags.addAll(List.of("--node-id", Integer.toString(node + 1)));
        flags.addAll(List.of("--data-dir", dataDir(node).toString()));
        flags.addAll(List.of("--client-port", Integer.toString(clientPort(node))));
        flags.addAll(List.of("--raft-port", Integer.toString(raftPort(node))));
        if (node > 0) {
            flags.addAll(List.of("--join", "127.0.0.1:" + raftPort(0)));
        }
        Server server =
                Server.launch(
                        build,
                        flags,
                        environment,
                        Path.of(logPrefix + "-node" + (node + 1) + ".log"));
        servers.put(node, server);
        return server;
    }

    /** Returns the node's latest process. */
    public Server server(int node) {
        return Objects.requireNonNull(servers.get(node), "the node has never been started");
    }

    public Path dataDir(int node) {
        return dir.resolve("node" + (node + 1));
    }

    public int clientPort(int node) {
        return portPairs[2 * node];
    }

    private int raftPort(int node) {
        return clientPort(node) + 1;
    }

    /** Returns a free port for the node's {@code --http-port}. */
    public int httpPort(int node) {
        return portPairs[2 * node + 1];
    }

    /** Returns a free port for the node's {@code --kafka-port}. */
    public int kafkaPort(int node) {
        return httpPort(node) + 1;
    }

    public void killAll() {
        servers.values().forEach(Server::kill);
    }

    @Override
    public void close() throws IOException {
        killAll();
        Peers.end(List.of(), dir);
    }
}
