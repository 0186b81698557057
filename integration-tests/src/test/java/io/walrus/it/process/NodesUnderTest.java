package io.walrus.it.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The nodes of one test, which end with it. After a test that fails, each leaves in its directory
 * what it said and what its threads did; a temporary directory has to be kept for that, too.
 */
@Tag("slow")
public final class NodesUnderTest implements AfterEachCallback {

    private record Life(Path dataDir, NodeUnderTest node) {}

    private final List<Life> lives = new ArrayList<>();

    /** The environment of nodes whose segments roll over after so many entries, and soon. */
    public static Map<String, String> smallSegments(int entriesMax, int rpcTimeoutMillis) {
        return Map.of(
                "WALRUS_MAX_SEGMENT_ENTRIES",
                Integer.toString(entriesMax),
                "WALRUS_MONITOR_CHECK_MS",
                "250",
                "WALRUS_RPC_TIMEOUT_MS",
                Integer.toString(rpcTimeoutMillis));
    }

    /** Turns compression off, for a test that looks for the text of entries in a node's files. */
    public static Map<String, String> uncompressed(Map<String, String> environment) {
        var all = new HashMap<>(environment);
        all.put("WALRUS_COMPRESSION_RATE", "0");
        return all;
    }

    /** Starts a node on free ports and waits until it is ready. */
    NodeUnderTest start(Path dataDir, String... more) {
        return start(dataDir, Map.of(), more);
    }

    NodeUnderTest start(Path dataDir, Map<String, String> environment, String... more) {
        NodeUnderTest node = startWithoutWaiting(dataDir, environment, more);
        node.awaitReady();
        return node;
    }

    /** For a cluster that needs more than one of its members to become ready. */
    NodeUnderTest startWithoutWaiting(
            Path dataDir, Map<String, String> environment, String... more) {
        NodeUnderTest node = NodeUnderTest.startWithoutWaiting(dataDir, environment, more);
        lives.add(new Life(dataDir, node));
        return node;
    }

    /** Starts a node with exactly these flags, and does not wait; the directory is for evidence. */
    NodeUnderTest launch(Path evidence, Map<String, String> environment, List<String> flags) {
        NodeUnderTest node = NodeUnderTest.launch(environment, flags);
        lives.add(new Life(evidence, node));
        return node;
    }

    @Override
    public void afterEach(ExtensionContext test) throws IOException {
        end(test.getExecutionException().isPresent());
    }

    void end(boolean hasFailed) throws IOException {
        try {
            if (hasFailed) {
                keepEvidence();
            }
        } finally {
            lives.forEach(life -> life.node().close());
        }
    }

    private void keepEvidence() throws IOException {
        for (int i = 0; i < lives.size(); i++) {
            Life life = lives.get(i);
            life.node().dumpThreads();
            Files.createDirectories(life.dataDir());
            Path said = life.dataDir().resolve("life%02d.out".formatted(i + 1));
            Files.write(said, life.node().said());
            System.err.println("[WARN] what a node said and its threads did is kept in " + said);
        }
    }
}
