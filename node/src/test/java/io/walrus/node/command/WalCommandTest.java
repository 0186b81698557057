package io.walrus.node.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** {@code walrus wal} on the directory of a node: what users appended, by the names they know. */
@Tag("slow")
class WalCommandTest {

    private static final String TIME = " \\S+Z ";

    @TempDir private Path dir;
    private String out;
    private String err;

    @BeforeEach
    void aNodeThatHadTwoSegments() {
        try (NodeFixture node = NodeFixture.start(dir, draft -> draft.segmentEntriesMax = 2)) {
            WalrusClient client = node.node().client();
            NodeFixture.await(client.register("or.ders"));
            for (String entry : List.of("one", "two", "three")) {
                NodeFixture.await(client.append("or.ders", Buffer.buffer(entry)));
            }
            NodeFixture.await(client.get("or.ders"));
        }
    }

    private int run(String... words) {
        var outBytes = new ByteArrayOutputStream();
        var errBytes = new ByteArrayOutputStream();
        int code =
                new CommandLine(
                                new WalCommand(
                                        new PrintStream(outBytes, true, StandardCharsets.UTF_8),
                                        new PrintStream(errBytes, true, StandardCharsets.UTF_8)))
                        .execute(words);
        out = outBytes.toString(StandardCharsets.UTF_8);
        err = errBytes.toString(StandardCharsets.UTF_8);
        return code;
    }

    private String log() {
        return dir.resolve("log").toString();
    }

    @Test
    void dumpShowsSegmentsOfTopicsAndWhatWasAppended() {
        assertThat(run("dump", log(), "--topic", "or.ders")).as(err).isZero();
        assertThat(out)
                .containsPattern("(?m)^or\\.ders/1 0" + TIME + "3 \"one\"$")
                .containsPattern("(?m)^or\\.ders/1 1" + TIME + "3 \"two\"$")
                .containsPattern("(?m)^or\\.ders/2 0" + TIME + "5 \"three\"$")
                .containsPattern("(?m)^or\\.ders/cursor 0" + TIME + "3 \"1:1\"$");
    }

    @Test
    void aSegmentCanBeAskedForAndJsonKeepsItApartFromItsTopic() {
        run("dump", log(), "--topic", "or.ders/2", "--format", "json");
        assertThat(out)
                .hasLineCount(1)
                .startsWith("{\"topic\":\"or.ders\",\"part\":\"2\",\"offset\":0,")
                .contains("\"text\":\"three\"");
        String json = out;
        run("dump", log(), "--topic", "or.ders/2", "--output", "json");
        assertThat(out).isEqualTo(json);
    }

    @Test
    void statsAndVerifySpeakOfTopicsToo() {
        run("stats", log());
        assertThat(out).containsPattern("(?m)^or\\.ders/1 +0 +2 +2 ").doesNotContain("e.or.ders");
        run("verify", log());
        assertThat(out).startsWith("1 topic, ");
    }

    @Test
    void directoryOfANodeIsRefusedWithThePathOfItsLog() {
        assertThat(run("verify", dir.toString())).isEqualTo(2);
        assertThat(err).contains("there is a log in " + log());
    }
}
