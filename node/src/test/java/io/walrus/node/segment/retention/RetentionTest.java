package io.walrus.node.segment.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.Entry;
import io.walrus.client.TopicReader;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TopicTaker;
import io.walrus.client.TopicTakerOptions;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.testing.Effort;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Topics that keep a part of their entries, on one node and on three. */
@Tag("slow")
final class RetentionTest {

    @TempDir private Path dir;

    private static NodeFixture start(Path dir) {
        return NodeFixture.start(dir, draft -> draft.monitorMillis = 50);
    }

    /** Segments 1 to 3 with two entries each; the open one is empty. */
    private static void fill(RawClient client, String topic) {
        assertThat(client.ask("REGISTER " + topic)).isEqualTo("OK");
        for (int segment = 1; segment <= 3; segment++) {
            assertThat(client.ask("PUT " + topic + " " + segment + "a")).isEqualTo("OK");
            assertThat(client.ask("PUT " + topic + " " + segment + "b")).isEqualTo("OK");
            assertThat(client.ask("ROLL " + topic)).isEqualTo("OK");
        }
    }

    private static JsonObject state(RawClient client, String topic) {
        return new JsonObject(client.ask("STATE " + topic));
    }

    private static void untilFirstIs(RawClient client, String topic, int segment) {
        await().until(() -> state(client, topic).getInteger("first_segment") == segment);
    }

    /** How many segments and cursors the node has files of. */
    private static int stored(Path dir) {
        return dir.resolve("log").resolve("streams").toFile().list().length;
    }

    @Test
    void nothingIsRemovedByDefault() {
        try (NodeFixture node = start(dir);
                RawClient client = node.connect()) {
            fill(client, "logs");
            JsonObject state = state(client, "logs");
            assertThat(state.getString("retention")).isEqualTo("everything");
            assertThat(state.getInteger("first_segment")).isEqualTo(1);
            assertThat(state.getJsonObject("removed_segments")).isEmpty();
            assertThat(new JsonObject(client.ask("EXCESS logs as-cluster")).getInteger("segments"))
                    .isZero();
        }
    }

    @Test
    void trialSaysWhatTheRuleThenRemoves() {
        try (NodeFixture node = start(dir);
                RawClient client = node.connect()) {
            fill(client, "logs");
            var excess = new JsonObject(client.ask("EXCESS logs entries=4"));
            assertThat(excess.getInteger("segments")).isEqualTo(1);
            assertThat(excess.getInteger("entries")).isEqualTo(2);
            assertThat(excess.getLong("bytes")).isPositive();
            assertThat(excess.getInteger("first_segment")).isEqualTo(2);
            assertThat(state(client, "logs").getInteger("first_segment")).isEqualTo(1);

            assertThat(client.ask("KEEP logs entries=4")).isEqualTo("OK");

            untilFirstIs(client, "logs", 2);
            assertThat(state(client, "logs").getJsonObject("removed_segments"))
                    .isEqualTo(new JsonObject().put("1", 2));
            assertThat(state(client, "logs").getString("retention")).isEqualTo("entries=4");
        }
    }

    @Test
    void requestsForRemovedEntriesGoOnAtTheFirstOneLeft() {
        try (NodeFixture node = start(dir);
                RawClient client = node.connect()) {
            fill(client, "logs");
            assertThat(client.ask("COMMIT logs slow 1 1")).isEqualTo("OK");
            assertThat(client.ask("GET logs")).isEqualTo("OK 1a");
            assertThat(client.ask("KEEP logs entries=2")).isEqualTo("OK");
            untilFirstIs(client, "logs", 3);

            assertThat(client.ask("READ logs 1 0 1000")).startsWith("OK 3 2 2 ").contains("3a");
            assertThat(client.ask("FETCH logs 1 0"))
                    .startsWith("ERR GONE ")
                    .endsWith("the oldest remaining entry is at 3:0");
            assertThat(client.ask("FETCH logs 3 1")).isEqualTo("OK 2 3b");
            assertThat(client.ask("WAIT logs 1 0 60000")).isEqualTo("OK");
            assertThat(client.ask("PLACE logs 0")).isEqualTo("OK 3 0");
            assertThat(client.ask("CURSOR logs slow")).isEqualTo("OK 1 1");
            assertThat(client.ask("CURSOR logs new")).isEqualTo("OK 3 0");
            assertThat(client.ask("COMMIT logs slow 2 1")).isEqualTo("OK");
            assertThat(client.ask("SEEK logs slow 2 1 3 1")).isEqualTo("OK");
            assertThat(client.ask("FIND logs 1 7 7")).startsWith("ERR GONE ");
            assertThat(client.ask("SKIP logs 0 0")).isEqualTo("OK 3 0");
            assertThat(client.ask("GET logs")).isEqualTo("OK 3a");
            assertThat(client.ask("PUT logs 4a")).isEqualTo("OK");
            assertThat(client.ask("GET logs")).isEqualTo("OK 3b");
            assertThat(client.ask("GET logs")).isEqualTo("OK 4a");
        }
    }

