package io.walrus.node.segment.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** TRIM on a real node. */
@Tag("slow")
class TrimTest {

    private static NodeFixture node;
    private static RawClient client;

    @BeforeAll
    static void start(@TempDir Path dir) {
        node = NodeFixture.start(dir);
        client = node.connect();
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    @Test
    void everyReaderStartsInsideTheTrimmedSegment() {
        fill("inside");
        ok("GROUPSET inside g 1 0 0 dead", "TRIM inside 4");

        assertThat(client.ask("OFFSETS inside")).isEqualTo("{\"start\":4,\"end\":6}");
        assertThat(state("inside").getLong("start_offset")).isEqualTo(4);
        assertThat(client.ask("CURSOR inside new")).isEqualTo("OK 2 1");
        assertThat(client.ask("PLACE inside 0")).isEqualTo("OK 2 1");
        assertThat(client.ask("READ inside 2 0 1")).startsWith("OK 2 2 1 ").endsWith("entry-4");
        assertThat(client.ask("TAKE inside g 1 100 1000 0")).endsWith("entry-4");
        assertThat(client.ask("FETCH inside 2 0")).startsWith("ERR GONE");
        assertThat(client.ask("READT inside 2 0 100")).startsWith("ERR GONE");
        assertThat(client.ask("LOCATE inside 3")).startsWith("ERR GONE");
        byte[] counted = client.send("GETM inside 1 100").receiveBytes();
        assertThat(counted).asString().endsWith("entry-4");
        assertThat(ByteBuffer.wrap(counted).getLong("OK 2 ".length() + Integer.BYTES))
                .as("missed")
                .isEqualTo(4);
    }

    @Test
    void startOffsetOnlyRisesAndStaysWithinTheTopic() {
        fill("rises");
        ok("TRIM rises 2", "TRIM rises 2", "TRIM rises 1");

        assertThat(client.ask("TRIM rises 7")).startsWith("ERR BAD_REQUEST").contains("which is 6");
        assertThat(state("rises").getLong("start_offset")).isEqualTo(2);
    }

    @Test
    void trimmedSegmentsAreRemovedEvenIfUnreadEntriesAreKept() {
        fill("unread");
        ok("KEEP unread unread", "COMMIT unread slow 1 1", "TRIM unread 3");

        awaitFirstSegment("unread", 2);
        assertThat(client.ask("OFFSETOF unread 1 2")).isEqualTo("{\"offset\":2}");
    }

    @Test
    void openSegmentIsRemovedOnceItIsFullyTrimmed() {
        fill("emptied");
        ok("TRIM emptied 6");

        awaitFirstSegment("emptied", 3);
        assertThat(client.ask("GET emptied")).isEqualTo("EMPTY");
        ok("PUT emptied next");
        assertThat(client.ask("OFFSETS emptied")).isEqualTo("{\"start\":6,\"end\":7}");
        assertThat(client.ask("GET emptied")).isEqualTo("OK next");
    }

    @Test
    void partitionsAndStartOffsetsSurviveARestart(@TempDir Path dir) {
        try (NodeFixture first = NodeFixture.start(dir);
                RawClient before = first.connect()) {
            for (String request :
                    new String[] {
                        "PARTS a.1-2 3",
                        "PUT a.1-2@2 old",
                        "PUT a.1-2@2 kept",
                        "PUT a.1-2@0 other",
                        "TRIM a.1-2@2 1"
                    }) {
                assertThat(before.ask(request)).isEqualTo("OK");
            }
        }
        try (NodeFixture second = NodeFixture.start(dir);
                RawClient after = second.connect()) {
            assertThat(after.ask("GET a.1-2@2")).isEqualTo("OK kept");
            assertThat(after.ask("GET a.1-2")).isEqualTo("OK other");
        }
    }

    /** Creates a topic with three entries in a sealed segment and three in the open one. */
    private static void fill(String topic) {
        ok("REGISTER " + topic);
        for (int offset = 0; offset < 6; offset++) {
            ok("PUT " + topic + " entry-" + offset);
            if (offset == 2) {
                ok("ROLL " + topic);
            }
        }
    }

    private static void awaitFirstSegment(String topic, int number) {
        await().atMost(Duration.ofMinutes(1))
                .until(() -> state(topic).getInteger("first_segment") == number);
    }

    private static void ok(String... requests) {
        for (String request : requests) {
            assertThat(client.ask(request)).as(request).isEqualTo("OK");
        }
    }

    private static JsonObject state(String topic) {
        return new JsonObject(client.ask("STATE " + topic));
    }
}
