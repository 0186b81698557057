package io.walrus.it.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Topics leave a real node as files and come back from them, each entry once. */
@Tag("slow")
class MovingDataTest {

    private static final int COUNT = 2_500;

    @TempDir private static Path dir;
    private static NodeUnderTest node;

    @BeforeAll
    static void startNode() {
        node = NodeUnderTest.start(dir.resolve("data"));
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    private static List<String> atNode(String... args) {
        var all = new ArrayList<>(List.of("--addr", node.address()));
        all.addAll(List.of(args));
        return all;
    }

    private static WalrusJar.Result walrus(byte[] stdin, String... args) {
        WalrusJar.Result result =
                LoadedJar.run(WalrusJar.path(), stdin, atNode(args).toArray(String[]::new));
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result;
    }

    private static WalrusJar.Result walrus(String... args) {
        return walrus(new byte[0], args);
    }

    private static String numbers(String line) {
        return IntStream.range(0, COUNT).mapToObj(line::formatted).collect(Collectors.joining());
    }

    /** The entries of a topic, a line each. */
    private static String entries(String topic) {
        return walrus("topic", "export", topic, "-").out().replaceAll(".*\"text\":\"(.*)\"}", "$1");
    }

    @Test
    void aTopicOfTwoSegmentsIsMovedThroughACompressedFile() throws IOException {
        try (var wire = new Wire(node.clientPort())) {
            assertThat(wire.ask("REGISTER from") + wire.ask("REGISTER to")).isEqualTo("OKOK");
            for (int number = 0; number < COUNT; number++) {
                wire.send("PUT from " + number);
            }
            for (int number = 0; number < COUNT; number++) {
                assertThat(wire.receive()).isEqualTo("OK");
            }
            assertThat(wire.ask("ROLL from") + wire.ask("PUT from last")).isEqualTo("OKOK");
        }
        String file = dir.resolve("from.jsonl.gz").toString();
        assertThat(walrus("topic", "export", "from", file).err())
                .isEqualTo("Exported 2,501 entries.\n");
        walrus("topic", "import", "to", file);
        assertThat(entries("to")).isEqualTo(numbers("%d\n") + "last\n");
        assertThat(walrus("topic", "export", "from", "-", "--from", "2:0").out())
                .matches(
                        "\\{\"segment\":2,\"offset\":0,\"time\":\"20\\d\\d-.*Z\",\"text\":\"last\"}\n");
    }

    @Test
    void anImportThatWasKilledGoesOnAndStoresNothingTwice() throws IOException {
        byte[] lines = numbers("{\"text\":\"%d\"}\n").getBytes(UTF_8);
        String[] command = {
            "topic", "import", "once", "-", "--progress", dir.resolve("once.progress").toString()
        };
        try (var wire = new Wire(node.clientPort())) {
            assertThat(wire.ask("REGISTER once")).isEqualTo("OK");
            Process killed = WalrusJar.start(Map.of(), atNode(command).toArray(String[]::new));
            killed.getOutputStream().write(lines, 0, lines.length / 2);
            killed.getOutputStream().flush();
            Awaitility.await()
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> wire.ask("FETCH once 1 0").startsWith("OK"));
            killed.destroyForcibly().onExit().join();
        }
        walrus(lines, command);
        assertThat(entries("once")).isEqualTo(numbers("%d\n"));
    }
}