    @Test
    void spaceComesBackAndARestartFindsTheSameBeginning() {
        try (NodeFixture node = start(dir);
                RawClient client = node.connect()) {
            fill(client, "logs");
            int before = stored(dir);
            assertThat(client.ask("KEEPALL entries=2")).isEqualTo("OK");
            untilFirstIs(client, "logs", 3);
            await().until(() -> stored(dir) < before);
        }
        try (NodeFixture node = start(dir);
                RawClient client = node.connect()) {
            assertThat(state(client, "logs").getInteger("first_segment")).isEqualTo(3);
            assertThat(client.ask("GET logs")).isEqualTo("OK 3a");
        }
    }

    @Test
    void quietTopicLosesItsLastEntriesTooOnceTheyAreOld() {
        try (NodeFixture node = start(dir);
                RawClient client = node.connect()) {
            client.ask("REGISTER logs");
            client.ask("PUT logs old");
            assertThat(client.ask("KEEP logs age=1")).isEqualTo("OK");
            untilFirstIs(client, "logs", 2);
            assertThat(client.ask("GET logs")).isEqualTo("EMPTY");
        }
    }

    @Test
    void whatACursorHasNotReadStaysIfTheRuleSaysSo() {
        try (NodeFixture node = start(dir);
                RawClient client = node.connect()) {
            fill(client, "logs");
            client.ask("COMMIT logs me 2 1");
            assertThat(client.ask("KEEP logs entries=1,unread")).isEqualTo("OK");
            untilFirstIs(client, "logs", 2);
            client.ask("COMMIT logs me 3 0");
            untilFirstIs(client, "logs", 3);
        }
    }

    @Test
    void readerLearnsHowManyEntriesItMissed() {
        try (NodeFixture node = start(dir);
                RawClient raw = node.connect()) {
            fill(raw, "logs");
            raw.ask("COMMIT logs me 1 1");
            raw.ask("KEEP logs entries=2");
            untilFirstIs(raw, "logs", 3);
            WalrusClient client = node.node().client();
            var told = new ArrayList<String>();
            var ended = new CompletableFuture<Void>();
            TopicReader reader =
                    client.reader(
                            "logs", new TopicReaderOptions().setCursor("me").setEndingAtEnd(true));
            reader.missedHandler(missed -> told.add("missed " + missed));
            reader.endHandler(ended::complete);
            reader.handler((Entry entry) -> told.add(entry.payload().toString()));
            ended.join();
            assertThat(told).containsExactly("missed 3", "3a", "3b");
        }
    }

    @Test
    void takerIsToldWhatWasRemovedBeforeAnybodyTookIt() {
        try (NodeFixture node = start(dir);
                RawClient raw = node.connect()) {
            fill(raw, "logs");
            assertThat(raw.ask("GET logs")).isEqualTo("OK 1a");
            raw.ask("KEEP logs entries=2");
            untilFirstIs(raw, "logs", 3);
            assertThat(raw.ask("PEEK logs")).isEqualTo("OK 3a");

            var told = new LinkedBlockingQueue<String>();
            TopicTaker taker = node.node().client().taker("logs", new TopicTakerOptions());
            taker.missedHandler(missed -> told.add("missed " + missed));
            taker.handler(entry -> told.add(entry.toString()));
            await().until(() -> told.contains("3b"));
            raw.ask("PUT logs 4a");

            await().until(() -> told.contains("4a"));
            assertThat(told).containsExactly("missed 3", "3a", "3b", "4a");
            taker.handler(null);
        }
    }

    @Test
    void readerInTheMiddleOfARemovedSegmentGoesOnBehindIt() {
        try (NodeFixture node = start(dir);
                RawClient raw = node.connect()) {
            fill(raw, "logs");
            var told = new LinkedBlockingQueue<String>();
            TopicReader reader =
                    node.node()
                            .client()
                            .reader("logs", new TopicReaderOptions().setReadBytesMax(1));
            reader.missedHandler(missed -> told.add("missed " + missed));
            reader.pause().handler(entry -> told.add(entry.payload().toString()));
            reader.fetch(1);
            await().until(() -> told.contains("1a"));

            raw.ask("KEEP logs entries=2");
            untilFirstIs(raw, "logs", 3);
            reader.fetch(2);

            await().untilAsserted(
                            () -> assertThat(told).containsExactly("1a", "missed 3", "3a", "3b"));
        }
    }

