package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.metadata.raft.RaftMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The first node of three lost its data directory, and is started with the command line that it
 * always had: without anybody to join.
 */
@Tag("faults")
class LostFounderDirectoryTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir private Path dir;
    private final List<NodeUnderTest> nodes = new ArrayList<>();
    private final List<Integer> raftPorts = new ArrayList<>();
    private final List<Integer> clientPorts = new ArrayList<>();

    @AfterEach
    void stopThem() {
        nodes.forEach(NodeUnderTest::close);
    }

    private void startThree() throws IOException {
        for (int id = 1; id <= 3; id++) {
            raftPorts.add(RaftMetadata.freePort("127.0.0.1"));
            clientPorts.add(RaftMetadata.freePort("127.0.0.1"));
            nodes.add(launch(id, id == 1 ? List.of() : List.of("--join", raftAddress(1))));
            nodes.get(id - 1).awaitReady();
        }
    }

    private String raftAddress(int id) {
        return "127.0.0.1:" + raftPorts.get(id - 1);
    }

    private NodeUnderTest launch(int id, List<String> join) {
        var flags = new ArrayList<>(List.of("--node-id", Integer.toString(id)));
        flags.addAll(List.of("--data-dir", dir.resolve("data" + id).toString()));
        flags.addAll(List.of("--raft-port", Integer.toString(raftPorts.get(id - 1))));
        flags.addAll(List.of("--client-port", Integer.toString(clientPorts.get(id - 1))));
        flags.addAll(join);
        return NodeUnderTest.launch(Map.of(), flags);
    }

    private String ask(int id, String request) throws IOException {
        try (var wire = new Wire(clientPorts.get(id - 1))) {
            return wire.ask(request);
        }
    }

    private void wipe(int id) throws IOException {
        try (Stream<Path> all = Files.walk(dir.resolve("data" + id))) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }

    /** The answers to a client that keeps asking until the process ends. */
    private List<String> answersUntilTheEndOf(NodeUnderTest node) {
        var answers = new ArrayList<String>();
        await().atMost(PATIENCE)
                .until(
                        () -> {
                            try {
                                answers.add(ask(1, "REGISTER events"));
                                answers.add(ask(1, "PUT events forked"));
                            } catch (IOException notThere) {
                                // before it listens, and when it ends
                            }
                            return !node.isAlive() || answers.contains("OK");
                        });
        return answers;
    }

    @Test
    void founderWithALostDirectoryRefusesWritesUntilItJoins() throws IOException {
        startThree();
        assertThat(ask(2, "REGISTER events")).isEqualTo("OK");
        assertThat(ask(2, "PUT events a")).isEqualTo("OK");
        nodes.get(0).terminate();
        wipe(1);

        NodeUnderTest wiped = launch(1, List.of());
        nodes.set(0, wiped);

        assertThat(answersUntilTheEndOf(wiped)).doesNotContain("OK");
        assertThat(wiped.awaitExit()).isEqualTo(4);
        String said = String.join("\n", wiped.said());
        assertThat(said)
                .contains("refuses to create a second cluster")
                .containsPattern("belongs to cluster .*, according to node [23] at");
        assertThat(said).containsAnyOf("--join " + raftAddress(2), "--join " + raftAddress(3));

        nodes.set(0, launch(1, List.of("--join", raftAddress(3))));
        nodes.get(0).awaitReady();
        assertThat(ask(1, "PUT events b")).isEqualTo("OK");
        // The node joins as a learner, and becomes a voter once it has caught up.
        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(ask(2, "METRICS")).contains("[1,2,3]"));
    }
}