    @Test
    void everyEntryIsReadInOrderOrCountedAsMissedWhileSegmentsGoAndANodeRestarts() {
        int all = Effort.of(400, 3_000);
        int segmentEntries = Effort.of(20, 60);
        try (ThreeNodes three =
                        ThreeNodes.start(
                                dir,
                                draft -> {
                                    draft.segmentEntriesMax = segmentEntries;
                                    draft.monitorMillis = 100;
                                });
                RawClient raw = three.connect(1)) {
            raw.ask("REGISTER logs");
            raw.ask("COMMIT logs me 1 0");
            raw.ask("KEEP logs entries=" + 4 * segmentEntries);
            WalrusClient client = three.node(1).client();
            var missed = new AtomicLong();
            var read = new ConcurrentLinkedQueue<Integer>();
            TopicReader reader =
                    client.reader(
                            "logs", new TopicReaderOptions().setCursor("me").setReadBytesMax(100));
            reader.missedHandler(missed::addAndGet);
            reader.pause().handler(entry -> read.add(Integer.parseInt(entry.payload().toString())));
            reader.fetch(segmentEntries * 5L / 3);
            for (int i = 0; i < all; i++) {
                NodeFixture.await(client.append("logs", Buffer.buffer(Integer.toString(i))));
                if (i == all / 3) {
                    three.stop(3);
                } else if (i == all / 2) {
                    three.startAgain(3);
                    // The reader has paused in the second segment, so it falls behind.
                    await().until(() -> state(raw, "logs").getInteger("first_segment") >= 5);
                    reader.resume();
                }
            }
            await().untilAsserted(() -> assertThat(read.size() + missed.get()).isEqualTo(all));
            assertThat(missed).hasPositiveValue();
            assertThat(List.copyOf(read)).isSorted().doesNotHaveDuplicates().contains(all - 1);
            assertThat(state(raw, "logs").getInteger("first_segment")).isGreaterThan(1);
        }
    }

    @Test
    void sizesOfSegmentsOnOtherNodesCountToo() {
        try (ThreeNodes three =
                        ThreeNodes.start(
                                dir,
                                draft -> {
                                    draft.replicas = 1;
                                    draft.monitorMillis = 50;
                                });
                RawClient client = three.connect(1)) {
            fill(client, "logs");
            var all = new JsonObject(client.ask("EXCESS logs bytes=1"));
            assertThat(all.getInteger("segments")).isEqualTo(2);
            assertThat(client.ask("KEEP logs bytes=1")).isEqualTo("OK");
            untilFirstIs(client, "logs", 3);
            assertThat(client.ask("GET logs")).isEqualTo("OK 3a");
        }
    }

    @Test
    void copyThatIsUnderWayBringsNoRemovedSegmentBack() {
        try (ThreeNodes three = ThreeNodes.start(dir);
                RawClient client = three.connect(1)) {
            fill(client, "logs");
            three.wipe(3);
            three.startAgain(3);
            assertThat(client.ask("KEEP logs entries=2")).isEqualTo("OK");
            untilFirstIs(client, "logs", 3);

            Path copied = dir.resolve("node3");
            await().until(() -> state(client, "logs").getJsonObject("missing_replicas").isEmpty());
            // Segments 3 and 4, and perhaps the cursor.
            await().until(() -> stored(copied) <= 3);
        }
    }

    @Test
    void nodeThatWasAwayDeletesWhatWasRemovedMeanwhile() {
        try (ThreeNodes three = ThreeNodes.start(dir);
                RawClient client = three.connect(1)) {
            fill(client, "logs");
            Path away = dir.resolve("node3");
            three.stop(3);
            int before = stored(away);

            assertThat(client.ask("KEEP logs entries=2")).isEqualTo("OK");
            untilFirstIs(client, "logs", 3);
            assertThat(stored(away)).isEqualTo(before);

            three.startAgain(3);
            await().until(() -> stored(away) < before);
            try (RawClient third = three.connect(3)) {
                assertThat(third.ask("READ logs 1 0 1000")).startsWith("OK 3 2 2 ");
                assertThat(third.ask("GET logs")).isEqualTo("OK 3a");
            }
        }
    }
}
